// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/preemptor.h"

#include <algorithm>
#include <ranges>

#include "actors/planner/evaluation/room_needs.h"
#include "actors/planner/evaluation/sharing.h"
#include "actors/planner/policies/backfill.h"
#include "actors/planner/policies/evictable.h"
#include "actors/preemption/displacement.h"
#include "actors/preemption/promises_aside.h"
#include "actors/preemption/shared_searches.h"
#include "actors/queues/gang_profile.h"
#include "model/surplus.h"
#include "solver/lowering/tree_members.h"

namespace tessera::core {
namespace {

const PreemptionState& state_in(const PlanContext& context) {
  static const PreemptionState kNothing;
  return context.preemptions == nullptr ? kNothing : *context.preemptions;
}

void note_for_siblings(GangId gang, const Workload& workload, const Preemption& found,
                       PreemptionState& planned) {
  planned.promises[gang] = {std::make_shared<Workload>(workload), found.promise};
  for (const Victim& victim : found.victims) {
    if (!victim.shed) planned.evicting.emplace(victim.held.gang, gang);
  }
}

}  // namespace

std::int64_t gpus_of(const solver::Gang& gang, std::span<const std::int64_t> counts) {
  std::int64_t gpus = 0;
  for (std::size_t p = 0; p < counts.size(); ++p) {
    const std::int64_t each = gang.pod_sets[p].request.get(topology::gpu_resource());
    gpus = topology::saturating_add(gpus, topology::saturating_mul(each, counts[p]));
  }
  return gpus;
}

Demand Preemptor::demand_of(const Workload& workload, const PlanQueue& queue,
                            const PodSetDecisions& pod_sets) const {
  Demand demand{&workload, *queue.quota, quota_use_of(pod_sets, books().ledger(), *queue.quota)};
  std::vector<std::int64_t> counts;
  counts.reserve(pod_sets.size());
  for (const PodSetDecision& each : pod_sets) counts.push_back(each.count);
  demand.gpus = gpus_of(workload.gang, counts);
  for (std::size_t p = 0; p < pod_sets.size(); ++p) {
    const auto flavor = find_flavor(context_.definitions->flavors, pod_sets[p].topology_flavor);
    if (!flavor || pod_sets[p].count == 0) continue;
    const solver::FlavorView* view = books().cluster().view(*flavor, pod_sets[p].open);
    if (view != nullptr) demand.wanted.push_back({p, pod_sets[p].count, view});
    if (pod_sets[p].count <= demand.pods) continue;
    demand.view = view;
    demand.pod_set = p;
    demand.pods = pod_sets[p].count;
  }
  return demand;
}

Preemptor::Preemptor(const PlanContext& context)
    : context_(context),
      fair_shares_(books().ledger()),
      guarantees_(context),
      shedding_(state_in(context).shedding) {}

/// Kueue does not read the field.
bool Preemptor::is_forbidden(const Workload& workload) const {
  if (workload.status.spares_others) return true;
  return workload.never_preempts && context_.options->profile.victims != config::Victims::kKueue;
}

bool Preemptor::may_preempt(const PlanQueue& queue) const {
  if (context_.options->ignore_quota) return false;
  if (displaces()) return queue.quota.has_value();
  return queue.is_kai ? (context_.options->profile.kai_actions & ~config::kAllocate) != 0
                      : queue.preemption.any();
}

bool Preemptor::may_displace(const Workload& workload, const PlanQueue& queue) const {
  return queue.quota && !context_.options->ignore_quota &&
         core::may_displace(workload, context_.options->profile.protected_gpus);
}

/// Leaves out the gang's own queue if that has no victim, so that more gangs share a count of
/// racks.
PreemptionPolicy Preemptor::useful_policy(const Workload& workload, const PlanQueue& queue) {
  if (is_forbidden(workload) || displaces()) return {};
  PreemptionPolicy policy = queue.preemption;
  if (context_.options->skips_searches && !has_own_candidates(context_, workload, queue))
    policy.within_queue = PreemptionPolicy::Whom::kNever;
  return policy;
}

Evictable Preemptor::evictable_by(const Workload& workload, QuotaNode queue,
                                  const PreemptionPolicy& policy) {
  const Ledger& ledger = books().ledger();
  Evictable evictable =
      displaces() ? Evictable{{}, {}, true} : evictable_by_policy(ledger, workload, queue, policy);
  for (std::size_t q = 0; displaces() && q < context_.definitions->queues.size(); ++q) {
    if (const std::optional<QuotaNode> node = context_.definitions->queues[q]->quota)
      evictable.queues.emplace_back(*node, workload.priority);
  }
  std::sort(evictable.queues.begin(), evictable.queues.end());
  for (const GangId gang : claimed()) {
    const Admitted& held = context_.worlds->live().at(gang);
    const QuotaNode own = ledger.queue(held.admission->cluster_queue).value_or(Occupants::kNoQueue);
    const bool is_protected =
        held.workload->has_protected_size(context_.options->profile.protected_gpus);
    if (!evictable.includes({.gang = gang,
                             .queue = own,
                             .has_protected_size = is_protected,
                             .priority = held.workload->priority}))
      evictable.gangs.push_back(gang);
  }
  return evictable;
}

bool Preemptor::could_make_room(const Workload& workload, const PlanQueue& queue) {
  if (queue.is_kai || !queue.quota) return true;
  return has_room_with(workload, queue, useful_policy(workload, queue));
}

bool Preemptor::is_worth_searching(const Workload& workload, const PlanQueue& queue,
                                   const ClosedCells& closed) {
  if (queue.is_kai || !queue.quota) return true;
  PreemptionPolicy policy = useful_policy(workload, queue);
  if (context_.options->skips_searches &&
      !may_evict_from_cohort(context_, workload, queue, claimed()))
    policy.within_cohort = PreemptionPolicy::Whom::kNever;
  if (policy.within_cohort == PreemptionPolicy::Whom::kNever && !displaces()) {
    if (policy.within_queue == PreemptionPolicy::Whom::kNever && claimed().empty()) return false;
    if (context_.options->skips_searches &&
        !(own_queue_frees_enough(context_, workload, queue, claimed()) &&
          own_queue_frees_room(context_, workload, queue, claimed(), closed)))
      return false;
  }
  if (has_room_with(workload, queue, policy)) return true;
  reclaims_in_vain_ =
      reclaims_in_vain_ || (context_.options->profile.victims == config::Victims::kLeastAtRisk &&
                            policy.within_cohort != PreemptionPolicy::Whom::kNever &&
                            has_lent_quota(context_, workload, queue, claimed()));
  return false;
}

bool Preemptor::has_room_with(const Workload& workload, const PlanQueue& queue,
                              const PreemptionPolicy& policy) {
  Evictable evictable = evictable_by(workload, queue.quota.value(), policy);
  if (displaces()) {
    evictable.gangs.append_range(evictable_only_by_policy(workload, queue));
    std::ranges::sort(evictable.gangs);
  }
  std::size_t gangs = 0;
  for (const auto& [node, priority] : evictable.queues)
    gangs += context_.worlds->holders().of(node).size();
  const std::vector<RoomNeed> needs = room_needs(workload, queue, context_);
  return needs.empty() || std::any_of(needs.begin(), needs.end(), [&](const RoomNeed& need) {
           return !is_worth_counting_racks(need, gangs) ||
                  context_.worlds->may_fit(need, evictable);
         });
}

/// A search keeps off reserved hosts, and nobody wakes the gang when a holder moves to others.
bool Preemptor::spares_for_now() {
  return !context_.backfill->reservations().empty() || !state_in(context_).history.empty() ||
         !shedding_.empty() || !claimed().empty() ||
         (context_.new_admissions != nullptr && context_.new_admissions->has_evictions());
}

void Preemptor::search_for(GangId gang, std::set<GangId> spared) {
  const PreemptionState& state = state_in(context_);
  spared_ = std::move(spared);
  only_.clear();
  closed_.reset();
  blocking_budget_.clear();
  reclaims_in_vain_ = spares_owner_ = false;
  std::set<GangId> above;
  for (std::vector open{gang}; !open.empty();) {
    const GangId victim = open.back();
    open.pop_back();
    for (auto each = state.history.lower_bound({victim, kNoGang});
         each != state.history.end() && each->first == victim; ++each) {
      if (above.insert(each->second).second) open.push_back(each->second);
    }
  }
  if (victims_of_.empty()) {
    for (const auto& [victim, preemptor] : state.history)
      victims_of_.emplace_back(preemptor, victim);
    std::ranges::sort(victims_of_);
  }
  for (const auto& [preemptor, victim] :
       std::ranges::equal_range(victims_of_, gang, {}, &std::pair<GangId, GangId>::first))
    above.insert(victim);
  std::erase_if(above, [&](GangId each) { return state.evicting.contains(each); });
  spared_.merge(above);
}

/// Its admission can still be withdrawn by a gang that counts on the new victims. Those would then
/// be spared, so neither gang would get the room of the first victims.
bool Preemptor::postpone_growth(GangId gang) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const NewAdmissions* recent = context_.new_admissions;
  if (recent == nullptr || !recent->has_admitted(gang) || !recent->has_evicted_for(gang))
    return false;
  retry_at_ = std::min(retry_at_, topology::saturating_add(context_.now, kSecond));
  return true;
}

