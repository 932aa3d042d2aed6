// SPDX-License-Identifier: Apache-2.0
// KindControl describes how the controller of a workload kind behaves in a cluster, and how
// Tessera's gate gets into its pods. The Kubernetes connector knows a kind only through this.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "model/document/value.h"
#include "model/workload.h"

namespace tessera::ingest {

/// How far a batch Job has come.
struct Completions {
  std::int64_t left = INT64_MAX;  // No more pods than this will run at once.
  std::string indexes = {};       // These have succeeded or have failed for good, as in "0-3,7".
  bool indexed = false;
  bool in_turns = false;  // It has more completions than pods, so a slot serves one after another.
  std::int64_t succeeded = 0;  // It stops counting at the parallelism.
  friend bool operator==(const Completions&, const Completions&) = default;
};

/// Returns the first and last number of each range in a text such as "0-3,7".
std::vector<std::pair<std::int64_t, std::int64_t>> ranges_in(std::string_view text);

struct Gating {
  const core::Workload& workload;
  std::string_view scheduler_name;
};

/// Says which write follows once the gate has been added to a copy of a suspended object.
enum class ResumeStep : std::uint8_t {
  kResume,
  kWriteSpec,    // The object stays suspended for this write.
  kWriteStatus,  // Only the changed status is written.
  kWait,         // The controller must act first.
};

/// Adds the gate unless the pod names that scheduler.
void add_gate(nlohmann::json& pod_spec, std::string_view scheduler_name);
/// Adds the gate to every pod template in the spec.
ResumeStep gate_templates(nlohmann::json& object, const Gating& how);

struct KindControl {
  /// These values of `managedBy` mean that the pods run in this cluster.
  std::vector<std::string_view> controllers = {};
  /// Returns false if the controller would ignore or reject the suspension of this object.
  bool (*can_suspend)(reader::Value object) = nullptr;
  /// It throws a JSON exception if the object does not have the shape of its kind.
  ResumeStep (*gate)(nlohmann::json& object, const Gating&) = gate_templates;
  /// Tells the user what to change if a pod has started without the gate.
  std::string_view gate_advice = "add the gate to its pod template";
  Completions (*completions)(reader::Value object) = nullptr;
  /// Returns how many evicted pods the object survives.
  std::int64_t (*spare_failures)(reader::Value object) = nullptr;
  /// It runs as a JobSet of the same name, whose failure policy says that.
  bool runs_as_jobset = false;
  /// Returns the longest time, in nanoseconds, that its controller may now wait before it replaces
  /// a failed pod.
  std::int64_t (*backoff)(reader::Value object) = nullptr;
  /// Returns the first ordinal and the number of the pods that it adopts by their names.
  std::pair<std::int64_t, std::int64_t> (*ordinals)(reader::Value spec) = nullptr;
  std::string_view rank_label = {};    // A pod with this label can use only the slot of its rank.
  std::string_view helper_label = {};  // A pod with this label belongs to the pod that owns it.
  std::string_view claims_field = {};  // With this field in the spec, it creates volume claims.

  bool is_batch = false;  // It runs to completion, although its name does not end in "Job".
  bool makes_only_pods = false;
  bool makes_all_pods_at_once = false;
  bool may_be_made_for_pod = false;  // If a pod controls it, it is a part of that pod's workload.
  bool has_stable_pods = false;      // Each pod keeps its rank, and is useful without the others.
  bool counts_old_pods = false;      // It fails if it is resumed while its terminating pods exist.
  bool may_lack_gate = false;        // Resuming it may not gate all of its pods.
  bool is_sized_by_pods = false;     // It creates more pods than its spec says.
};

}  // namespace tessera::ingest
