// SPDX-License-Identifier: Apache-2.0
// The rule of exclusive domains: inside a gang, between gangs of the answer, and against what runs.
//
// Used by verify(); shares no code with the solver or the books. Pure. Only what the answer adds
// can break the rule.
#pragma once

#include <vector>

#include "model/verify/gang_rules.h"

namespace tessera::core {

/// `held`: pods of admissions in the input, one for each node and pod set.
std::vector<BrokenRule> check_exclusive(const Inventory& inventory, const NodesByName& nodes,
                                        const std::vector<AnsweredPod>& placed,
                                        const std::vector<AnsweredPod>& held);

}  // namespace tessera::core
