// SPDX-License-Identifier: Apache-2.0
// Accounts: the cohorts and queues of one set of definitions as a forest. It never changes.
#pragma once

#include <vector>

#include "actors/queues/definitions.h"
#include "model/use_ledger.h"

namespace tessera::core {

/// The nodes of the quota ledger keep their numbers, and the LocalQueues follow them.
using AccountId = std::uint32_t;
inline constexpr AccountId kNoAccount = UINT32_MAX;

struct Account {
  AccountName name;
  AccountId parent = kNoAccount;
  std::int64_t weight = kUseUnit;
  std::int64_t priority = 0;                      // Only a KAI Queue has one.
  const LocalQueueRecord* local_queue = nullptr;  // It points into the definitions.
};

std::vector<Account> accounts_of(const Definitions& definitions);

/// Returns the account of that Directory::local_queue(), or for 0 that of the queue itself.
inline AccountId account_of(const Definitions& definitions, const PlanQueue& queue,
                            std::uint32_t local_queue) {
  if (local_queue > 0) return definitions.ledger.node_count() + local_queue - 1;
  return queue.quota ? static_cast<AccountId>(*queue.quota) : kNoAccount;
}

}  // namespace tessera::core
