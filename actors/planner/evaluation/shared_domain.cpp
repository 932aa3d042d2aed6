// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/shared_domain.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "actors/capacity/tree_hosts.h"
#include "model/nvlink_domains.h"
#include "solver/counting/counts.h"
#include "solver/search/place.h"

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

/// Returns the tightest domain of a label that is no level, in the first flavor that has one.
std::optional<Symbol> label_with_room(const PlanContext& context, const PlanQueue& queue,
                                      const solver::PodSet& sample, std::int64_t pods,
                                      Symbol label) {
  ClusterCache& cache = *context.worlds;
  const auto& domains = *cache.label_domains().of(label, cache.nodes());
  cache.current().open_locks({{sample}});
  const topology::Capacity& capacity = cache.current().capacity();
  const Amounts one = solver::pod_amounts(sample.request);
  for (const FlavorId flavor :
       queue.groups | std::views::transform(&PlanGroup::flavors) | std::views::join) {
    const solver::FlavorView* view = cache.cluster().view(flavor, true);
    if (view == nullptr || !view->tree().topology().host_level()) continue;
    const auto filter = view->filter_class_of(sample);
    std::optional<std::pair<std::int64_t, std::string_view>> best;
    for (const auto& [domain, nodes] : domains) {
      std::int64_t room = 0;
      for (const topology::NodeId node : nodes) {
        const auto leaf = cache.cluster().tree_hosts().leaf_of(*view, index(node));
        if (leaf && filter->verdict[index(*leaf)] == 0)
          room += solver::pods_that_fit(capacity, topology::Basis::kFree,
                                        view->cells()[index(*leaf)], one);
      }
      const std::pair found(room, domain.view());
      if (room >= pods) best = std::min(best.value_or(found), found);
    }
    if (best) return Symbol(best->second);
  }
  return std::nullopt;
}

/// Takes the gangs as one pod set of so many pods like those of the pod set `sample`.
std::optional<Symbol> domain_with_room(const PlanContext& context, const Workload& workload,
                                       const PlanQueue& queue, std::size_t sample,
                                       std::int64_t pods, Symbol level) {
  const solver::PodSet& own = workload.gang.pod_sets[sample];
  const auto has_level = [&](const topology::TopologySpec& each) {
    return each.find_level(level.view()).has_value();
  };
  if (std::ranges::none_of(context.definitions->inventory->topologies, has_level))
    return label_with_room(context, queue, own, pods, level);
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

/// Returns true if the gang's own request says how it lies in the domains of that level.
bool names_level(const solver::Gang& gang, Symbol level) {
  const auto in_pod_set = [&](const solver::PodSet& pods) {
    const solver::TopologyRequest& asked = pods.topology;
    return asked.required == level || asked.preferred == level || asked.balance == level ||
           std::ranges::contains(asked.layers, level, &solver::SliceLayer::level);
  };
  const auto in_group = [&](const solver::GangGroup& group) {
    return std::ranges::contains(group.levels(), level);
  };
  return std::ranges::any_of(gang.pod_sets, in_pod_set) ||
         std::ranges::any_of(gang.groups, in_group);
}

/// Returns the pods of the gang, then those with the next waiting gang that has the same rule, and
/// so on. It counts in pods like `sample`.
std::vector<std::int64_t> pods_with_siblings(const Workload& workload, const SiblingRule& rule,
                                             const solver::PodSet& sample,
                                             const std::vector<Window>& windows) {
  std::vector<std::int64_t> sums;
  const auto add = [&](const Workload& gang) {
    std::int64_t pods = 0;
    for (const solver::PodSet& each : gang.gang.pod_sets) {
      if (rule.binds(each.name))
        pods += gpus_of_pod(sample) == 0 ? each.count
                                         : each.count * gpus_of_pod(each) / gpus_of_pod(sample);
    }
    sums.push_back(pods + (sums.empty() ? 0 : sums.back()));
  };
  add(workload);
  for (const WindowItem& item :
       windows | std::views::transform(&Window::items) | std::views::join) {
    const Workload& other = *item.workload;
    if (&other != &workload && !item.grows && other.namespace_name == workload.namespace_name &&
        std::ranges::contains(other.sibling_rules, rule))
      add(other);
  }
  return sums;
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
  const auto largest = std::ranges::max_element(own, {}, gpus_of_pod);
  if (largest == own.end()) return std::nullopt;
  if (rule.expected_gpus > 0) {
    if (gpus_of_pod(*largest) == 0 || rule.expected_gpus <= workload.total_gpus())
      return std::nullopt;
    return with_room(largest, (rule.expected_gpus - 1) / gpus_of_pod(*largest) + 1);
  }
  if (rule.selector.empty() || rule.selector[0].key.view() != kClaimKey) {
    const std::vector<std::int64_t> sums = pods_with_siblings(workload, rule, *largest, windows);
    const auto too_many = std::partition_point(
        sums.begin() + 1, sums.end(),
        [&](std::int64_t pods) { return with_room(largest, pods).has_value(); });
    return too_many == sums.begin() + 1 ? std::nullopt : with_room(largest, *std::prev(too_many));
  }
  const std::int64_t planned = planned_pods(workload, windows);
  const std::int64_t alone = claiming_pods(workload);
  const std::int64_t least =
      alone == 1 || names_level(workload.gang, rule.level) ? alone + 1 : alone;
  const std::set<std::int64_t, std::greater<>> sizes{std::max(planned, workload.claimed_nodes),
                                                     planned, alone};
  for (const std::int64_t pods : sizes) {
    // Each claiming pod needs a node of its own.
    if (pods < least || pods > std::ssize(context.worlds->nodes())) continue;
    if (const auto domain = with_room(std::find_if(own.begin(), own.end(), claims_channel), pods))
      return domain;
  }
  return std::nullopt;
}

}  // namespace tessera::core
