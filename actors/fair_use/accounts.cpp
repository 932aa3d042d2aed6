// SPDX-License-Identifier: Apache-2.0
#include "actors/fair_use/accounts.h"

namespace tessera::core {

std::vector<Account> accounts_of(const Definitions& definitions) {
  using enum AccountName::Kind;
  const Ledger& quota = definitions.ledger;
  const std::vector<KaiQueueRecord>& kai_queues = definitions.inventory->kai_queues;
  std::vector<Account> all;
  for (AccountId id = 0; id < quota.node_count(); ++id) {
    const QuotaNode node{id};
    Account& account = all.emplace_back();
    account.name = {definitions.queue_of_node[id] == nullptr ? kCohort : kClusterQueue,
                    quota.name(node)};
    account.parent = static_cast<AccountId>(quota.parent(node).value_or(QuotaNode{kNoAccount}));
    account.weight = quota.weight(node);
    if (!quota.is_kai(node)) continue;
    const KaiQueueRecord& record = kai_queues[id + kai_queues.size() - quota.node_count()];
    account.name.kind = kKaiQueue;
    account.weight = topology::saturating_mul(
        std::max<std::int64_t>(0, record.gpu.over_quota_weight), kUseUnit / 1000);
    account.priority = record.priority;
  }
  for (const LocalQueueRecord& each : definitions.inventory->local_queues) {
    const std::optional<QuotaNode> parent = quota.queue(each.cluster_queue);
    all.push_back({{kLocalQueue, each.namespace_name + "/" + each.name},
                   parent && !quota.is_kai(*parent) ? static_cast<AccountId>(*parent) : kNoAccount,
                   each.weight,
                   0,
                   &each});
  }
  return all;
}

}  // namespace tessera::core
