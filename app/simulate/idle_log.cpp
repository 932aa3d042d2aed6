// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/idle_log.h"

namespace tessera::core {

void IdleLog::book(const std::set<std::size_t>& hopeless, GpuAccount& account) const {
  std::multiset<std::int64_t> queued;
  std::size_t position = 0;
  for (const Entry& each : entries_) {
    switch (each.kind) {
      case Kind::kArrival:
        if (!hopeless.contains(position)) queued.insert(each.gpus);
        ++position;
        break;
      case Kind::kReturn:
        queued.insert(each.gpus);
        break;
      case Kind::kAdmission:
        queued.extract(each.gpus);
        break;
      case Kind::kIdle:
        account.book(queued.empty()                 ? GpuAccount::kIdleNoDemand
                     : *queued.begin() <= each.gpus ? GpuAccount::kIdleFragmented
                                                    : GpuAccount::kIdleTooFew,
                     each.begin, each.end, each.gpus);
        break;
    }
  }
}

}  // namespace tessera::core
