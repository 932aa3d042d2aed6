// SPDX-License-Identifier: Apache-2.0
// KindSettings: the part `kinds` of the configuration: by whose rules manifests become gangs
// (docs/reference/workload-kinds.md). Plain values.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tessera::config {

enum class Dialect : std::uint8_t { kKueue, kKai };
inline constexpr std::array<const char*, 2> kDialectNames = {"Kueue", "KAI"};

/// What the segments of an elastic role need.
enum class SegmentMinimum : std::uint8_t {
  kWhole,  // each all its pods; the role needs the segments that its minimum touches
  kExact,  // the same, but the last needed segment only the rest of the minimum
  kSeed,   // KAI's rule: segments beyond the minimum need no pods
};
/// The last name is an alias of the one before it.
inline constexpr std::array kSegmentMinimumNames = {"Whole", "Exact", "Seed", "Partial"};

inline constexpr const char* kNodePoolLabel = "kai.scheduler/node-pool";

/// What workloads of a kind get under KAI's rules if they name nothing.
struct KindDefaults {
  std::string kind, group, priority_class, preemptibility;
  friend bool operator==(const KindDefaults&, const KindDefaults&) = default;
};

struct KindSettings {
  std::optional<Dialect> dialect;  // nothing: the labels and annotations of a workload decide
  Dialect default_dialect = Dialect::kKueue;
  SegmentMinimum segment_minimum = SegmentMinimum::kWhole;
  std::string queue_label = "kai.scheduler/queue", node_pool_label = kNodePoolLabel;
  bool gang_knative = true;
  /// KAI's own workloads get its default minimum and its node pools. KAI's scheduler name sets
  /// this, unless the configuration asks for Kueue's dialect.
  std::optional<bool> replaces_kai;
  std::vector<KindDefaults> defaults;
  /// These are no keys of the file: see Settings::kind_rules().
  bool elastic_topology = true, grouped_slices = true, newer_manifests = true;
  /// A required level holds in either dialect, or its gang is Invalid. A gate of a template holds
  /// its gang. Kueue passes over both.
  bool keeps_levels = true;

  /// The operator has said that KAI schedules this cluster.
  bool kai_cluster() const { return dialect.value_or(default_dialect) == Dialect::kKai; }
  friend bool operator==(const KindSettings&, const KindSettings&) = default;
};

}  // namespace tessera::config
