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

/// Takes the gangs as one pod set of so many pods like those of the pod set `sample`.
std::optional<Symbol> domain_with_room(const PlanContext& context, const Workload& workload,
                                       const PlanQueue& queue, std::size_t sample,
                                       std::int64_t pods, Symbol level) {
  const solver::PodSet& own = workload.gang.pod_sets[sample];
  Workload all;
  all.quota_requests = {workload.quota_requests[sample]};
  solver::PodSet& together = all.gang.pod_sets.emplace_back();
  std::tie(together.name, together.request, together.filter) =
      std::tie(own.name, own.request, own.filter);
  together.count = pods;
  together.topology.required = level;
  Attempt attempt =
      context.planner->evaluate(all, queue, context.worlds->current(), QuotaRule::kIgnore);
  if (!attempt.placed) return std::nullopt;
  Decision decision;
  decision.pod_sets = std::move(attempt.pod_sets);
  DomainNames domains;
  add_domains(together,
              admission_of(decision, all, context.worlds->cluster(), context.definitions->flavors),
              level, context.worlds->by_host(), domains);
  return domains.empty() ? std::nullopt : std::optional(*domains.begin());
}

std::int64_t gpus_of_pod(const solver::PodSet& pods) {
  return pods.request.get(topology::gpu_resource());
}

}  // namespace

std::optional<Symbol> domain_for_all(const PlanContext& context, const Workload& workload,
                                     const PlanQueue& queue, const SiblingRule& rule,
                                     const std::vector<Window>& windows) {
  const std::vector<solver::PodSet>& own = workload.gang.pod_sets;
  const auto with_room = [&](auto sample, std::int64_t pods) {
    return domain_with_room(context, workload, queue,
                            static_cast<std::size_t>(sample - own.begin()), pods, rule.level);
  };
  if (rule.expected_gpus > 0) {
    const auto largest = std::max_element(own.begin(), own.end(), [](const auto& a, const auto& b) {
      return gpus_of_pod(a) < gpus_of_pod(b);
    });
    if (largest == own.end() || gpus_of_pod(*largest) == 0 ||
        rule.expected_gpus <= workload.total_gpus())
      return std::nullopt;
    return with_room(largest, (rule.expected_gpus - 1) / gpus_of_pod(*largest) + 1);
  }
  if (rule.selector.empty() || rule.selector[0].key.view() != kClaimKey) return std::nullopt;
  const std::int64_t planned = planned_pods(workload, windows);
  for (const std::int64_t pods : {std::max(planned, workload.claimed_nodes), planned}) {
    // Each claiming pod needs a node of its own.
    if (pods <= claiming_pods(workload) || pods > std::ssize(context.worlds->nodes())) continue;
    if (const auto domain = with_room(std::find_if(own.begin(), own.end(), claims_channel), pods))
      return domain;
  }
  return std::nullopt;
}

}  // namespace tessera::core
