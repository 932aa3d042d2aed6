// SPDX-License-Identifier: Apache-2.0
// What an API server with Kueue asks of a Workload and its status, beyond what the reader asks.
//
// For RuleCheck::run(). A Workload that carries a gang tree (tessera.dev/groups) is ours: it may
// have as many pod sets as are read, and its admission may leave some out. Knows no rule of
// updates.
#pragma once

#include "ingest/rules/rule_check.h"

namespace tessera::ingest {

void workload_rules(RuleCheck& check, const RuleField& root);

}  // namespace tessera::ingest
