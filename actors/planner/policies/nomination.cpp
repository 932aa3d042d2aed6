// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/nomination.h"

#include <algorithm>

#include "actors/flavors/without_requests.h"
#include "actors/queues/shape.h"

namespace tessera::core {
namespace {

using Kind = FlavorRejection::Kind;

Mode mode_of(const std::vector<PodSetScan>& pod_sets) {
  Mode mode = Mode::kFit;
  for (const PodSetScan& pod_set : pod_sets) {
    if (pod_set.refused()) return Mode::kNoFit;
    if (!pod_set.fits() && pod_set.worst != FlavorFit::kFits) mode = Mode::kPreempt;
  }
  return mode;
}

/// Finds the one topology flavor of every pod set that needs one.
void find_topology_flavors(const FlavorProblem& problem, FlavorScan& scan) {
  for (std::size_t i = 0; i < scan.pod_sets.size(); ++i) {
    if (!topology_wanted(*problem.queue, problem.workload->gang, i)) continue;
    if (may_take_any_flavor(problem, scan.choice, i)) take_any_flavor(problem, {}, i, scan.choice);
    if (scan.choice.pod_sets[i].topology) continue;
    const std::vector<FlavorId> found = topology_flavors_of(problem, scan.choice.pod_sets[i]);
    if (found.size() == 1) scan.choice.pod_sets[i].topology = *found.begin();
    if (found.size() == 1 || problem.counts[i] == 0) continue;
    scan.pod_sets[i].reasons.push_back(topology_flavor_fault(problem, i, found));
    scan.pod_sets[i].error = true;
  }
}

/// Within a group of resources the least severe reason counts; of all groups and pod sets, the most
/// severe.
std::optional<Severity> severity_of(const std::vector<PodSetScan>& pod_sets) {
  std::optional<Severity> most;
  for (const PodSetScan& pod_set : pod_sets) {
    if (!pod_set.refused()) continue;
    if (!pod_set.tried) most = Severity::kFlavor;
    FlatMap<const PlanGroup*, Severity> least;
    for (const auto& [tried, severity] : pod_set.unfit) {
      least.emplace(tried.first, severity);
      Severity& of_group = least[tried.first];
      of_group = std::min(of_group, severity);
    }
    for (const auto& [group, severity] : least) most = std::max(most.value_or(severity), severity);
  }
  return most;
}

Attempt attempt_of(const std::vector<PodSetScan>& pod_sets) {
  Attempt attempt;
  bool first = true;
  for (std::size_t i = 0; i < pod_sets.size(); ++i) {
    if (pod_sets[i].fits()) continue;
    if (first) attempt.failed_pod_set = i;
    first = false;
    for (const FlavorRejection& rejection : pod_sets[i].reasons) {
      if (rejection.kind == Kind::kUncovered) attempt.uncovered = rejection.resource;
    }
    attempt.rejections.insert(attempt.rejections.end(), pod_sets[i].reasons.begin(),
                              pod_sets[i].reasons.end());
  }
  return attempt;
}

/// Places what the scan has chosen.
class Placing {
 public:
  Placing(const Planner& planner, const FlavorProblem& problem,
          std::span<const std::int64_t> counts, FlavorScan& scan, ClusterUsage& books)
      : planner_(planner), problem_(problem), counts_(counts), scan_(scan), books_(books) {}

  Mode run(Mode mode) {
    if (mode == Mode::kNoFit) return mode;
    find_topology_flavors(problem_, scan_);
    scan_.choice.delayed = planner_.delays(problem_, scan_.choice);
    mode = mode_of(scan_.pod_sets);
    if (mode == Mode::kFit && !place(topology::Basis::kFree)) mode = Mode::kPreempt;
    if (mode == Mode::kPreempt && !place(topology::Basis::kEmpty)) mode = Mode::kNoFit;
    return mode;
  }

  std::optional<solver::Placement> placement;

 private:
  bool place(topology::Basis basis) {
    solver::Answer answer =
        planner_.place(*problem_.workload, counts_, scan_.choice, books_, basis);
    if (auto* placed = std::get_if<solver::Placement>(&answer)) {
      placement = std::move(*placed);
      return true;
    }
    solver::Refusal& refusal = std::get<solver::Refusal>(answer);
    const std::size_t i = refusal.pod_set;
    const FlavorId flavor = *scan_.choice.pod_sets[i].topology;
    if (basis == topology::Basis::kEmpty) {
      note_hopeless(i, flavor);
      return false;
    }
    FlavorRejection rejection;
    rejection.kind = Kind::kPlacement;
    rejection.pod_set = i;
    rejection.flavor = problem_.flavors[index(flavor)].record.name;
    rejection.refusal = std::move(refusal);
    scan_.pod_sets[i].reasons.push_back(std::move(rejection));
    scan_.pod_sets[i].worst = FlavorFit::kNoCandidates;
    return false;
  }