Contest Preemptor::contest_of(Overlay& overlay, bool only_surplus) const {
  Contest contest{&overlay, context_.definitions, &context_.worlds->holders(),
                  &state_in(context_).evicting, spared_};
  contest.spared.insert(gone_.begin(), gone_.end());
  contest.victims = context_.options->profile.victims;
  contest.new_admissions = context_.new_admissions;
  contest.by_room = (displaces() || contest.victims != config::Victims::kKueue) &&
                    overlay.demand().view != nullptr;
  for (const auto& [gang, shed] : shedding_) contest.spared.insert(gang);
  contest.now = context_.now;
  contest.only_surplus = only_surplus;
  contest.only_for_own_quota = shares_across_queues(*context_.options);
  // The budget of Fewest depends on how many sets its first search has tested.
  contest.skips_hopeless =
      context_.options->skips_searches && contest.victims != config::Victims::kFewest;
  return contest;
}

/// Unless room is held, the gang would grow back into it. In rounds it would never grow again.
bool Preemptor::may_shrink() const {
  const config::Profile& profile = context_.options->profile;
  return profile.victims != config::Victims::kKueue && profile.hold &&
         profile.rounds == config::Rounds::kSequential &&
         context_.worlds->holders().any_has_surplus();
}

std::unique_ptr<Rules> Preemptor::kueue_rules(const Contest& contest,
                                              const PreemptionPolicy& policy) {
  const auto& strategies = context_.options->fair_sharing;
  return strategies.empty() ? classical_rules(contest, policy)
                            : fair_rules(contest, policy, strategies, fair_shares_);
}

