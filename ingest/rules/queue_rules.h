// SPDX-License-Identifier: Apache-2.0
// What an API server with Kueue asks of a new queue, cohort or flavor, beyond what their readers
// ask.
//
// Each function is for RuleCheck::run(). Looks at one object, never at those that it names.
#pragma once

#include "ingest/rules/rule_check.h"

namespace tessera::ingest {

void cluster_queue_rules(RuleCheck& check, const RuleField& root);
void cohort_rules(RuleCheck& check, const RuleField& root);
void local_queue_rules(RuleCheck& check, const RuleField& root);
void resource_flavor_rules(RuleCheck& check, const RuleField& root);

}  // namespace tessera::ingest
