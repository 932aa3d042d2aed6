// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/kai_guarantees.h"

#include <algorithm>

namespace tessera::core {

KaiGuarantees::KaiGuarantees(const PlanContext& context) : context_(context) {
  // The requests of the queues are those from before the plan, so their usage must be too.
  if (context.options->profile.kai_actions == 0 &&
      context.definitions->inventory->kai_queues.empty())
    return;
  shares();
  if (context.preemptions == nullptr) return;
  for (const auto& [gang, promised] : context.preemptions->promises) {
    if (!promised.workload->is_preemptible()) promises_[gang] = promised.promise;
  }
}

const KaiShares& KaiGuarantees::shares() {
  if (shares_) return *shares_;
  const Ledger& ledger = books().ledger();
  std::map<QuotaNode, Amounts> asked = context_.worlds->holders().missing();
  if (context_.asked != nullptr) {
    for (const auto& [name, amounts] : *context_.asked) {
      if (const auto node = ledger.queue(name); node && ledger.is_kai(*node))
        asked[*node].add(amounts);
    }
  }
  std::map<QuotaNode, KaiAmounts> waiting;
  for (const auto& [node, amounts] : asked) waiting[node] = kai_amounts(amounts);
  return shares_.emplace(ledger, context_.definitions->inventory->kai_queues,
                         context_.worlds->kai_total(), waiting);
}

bool KaiGuarantees::is_needed(const Workload& workload, const PlanQueue& queue) const {
  return queue.is_kai && !workload.is_preemptible() && !context_.options->ignore_quota;
}

KaiAmounts KaiGuarantees::left(QuotaNode node) {
  const Ledger& ledger = books().ledger();
  KaiAmounts rest = shares().deserved(node);
  const auto subtract = [&](const KaiAmounts& used) {
    for (std::size_t r = 0; r < rest.size(); ++r)
      rest.at(r) = std::max<std::int64_t>(0, rest.at(r) - used.at(r));
  };
  subtract(context_.worlds->holders().guaranteed(node));
  for (const auto& [gang, promise] : promises_) {
    std::optional<QuotaNode> at = ledger.queue(promise->admission.cluster_queue);
    while (at && at != node) at = ledger.parent(*at);
    if (!at || !books().has_promise(gang)) continue;
    for (const PodSetAssignment& each : promise->admission.pod_sets)
      subtract(kai_amounts(each.usage));
  }
  return rest;
}

QuotaUse KaiGuarantees::left(const Workload& workload, const PlanQueue& queue) {
  QuotaUse least;
  if (!is_needed(workload, queue)) return least;
  for (std::optional<QuotaNode> at = queue.quota; at; at = books().ledger().parent(*at)) {
    const KaiAmounts rest = left(*at);
    for (std::size_t r = 0; r < rest.size(); ++r) {
      std::int64_t& own = least.try_emplace(shares().column(r), INT64_MAX).first->second;
      own = std::min(own, rest.at(r));
    }
  }
  return least;
}

std::string KaiGuarantees::fault(const Workload& workload, const PlanQueue& queue,
                                 const PodSetDecisions& pod_sets) {
  if (!is_needed(workload, queue)) return {};
  const Ledger& ledger = books().ledger();
  const KaiAmounts step = shares().amounts_of(quota_use_of(pod_sets, ledger, *queue.quota));
  for (std::optional<QuotaNode> at = queue.quota; at; at = ledger.parent(*at)) {
    const KaiAmounts rest = left(*at);
    for (std::size_t r = 0; r < step.size(); ++r) {
      if (step.at(r) > rest.at(r))
        return std::string("it is not preemptible, and would exceed the ") +
               std::array{"cpu", "memory", "gpu"}.at(r) + " quota of Queue " + ledger.name(*at);
    }
  }
  return {};
}

}  // namespace tessera::core