std::unique_ptr<Rules> Preemptor::displacement(const Contest& contest,
                                               std::unique_ptr<Rules> policy) {
  const bool has_kai_queues = !context_.definitions->inventory->kai_queues.empty();
  return displacement_rules(
      contest,
      {displaces_below_, (context_.options->profile.kai_actions & config::kReclaim) != 0,
       has_kai_queues ? &guarantees_.shares() : nullptr, &retry_at_,
       !context_.options->fair_sharing.empty(), &spares_owner_},
      std::move(policy));
}

/// Its predecessor's pods may still hold the room that it needs, so it does not use the policy of
/// its queue yet. It asks for a retry.
bool Preemptor::awaits_old_pods(const Workload& workload) {
  const PredecessorPtr& predecessor = workload.status.predecessor;
  const std::int64_t until = is_continued(predecessor) ? predecessor->displaces_older_from : 0;
  if (until == 0 || until == INT64_MAX || until <= context_.now) return false;
  retry_at_ = std::min(retry_at_, until);
  return true;
}

/// Returns the gangs that the policy of the queue may let the gang evict, and that it cannot
/// displace.
std::vector<GangId> Preemptor::evictable_only_by_policy(const Workload& workload,
                                                        const PlanQueue& queue) {
  if (queue.is_kai || awaits_old_pods(workload)) return {};
  const PredecessorPtr& predecessor = workload.status.predecessor;
  const std::int64_t displaced_priority =
      std::min(workload.priority, is_continued(predecessor) ? predecessor->priority : INT64_MAX);
  std::vector<GangId> found;
  for (const auto& [node, highest] :
       evictable_by_policy(books().ledger(), workload, queue.quota.value(), queue.preemption)
           .queues) {
    for (const Holder& each : context_.worlds->holders().of(node)) {
      if (each.priority > highest) break;
      const bool may_be_safe = each.gpus >= displaces_below_ || each.priority > displaced_priority;
      if (may_be_safe && !claimed().contains(each.admitted.gang) &&
          !is_displaceable(*each.admitted.workload, workload, displaces_below_))
        found.push_back(each.admitted.gang);
    }
  }
  return found;
}

