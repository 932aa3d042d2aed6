// SPDX-License-Identifier: Apache-2.0
// Checks the required rules between the pods of an answer and all other pods: pod affinity and
// anti-affinity in both directions, spreading, and claims that only one pod may use.
//
// An answer has no order, so a rule is broken only if no order of the gangs would have kept it.
#pragma once

#include "model/verify/gang_rules.h"

namespace tessera::core {

/// `held` are the pods of the admissions in the inventory.
std::vector<BrokenRule> check_sibling_rules(const Inventory& inventory, const NodesByName& nodes,
                                            const std::vector<AnsweredPod>& placed,
                                            const std::vector<AnsweredPod>& held);

}  // namespace tessera::core
