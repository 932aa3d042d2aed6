// SPDX-License-Identifier: Apache-2.0
#include "actors/engine/report.h"

#include <algorithm>

#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/evaluation/refit.h"
#include "actors/queues/admission_checks.h"

namespace tessera::core {
namespace {

/// Pods that are added come to the leaves that are there, in path order. Slices keep their ranks.
void add_pods(const solver::PodSetPlacement& added, bool sliced,
              solver::PodSetPlacement& placement) {
  for (const solver::LeafPods& more : added) {
    const auto last = placement.end() - (placement.back().leaf == more.leaf ? 1 : 0);
    const auto at =
        sliced ? last
               : std::lower_bound(placement.begin(), placement.end(), more,
                                  [](const solver::LeafPods& a, const solver::LeafPods& b) {
                                    return a.leaf < b.leaf;
                                  });
    if (at != placement.end() && at->leaf == more.leaf) {
      at->pods += more.pods;
    } else {
      placement.insert(at, more);
    }
  }
}

void add_growth(const solver::Gang& gang, const Decision& added, Decision& decision) {
  for (std::size_t i = 0; i < added.pod_sets.size(); ++i) {
    const PodSetDecision& more = added.pod_sets[i];
    PodSetDecision& pod_set = decision.pod_sets[i];
    if (more.count == 0) continue;
    if (pod_set.count == 0) {
      pod_set = more;
      continue;
    }
    pod_set.count += more.count;
    for (const auto& [resource, flavor] : more.flavors) pod_set.flavors.set(resource, flavor);
    pod_set.usage.add(more.usage);
    add_pods(more.placement, !gang.pod_sets[i].topology.layers.empty(), pod_set.placement);
  }
  for (const std::string& check : added.waits_for_checks) {
    std::vector<std::string>& checks = decision.waits_for_checks;
    if (std::find(checks.begin(), checks.end(), check) == checks.end()) checks.push_back(check);
  }
  decision.solver_nanoseconds += added.solver_nanoseconds;
}

void take_preemption(const RefusedWorkload& refused, Decision& decision) {
  decision.preemption = refused.preemption;
  decision.failed_pod_set = refused.attempt.failed_pod_set;
  decision.rejections = refused.attempt.rejections;
  decision.waits_in_rounds = refused.round;
}

}  // namespace

Report::Report(const Inventory& inventory, const Positions& positions, LocalEngine& engine,
               Judge& judge, OfflineRun& run)
    : inventory_(&inventory), positions_(&positions), engine_(&engine), judge_(&judge), run_(&run) {
  for (const auto& record : run.records) {
    for (const GangId gang : record->evicted) refused_.erase(gang);
    for (const RefusedWorkload& refused : record->refused) {
      if (refused.preemption) {
        for (const Withdrawal& each : refused.preemption->withdrawals) refused_.erase(each.gang);
      }
      if (refused.grows) continue;
      refused_.insert_or_assign(refused.gang,
                                std::pair(refused, admitted_ + refused.placed_before));
    }
    admitted_ += record->admitted.size();
  }
}

std::vector<Decision> Report::decisions() {
  std::vector<Decision> decisions = placed();
  for (const auto& queue : engine_->queues()) add_waiting(*queue);
  add_promised();
  for (const auto& [gang, entry] : engine_->cycle().look().outside) {
    waiting_.push_back(unplanned(entry));
    waiting_.back().workload = positions_->at(gang);
  }
  std::vector<std::pair<QueueOrder, Decision*>> order;  // A decision is too large to sort.
  for (Decision& each : waiting_) {
    const Workload& own = inventory_->workloads[each.workload];
    order.emplace_back(QueueOrder{own.created, &own}, &each);
  }
  std::ranges::sort(order, plans_before, &std::pair<QueueOrder, Decision*>::first);
  decisions.reserve(decisions.size() + order.size());
  for (const auto& [place, each] : order) decisions.push_back(std::move(*each));
  return decisions;
}

/// The decision of a gang that grew says what it got in all.
std::vector<Decision> Report::placed() {
  std::vector<Decision> decisions;
  std::map<GangId, std::size_t> trees;  // in `decisions`
  for (LocalEngine::Placed& placed : run_->placed) {
    const auto before = placed.grows ? trees.find(placed.gang) : trees.end();
    if (before != trees.end()) {
      add_growth(workload(placed.gang).gang, placed.decision, decisions[before->second]);
      continue;
    }
    placed.decision.workload = positions_->at(placed.gang);
    if (workload(placed.gang).gang.is_tree()) trees.emplace(placed.gang, decisions.size());
    decisions.push_back(std::move(placed.decision));
  }
  for (const auto& record : run_->records) {
    for (const LifeChange& change : record->changes) {
      if (change.kind != LifeChange::Kind::kShrunk || !trees.contains(change.gang)) continue;
      const Admitted& held = engine_->planner().worlds().live().at(change.gang);
      decisions[trees[change.gang]].pod_sets =
          Refit(engine_->planner().context(), *held.workload, *held.admission).decided();
    }
  }
  return decisions;
}

void Report::add_promised() {
  for (const auto& [gang, promised] : engine_->cycle().look().preemptions.promises) {
    if (engine_->cycle().look().gangs.find(gang)->live()) continue;
    Decision& decision = waiting_.emplace_back();
    decision.workload = positions_->at(gang);
    decision.reason = Reason::kPreempting;
    decision.cluster_queue = promised.promise->admission.cluster_queue;
    const auto refused = refused_.find(gang);
    if (refused != refused_.end()) take_preemption(refused->second.first, decision);
    if (!decision.preemption)
      decision.preemption = std::make_shared<Preemption>(Preemption{{}, promised.promise, {}});
  }
}

void Report::add_waiting(const QueueState& queue) {
  std::vector<QueueState::Standing> all = queue.standing();
  std::erase_if(all, [](const QueueState::Standing& each) { return each.grows; });
  const bool in_rounds = engine_->planner().options().profile.rounds == config::Rounds::kKueue;
  const auto active = std::find_if(all.begin(), all.end(), [&](const QueueState::Standing& each) {
    return !in_rounds || each.active;
  });
  for (const QueueState::Standing& standing : all) {
    waiting_.push_back(
        waiting_decision(queue, standing, active == all.end() ? standing.gang : active->gang));
  }
}

/// `head`: the first gang of the queue that may be evaluated.
Decision Report::waiting_decision(const QueueState& queue, const QueueState::Standing& standing,
                                  GangId head) {
  const bool in_rounds = engine_->planner().options().profile.rounds == config::Rounds::kKueue;
  Decision decision;
  decision.workload = positions_->at(standing.gang);
  decision.cluster_queue = queue.queue().name;
  const auto evaluated = standing.evaluated ? refused_.find(*standing.evaluated) : refused_.end();
  const bool shares_preemption = evaluated != refused_.end() && evaluated->first != standing.gang &&
                                 evaluated->second.first.preemption;
  if (shares_preemption) head = evaluated->first;
  if (shares_preemption ||
      (evaluated == refused_.end() && (!standing.evaluated || !refused_.contains(standing.gang)))) {
    decision.reason = Reason::kBehindHead;
    if (standing.gang != head || !in_rounds) {
      decision.detail = workload(head).key();
    }
    if (in_rounds) decision.waits_in_rounds.emplace();
    return decision;
  }
  // A gang that its base gang kept out of the queue has a refusal that no longer counts.
  const auto known = refused_.find(standing.gang);
  const bool own = known != refused_.end() &&
                   (known->second.first.reason != Reason::kGated || evaluated == refused_.end());
  const RefusedWorkload& refused =
      refusal(queue.queue(), own ? standing.gang : *standing.evaluated);
  decision.reason = refused.reason;
  decision.detail = refused.detail;
  if (own) decision.solver_nanoseconds = refused.nanoseconds;
  if (refused.preemption) take_preemption(refused, decision);
  if (in_rounds) {
    decision.waits_in_rounds = own ? refused.round.value_or(RoundOutcome{}) : RoundOutcome{};
    decision.waits_in_rounds->inadmissible = !standing.active;
  }
  if (refused.reason == Reason::kNone || refused.reason == Reason::kPatience) {
    judge(queue.queue(), refused, decision);
  }
  return decision;
}

void Report::judge(const PlanQueue& queue, const RefusedWorkload& refused, Decision& decision) {
  const auto [known, is_new] = judged_.try_emplace(refused.gang, decision);
  Decision& verdict = known->second;
  if (is_new) {
    judge_->judge(
        *AsPlanned::without_siblings(*refused.workload, queue, engine_->planner().context()), queue,
        refused.attempt, verdict);
    if (refused.reason == Reason::kPatience) verdict.reason = refused.reason;
  }
  verdict.workload = decision.workload;
  verdict.solver_nanoseconds = decision.solver_nanoseconds;
  verdict.waits_in_rounds = decision.waits_in_rounds;
  decision = verdict;
}

const Workload& Report::workload(GangId gang) const {
  return inventory_->workloads[positions_->at(gang)];
}

const RefusedWorkload& Report::refusal(const PlanQueue& queue, GangId gang) {
  auto& [refused, admitted_before] = refused_.at(gang);
  PlannerState& planner = engine_->planner();
  const bool in_rounds = planner.options().profile.rounds == config::Rounds::kKueue;
  const bool was_evaluated = refused.reason == Reason::kNone || refused.reason == Reason::kReserved;
  if (in_rounds || !was_evaluated || admitted_before == admitted_) return refused;
  admitted_before = admitted_;
  const QuotaRule rule =
      planner.options().ignore_quota ? QuotaRule::kIgnore : QuotaRule::kAvailable;
  const AsPlanned planned(*refused.workload, queue, planner.context());
  Attempt attempt = planner.planner().evaluate(*planned, queue, planner.worlds().current(), rule);
  if (attempt.placed) return refused;
  refused.attempt = std::move(attempt);
  refused.reason = Reason::kNone;
  refused.detail.clear();
  return refused;
}

}  // namespace tessera::core
