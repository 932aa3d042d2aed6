// SPDX-License-Identifier: Apache-2.0
// SlotCredit: the quota of a gang's slots that pays for its pods without a seat.
//
// A pod has no seat if its slot is open, or if it has become larger than its slot. It is charged
// only for what the slots on its host do not cover. Otherwise its queue would seem to borrow, and
// could lose a gang to a reclaim.
#pragma once

#include <span>
#include <unordered_map>

#include "actors/capacity/cluster.h"
#include "model/workload.h"

namespace tessera::core {

class SlotCredit {
 public:
  /// Adds the credit of one gang. `strays` are its pods without a seat. `pods` has them too, and
  /// all other pods of the gang on their nodes. Those of one node are in the order of their names.
  void add(const Cluster& cluster, const Workload& workload, const Admission& admission,
           std::span<const PodRecord* const> pods, std::span<const PodRecord* const> strays);
  /// Returns the quota that is left for the pod, which may be more than it needs.
  Amounts of(const PodRecord& pod) const;

 private:
  std::unordered_map<const PodRecord*, Amounts> by_stray_;
};

}  // namespace tessera::core