/// Some racks need victims of both kinds, so a second search adds those of the queue's policy.
Preemption Preemptor::search_displacing(const PlanQueue& queue, const Demand& demand) {
  Preemption found = choose(
      demand, [&](const Contest& contest) { return displacement(contest, nullptr); }, may_shrink(),
      evictable_by(*demand.workload, demand.queue, queue.preemption));
  if (!found.victims.empty() || evictable_only_by_policy(*demand.workload, queue).empty())
    return found;
  const auto both = [&](const Contest& contest) {
    return displacement(contest, kueue_rules(contest, queue.preemption));
  };
  return choose(demand, both, may_shrink());
}

/// Only rounds use the rank of a resource group's only flavor.
VictimOracle Preemptor::oracle(const PlanQueue& queue) {
  const bool in_rounds = context_.options->profile.rounds == config::Rounds::kKueue;
  VictimOracle out{{},
                   !context_.options->fair_sharing.empty(),
                   in_rounds && queue.prefers_preemption,
                   displaces()};
  if (displaces() || !may_preempt(queue)) return out;
  out.rank = [this, in_rounds](const FlavorProblem& problem,
                               const QuotaCheck& check) -> std::optional<FlavorRank> {
    if (!in_rounds && group_of(*problem.queue, check.resource)->flavors.size() == 1)
      return std::nullopt;
    const Demand demand{problem.workload,
                        *problem.queue->quota,
                        {{*check.column, check.wanted()}},
                        {*check.column}};
    std::vector<Candidate> victims;
    Overlay overlay(books(), demand);
    const Contest contest = contest_of(overlay);
    victims = victims_as_kueue(*kueue_rules(contest, problem.queue->preemption), overlay).victims;
    if (victims.empty()) return std::nullopt;
    FlavorRank rank{FlavorFit::kReclaim};
    for (Candidate& each : victims) {
      overlay.take_off(each);
      if (each.holder->queue == demand.queue) rank.fit = FlavorFit::kPreempt;
    }
    rank.level = overlay.ledger().borrowing_level(demand.queue, *check.column, check.wanted());
    return rank;
  };
  return out;
}

Budgets Preemptor::pending_disruptions() {
  std::set<GangId> evicted = claimed();
  for (const auto& [gang, preemptor] : state_in(context_).evicting) evicted.insert(gang);
  Budgets budgets(*context_.options->budget_counts);
  for (const GangId gang : evicted) {
    const auto live = context_.worlds->live().find(gang);
    if (live != context_.worlds->live().end())
      budgets.count_eviction(live->second,
                             shedding_.contains(gang) ? shedding_.at(gang).get() : nullptr);
  }
  return budgets;
}

/// Repeats the search without the victims that exceed a disruption budget.
Preemption Preemptor::choose(const Demand& demand, const MakeRules& make, bool shrinks,
                             const Evictable& evictable) {
  constexpr int kMostSearches = 16;
  Preemption found = take_result(choose_among(demand, make, shrinks, evictable, nullptr));
  if (!concerns_budgets(found)) return found;
  Budgets budgets = pending_disruptions();
  const auto disrupts_pods = [&](const Victim& each) {
    return context_.new_admissions == nullptr || !context_.new_admissions->loses_only_growth(each);
  };
  for (const bool is_last_resort : {false, true}) {
    if (is_last_resort) budgets.allow_last_resort();
    for (int searches = 0; searches < kMostSearches; ++searches) {
      if (is_last_resort || searches > 0)
        found = choose_among(demand, make, shrinks, {}, &budgets).found;
      if (found.victims.empty()) break;
      const auto unstarted =
          std::stable_partition(found.victims.begin(), found.victims.end(), disrupts_pods);
      const bool is_approved = budgets.approve({found.victims.begin(), unstarted});
      if (is_approved) return found;
    }
  }
  blocking_budget_ = budgets.exceeded();
  *context_.awaits_budget = true;
  return {};
}

