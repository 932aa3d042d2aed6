// SPDX-License-Identifier: Apache-2.0
// Counts the pods of an admitted gang after a review of its slots, and says which rows of the table
// of deadlines apply to it. These functions are pure.
#pragma once

#include "actors/slots/deadlines.h"
#include "server/kubernetes/acting/slot_tracker.h"

namespace tessera::kubernetes {

/// The pods of an admitted gang, counted.
struct Census {
  std::int64_t slots = 0, seated = 0, waiting = 0, running = 0, bound = 0, ready = 0;
  std::int64_t present = 0;  // These pods exist, or still terminate in time.
  bool terminating = false, needs_room = false, lacks_pods = false;
  bool has_former_members = false;       // Pods of a removed subgroup still run, without slots.
  bool began = false;                    // A pod of this admission has been released.
  bool on_deleted_node = false;          // A pod that does not terminate is bound there.
  bool has_idle_slots = false;           // It is a Job or PodGroup with fewer pods than slots.
  bool misses_pods = false;              // A pod set has only some pods, and all are ready.
  bool awaits_devices = false;           // The devices of an unbound pod are being prepared.
  std::vector<const Pod*> unbound = {};  // A controller would create these again.

  /// Returns true if an eviction would stop a running pod.
  bool any_runs() const { return running > 0 || has_former_members; }
};

/// Returns true if the node of a released pod can still take it.
bool can_reach_its_node(const Mirror& mirror, const Pod& pod);
Census count_pods(const SlotTracker& slots, const NodeRoom& nodes);
/// Returns the progress with the size that the gang has reached.
core::GangProgress progress_after(core::GangProgress progress, const core::WorkloadState& gang,
                                  const SlotTracker& slots, const Census& pods);
/// Fills in what follows from the gang's slots, pods and nodes.
core::GangCondition condition_of(const Mirror& mirror, const core::WorkloadState& gang,
                                 const SlotTracker& slots, const Census& pods,
                                 const core::GangProgress& progress,
                                 const config::Profile& profile);
/// Marks the empty slots that the gang can do without, beginning with the highest ranks.
std::vector<bool> slots_to_free(const Mirror& mirror, const SlotTracker& slots);
/// Returns true if the gang has met waitForPodsReady, although not every slot has a ready pod.
bool counts_as_ready(const Mirror& mirror, const core::WorkloadState& gang,
                     const SlotTracker& slots, const Census& pods, bool only_batch_jobs);

}  // namespace tessera::kubernetes
