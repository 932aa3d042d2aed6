// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/new_admissions.h"

#include <utility>

#include "model/grown.h"
#include "model/surplus.h"

namespace tessera::core {
namespace {

/// Takes a growth off the victim. Returns false if it loses nothing else.
bool loses_more_than(const Admission& growth, Victim& victim) {
  victim.held.admission = std::make_shared<Admission>(unmerged(*victim.held.admission, growth));
  if (!victim.shed) return true;
  Admission counts = *victim.shed;
  for (PodSetAssignment& lost : counts.pod_sets) {
    for (const PodSetAssignment& added : growth.pod_sets)
      lost.count -= added.name == lost.name ? added.count : 0;
  }
  victim.shed = std::make_shared<Admission>(last_ranks(*victim.held.admission, counts));
  return victim.shed->pods() > 0;
}

}  // namespace

void NewAdmissions::note(const Admitted& admitted, const Promise* promise) {
  if (promise != nullptr && !promise->waits_for.empty())
    victims_[admitted.gang].insert(promise->waits_for.begin(), promise->waits_for.end());
  Withdrawal& own = by_gang_.try_emplace(admitted.gang, Withdrawal{admitted.gang}).first->second;
  if (own.growth)
    own.growth = std::make_shared<Admission>(merged(*own.growth, *admitted.admission));
  if (own.admissions++ == 0 && admitted.grows) own.growth = admitted.admission;
}

bool NewAdmissions::has_admitted(GangId gang) const {
  const auto own = by_gang_.find(gang);
  return own != by_gang_.end() && !own->second.growth;
}

bool NewAdmissions::succeeds(GangId gang, const Workload& victim) const {
  return has_evicted_for(gang) && victims_.at(gang).contains(victim.key());
}

void NewAdmissions::withdraw(Preemption& preemption) const {
  for (Victim& victim : std::exchange(preemption.victims, {})) {
    if (const auto own = by_gang_.find(victim.held.gang);
        own != by_gang_.end() && !victim.already) {
      preemption.withdrawals.push_back(own->second);
      if (!own->second.growth || !loses_more_than(*own->second.growth, victim)) continue;
    }
    preemption.victims.push_back(std::move(victim));
  }
}

}  // namespace tessera::core