/// Nobody is evicted whole if the surplus pods of gangs are enough.
VictimChoice Preemptor::choose_among(const Demand& demand, const MakeRules& make, bool shrinks,
                                     const Evictable& evictable, const Budgets* budgets) const {
  VictimChoice choice;
  for (const bool only_surplus : {true, false}) {
    if (only_surplus && !shrinks) continue;
    Overlay overlay(books(), demand);
    Contest contest = contest_of(overlay, only_surplus);
    contest.budgets = budgets;
    if (!only_.empty()) {
      contest.only.emplace();
      for (const GangId each : only_) contest.only->push_back(&contest.holders->at(each));
      std::ranges::sort(*contest.only, [](const Holder* a, const Holder* b) { return *a < *b; });
    } else if (!demand.domains.empty()) {
      contest.only = holders_of_domains(contest, context_.worlds->rack_source());
    } else if (!evictable.queues.empty()) {
      contest.only =
          holders_of_best_domains(contest, make, evictable, context_.worlds->rack_source());
    }
    choice = choose_victims(contest, *make(contest), context_.options->profile, shrinks);
    if (!choice.found.victims.empty()) break;
  }
  return choice;
}

Preemption Preemptor::take_result(VictimChoice choice) {
  reclaims_in_vain_ = reclaims_in_vain_ || choice.end == SearchEnd::kBorrowersInVain;
  return std::move(choice.found);
}

std::string Preemptor::obstacle(const Workload& workload, const PlanQueue& queue) const {
  if (!blocking_budget_.empty())
    return "the disruption budget " + blocking_budget_ +
           " does not allow the evictions that would make room";
  if (spares_owner_)
    return "its queue borrows, so it displaces no gang that could reclaim its quota from it";
  return reclaims_in_vain_ ? vain_reclaim_text(context_, workload, queue)
                           : borrowed_resource_text(context_, workload, queue);
}

/// Who has evicted whom concerns single gangs, and not requests.
bool Preemptor::may_share(const PlanQueue& queue, const Demand& demand) const {
  const bool shares = context_.shared_searches != nullptr && closed_ && only_.empty() &&
                      !demand.shape.empty() &&
                      context_.options->profile.victims != config::Victims::kFewest;
  const bool has_past =
      !spared_.empty() || (context_.new_admissions != nullptr &&
                           context_.new_admissions->bars_any_from(*demand.workload, queue.name));
  const bool reclaims = books().ledger().has_parent(demand.queue) &&
                        queue.preemption.within_cohort != PreemptionPolicy::Whom::kNever;
  return shares && !has_past && reclaims && books().ledger().fits_nominal(demand.queue, demand.use);
}

/// Searches only among other queues. Returns nothing if the gang needs a search of its own.
std::optional<Preemption> Preemptor::search_shared(const PlanQueue& queue, const Demand& demand) {
  const auto& evicting = state_in(context_).evicting;
  const bool takes_own_last = context_.options->fair_sharing.empty() && !may_shrink() &&
                              std::all_of(evicting.begin(), evicting.end(), [&](const auto& each) {
                                return gone_.contains(each.first);
                              });
  const bool has_own = has_own_candidates(context_, *demand.workload, queue);
  if (has_own && !takes_own_last) return std::nullopt;
  const auto& promises = state_in(context_).promises;
  const bool has_held_nodes = std::any_of(promises.begin(), promises.end(), [](const auto& each) {
    return each.second.promise->holds_free_nodes();
  });
  const PreemptionPolicy policy{.within_cohort = queue.preemption.within_cohort};
  const auto rules = [&](const Contest& contest) { return kueue_rules(contest, policy); };
  const VictimChoice& choice = context_.shared_searches->find(
      {demand, books().ledger(), policy.within_cohort, closed_.value(), has_held_nodes,
       profile_of(*demand.workload, context_.options->profile).name},
      [&] { return choose_among(demand, rules, may_shrink(), {}, nullptr); });
  const bool needs_no_own = !choice.found.victims.empty() && choice.end == SearchEnd::kPlain;
  if (concerns_budgets(choice.found) || (has_own && !needs_no_own)) return std::nullopt;
  return take_result(choice);
}

