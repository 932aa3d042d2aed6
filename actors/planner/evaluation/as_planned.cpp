// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/as_planned.h"

#include "actors/planner/evaluation/whole_replicas.h"
#include "actors/queues/shape.h"
#include "model/nvlink_domains.h"

namespace tessera::core {
namespace {

std::unique_ptr<Workload> with_levels(const Workload& workload, DomainLevels levels) {
  if (levels == DomainLevels::kPreferred) return nullptr;
  auto changed = std::make_unique<Workload>(workload);
  apply_domain_levels(changed->gang, levels);
  return changed;
}

/// How many pods the empty cluster takes, with all the quota that the queue can ever get.
std::int64_t pods_when_empty(const Workload& workload, const PlanQueue& queue,
                             const PlanContext& context) {
  const QuotaRule rule = context.options->ignore_quota ? QuotaRule::kIgnore : QuotaRule::kMaximum;
  ClusterUsage& empty = context.worlds->empty();
  const Attempt attempt = workload.gang.is_tree()
                              ? context.planner->evaluate_whole(workload, queue, empty, rule)
                              : context.planner->evaluate(workload, queue, empty, rule);
  if (!attempt.placed) return -1;
  std::int64_t pods = 0;
  for (const PodSetDecision& pod_set : attempt.pod_sets) pods += pod_set.count;
  return pods;
}

/// The strictest form that costs the gang no pod.
DomainLevels levels_that_fit(const Workload& workload, const PlanQueue& queue,
                             const PlanContext& context) {
  const auto pods = [&](DomainLevels levels) {
    const std::unique_ptr<Workload> changed = with_levels(workload, levels);
    return pods_when_empty(changed ? *changed : workload, queue, context);
  };
  const std::int64_t required = pods(DomainLevels::kRequired);
  if (required == workload.total_pods()) return DomainLevels::kRequired;
  const std::int64_t preferred = pods(DomainLevels::kPreferred);
  if (preferred < 0) return DomainLevels::kNone;
  return required >= preferred ? DomainLevels::kRequired : DomainLevels::kPreferred;
}

/// Counts broken nodes too. Each can take one pod that claims a channel.
std::int64_t nodes_in(const Cluster& cluster, Symbol level, Symbol domain) {
  std::int64_t nodes = 0;
  for (std::uint32_t n = 0; n < cluster.nodes().size(); ++n) {
    if (cluster.nodes()[n].labels.find(level) == domain &&
        !cluster.tree_hosts().is_deleted(topology::NodeId{n}))
      ++nodes;
  }
  return nodes;
}

/// Returns nothing if no pod is known to be in an NVLink domain.
std::optional<DomainLevels> levels_as_held(const solver::Gang& gang, const Admission& held,
                                           const ClusterCache& worlds, bool may_outgrow) {
  std::optional<DomainLevels> levels;
  const auto look_at = [&](std::optional<Symbol> level, std::size_t begin, std::size_t end) {
    if (!level || levels == DomainLevels::kPreferred) return;
    DomainNames domains;
    std::int64_t pods = 0;
    for (const solver::PodSet& each : std::span(gang.pod_sets).subspan(begin, end - begin)) {
      add_domains(each, held, *level, worlds.by_host(), domains);
      if (claims_channel(each)) pods += each.count;
    }
    if (domains.empty()) return;
    const bool spans = domains.size() > 1 ||
                       (may_outgrow && pods > nodes_in(worlds.cluster(), *level, *domains.begin()));
    levels = spans ? DomainLevels::kPreferred : DomainLevels::kRequired;
  };
  for (std::size_t p = 0; p < gang.pod_sets.size(); ++p)
    look_at(gang.pod_sets[p].topology.preferred, p, p + 1);
  for (const solver::GangGroup& group : gang.groups)
    look_at(group.topology.preferred, group.pods_begin, gang.groups[group.end - 1].pods_end);
  return levels;
}

}  // namespace

AsPlanned::AsPlanned(const Workload& workload, const PlanQueue& queue, const PlanContext& context)
    : given_(&workload) {
  choose_levels(queue, context, nullptr, false);
  keep_required_rules(queue, context, nullptr);
}

AsPlanned::AsPlanned(const Workload& workload, const PlanQueue& queue, const PlanContext& context,
                     const Admission& held, For purpose)
    : given_(&workload) {
  choose_levels(queue, context, &held, purpose == For::kGrowth);
  keep_required_rules(queue, context, &held);
}

AsPlanned AsPlanned::without_siblings(const Workload& workload, const PlanQueue& queue,
                                      const PlanContext& context) {
  AsPlanned planned(workload, {});
  planned.choose_levels(queue, context, nullptr, false);
  return planned;
}

void AsPlanned::choose_levels(const PlanQueue& queue, const PlanContext& context,
                              const Admission* held, bool grows) {
  const Workload& workload = *given_;
  if (workload.compute_domain.empty()) return;
  constexpr std::size_t kMostShapes = 4096;
  auto& known = context.worlds->domain_levels();
  if (known.size() >= kMostShapes) known.clear();
  const auto [at, is_new] = known.try_emplace(shape_of(workload, queue));
  if (is_new) at->second = levels_that_fit(workload, queue, context);
  DomainLevels levels = at->second;
  if (held != nullptr) {
    const bool may_outgrow = grows && levels != DomainLevels::kRequired;
    levels = levels_as_held(workload.gang, *held, *context.worlds, may_outgrow).value_or(levels);
  }
  levels_ = levels;
  changed_ = levels == DomainLevels::kPreferred
                 ? with_whole_replicas(context, workload, queue, held)
                 : with_levels(workload, levels);
}

void AsPlanned::keep_required_rules(const PlanQueue& queue, const PlanContext& context,
                                    const Admission* held) {
  if (is_confined(context, *given_))
    confine_to(AllowedDomains(context, *given_, queue, held).required());
}

void AsPlanned::confine_to(const Confinement& limits) {
  if (limits.empty()) return;
  if (!changed_) changed_ = std::make_unique<Workload>(*given_);
  confine(limits, *changed_);
}

}  // namespace tessera::core
