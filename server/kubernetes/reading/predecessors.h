// SPDX-License-Identifier: Apache-2.0
// What Kueue and KAI leave on the jobs and pods that they have handled. These functions are pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "model/document/value.h"

namespace tessera::kubernetes {

/// Who starts the jobs that have a queue label.
enum class KueueState : std::uint8_t {
  kAbsent,    // Nobody does.
  kRuns,      // Kueue does, and its Workloads hold their quota.
  kReplaced,  // Tessera does, and adopts what Kueue has started.
};

inline bool is_kueue_gate(std::string_view name) { return name.starts_with("kueue.x-k8s.io/"); }
bool has_kueue_gate(reader::Value pod);
/// Returns the name of the Workload for which Kueue has started the pod, or an empty text.
std::string_view kueue_workload_of(reader::Value pod);
/// Takes a pod or the spec of a job. Returns true if Kueue has started it.
bool is_started_by_kueue(reader::Value object);
/// Takes the same. Returns true if Kueue has started it, or gates its pods one by one.
bool is_handled_by_kueue(reader::Value object);

inline bool replaces_kai(std::string_view scheduler_name) {
  return scheduler_name == "kai-scheduler" || scheduler_name == "runai-scheduler";
}
/// Returns true for the name of a PodGroup that KAI has made for a job: pg-NAME-UID, perhaps with a
/// suffix.
bool is_generated_group(std::string_view name);

}  // namespace tessera::kubernetes