  /// Called if the pod set does not fit even with no workload on the nodes.
  void note_hopeless(std::size_t i, FlavorId flavor) {
    scan_.pod_sets[i].worst = FlavorFit::kNone;
    for (const auto& [resource, chosen] : scan_.choice.pod_sets[i].by_resource) {
      if (chosen != flavor) continue;
      scan_.pod_sets[i].unfit[{group_of(*problem_.queue, resource), flavor}] =
          Severity::kTopologyPlacement;
    }
  }

  const Planner& planner_;
  const FlavorProblem& problem_;
  std::span<const std::int64_t> counts_;
  FlavorScan& scan_;
  ClusterUsage& books_;
};

}  // namespace

Nominator::Nominator(const Planner& planner, std::span<const Flavor> flavors, QuotaRule rule,
                     Preemptor* preemptor, bool predicts)
    : planner_(&planner),
      flavors_(flavors),
      rule_(rule),
      preemptor_(preemptor),
      predicts_(predicts) {}

Nomination Nominator::nominate(const Workload& workload, const PlanQueue& queue,
                               ClusterUsage& books, const ScanRecord& from) const {
  books.live_index().begin_cycle();
  return search_counts(workload, queue, books, {from, nullptr});
}

Nomination Nominator::nominate_again(const Workload& workload, const PlanQueue& queue,
                                     ClusterUsage& books, const Nomination& lost) const {
  const ScanRecord first;
  return search_counts(workload, queue, books, {first, &lost.choice});
}

/// Kueue has no gang trees and no KAI Queues: such a gang takes all that fits of it at once, and
/// keeps nobody from room.
Nomination Nominator::nominate_tree(const Workload& workload, const PlanQueue& queue,
                                    ClusterUsage& books) const {
  Nomination nomination;
  nomination.attempt = workload.gang.is_tree()
                           ? planner_->evaluate_whole(workload, queue, books, rule_)
                           : planner_->evaluate(workload, queue, books, rule_);
  if (nomination.attempt.placed) {
    nomination.mode = Mode::kFit;
    nomination.pod_sets = std::move(nomination.attempt.pod_sets);
    nomination.attempt = {};
    return nomination;
  }
  if (preemptor_ != nullptr && preemptor_->may_preempt(queue)) {
    nomination.preemption = preemptor_->search_whole(workload, queue);
    nomination.pod_sets = std::move(nomination.preemption.pod_sets);
    if (nomination.can_start()) nomination.mode = Mode::kPreempt;
  }
  const bool lacks_room =
      std::any_of(nomination.attempt.rejections.begin(), nomination.attempt.rejections.end(),
                  [](const FlavorRejection& each) { return each.kind == Kind::kPlacement; });
  nomination.severity = lacks_room ? Severity::kTopologyPlacement : Severity::kQuota;
  return nomination;
}

Nomination Nominator::search_counts(const Workload& workload, const PlanQueue& queue,
                                    ClusterUsage& books, Start start) const {
  const bool by_kai = queue.is_kai && preemptor_ != nullptr && preemptor_->may_preempt(queue);
  if (workload.gang.is_tree() || by_kai) return nominate_tree(workload, queue, books);
  std::vector<std::int64_t> all;
  for (const solver::PodSet& pod_set : workload.gang.pod_sets) all.push_back(pod_set.count);
  Nomination full = evaluate(workload, all, queue, books, start);
  if (full.can_start()) return full;
  std::optional<Nomination> fewer;
  planner_->pod_counts(workload).search([&](std::span<const std::int64_t> counts) {
    Nomination tried = evaluate(workload, counts, queue, books, start);
    const bool fits = tried.can_start();
    if (fits) fewer = std::move(tried);
    return fits;
  });
  if (!fewer && predicts_ && planner_->cuts_remainders())
    fewer = below_one_slice(workload, all, queue, books, start);
  return fewer ? *std::move(fewer) : full;
}

/// Kueue's partial admission also tries counts below one slice, and these need no room.
std::optional<Nomination> Nominator::below_one_slice(const Workload& workload,
                                                     std::vector<std::int64_t> counts,
                                                     const PlanQueue& queue, ClusterUsage& books,
                                                     Start start) const {
  const std::vector<solver::PodSet>& sets = workload.gang.pod_sets;
  for (std::size_t p = 0; p < sets.size(); ++p) {
    const std::int64_t size = slice_size_of(workload.gang, p);
    if (size == 1 || sets[p].min_count.value_or(size) >= size) continue;
    Workload cut = workload;
    cut.gang.pod_sets[p].topology.layers.clear();
    start.unplaced = p;
    std::optional<Nomination> found;
    planner_->pod_counts(cut).search([&](std::span<const std::int64_t> fewer) {
      counts[p] = fewer[p];
      if (counts[p] >= size) return false;
      Nomination tried = evaluate(workload, counts, queue, books, start);
      const bool fits = tried.can_start();
      if (fits) found = std::move(tried);
      return fits;
    });
    return found;
  }
  return std::nullopt;
}

/// Room may be short where quota is not, so all resources of a pod set with a topology are
/// contested.
void Nominator::find_victims(const FlavorProblem& problem, std::span<const std::int64_t> placed,
                             const FlavorScan& scan, ClusterUsage& books,
                             Nomination& nomination) const {
  Demand demand = preemptor_->demand_of(*problem.workload, *problem.queue, nomination.pod_sets);
  for (std::size_t p = 0; p < scan.pod_sets.size(); ++p) {
    const std::vector<Symbol>& lacking = scan.pod_sets[p].lacking;
    for (const auto& [resource, flavor] : nomination.pod_sets[p].flavors) {
      const auto column = books.ledger().column(demand.queue, flavor, resource);
      if (column && (!nomination.pod_sets[p].placement.empty() ||
                     std::find(lacking.begin(), lacking.end(), resource) != lacking.end()))
        demand.contested.push_back(*column);
    }
  }
  const solver::Gang& gang = problem.workload->gang;
  if (demand.view != nullptr && !scan.choice.delayed) {
    demand.need =
        room_need(gang, demand.pod_set, placed[demand.pod_set], *demand.view, books.capacity());
  }
  std::vector<std::int64_t> on_nodes(placed.size());
  for (std::size_t p = 0; p < placed.size(); ++p) {
    for (const solver::LeafPods& leaf : nomination.pod_sets[p].placement) on_nodes[p] += leaf.pods;
  }
  demand.least_gpus = gpus_of(gang, on_nodes);
  demand.shape = request_shape_of(*problem.workload, nomination.pod_sets);
  demand.place = [&](std::int64_t& steps) -> std::optional<PodSetDecisions> {
    Allowance counted;
    solver::Answer answer = planner_->place(*problem.workload, placed, scan.choice, books,
                                            topology::Basis::kFree, counted);
    steps += counted.spent;
    auto* placement = std::get_if<solver::Placement>(&answer);
    if (placement == nullptr) return std::nullopt;
    return planner_->decide(problem.counts, scan.choice, std::move(*placement), books.cluster());
  };
  nomination.preemption = preemptor_->search(*problem.queue, demand);
  if (nomination.can_start()) nomination.pod_sets = std::move(nomination.preemption.pod_sets);
}

std::optional<Preemption> Nominator::preempt(const Workload& workload, const PlanQueue& queue,
                                             ClusterUsage& books) const {
  ScanRecord from;
  for (std::size_t tries = 0; tries < std::max<std::size_t>(1, flavors_.size()); ++tries) {
    Nomination nomination = search_counts(workload, queue, books, {from, nullptr});
    if (nomination.can_start()) {
      nomination.preemption.pod_sets = std::move(nomination.pod_sets);
      return std::move(nomination.preemption);
    }
    from = std::move(nomination.record);
    if (!from.unfinished()) break;
  }
  return std::nullopt;
}

Nomination Nominator::evaluate(const Workload& workload, std::span<const std::int64_t> counts,
                               const PlanQueue& queue, ClusterUsage& books, Start start) const {
  const FlavorProblem problem{&workload,
                              counts,
                              &queue,
                              flavors_,
                              &books.ledger(),
                              rule_,
                              planner_->gives_flavor_without_requests()};
  FlavorScan scan =
      scan_flavors(problem, start.from, start.pinned,
                   preemptor_ != nullptr ? preemptor_->oracle(queue) : VictimOracle{});
  std::vector<std::int64_t> placed(counts.begin(), counts.end());
  if (start.unplaced) placed[*start.unplaced] = 0;
  Placing placing(*planner_, problem, placed, scan, books);
  Nomination nomination;
  nomination.mode = placing.run(mode_of(scan.pod_sets));
  nomination.level = scan.choice.borrowing_level;
  if (nomination.mode != Mode::kFit) nomination.attempt = attempt_of(scan.pod_sets);
  if (nomination.mode == Mode::kNoFit) {
    nomination.severity = severity_of(scan.pod_sets);
  } else {
    nomination.severity = Severity::kQuota;
    nomination.pod_sets =
        planner_->decide(counts, scan.choice, *std::move(placing.placement), books.cluster());
  }
  if (nomination.mode == Mode::kPreempt && preemptor_ != nullptr && preemptor_->may_preempt(queue))
    find_victims(problem, placed, scan, books, nomination);
  nomination.choice = std::move(scan.choice);
  nomination.record = std::move(scan.record);
  return nomination;
}

}  // namespace tessera::core
