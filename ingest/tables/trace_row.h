// SPDX-License-Identifier: Apache-2.0
// TraceRow: a job that is known only by its times and its size, and the Job that stands for it on a
// given cluster (docs/guide/simulation.md).
//
// Rows come from CSV, from SWF and from the generator. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "model/inventory.h"

namespace tessera::ingest {

/// A simulation holds all gangs of its trace in memory.
inline constexpr std::int64_t kMostRows = 2'000'000;
inline constexpr std::int64_t kMostGpusOfRow = 10'000'000;

struct TraceRow {
  std::int64_t arrival = 0, run = 0;  // nanoseconds; a run of INT64_MAX never ends
  std::int64_t gpus = 1;
  std::int64_t limit_seconds = 0;  // 0: none
  std::int64_t pods = 0;           // 0: as few as hold the GPUs
  std::string priority = {};       // a WorkloadPriorityClass
  std::string queue = {};          // NAME or NAMESPACE/NAME; empty: the queues take turns
  int line = 0;
  std::optional<std::int64_t> start = {}, checkpoint = {};  // nanoseconds
  std::int64_t slice = 0;  // It has this many nodes in each of its racks. With 0, its size decides.
  core::Resubmission resubmit = {};
  bool prefers_rack = false;  // It has no slices then, and requires nothing.
};

struct RowGang {
  std::int64_t pods = 1, gpus_per_pod = 1;
  std::int64_t slice = 0;  // pods that share a rack; 0: all
  bool prefers_rack = false;

  std::int64_t gpus() const { return pods * gpus_per_pod; }
};

/// What the Job of a row depends on.
struct RowCluster {
  RowCluster() = default;
  /// Counts the nodes that are ready, not cordoned, and in a rack. Without such nodes, trays and
  /// racks keep the sizes of an NVL72.
  explicit RowCluster(const core::Inventory& inventory);

  RowGang gang_of(const TraceRow& row) const;
  /// True if the gang fits the empty cluster.
  bool holds(const RowGang& gang) const { return fewest_racks(gang) > 0; }
  /// Returns how few racks of the empty cluster hold the gang, or 0 if none do.
  std::int64_t fewest_racks(const RowGang& gang) const;
  /// Returns the values of the levels down to the rack, or nothing if the node lacks one.
  std::optional<std::string> rack_of(const topology::NodeRecord& node) const;
  /// Returns why the row's queue cannot be used, or an empty text.
  std::string queue_fault(const TraceRow& row) const;
  /// Returns a warning if several namespaces have a LocalQueue of that name, or an empty text.
  std::string queue_doubt(const TraceRow& row) const;
  /// The largest power of two that a rack holds.
  std::int64_t slice_trays() const;
  static std::string job_name(std::int64_t number) { return "j" + std::to_string(number); }
  /// Equal for rows whose Jobs differ only in their names.
  std::string form_of(const TraceRow& row, std::int64_t number) const;
  /// One line of JSON, without its end.
  std::string job_text(const TraceRow& row, std::int64_t number) const;
  /// A line of a trace, with its end.
  std::string line_text(const TraceRow& row, std::int64_t number) const;

  std::int64_t tray_gpus = 4, rack_trays = 18;  // the most common sizes
  std::int64_t usable_gpus = 0;
  /// For each rack, this has its trays with at least `tray_gpus`. The largest rack comes first.
  std::vector<std::int64_t> racks;
  topology::TopologySpec topology;  // that of most flavors; no levels: there is none
  std::string rack_label;           // empty: the cluster has no racks
  std::string resource = "nvidia.com/gpu";
  std::string namespace_name = "default";                   // if there are no queues
  std::vector<std::pair<std::string, std::string>> queues;  // namespace and name
  bool has_kai_queues = false;         // `queues` has the leaves of the KAI Queues.
  std::vector<std::string> tolerated;  // keys of taints that most nodes have
  bool has_claim_only_nodes = false;   // Some nodes offer their GPUs only to resource claims.
  /// A label of each Job, which its pods also ask of their nodes. Empty: none.
  std::pair<std::string, std::string> mark;
};

}  // namespace tessera::ingest
