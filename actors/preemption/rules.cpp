// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/rules.h"

#include <algorithm>
#include <ranges>

namespace tessera::core {

bool has_not_started(const Candidate& candidate, const Contest& contest) {
  return candidate.part == Candidate::Part::kGrowth ||
         (contest.new_admissions != nullptr &&
          contest.new_admissions->has_admitted(candidate.holder->admitted.gang));
}

bool has_just_evicted(const Holder& holder, const Contest& contest) {
  return contest.new_admissions != nullptr &&
         contest.new_admissions->has_evicted_for(holder.admitted.gang);
}

bool policy_allows(PreemptionPolicy::Whom whom, const Workload& gang, const Workload& victim) {
  using Whom = PreemptionPolicy::Whom;
  if (whom == Whom::kAny || whom == Whom::kNever) return whom == Whom::kAny;
  if (gang.priority != victim.priority) return gang.priority > victim.priority;
  return whom != Whom::kLowerPriority && gang.created < victim.created;
}

std::int64_t highest_victim_priority(const Workload& gang, PreemptionPolicy::Whom whom) {
  using Whom = PreemptionPolicy::Whom;
  if (whom == Whom::kAny) return INT64_MAX;
  return topology::saturating_sub(gang.priority, whom == Whom::kLowerPriority ? 1 : 0);
}

QuotaUse evictable_quota(const Holders& holders, const Workload& gang, QuotaNode queue,
                         PreemptionPolicy::Whom whom) {
  if (whom == PreemptionPolicy::Whom::kNever) return {};
  return holders.quota_up_to(queue, highest_victim_priority(gang, whom));
}

bool Rules::take_until_fit(bool borrows) {
  return std::any_of(candidates_.begin(), candidates_.end(), [&](Candidate& each) {
    if (!allows(each, borrows)) return false;
    contest_.overlay->take_off(each);
    return contest_.overlay->fits(borrows);
  });
}

bool Rules::allows_in_turn(const Candidates& set, bool borrows) {
  bool allowed = true;
  for (const Candidate* each : set) contest_.overlay->move_quota(*each, 1);
  for (Candidate* each : set) {
    allowed = allowed && allows(*each, borrows);
    contest_.overlay->move_quota(*each, -1);
  }
  return allowed;
}

void Rules::add_candidates(QuotaNode queue, PreemptionPolicy::Whom whom, std::uint8_t list) {
  using Whom = PreemptionPolicy::Whom;
  const PlanQueue* own = contest_.definitions->queue_of_node[static_cast<std::size_t>(queue)];
  if (whom == Whom::kNever || own == nullptr) return;
  if (own->inactive != Reason::kNone && contest_.victims == config::Victims::kKueue) return;
  const Sizes sizes = sizes_in(queue);
  const Workload& preemptor = *demand().workload;
  // It returns false if no later gang can be a candidate.
  const auto consider = [&](const Holder& holder) {
    if (whom != Whom::kAny && holder.priority >= preemptor.priority) {
      if (whom == Whom::kLowerPriority || holder.priority > preemptor.priority) return false;
      if (holder.admitted.workload->created <= preemptor.created) return true;
    }
    // Its own victims would have gone in vain, for what other gangs of its queue have borrowed.
    const bool needs_no_loan = holder.gpus > sizes.largest_fitting && holder.gpus <= sizes.owned;
    if (needs_no_loan && has_just_evicted(holder, contest_)) return true;
    const auto known = std::ssize(candidates_);
    if (is_in_the_way(holder)) add_candidate(holder, list);
    for (Candidate& each : candidates_ | std::views::drop(known))
      each.is_oversized = each.gpus > sizes.largest_fitting && !each.leaves_first();
    return true;
  };
  if (contest_.only) {
    for (const Holder* each : *contest_.only) {
      if (each->queue == queue && !consider(*each)) return;
    }
    return;
  }
  for (const Holder& each : contest_.holders->of(queue)) {
    if (!consider(each)) return;
  }
}

/// A queue gives back at most what it has borrowed. A gang that is far larger than that, or than
/// the preemptor, runs mostly on the queue's own quota or loses far more than it frees.
Rules::Sizes Rules::sizes_in(QuotaNode queue) const {
  constexpr std::int64_t kFarLarger = 4;
  Sizes sizes;
  if (queue == demand().queue || contest_.victims != config::Victims::kLeastAtRisk) return sizes;
  std::int64_t borrowed = 0;
  for (const auto& flavor : contest_.definitions->flavors) {
    const auto column = ledger().column(queue, flavor.name, topology::gpu_resource());
    if (!column || !std::ranges::contains(demand().contested, *column)) continue;
    const std::int64_t owned = ledger().subtree(queue, *column);
    sizes.owned = topology::saturating_add(sizes.owned, owned);
    borrowed += std::max<std::int64_t>(0, ledger().usage(queue, *column) - owned);
  }
  if (const std::int64_t needed = std::min(borrowed, demand().gpus); needed > 0)
    sizes.largest_fitting = topology::saturating_mul(kFarLarger, needed);
  return sizes;
}

bool Rules::is_in_the_way(const Holder& holder) const {
  const Demand& asked = demand();
  const auto is_on_its_nodes = [&](const Held::Pods& part) {
    return asked.view->leaf_of(part.cell) != UINT32_MAX;
  };
  return std::find_first_of(holder.columns.begin(), holder.columns.end(), asked.contested.begin(),
                            asked.contested.end()) != holder.columns.end() ||
         (contest_.by_room &&
          std::any_of(holder.held->pods.begin(), holder.held->pods.end(), is_on_its_nodes));
}

bool Rules::is_spared(const Holder& holder) const {
  const GangId gang = holder.admitted.gang;
  if (contest_.spared.contains(gang)) return true;
  const NewAdmissions* recent = contest_.new_admissions;
  if (recent == nullptr) return false;
  // In both cases, the victims that have just freed this room would have been evicted in vain.
  return (holder.queue != demand().queue && recent->succeeds(gang, *demand().workload)) ||
         recent->would_close_ring(gang, *demand().workload, ledger().name(demand().queue));
}

void Rules::add_candidate(const Holder& holder, std::uint8_t list) {
  const GangId gang = holder.admitted.gang;
  const auto growth =
      contest_.new_admissions == nullptr ? nullptr : contest_.new_admissions->growth_of(gang);
  if (!growth || holder.held->follows_pods || contest_.evicting->contains(gang))
    return add_undivided(holder, list);
  if (is_spared(holder)) return;
  const Overlay::Split& split = contest_.overlay->split(holder, *growth, contest_.now);
  append(split.growth, list, Candidate::Part::kGrowth);
  add_running(split.older_pods, list, Candidate::Part::kOlderPods);
}

void Rules::add_undivided(const Holder& holder, std::uint8_t list) {
  if (!is_spared(holder)) add_running(holder, list, Candidate::Part::kWhole);
}

void Rules::add_running(const Holder& holder, std::uint8_t list, Candidate::Part part) {
  const GangId gang = holder.admitted.gang;
  if (holder.protection == Protection::kFull) return;
  if (contest_.budgets != nullptr) {
    const std::int64_t least_lost = contest_.evicting->contains(gang) ? 0
                                    : holder.surplus > 0              ? 1
                                                                      : INT64_MAX;
    if (contest_.budgets->spares(holder.admitted, least_lost, holder.queue != demand().queue))
      return;
  }
  if (contest_.only_surplus &&
      (contest_.overlay->surplus(holder) == 0 || contest_.evicting->contains(gang)))
    return;
  Candidate& added = append(holder, list, part);
  if (contest_.only_surplus) contest_.overlay->take_only(added, holder.surplus);
  added.is_deferred = contest_.budgets != nullptr && contest_.budgets->defers(holder.admitted);
}

Candidate& Rules::append(const Holder& holder, std::uint8_t list, Candidate::Part part) {
  const GangId gang = holder.admitted.gang;
  Candidate& added = candidates_.emplace_back(
      Candidate{&holder, holder.held, contest_.evicting->contains(gang), list});
  added.gpus = holder.gpus;
  added.part = part;
  if (contest_.victims == config::Victims::kKueue) return added;
  added.is_base = holder.is_base && part != Candidate::Part::kGrowth;
  added.is_new_borrower =
      holder.queue != demand().queue && (holder.is_empty || has_not_started(added, contest_));
  return added;
}

bool Rules::goes_before(const Candidate& a, const Candidate& b) {
  if (a.rank() != b.rank()) return a.rank() < b.rank();
  return a.time_at_risk != b.time_at_risk ? a.time_at_risk < b.time_at_risk : *a.holder < *b.holder;
}

void Rules::sort_candidates(std::size_t first) {
  const std::span<Candidate> rest = std::span(candidates_).subspan(first);
  // In a loop of its own, the processor loads the workloads of many candidates at once.
  if (contest_.victims == config::Victims::kLeastAtRisk) {
    for (Candidate& each : rest)
      each.time_at_risk = each.holder->admitted.time_at_risk(contest_.now);
  }
  if (std::ranges::is_sorted(rest, goes_before)) return;
  // These keys decide most comparisons without a look at the holder, which is seldom in the cache.
  struct SortKey {
    decltype(Candidate().rank()) rank;
    std::int64_t time_at_risk = 0, since = 0;
    const Candidate* candidate = nullptr;
  };
  const std::vector<Candidate> unsorted(std::from_range, rest);
  std::vector<SortKey> keys;
  keys.reserve(unsorted.size());
  for (const Candidate& each : unsorted)
    keys.push_back({each.rank(), each.time_at_risk, each.holder->since, &each});
  std::ranges::stable_sort(keys, [](const SortKey& a, const SortKey& b) {
    const auto order =
        std::tie(a.rank, a.time_at_risk, b.since) <=> std::tie(b.rank, b.time_at_risk, a.since);
    return std::is_eq(order) ? *a.candidate->holder < *b.candidate->holder : std::is_lt(order);
  });
  std::ranges::transform(keys, rest.begin(), [](const SortKey& each) { return *each.candidate; });
}

bool Rules::borrows_contested(QuotaNode node) const {
  return std::any_of(demand().contested.begin(), demand().contested.end(),
                     [&](QuotaColumn column) { return ledger().borrows(node, column); });
}

}  // namespace tessera::core
