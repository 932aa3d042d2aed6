// SPDX-License-Identifier: Apache-2.0
// LifeEvent: a gang may start its pods, must stop them, or has ended. Effects and metrics tell it.
//
// It follows from a gang before and after a row, so recovery finds the same events. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "server/objects/workload_store.h"

namespace tessera::server {

struct LifeEvent {
  enum class What : std::uint8_t { kAdmit, kEvict, kEnd };

  std::uint64_t id = 0;  // rises with time: twice the number of its row, plus 1 for kAdmit
  What what = What::kAdmit;
  live::GangPtr gang = {};     // as it was then; kEvict: with the admission that it loses
  bool grows = false;          // kAdmit: it runs already, and its assignment has changed
  std::int64_t waited = 0;     // kAdmit: nanoseconds, never below 0
  bool adopted = false;        // kAdmit: an earlier leader has admitted it
  std::string preemptor = {};  // kEvict: the key of the gang that it is evicted for, if any
  bool is_displaced = false;   // kEvict: that gang has lost a node

  std::string_view name() const;
  /// False: the receiver of effects does not hear of it.
  bool is_effect() const { return !live::is_of_load_test(*gang->workload); }
  /// True if nodes stay booked until it is acknowledged.
  bool stops_pods() const { return what == What::kEvict || (what == What::kAdmit && gang->shed); }
};

/// `before` or `after` is null if the gang is new or gone. They have one uid. In a cluster,
/// another admission in a Workload of Kueue stops no pod.
std::vector<LifeEvent> life_events(const live::GangPtr& before, const live::GangPtr& after,
                                   std::uint64_t seq, bool in_cluster);

}  // namespace tessera::server
