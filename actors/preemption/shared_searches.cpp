// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/shared_searches.h"

namespace tessera::core {

/// A queue's own borrowing limit cannot bind it within its nominal quota, and the limits of the
/// cohorts above it are the same for its siblings.
SharedSearches::Key::Key(const Demand& demand, const Ledger& ledger, PreemptionPolicy::Whom policy,
                         std::vector<topology::CellId> closed_cells, bool has_held_nodes,
                         std::string gang_profile)
    : cohort(ledger.parent(demand.queue).value()),
      whom(policy),
      priority(policy != PreemptionPolicy::Whom::kAny || has_held_nodes ? demand.workload->priority
                                                                        : 0),
      created(policy == PreemptionPolicy::Whom::kLowerOrNewerEqualPriority
                  ? demand.workload->created
                  : 0),
      shape(demand.shape),
      profile(std::move(gang_profile)),
      contested(demand.contested),
      closed(std::move(closed_cells)) {
  for (const auto& [column, amount] : demand.use)
    unlent.push_back(ledger.local_free(demand.queue, column));
}

const VictimChoice& SharedSearches::find(Key key, const std::function<VictimChoice()>& search) {
  constexpr std::size_t kMostKnown = 256;
  if (const auto known = known_.find(key); known != known_.end()) return known->second;
  if (known_.size() == kMostKnown) known_.clear();
  return known_.emplace(std::move(key), search()).first->second;
}

}  // namespace tessera::core