Preemption Preemptor::search(const PlanQueue& queue, const Demand& demand) {
  if (is_forbidden(*demand.workload)) return {};
  if (!displaces() && awaits_old_pods(*demand.workload)) return {};
  if (queue.is_kai && !displaces()) return search_kai(demand);
  books().open_locks(demand.workload->gang);
  if (displaces()) return search_displacing(queue, demand);
  std::optional<PromisesAside> aside;
  if (context_.options->profile.hold) aside.emplace(books(), demand.queue);
  if (may_share(queue, demand)) {
    if (std::optional<Preemption> found = search_shared(queue, demand)) return *std::move(found);
  }
  const auto rules = [&](const Contest& contest) { return kueue_rules(contest, queue.preemption); };
  return choose(demand, rules, may_shrink(),
                evictable_by(*demand.workload, demand.queue, queue.preemption));
}

std::optional<Preemption> Preemptor::search_for_more(GangId gang, const PlanQueue& queue,
                                                     const Demand& demand) {
  search_for(gang, {gang});
  const Gone gone(*this, *demand.workload, claimed());
  std::int64_t steps = 0;
  std::optional<PodSetDecisions> pod_sets = claimed().empty() ? std::nullopt : demand.place(steps);
  if (pod_sets) return Preemption{{}, nullptr, *std::move(pod_sets)};
  Preemption found = search(queue, demand);
  return found.victims.empty() ? std::nullopt : std::optional(std::move(found));
}

Preemption Preemptor::search_whole(const Workload& workload, const PlanQueue& queue) {
  const Attempt at_best =
      context_.planner->evaluate(workload, queue, context_.worlds->empty(), QuotaRule::kMaximum);
  if (!at_best.placed || !guarantees_.fault(workload, queue, at_best.pod_sets).empty()) return {};
  Demand demand = demand_of(workload, queue, at_best.pod_sets);
  for (const auto& [column, amount] : demand.use) demand.contested.push_back(column);
  if (workload.gang.is_tree() && !room_needs(workload, queue, context_).empty() &&
      queue.topology_only)
    demand.least_gpus = gpus_of(workload.gang, solver::forced_counts(workload.gang));
  demand.place = [&](std::int64_t& steps) -> std::optional<PodSetDecisions> {
    Allowance counted;
    Attempt attempt =
        context_.planner->evaluate(workload, queue, books(), QuotaRule::kAvailable, counted);
    // A gang tree is posed over all hosts before its first step.
    steps += counted.spent + (workload.gang.is_tree() ? std::ssize(context_.worlds->nodes()) : 0);
    return attempt.placed ? std::optional(std::move(attempt.pod_sets)) : std::nullopt;
  };
  // Any flavor may serve it, so no one flavor's nodes are all that matters.
  if (queue.is_kai && context_.definitions->flavors.size() > 1) demand.view = nullptr;
  return search(queue, demand);
}

Admission Preemptor::admission_for(const Workload& workload, const PlanQueue& queue,
                                   const PodSetDecisions& pod_sets) const {
  Decision decision;
  decision.cluster_queue = queue.name;
  decision.pod_sets = pod_sets;
  return admission_of(decision, workload, books().cluster(), context_.definitions->flavors);
}

const std::set<GangId>& Preemptor::claimed() {
  if (claimed_) return *claimed_;
  const PreemptionState& state = state_in(context_);
  std::set<std::string_view> names;
  for (const auto& [gang, promised] : state.promises)
    names.insert(promised.promise->waits_for.begin(), promised.promise->waits_for.end());
  claimed_.emplace();
  for (auto each = state.evicting.begin(); !names.empty() && each != state.evicting.end(); ++each) {
    const auto live = context_.worlds->live().find(each->first);
    if (live != context_.worlds->live().end() && names.contains(live->second.workload->key()) &&
        live->second.workload->status.protection != Protection::kFull)
      claimed_->insert(each->first);
  }
  return *claimed_;
}

