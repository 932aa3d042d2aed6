// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/never.h"

#include <algorithm>
#include <array>

#include "actors/feasibility/any_order.h"
#include "actors/feasibility/leaf_room.h"
#include "actors/queues/shape.h"
#include "topology/nodes/device_sets.h"
#include "topology/nodes/planned_taint.h"

namespace tessera::core {
namespace {

using Kind = FlavorRejection::Kind;
using CauseKind = solver::CauseCount::Kind;

bool is_quota(const FlavorRejection& rejection) {
  return rejection.kind == Kind::kOverMaximum || rejection.kind == Kind::kNoUnusedQuota;
}

/// True if the queue's own quota would do, but its cohort has lent it out; or if a KAI Queue above
/// has a tighter limit than the queue.
bool parent_is_short(const PlanQueue& queue, const Ledger& ledger,
                     const FlavorRejection& rejection) {
  if (queue.is_kai) return rejection.limiting_queue != queue.name;
  if (rejection.kind != Kind::kNoUnusedQuota || !queue.quota || !ledger.has_parent(*queue.quota)) {
    return false;
  }
  const auto column = ledger.column(*queue.quota, Symbol(rejection.flavor), rejection.resource);
  if (!column) return false;
  const std::int64_t wanted = topology::saturating_add(
      topology::saturating_add(rejection.previous, rejection.request), rejection.used);
  return wanted <= ledger.nominal(*queue.quota, *column);
}

Reason flavor_reason(const std::vector<FlavorRejection>& rejections) {
  for (const auto& [kind, reason] :
       {std::pair(Kind::kTaint, Reason::kTaint), std::pair(Kind::kAffinity, Reason::kAffinity),
        std::pair(Kind::kNoTopology, Reason::kTopologyMissing)}) {
    const Kind wanted = kind;
    if (std::any_of(rejections.begin(), rejections.end(),
                    [wanted](const FlavorRejection& each) { return each.kind == wanted; })) {
      return reason;
    }
  }
  return Reason::kFlavor;
}

struct FilterCause {
  CauseKind kind;
  Reason reason;
  std::int64_t leaves = 0;
};

/// Filters that exclude leaves: the one with the most leaves first, equals in the order of
std::vector<FilterCause> filter_causes(const solver::Refusal& refusal) {
  std::vector<FilterCause> causes = {{CauseKind::kTaint, Reason::kTaint},
                                     {CauseKind::kNodeSelector, Reason::kNodeSelector},
                                     {CauseKind::kAffinity, Reason::kAffinity}};
  for (const solver::CauseCount& count : refusal.causes) {
    for (FilterCause& cause : causes) {
      if (cause.kind == count.kind) cause.leaves += count.leaves;
    }
  }
  causes.erase(std::remove_if(causes.begin(), causes.end(),
                              [](const FilterCause& cause) { return cause.leaves == 0; }),
               causes.end());
  std::stable_sort(causes.begin(), causes.end(),
                   [](const FilterCause& a, const FilterCause& b) { return a.leaves > b.leaves; });
  return causes;
}

/// The workload without one kind of filter.
Workload lifted(const Workload& workload, CauseKind kind) {
  Workload copy = workload;
  for (solver::PodSet& pod_set : copy.gang.pod_sets) {
    topology::NodeFilter& filter = pod_set.filter;
    if (kind == CauseKind::kTaint) {
      topology::Toleration everything;
      everything.op = topology::TolerationOperator::kExists;
      filter.tolerations = {everything};
    } else if (kind == CauseKind::kNodeSelector) {
      filter.node_selector.clear();
    } else {
      filter.required.reset();
    }
  }
  return copy;
}

Workload ignoring_plans(Workload workload) {
  for (solver::PodSet& pod_set : workload.gang.pod_sets)
    pod_set.filter.tolerations.push_back(topology::toleration_of_all_plans());
  return workload;
}

/// True if this kind of filter can keep a pod from a node.
bool any_filter(const Workload& workload, std::span<const topology::NodeRecord> nodes,
                CauseKind kind) {
  if (kind == CauseKind::kTaint) {
    return std::any_of(nodes.begin(), nodes.end(),
                       [](const topology::NodeRecord& node) { return !node.taints.empty(); });
  }
  const auto& pod_sets = workload.gang.pod_sets;
  return std::any_of(pod_sets.begin(), pod_sets.end(), [&](const solver::PodSet& pod_set) {
    return kind == CauseKind::kNodeSelector ? !pod_set.filter.node_selector.empty()
                                            : pod_set.filter.required.has_value();
  });
}

/// A gang tree is refused by a search that is a proof, unless its steps ended. Pods that it lacks
/// may come.
bool tree_may_fit(const Attempt& attempt) {
  const solver::Refusal* refusal = attempt.refusal();
  return refusal != nullptr && (refusal->obstacle == solver::Obstacle::kTreeBounded ||
                                refusal->obstacle == solver::Obstacle::kTreeShortOfPods);
}

/// Pods of a gang that run may end, and then its other pods may go elsewhere.
bool has_running_pods(const Workload& workload) {
  return std::any_of(workload.gang.groups.begin(), workload.gang.groups.end(),
                     [](const solver::GangGroup& group) { return !group.running.empty(); });
}

/// Returns true if a node withholds a device that the gang requests only because allocated devices
/// use its counters.
bool awaits_counters(const Workload& workload, std::span<const topology::NodeRecord> nodes) {
  const Symbol label(topology::kCountersInUseLabel);
  for (const topology::NodeRecord& node : nodes) {
    if (!node.usable() || !node.labels.find(label)) continue;
    for (const solver::PodSet& pods : workload.gang.pod_sets) {
      for (const auto& [resource, amount] : pods.request) {
        if (topology::is_device_set(resource) &&
            node.allocatable.get(resource) < node.capacity.get(resource))
          return true;
      }
    }
  }
  return false;
}

/// A gang with a smaller last slice is searched as a tree, but its flavors follow the order of its
/// pod sets. The search through other ways knows no balance.
bool has_other_orders(const Workload& workload) {
  const auto is_balanced = [](const solver::PodSet& each) {
    return each.topology.balance.has_value();
  };
  return !workload.gang.is_tree() && std::ranges::none_of(workload.gang.pod_sets, is_balanced);
}

bool searched_as_tree(const Workload& workload, const Attempt& attempt) {
  return workload.gang.is_tree() ||
         (attempt.refusal() && solver::is_of_tree(attempt.refusal()->obstacle));
}

}  // namespace

std::optional<Workload> without_apart(const Workload& workload, Reason reason) {
  Workload copy = workload;
  bool any = false;
  for (solver::GangGroup& group : copy.gang.groups) {
    any = any || (reason == Reason::kExclusive ? group.exclusive.level : group.spread.level);
    if (reason == Reason::kExclusive) group.exclusive = {};
    if (reason == Reason::kSpread) group.spread = {};
  }
  return any ? std::optional(std::move(copy)) : std::nullopt;
}

Judge::Judge(const Planner& planner, std::span<const Flavor> flavors, ClusterCache& worlds,
             bool ignore_quota)
    : planner_(&planner), flavors_(flavors), worlds_(&worlds), ignore_quota_(ignore_quota) {}

void Judge::judge(const Workload& workload, const PlanQueue& queue, Attempt attempt,
                  Decision& decision) {
  worlds_->current().open_locks(workload.gang);
  decision.failed_pod_set = attempt.failed_pod_set;
  decision.uncovered_resource = attempt.uncovered;
  // Kueue cuts remainders off: there a request is at fault only where Kueue would lose pods.
  if ((planner_->cuts_remainders() || workload.gang.is_tree()) && attempt.invalid()) {
    return say_invalid(std::move(attempt), std::nullopt, decision);
  }
  BestCase& best = best_case(workload, queue);
  if (best.fault) return say_invalid(std::move(attempt), best.fault, decision);
  if (!attempt.refusal()) wait_for_fewer(workload, queue, attempt, decision);
  // A workload that lacks only quota does not wait for nodes.
  const bool nodes_matter = !best.fits || attempt.refusal();
  const bool fits = nodes_matter ? fits_empty(workload, queue, best) : best.fits;
  if (!best.fits && !fits) {
    decision.outcome = Outcome::kNever;
    decision.reason = never_reason(workload, queue);
    decision.never_rejections = best.attempt.rejections;
    decision.orders_only = best.orders_only;
  } else {
    decision.outcome = Outcome::kWaits;
    if (!fits) {
      const auto nodes = worlds_->current().cluster().nodes();
      const bool awaits_plan =
          std::any_of(nodes.begin(), nodes.end(), topology::is_planned) &&
          planner_->evaluate(ignoring_plans(workload), queue, worlds_->empty(), ever()).placed;
      decision.reason = awaits_plan                        ? Reason::kTaint
                        : awaits_counters(workload, nodes) ? Reason::kTopologyFit
                                                           : Reason::kNodeHealth;
    } else {
      decision.reason = dominant_reason(workload, queue, attempt, worlds_->current(), now());
      // The nodes that the workload itself chose would do: they have no room now.
      if (decision.reason == Reason::kNodeSelector || decision.reason == Reason::kAffinity)
        decision.reason = Reason::kTopologyFit;
      if (decision.reason == Reason::kTopologyFit && fragmented(workload, attempt)) {
        decision.reason = Reason::kFragmented;
      }
    }
  }
  decision.rejections = std::move(attempt.rejections);
  const bool quota = decision.reason == Reason::kQuota || decision.reason == Reason::kQuotaParent;
  if (quota && !decision.uncovered_resource && cohort_could_help(queue, decision))
    decision.missing_cohort = queue.missing_cohort;
}

Reason Judge::never_reason(const Workload& workload, const PlanQueue& queue) {
  BestCase& best = best_case(workload, queue);
  if (best.fault || best.fits || fits_empty(workload, queue, best)) return Reason::kNone;
  if (!best.never_reason)
    best.never_reason = dominant_reason(workload, queue, best.attempt, worlds_->healthy(), ever());
  return *best.never_reason;
}

/// True if the cohort that the input lacks could lift a refusal by quota: in some flavor, borrowing
/// limits let the queue have what is asked for.
bool Judge::cohort_could_help(const PlanQueue& queue, const Decision& decision) const {
  const Ledger& ledger = worlds_->current().ledger();
  const auto missing = ledger.cohort(queue.missing_cohort);
  if (queue.missing_cohort.empty() || !queue.quota || !missing) return false;
  const bool ever = decision.outcome == Outcome::kNever;
  std::map<std::string_view, bool> could;  // by flavor
  for (const FlavorRejection& each : ever ? decision.never_rejections : decision.rejections) {
    if (each.kind != FlavorRejection::Kind::kOverMaximum &&
        each.kind != FlavorRejection::Kind::kNoUnusedQuota) {
      continue;
    }
    const auto column = ledger.column(*queue.quota, Symbol(each.flavor), each.resource);
    const bool enough = column && topology::saturating_add(each.previous, each.request) <=
                                      ledger.most_below(*queue.quota, *column, *missing, ever);
    bool& so_far = could.try_emplace(each.flavor, true).first->second;
    so_far = so_far && enough;
  }
  return std::any_of(could.begin(), could.end(), [](const auto& each) { return each.second; });
}

/// If quota refuses all pods, but has room for the fewest that are allowed, the nodes stand in the
/// way. Kueue tells about all pods.
void Judge::wait_for_fewer(const Workload& workload, const PlanQueue& queue, Attempt& attempt,
                           Decision& decision) const {
  const PodCounts counts = planner_->pod_counts(workload);
  if (planner_->cuts_remainders() || counts.broken() || counts.fewer() == 0) return;
  const std::vector<std::int64_t> least = counts.candidate(counts.fewer());
  Workload fewest = workload;
  for (std::size_t i = 0; i < least.size(); ++i) {
    fewest.gang.pod_sets[i].count = least[i];
    fewest.gang.pod_sets[i].min_count.reset();
  }
  Attempt of_fewest = planner_->evaluate(fewest, queue, worlds_->current(), now());
  if (!of_fewest.refusal()) return;
  attempt = std::move(of_fewest);
  decision.failed_pod_set = attempt.failed_pod_set;
  decision.uncovered_resource = attempt.uncovered;
}

void Judge::say_invalid(Attempt attempt, const std::optional<FlavorRejection>& fault,
                        Decision& decision) const {
  decision.outcome = Outcome::kInvalid;
  decision.reason = Reason::kInvalid;
  if (attempt.invalid() || !fault) {
    decision.rejections = std::move(attempt.rejections);
    return;
  }
  decision.failed_pod_set = fault->pod_set;
  decision.uncovered_resource.reset();
  decision.rejections = {*fault};
}

Judge::BestCase& Judge::best_case(const Workload& workload, const PlanQueue& queue) {
  std::string shape = shape_of(workload, queue);
  if (const auto known = best_cases_.find(shape); known != best_cases_.end()) return known->second;
  if (best_cases_.size() >= kMostBestCases) best_cases_.clear();
  BestCase& best = best_cases_[std::move(shape)];
  if (!planner_->cuts_remainders() && !workload.gang.is_tree())
    best.fault = planner_->fault(workload, queue);
  if (best.fault) return best;
  best.attempt = planner_->evaluate(workload, queue, worlds_->healthy(), ever());
  best.fits = best.attempt.placed;
  if (best.fits) return best;
  if (searched_as_tree(workload, best.attempt)) {
    best.fits = tree_may_fit(best.attempt) || has_running_pods(workload);
    if (best.fits || !has_other_orders(workload)) return best;
  }
  const OtherOrder other =
      another_order(*planner_, flavors_, workload, queue, worlds_->healthy(), ever());
  best.fits = other == OtherOrder::kMayFit;
  best.orders_only = other == OtherOrder::kNoneTried;
  return best;
}

bool Judge::fits_empty(const Workload& workload, const PlanQueue& queue, BestCase& best) {
  if (!worlds_->any_node_broken()) return best.fits;
  if (!best.fits_empty) {
    const Attempt attempt = planner_->evaluate(workload, queue, worlds_->empty(), ever());
    const bool as_tree = searched_as_tree(workload, attempt);
    best.fits_empty = attempt.placed ||
                      (as_tree && (tree_may_fit(attempt) ||
                                   (has_running_pods(workload) && !best.attempt.placed))) ||
                      ((!as_tree || has_other_orders(workload)) &&
                       another_order(*planner_, flavors_, workload, queue, worlds_->empty(),
                                     ever()) == OtherOrder::kMayFit);
  }
  return *best.fits_empty;
}

Reason Judge::dominant_reason(const Workload& workload, const PlanQueue& queue,
                              const Attempt& attempt, ClusterUsage& books, QuotaRule rule) const {
  if (const solver::Refusal* refusal = attempt.refusal()) {
    return placement_reason(workload, queue, *refusal, books, rule);
  }
  return plain_reason(queue, books.ledger(), attempt);
}

Reason plain_reason(const PlanQueue& queue, const Ledger& ledger, const Attempt& attempt) {
  if (attempt.invalid()) return Reason::kInvalid;
  if (const solver::Refusal* refusal = attempt.refusal()) {
    if (refusal->obstacle == solver::Obstacle::kTreeBounded) return Reason::kBudget;
    if (refusal->obstacle == solver::Obstacle::kTreeShortOfPods) return Reason::kMinMembers;
    const std::vector<FilterCause> causes = filter_causes(*refusal);
    std::int64_t filtered = 0;
    for (const FilterCause& cause : causes) filtered += cause.leaves;
    return filtered > 0 && filtered == refusal->leaves ? causes.front().reason
                                                       : Reason::kTopologyFit;
  }
  if (attempt.uncovered) return Reason::kQuota;
  // A flavor whose quota could never be enough decides only if there is no other.
  auto quota = std::find_if(attempt.rejections.begin(), attempt.rejections.end(),
                            [](const FlavorRejection& each) {
                              return each.kind == FlavorRejection::Kind::kNoUnusedQuota;
                            });
  if (quota == attempt.rejections.end())
    quota = std::find_if(attempt.rejections.begin(), attempt.rejections.end(), is_quota);
  if (quota != attempt.rejections.end()) {
    return parent_is_short(queue, ledger, *quota) ? Reason::kQuotaParent : Reason::kQuota;
  }
  return flavor_reason(attempt.rejections);
}

Reason Judge::placement_reason(const Workload& workload, const PlanQueue& queue,
                               const solver::Refusal& refusal, ClusterUsage& books,
                               QuotaRule rule) const {
  if (!books.claims().all().empty()) {
    ClusterUsage open = books.without({}, {});
    open.drop_claims();
    if (planner_->evaluate(workload, queue, open, rule).placed) return Reason::kExclusive;
  }
  if (solver::is_of_tree(refusal.obstacle))
    return tree_reason(workload, queue, refusal, books, rule);
  const std::vector<FilterCause> causes = filter_causes(refusal);
  std::int64_t filtered = 0;
  for (const FilterCause& cause : causes) filtered += cause.leaves;
  if (filtered > 0 && filtered == refusal.leaves) {
    // A selector excludes most nodes on purpose, and then a taint may close the chosen ones.
    const bool needs_only_tolerations =
        causes.size() > 1 && causes.front().kind != CauseKind::kTaint &&
        planner_->evaluate(lifted(workload, CauseKind::kTaint), queue, books, rule).placed;
    return needs_only_tolerations ? Reason::kTaint : causes.front().reason;
  }
  std::int64_t excluded = 0;
  for (const solver::CauseCount& count : refusal.causes) excluded += count.leaves;
  for (const FilterCause& cause : causes) {
    // If the selected nodes take some pods, the gang is too large for them: it lacks room there.
    if ((cause.kind == CauseKind::kTaint || excluded >= refusal.leaves) &&
        planner_->evaluate(lifted(workload, cause.kind), queue, books, rule).placed) {
      return cause.reason;
    }
  }
  return Reason::kTopologyFit;
}

Reason Judge::tree_reason(const Workload& workload, const PlanQueue& queue,
                          const solver::Refusal& refusal, ClusterUsage& books,
                          QuotaRule rule) const {
  if (refusal.obstacle == solver::Obstacle::kTreeBounded) return Reason::kBudget;
  if (refusal.obstacle == solver::Obstacle::kTreeShortOfPods) return Reason::kMinMembers;
  for (const Reason reason : {Reason::kExclusive, Reason::kSpread}) {
    const std::optional<Workload> copy = without_apart(workload, reason);
    if (copy && planner_->evaluate(*copy, queue, books, rule).placed) return reason;
  }
  for (const auto& [kind, reason] : {std::pair(CauseKind::kTaint, Reason::kTaint),
                                     std::pair(CauseKind::kNodeSelector, Reason::kNodeSelector),
                                     std::pair(CauseKind::kAffinity, Reason::kAffinity)}) {
    if (!any_filter(workload, worlds_->nodes(), kind)) continue;
    if (planner_->evaluate(lifted(workload, kind), queue, books, rule).placed) return reason;
  }
  return Reason::kTopologyFit;
}

/// True if there is enough room in all, but not in any single domain of the required level.
bool Judge::fragmented(const Workload& workload, const Attempt& attempt) const {
  for (const FlavorRejection& rejection : attempt.rejections) {
    if (!rejection.refusal || workload.gang.is_tree()) continue;
    const solver::PodSet& pod_set = workload.gang.pod_sets[rejection.pod_set];
    const std::optional<FlavorId> flavor = find_flavor(flavors_, rejection.flavor);
    if (!pod_set.topology.required || !flavor) return false;
    const ClusterUsage& books = worlds_->current();
    const solver::FlavorView* view = books.cluster().view_for(*flavor, pod_set);
    return room_together(*view, books, pod_set) >= pod_set.count;
  }
  return false;
}

}  // namespace tessera::core
