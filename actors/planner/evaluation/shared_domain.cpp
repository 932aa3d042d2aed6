// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/shared_domain.h"

#include <algorithm>

#include "model/nvlink_domains.h"

namespace tessera::core {
namespace {

std::int64_t claiming_pods(const Workload& workload) {
  std::int64_t pods = 0;
  for (const solver::PodSet& each : workload.gang.pod_sets)
    pods += claims_channel(each) ? each.count : 0;
  return pods;
}

std::int64_t planned_pods(const Workload& workload, const std::vector<Window>& windows) {
  std::int64_t pods = 0;
  for (const Window& window : windows) {
    for (const WindowItem& item : window.items) {
      if (item.workload->claimed_domain == workload.claimed_domain)
        pods += claiming_pods(*item.workload);
    }
  }
  return pods;
}

/// Each claiming pod needs a node of its own, so the gangs are taken as one pod set.
DomainNames domain_for_all(const PlanContext& context, const Workload& workload,
                           const PlanQueue& queue, std::int64_t pods, Symbol level) {
  const std::vector<solver::PodSet>& own = workload.gang.pod_sets;
  const auto sample = std::find_if(own.begin(), own.end(), claims_channel);
  if (sample == own.end() || pods <= claiming_pods(workload) ||
      pods > std::ssize(context.worlds->nodes()))
    return {};
  Workload all;
  all.quota_requests = {workload.quota_requests[static_cast<std::size_t>(sample - own.begin())]};
  solver::PodSet& together = all.gang.pod_sets.emplace_back();
  std::tie(together.name, together.request, together.filter) =
      std::tie(sample->name, sample->request, sample->filter);
  together.count = pods;
  together.topology.required = level;
  Attempt attempt =
      context.planner->evaluate(all, queue, context.worlds->current(), QuotaRule::kIgnore);
  if (!attempt.placed) return {};
  Decision decision;
  decision.pod_sets = std::move(attempt.pod_sets);
  DomainNames domains;
  add_domains(together,
              admission_of(decision, all, context.worlds->cluster(), context.definitions->flavors),
              level, context.worlds->by_host(), domains);
  return domains;
}

}  // namespace

void share_nvlink_domain(const PlanContext& context, const Workload& workload,
                         const PlanQueue& queue, const std::vector<Window>& windows,
                         Attempt& attempt) {
  // Gangs that are spread more widely than this gain nothing from a further search.
  constexpr std::size_t kMostDomains = 4;
  if (workload.claimed_domain.empty()) return;
  const std::optional<Symbol> level = nvlink_level_of(*context.definitions->inventory);
  if (!level) return;
  DomainNames domains;
  for (const Admitted* other : context.worlds->claiming(workload.claimed_domain)) {
    add_claiming_domains(*other->workload, *other->admission, *level, context.worlds->by_host(),
                         domains);
    if (domains.size() > kMostDomains) return;
  }
  const std::int64_t planned = domains.empty() ? planned_pods(workload, windows) : 0;
  if (domains.empty() && workload.claimed_nodes > planned)
    domains = domain_for_all(context, workload, queue, workload.claimed_nodes, *level);
  if (domains.empty()) domains = domain_for_all(context, workload, queue, planned, *level);
  for (const Symbol domain : domains) {
    Workload confined = workload;
    for (solver::PodSet& pods : confined.gang.pod_sets) {
      if (claims_channel(pods))
        pods.filter.node_selector.emplace_back(level->view(), domain.view());
    }
    Attempt there =
        context.planner->evaluate(confined, queue, context.worlds->current(), context.rule());
    const auto is_as_large = [](const PodSetDecision& a, const PodSetDecision& b) {
      return a.count >= b.count;
    };
    if (!there.placed || !std::equal(there.pod_sets.begin(), there.pod_sets.end(),
                                     attempt.pod_sets.begin(), attempt.pod_sets.end(), is_as_large))
      continue;
    attempt = std::move(there);
    return;
  }
}

}  // namespace tessera::core
