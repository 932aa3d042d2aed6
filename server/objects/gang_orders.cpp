// SPDX-License-Identifier: Apache-2.0
#include "server/objects/gang_orders.h"

#include "server/objects/gang_life.h"

namespace tessera::live {

using OrderKind = core::GangOrder::What;

bool applies_to(const core::GangOrder& order, const core::WorkloadState& gang) {
  if (gang.stored || !is_current(order, gang)) return false;
  if (order.what != OrderKind::kRevise && order.what != OrderKind::kCancel) return true;
  return gang.admission && gang.evicting == order.evicting && !gang.stopped;
}

void follow_order(const core::GangOrder& order, core::WorkloadState& gang, std::int64_t now) {
  // The engine hears of a gang whose workload is another object.
  gang.workload = std::make_shared<core::Workload>(*gang.workload);
  if (order.facts) gang.facts = *order.facts;
  if (order.in_repair && order.what != OrderKind::kAdopt) begin_repair(gang);
  switch (order.what) {
    case OrderKind::kAdopt:
      return adopt(gang, order, now);
    case OrderKind::kRevise:
      if (order.admission) return revise(gang, order.admission, order.shed);
      release(gang, now);
      return set_unqueued(gang, true);
    case OrderKind::kCancel:
      return cancel_eviction(gang);
    case OrderKind::kStopped:
      return confirm_stop(gang);
    case OrderKind::kActivate:
    case OrderKind::kDeactivate:
      set_active(gang, order.what == OrderKind::kActivate);
      end_repair(gang);
      return forget_backoff(gang);
    case OrderKind::kEvict:
    case OrderKind::kAvoidNothing:
      gang.avoid = order.avoid;
      return;
    case OrderKind::kRecovered:
      return end_repair(gang);
    case OrderKind::kPassCheck:
      gang.passed_check = order.check;
      return;
    case OrderKind::kEndPromise:
      return set_promise(gang, nullptr);
    case OrderKind::kStarted:
    case OrderKind::kReport:
      return;
  }
}

}  // namespace tessera::live
