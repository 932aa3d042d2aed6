// SPDX-License-Identifier: Apache-2.0
// review_slots() compares the slots of a gang with its pods, and returns the smallest change that
// makes them agree (docs/internals/slots.md). It is pure.
//
// A Job that is scaled up grows after its finished ranks have been counted for the new size. A
// StatefulSet of which only some pods were adopted grows when a pod waits for a slot, because the
// others may still run as orphans.
#pragma once

#include "actors/slots/gang_view.h"

namespace tessera::core {

enum class PodStep : std::uint8_t {
  kNone,
  kRelease,
  kFence,      // Its release must not arrive.
  kStop,       // The gang has lost its slot.
  kAwaitRoom,  // Terminating pods of others use its node.
  kAwaitPredecessor,
  kAwaitHost,    // Its slot is open.
  kAwaitSlice,   // Its slice restarts, and another slot of that is open.
  kAwaitOrphan,  // A pod on a deleted node may still decide its domain.
  kAwaitSlot,
};

struct SlotReview {
  /// If `changed` is set, the gang is to hold these, and the steps do not count yet.
  std::vector<Slot> slots, shed;
  bool changed = false;
  bool opens = false;    // The planner has not tried to move the open slots as they are now.
  bool shrinks = false;  // It gives up slots that could not be moved.
  bool needs_whole_view = false;  // The result holds only if the view left nothing out.

  // These are by pod.
  std::vector<PodStep> steps;
  std::vector<std::size_t> slot_of;
  /// These count by pod set the slots that have a pod, and those that are neither open nor held up.
  std::vector<std::int64_t> seated, sound;
  /// These are the pod sets and ranks of the open slots whose pod could start, in ascending order.
  std::vector<std::pair<std::int64_t, std::int64_t>> awaited_by_pods;
  /// This is RepairTerms::stopped.
  std::vector<std::pair<std::int64_t, std::int64_t>> stopped;
};

/// The planner has already tried to move each slot that is open in the view.
SlotReview review_slots(const GangView& view);

}  // namespace tessera::core
