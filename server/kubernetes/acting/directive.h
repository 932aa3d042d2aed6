// SPDX-License-Identifier: Apache-2.0
// Directive: what a gang's actor is to do next.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "model/gang_order.h"
#include "server/kubernetes/reading/pod.h"

namespace tessera::kubernetes {

struct Directive {
  /// The order is sent once the Gang is up to date if `holds` is set, and otherwise at once.
  std::optional<core::GangOrder> order = {};
  std::string why = {};  // It explains an eviction or a deactivation.
  bool holds = false;    // The admission is right as it is, and is to be recorded.
  bool releases = false, suspends = false, deactivates = false;
  bool cancels = false;  // The gang keeps the pods that it was to lose.
  std::vector<const Pod*> evict = {}, fence = {};
  std::vector<const Pod*> remove = {};    // These are deleted despite their disruption budget.
  std::vector<std::string> protect = {};  // The pods on these nodes no longer count as yielding.
};

inline core::GangOrder order_to(core::GangOrder::What what) {
  core::GangOrder order;
  order.what = what;
  return order;
}

inline core::GangOrder report_of(core::GangFacts facts) {
  core::GangOrder order = order_to(core::GangOrder::What::kReport);
  order.facts = std::move(facts);
  return order;
}

}  // namespace tessera::kubernetes
