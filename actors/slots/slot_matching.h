// SPDX-License-Identifier: Apache-2.0
// The first part of a review: which pod has which slot (docs/internals/slots.md).
#pragma once

#include "actors/slots/gang_view.h"

namespace tessera::core {

struct SlotMatching {
  std::vector<Slot> slots;  // These include the slots that have followed or adopted a pod.
  std::vector<std::size_t> pod_of, slot_of;  // They are by slot and by pod, or kNoPosition.
  std::vector<bool> vacating;                // A terminating pod still uses the slot.
  std::vector<std::int64_t> held;            // This counts all slots by pod set.
  bool changed = false;
};

SlotMatching match_slots(const GangView& view);

}  // namespace tessera::core
