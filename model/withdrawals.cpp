// SPDX-License-Identifier: Apache-2.0
#include "model/withdrawals.h"

#include <algorithm>
#include <map>
#include <set>

namespace tessera::core {
namespace {

/// Removes the spared gangs from the victims. A gang leaves the set with the record that chose it.
void cancel_preemptions(CycleRecord& record, std::set<GangId>& spared) {
  std::erase_if(record.changes, [&](const LifeChange& each) {
    return each.kind == LifeChange::Kind::kEvicting && spared.contains(each.gang);
  });
  for (auto at = record.refused.rbegin(); at != record.refused.rend() && !spared.empty(); ++at) {
    if (!at->preemption) continue;
    const auto rest = std::make_shared<Preemption>(*at->preemption);
    std::erase_if(rest->victims, [&](const Victim& each) {
      return each.already ? spared.contains(each.held.gang) : spared.erase(each.held.gang) > 0;
    });
    at->preemption = rest;
  }
}

}  // namespace

CycleRecords without_withdrawn(CycleRecords records) {
  std::set<GangId> spared;
  std::map<GangId, std::int64_t> open;  // The number of admissions that are yet to be found.
  const auto withdraws = [](const RefusedWorkload& each) {
    return each.preemption && !each.preemption->withdrawals.empty();
  };
  for (auto at = records.rbegin(); at != records.rend(); ++at) {
    for (const LifeChange& change : (*at)->changes) {
      if (change.kind == LifeChange::Kind::kSpared) spared.insert(change.gang);
    }
    if (open.empty() && spared.empty() &&
        std::none_of((*at)->refused.begin(), (*at)->refused.end(), withdraws))
      continue;
    const auto record = std::make_shared<CycleRecord>(**at);
    *at = record;
    cancel_preemptions(*record, spared);
    for (const RefusedWorkload& refused : record->refused) {
      if (!withdraws(refused)) continue;
      for (const Withdrawal& each : refused.preemption->withdrawals) {
        open[each.gang] += each.admissions;
        if (!each.growth) std::erase(record->evicted, each.gang);
      }
    }
    for (auto i = std::ssize(record->admitted); i-- > 0;) {
      const auto admitted = record->admitted.begin() + i;
      const auto own = open.find(admitted->gang);
      if (own == open.end()) continue;
      record->admitted.erase(admitted);
      if (--own->second == 0) open.erase(own);
    }
  }
  return records;
}

}  // namespace tessera::core
