// SPDX-License-Identifier: Apache-2.0
#include "model/withdrawals.h"

#include <algorithm>
#include <map>

namespace tessera::core {

CycleRecords without_withdrawn(CycleRecords records) {
  std::map<GangId, std::int64_t> open;  // The number of admissions that are yet to be found.
  const auto withdraws = [](const RefusedWorkload& each) {
    return each.preemption && !each.preemption->withdrawals.empty();
  };
  for (auto at = records.rbegin(); at != records.rend(); ++at) {
    if (open.empty() && std::none_of((*at)->refused.begin(), (*at)->refused.end(), withdraws))
      continue;
    const auto record = std::make_shared<CycleRecord>(**at);
    *at = record;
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