/// Its own victims, and those of others that hold room or quota which it needs.
std::vector<std::string> Preemptor::awaited(const Workload& workload, const PlanQueue& queue,
                                            const Preemption& found) {
  std::set<std::string> keys;
  for (const Victim& victim : found.victims) keys.insert(victim.held.workload->key());
  if (claimed().empty()) return {keys.begin(), keys.end()};
  const auto key_of = [this](GangId gang) {
    return context_.worlds->live().at(gang).workload->key();
  };
  std::set<topology::CellId> cells;
  for (const Held::Pods& part : books().room_of(workload, found.pod_sets).pods)
    cells.insert(part.cell);
  const Ledger& ledger = books().ledger();
  QuotaUse lacks = quota_use_of(found.pod_sets, ledger, *queue.quota);
  std::erase_if(lacks, [&](const auto& each) {
    return each.second <= ledger.available(*queue.quota, each.first);
  });
  for (const GangId gang : claimed()) {
    const Held& held = books().held().at(gang);
    const bool is_in_the_way =
        std::any_of(held.pods.begin(), held.pods.end(),
                    [&](const Held::Pods& part) { return cells.contains(part.cell); }) ||
        std::any_of(held.quota.begin(), held.quota.end(), [&](const Held::Quota& part) {
          return lacks.contains(part.column) &&
                 ledger.root(part.queue) == ledger.root(*queue.quota);
        });
    if (is_in_the_way) keys.insert(key_of(gang));
  }
  if (keys.empty()) keys.insert_range(claimed() | std::views::transform(key_of));
  return {keys.begin(), keys.end()};
}

std::shared_ptr<const Preemption> Preemptor::commit(GangId gang, const Workload& workload,
                                                    const PlanQueue& queue, Preemption found) {
  std::sort(found.victims.begin(), found.victims.end(), [](const Victim& a, const Victim& b) {
    const Workload &x = *a.held.workload, &y = *b.held.workload;
    return std::tie(x.namespace_name, x.name, a.held.gang) <
           std::tie(y.namespace_name, y.name, b.held.gang);
  });
  if (context_.shared_searches != nullptr) context_.shared_searches->clear();
  Promise promise = found.promise ? *found.promise
                                  : Promise{admission_for(workload, queue, found.pod_sets),
                                            {},
                                            context_.worlds->live().contains(gang)};
  promise.waits_for = awaited(workload, queue, found);
  for (const Victim& victim : found.victims) {
    claimed_->insert(victim.held.gang);
    if (victim.shed) shedding_[victim.held.gang] = victim.shed;
    withdrawn_.insert(victim.held.workload->key());
  }
  if (context_.new_admissions != nullptr) context_.new_admissions->withdraw(found);
  for (const Victim& victim : found.victims) withdrawn_.erase(victim.held.workload->key());
  std::erase_if(promise.waits_for,
                [&](const std::string& key) { return withdrawn_.contains(key); });
  // Growth has its turn last, so its victims would otherwise take their room again.
  found.is_held = context_.options->profile.hold || promise.grows;
  found.promise = std::make_shared<Promise>(std::move(promise));
  books().promise(gang, workload, found.promise->admission);
  guarantees_.note_promise(gang, workload, queue, found.promise);
  if (context_.planned != nullptr) note_for_siblings(gang, workload, found, *context_.planned);
  for (Victim& victim : found.victims) {
    if (!victim.promise) continue;
    victim.promise =
        std::make_shared<Promise>(Promise{victim.promise->admission, found.promise->waits_for});
    books().promise(victim.held.gang, *victim.held.workload, victim.promise->admission);
  }
  return std::make_shared<const Preemption>(std::move(found));
}

/// A lock that got its row later would count the gangs that are gone.
Preemptor::Gone::Gone(Preemptor& of, const Workload& preemptor, std::set<GangId> gangs)
    : of_(of), trial_(of.books()) {
  of.books().open_locks(preemptor.gang);
  of.gone_ = std::move(gangs);
  for (const GangId gang : of.gone_) {
    const auto shed = of.shedding_.find(gang);
    if (shed == of.shedding_.end()) {
      trial_.release(of.books().held().at(gang));
      continue;
    }
    const Admitted& held = of.context_.worlds->live().at(gang);
    trial_.release(trial_.keep(
        of.books().held_of_part(*held.workload, last_ranks(*held.admission, *shed->second))));
  }
}

}  // namespace tessera::core
