// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/plan.h"

#include <algorithm>

#include "actors/fair_use/use_tracker.h"
#include "actors/planner/evaluation/allowed_domains.h"
#include "actors/planner/evaluation/locality.h"
#include "actors/planner/evaluation/refit.h"
#include "actors/preemption/shared_searches.h"
#include "actors/queues/admission_checks.h"
#include "model/wants_more.h"

namespace tessera::core {
namespace {

using Kind = FlavorRejection::Kind;

/// True if the evaluation has one way to search. Then another placement can only make it fail, and
/// its rejections name everything that stands in the way.
bool is_monotone(const Workload& workload, const PlanQueue& queue, bool partial_admission) {
  const std::vector<solver::PodSet>& pod_sets = workload.gang.pod_sets;
  if (pod_sets.size() != 1 || queue.groups.size() > 1 || workload.gang.has_exclusive_group())
    return false;
  return !partial_admission || !pod_sets[0].min_count ||
         *pod_sets[0].min_count >= pod_sets[0].count;
}

}  // namespace

/// Another placement only takes room from it.
Hope hope_of_growth(const PlanContext& context) {
  Hope hope;
  hope.quota = true;
  for (std::uint32_t f = 0; f < context.definitions->flavors.size(); ++f) {
    hope.flavors.push_back(FlavorId{f});
  }
  return hope;
}

bool lacks_unused_quota(const Attempt& attempt) {
  return std::any_of(attempt.rejections.begin(), attempt.rejections.end(),
                     [](const auto& each) { return each.kind == Kind::kNoUnusedQuota; });
}

Hope hope_of(const Workload& workload, const PlanQueue& queue, const Attempt& attempt,
             const PlanContext& context) {
  Hope hope;
  if (is_confined(context, workload)) {  // Any gang that starts or ends may be a sibling.
    hope = hope_of_growth(context);
    hope.placements = true;
    return hope;
  }
  if (!is_monotone(workload, queue, context.options->profile.partial_admission)) {
    hope = hope_of_growth(context);
    // The search of trees tries every way: less room helps only by leading it to other flavors.
    hope.placements = !workload.gang.is_tree() || context.definitions->flavors.size() > 1;
    return hope;
  }
  hope.quota = lacks_unused_quota(attempt);
  for (const FlavorRejection& rejection : attempt.rejections) {
    if (rejection.kind != Kind::kPlacement) continue;
    if (const auto flavor = find_flavor(context.definitions->flavors, rejection.flavor))
      hope.flavors.push_back(*flavor);
  }
  std::sort(hope.flavors.begin(), hope.flavors.end());
  return hope;
}

QuotaUse quota_use_of(const std::vector<PodSetDecision>& pod_sets, const Ledger& ledger,
                      QuotaNode queue) {
  QuotaUse use;
  for (const PodSetDecision& pod_set : pod_sets) {
    for (const auto& [resource, flavor] : pod_set.flavors) {
      const std::optional<QuotaColumn> column = ledger.column(queue, flavor, resource);
      if (!column) continue;
      std::int64_t& amount = use[*column];
      amount = topology::saturating_add(amount, pod_set.usage.get(resource));
    }
  }
  return use;
}

bool has_quota(const PlanContext& context, const PlanQueue& queue,
               const std::vector<PodSetDecision>& pod_sets) {
  if (!queue.quota || context.options->ignore_quota) return true;
  const Ledger& ledger = context.worlds->current().ledger();
  const QuotaUse use = quota_use_of(pod_sets, ledger, *queue.quota);
  return std::all_of(use.begin(), use.end(), [&](const auto& taken) {
    return taken.second <= ledger.available(*queue.quota, taken.first);
  });
}

bool Plan::moves_gangs() const {
  const auto preempts = [](const RefusedWorkload& each) { return each.preemption != nullptr; };
  return !admitted.empty() || std::any_of(refused.begin(), refused.end(), preempts);
}

PlanBuilder::PlanBuilder(const PlanContext& context, const std::vector<Window>& windows)
    : context_(&context), windows_(&windows) {
  for (const Window& window : windows) {
    QueueOutcomes outcomes{window.queue, {}, window.promised};
    for (const WindowItem& item : window.items) {
      outcomes.outcomes.emplace_back().gang = item.gang;
    }
    plan_.queues.push_back(std::move(outcomes));
  }
}

void PlanBuilder::admit(std::size_t window, std::size_t item, std::vector<PodSetDecision> pod_sets,
                        int round, std::int64_t nanoseconds) {
  Decision decision;
  decision.round = round;
  decision.pod_sets = std::move(pod_sets);
  decision.solver_nanoseconds = nanoseconds;
  add(window, item, std::move(decision), false);
}

void PlanBuilder::grow(std::size_t window, std::size_t item, std::vector<PodSetDecision> added,
                       std::int64_t nanoseconds) {
  Decision decision;
  decision.pod_sets = std::move(added);
  decision.solver_nanoseconds = nanoseconds;
  add(window, item, std::move(decision), true);
}

void PlanBuilder::add(std::size_t window, std::size_t item, Decision decision, bool grows) {
  const WindowItem& waiting = (*windows_)[window].items[item];
  const PlanQueue& queue = *context_->definitions->queues[(*windows_)[window].queue];
  decision.outcome = Outcome::kPlaced;
  decision.cluster_queue = queue.name;
  decision.waits_for_checks = open_checks(*waiting.workload, queue, decision.pod_sets);
  Admitted admitted{waiting.gang,
                    waiting.workload,
                    std::make_shared<const Admission>(admission_of(decision, *waiting.workload,
                                                                   context_->worlds->cluster(),
                                                                   context_->definitions->flavors)),
                    decision.waits_for_checks,
                    grows,
                    context_->now == INT64_MIN ? INT64_MAX : context_->now};
  grows ? context_->worlds->grow(decision, admitted) : context_->worlds->place(decision, admitted);
  const std::vector<PodSetDecision> grown =
      grows ? Refit(*context_, *waiting.workload,
                    *context_->worlds->live().at(waiting.gang).admission)
                  .decided()
            : std::vector<PodSetDecision>();
  admitted.racks = count_racks({waiting.workload->gang, grows ? grown : decision.pod_sets,
                                context_->definitions->flavors, context_->worlds->cluster()});
  if (context_->shared_searches != nullptr) context_->shared_searches->clear();
  if (context_->use != nullptr) {
    context_->use->charge(waiting.gang, context_->worlds->live());
    context_->use->settle(context_->time());
  }
  outcome(window, item).turn = Turn::kAdmitted;
  outcome(window, item).grows = held_by(waiting) != nullptr;
  plan_.admitted.push_back(std::move(admitted));
  plan_.placed.push_back(std::move(decision));
  ++plan_.solves;
}

const Admission* PlanBuilder::held_by(const WindowItem& item) const {
  if (!may_grow(*item.workload, context_->options->profile.rounds)) return nullptr;
  const auto live = context_->worlds->live().find(item.gang);
  if (live == context_->worlds->live().end()) return nullptr;
  return wants_more(*item.workload, *live->second.admission) ? live->second.admission.get()
                                                             : nullptr;
}

void PlanBuilder::refuse_growth(std::size_t window, std::size_t item, bool reserved,
                                std::shared_ptr<const Patience> patience, bool is_provisional) {
  TurnOutcome outcome;
  outcome.turn = Turn::kRefused;
  outcome.grows = true;
  outcome.evaluated = (*windows_)[window].items[item].gang;
  outcome.hope = hope_of_growth(*context_);
  outcome.hope.placements = reserved;
  outcome.hope.patience = std::move(patience);
  outcome.hope.is_provisional = is_provisional;
  turn(window, item, std::move(outcome));
  ++plan_.solves;
}

void PlanBuilder::refuse(std::size_t window, std::size_t item, RefusedWorkload refused,
                         TurnOutcome outcome) {
  plan_.refused.push_back(of_item(window, item, std::move(refused)));
  turn(window, item, std::move(outcome));
  ++plan_.solves;
}

void PlanBuilder::promise(std::size_t window, std::size_t item, RefusedWorkload refused) {
  TurnOutcome leaves;
  leaves.turn = Turn::kPromised;
  refused.reason = Reason::kPreempting;
  refuse(window, item, std::move(refused), std::move(leaves));
}

void PlanBuilder::explain_growth(std::size_t window, std::size_t item, RefusedWorkload why) {
  plan_.not_grown.push_back(of_item(window, item, std::move(why)));
}

RefusedWorkload PlanBuilder::of_item(std::size_t window, std::size_t item,
                                     RefusedWorkload refused) const {
  const WindowItem& waiting = (*windows_)[window].items[item];
  refused.gang = waiting.gang;
  refused.workload = waiting.workload;
  refused.cluster_queue = context_->definitions->queues[(*windows_)[window].queue]->name;
  refused.placed_before = static_cast<std::uint32_t>(placed());
  return refused;
}

void PlanBuilder::turn(std::size_t window, std::size_t item, TurnOutcome outcome) {
  outcome.gang = (*windows_)[window].items[item].gang;
  outcome.placed_before = static_cast<std::uint32_t>(placed());
  this->outcome(window, item) = std::move(outcome);
}

void PlanBuilder::refuse_unplanned(std::size_t window, std::size_t item,
                                   const Directory::Entry& entry,
                                   const std::optional<RoundOutcome>& round) {
  RefusedWorkload refused;
  refused.reason = entry.reason;
  refused.detail = entry.detail;
  refused.round = round;
  plan_.refused.push_back(of_item(window, item, std::move(refused)));
  TurnOutcome outcome;
  outcome.turn = entry.reason == Reason::kNamespace ? Turn::kNamespace : Turn::kNotNominated;
  turn(window, item, std::move(outcome));
}

std::set<GangId> PlanBuilder::placed_gangs() const {
  std::set<GangId> gangs;
  for (const Admitted& each : plan_.admitted) gangs.insert(each.gang);
  return gangs;
}

bool PlanBuilder::must_end_before(const PlanQueue& queue,
                                  const std::vector<Victim>& victims) const {
  const std::set<GangId> placed = placed_gangs();
  return std::any_of(victims.begin(), victims.end(), [&](const Victim& each) {
    return placed.contains(each.held.gang) ||
           (can_withdraw() && each.held.admission->cluster_queue != queue.name);
  });
}

Plan PlanBuilder::finish(CycleNumber cycle, std::int64_t retry_at) {
  plan_.retry_at = retry_at;
  plan_.cycle = cycle;
  return std::move(plan_);
}

}  // namespace tessera::core
