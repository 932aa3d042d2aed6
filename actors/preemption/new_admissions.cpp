// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/new_admissions.h"

#include <algorithm>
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

void NewAdmissions::begin_instant(const std::set<std::string>& promised) {
  by_gang_ = {};
  grown_.clear();
  preemptors_ = {};
  overtaken_ = {};
  std::erase_if(own_victims_, [&](const auto& each) { return !promised.contains(each.first); });
}

void NewAdmissions::note(const Admitted& admitted, const Promise* promise) {
  if (promise != nullptr) {
    auto known = own_victims_.extract(admitted.workload->key());
    std::set<std::string> victims(promise->waits_for.begin(), promise->waits_for.end());
    if (known)
      std::erase_if(victims, [&](const auto& key) { return !known.mapped().contains(key); });
    if (!victims.empty()) {
      Served& served = preemptors_[admitted.gang];
      served.queue = admitted.admission->cluster_queue;
      served.priority = admitted.workload->priority;
      served.victims.merge(victims);
    }
  }
  Withdrawal& own = by_gang_.try_emplace(admitted.gang, Withdrawal{admitted.gang}).first->second;
  if (own.growth)
    own.growth = std::make_shared<Admission>(merged(*own.growth, *admitted.admission));
  if (own.admissions++ == 0 && admitted.grows) own.growth = admitted.admission;
  if (own.growth) grown_.insert(admitted.gang);
}

void NewAdmissions::note(GangId gang, const Workload& workload, const Preemption& preemption) {
  std::set<std::string>& victims = own_victims_[workload.key()];
  for (const Victim& each : preemption.victims) {
    if (!each.already) victims.insert(each.held.workload->key());
  }
  for (const Withdrawal& each : preemption.withdrawals) {
    if (const auto served = preemptors_.find(each.gang); served != preemptors_.end()) {
      // It takes the room of those victims, so they count as its own.
      victims.insert(served->second.victims.begin(), served->second.victims.end());
      overtaken_[gang].insert(each.gang);
    }
    if (auto earlier = overtaken_.extract(each.gang)) overtaken_[gang].merge(earlier.mapped());
  }
}

bool NewAdmissions::has_admitted(GangId gang) const {
  const auto own = by_gang_.find(gang);
  return own != by_gang_.end() && !own->second.growth;
}

std::shared_ptr<const Admission> NewAdmissions::growth_of(GangId gang) const {
  if (!grown_.contains(gang)) return nullptr;
  return by_gang_.at(gang).growth;
}

bool NewAdmissions::loses_only_growth(const Victim& victim) const {
  return victim.shed && victim.shed == growth_of(victim.held.gang);
}

bool NewAdmissions::succeeds(GangId gang, const Workload& victim) const {
  return has_evicted_for(gang) && preemptors_.at(gang).victims.contains(victim.key());
}

bool NewAdmissions::would_close_ring(GangId gang, const Workload& asker,
                                     const std::string& queue) const {
  const auto own = overtaken_.find(gang);
  if (own == overtaken_.end()) return false;
  return std::any_of(own->second.begin(), own->second.end(), [&](GangId each) {
    if (by_gang_.contains(each)) return false;  // It has found other room.
    const Served& served = preemptors_.at(each);
    return served.victims.contains(asker.key()) ||
           (served.queue == queue && asker.priority <= served.priority);
  });
}

bool NewAdmissions::bars_any_from(const Workload& asker, const std::string& queue) const {
  if (!has_evictions()) return false;
  const std::string key = asker.key();
  const auto has_its_room = [&](const auto& each) { return each.second.victims.contains(key); };
  const auto closes_ring = [&](const auto& each) {
    return would_close_ring(each.first, asker, queue);
  };
  return std::ranges::any_of(preemptors_, has_its_room) ||
         std::ranges::any_of(overtaken_, closes_ring);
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
