// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/kept_quota.h"

#include <algorithm>
#include <ranges>

#include "actors/preemption/rules.h"

namespace tessera::core {
namespace {

/// The order of the queue does not decide, because with backfill a small gang is due sooner.
bool came_first(const WindowItem& a, const WindowItem& b) {
  const auto place = [](const WindowItem& each) {
    return std::pair(-each.workload->priority, each.queued_since);
  };
  return place(a) != place(b) ? place(a) < place(b) : plans_before(a.order(), b.order());
}

QuotaUse use_with(QuotaUse use, const QuotaUse& more, std::int64_t times) {
  for (const auto& [column, amount] : more)
    use[column] = topology::saturating_add(use[column], topology::saturating_mul(amount, times));
  return use;
}

/// Returns the most nominal GPUs that the queue does not use in one flavor.
std::int64_t unused_gpus(const PlanContext& context, const PlanQueue& queue) {
  const Ledger& ledger = context.worlds->current().ledger();
  const QuotaNode node = queue.quota.value();
  std::int64_t most = 0;
  for (const auto& flavor : context.definitions->flavors) {
    if (const auto column = ledger.column(node, flavor.name, topology::gpu_resource()))
      most = std::max(most, ledger.nominal(node, *column) - ledger.usage(node, *column));
  }
  return most;
}

/// The ledger already counts the promise.
bool begins_to_borrow(const Ledger& ledger, QuotaNode queue, const Promise& promise,
                      const QuotaUse& taken) {
  QuotaUse before, after;
  for (const PodSetAssignment& pods : promise.admission.pod_sets) {
    for (const auto& [resource, flavor] : pods.flavors) {
      const auto column = ledger.column(queue, flavor, resource);
      if (!column) continue;
      before[*column] = 0;
      if (taken.contains(*column)) after[*column] = taken.at(*column);
    }
  }
  return ledger.fits_nominal(queue, before) && !ledger.fits_nominal(queue, after);
}

bool awaits_other_queue(const PlanContext& context, std::span<const PreemptionState* const> states,
                        const Promise& promise) {
  for (const PreemptionState* state : states) {
    for (const auto& [victim, preemptor] : state->evicting) {
      const auto held = context.worlds->live().find(victim);
      if (held != context.worlds->live().end() &&
          held->second.admission->cluster_queue != promise.admission.cluster_queue &&
          std::ranges::binary_search(promise.waits_for, held->second.workload->key()))
        return true;
    }
  }
  return false;
}

/// Returns a gang that waits for the victims of its reclaim, and that would borrow if `gang`
/// started, or null. It must be able to reclaim again if its promise lapses.
const Workload* reclaimer_of(const PlanContext& context, const PlanQueue& queue,
                             const WindowItem& gang, const KeptQuota::Use& use) {
  std::vector<const PreemptionState*> states;
  for (const PreemptionState* each :
       std::array<const PreemptionState*, 2>{context.preemptions, context.planned}) {
    if (each != nullptr && !(each->promises.empty() && each->evicting.empty()))
      states.push_back(each);
  }
  if (states.empty() || gang.in_repair || queue.is_kai || !queue.quota ||
      context.options->profile.victims == config::Victims::kKueue)
    return nullptr;
  const Ledger& ledger = context.worlds->current().ledger();
  const QuotaUse taken = use();
  if (ledger.fits_nominal(*queue.quota, taken)) return nullptr;
  for (const PreemptionState* state : states) {
    for (const auto& [owner, promise] : state->promises | std::views::values) {
      if (promise->admission.cluster_queue == queue.name && !promise->grows &&
          owner->priority >= gang.workload->priority &&
          !policy_allows(queue.preemption.within_queue, *owner, *gang.workload) &&
          begins_to_borrow(ledger, *queue.quota, *promise, taken) &&
          awaits_other_queue(context, states, *promise))
        return owner.get();
    }
  }
  return nullptr;
}

}  // namespace

QuotaUse reclaimed_quota(const PlanContext& context, const Preemption& found, QuotaNode queue) {
  const bool reclaims =
      std::ranges::contains(found.victims, PreemptionReason::kInCohortReclamation, &Victim::reason);
  return reclaims ? quota_use_of(found.pod_sets, context.worlds->current().ledger(), queue)
                  : QuotaUse();
}

KeptQuota::KeptQuota(const Window& window) : window_(&window) {
  for (const PatientOwners& each : window.owners)
    by_shape_[each.first.shape] = {&each.first, each.count, each.first.patience->own_quota};
}

void KeptQuota::note(const WindowItem& gang, const QuotaUse& own) {
  if (own.empty()) {
    by_shape_.erase(gang.shape);
    without_claim_.insert(gang.shape);
    return;
  }
  const auto [known, is_new] = by_shape_.try_emplace(gang.shape, &gang);
  if (is_new)
    known->second.count = std::ranges::count(window_->items, gang.shape, &WindowItem::shape);
  known->second.own = own;
}

std::vector<std::size_t> KeptQuota::unknown_rivals(const PlanContext& context,
                                                   const PlanQueue& queue, std::size_t at) const {
  const bool has_patient_owners = context.options->profile.max_patience > 0 &&
                                  queue.strategy != QueueStrategy::kStrictFifo && !queue.is_kai &&
                                  queue.quota &&
                                  queue.preemption.within_cohort != PreemptionPolicy::Whom::kNever;
  const std::int64_t unused = has_patient_owners ? unused_gpus(context, queue) : 0;
  if (unused == 0) return {};
  const WindowItem& gang = window_->items[at];
  const std::int64_t rest = unused - gang.workload->total_gpus();
  std::vector<std::size_t> rivals;
  std::set<std::uint32_t> shapes{gang.shape};
  for (std::size_t i = at + 1; i < window_->items.size(); ++i) {
    const WindowItem& other = window_->items[i];
    if (other.grows || !came_first(other, gang) || by_shape_.contains(other.shape) ||
        without_claim_.contains(other.shape) || !shapes.insert(other.shape).second)
      continue;
    const std::int64_t gpus = other.workload->least_gpus();
    if (gpus <= unused && gpus > rest) rivals.push_back(i);
  }
  return rivals;
}

void KeptQuota::note_start(const WindowItem& gang) {
  if (const auto own = by_shape_.find(gang.shape); own != by_shape_.end()) --own->second.count;
}

/// The patient gangs keep quota in their order, as long as it is enough for all of them.
const Workload* KeptQuota::owner_of(const PlanContext& context, const PlanQueue& queue,
                                    const WindowItem& gang, const Use& use) const {
  if (const Workload* reclaimer = reclaimer_of(context, queue, gang, use)) return reclaimer;
  // There, an owner behind this gang would never get its turn, and one before it blocks it anyway.
  if (queue.strategy == QueueStrategy::kStrictFifo) return nullptr;
  std::vector<const Owners*> earlier;
  for (const auto& [shape, each] : by_shape_) {
    if (shape != gang.shape && !gang.in_repair && came_first(*each.first, gang))
      earlier.push_back(&each);
  }
  if (earlier.empty()) return nullptr;
  std::ranges::sort(earlier, came_first,
                    [](const Owners* each) -> const WindowItem& { return *each->first; });
  const Ledger& ledger = context.worlds->current().ledger();
  const QuotaNode node = queue.quota.value();
  const QuotaUse taken = use();
  const PreemptionPolicy::Whom whom = queue.preemption.within_queue;
  QuotaUse kept;
  for (const Owners* each : earlier) {
    const Workload& owner = *each->first->workload;
    const QuotaUse& own = each->own;
    const QuotaUse evictable = evictable_quota(context.worlds->holders(), owner, node, whom);
    const auto fits = [&](const QuotaUse& besides) {
      QuotaUse all = use_with(use_with(besides, own, 1), evictable, -1);
      std::erase_if(all, [&](const auto& part) { return !own.contains(part.first); });
      return ledger.fits_nominal(node, all);
    };
    for (std::int64_t left = each->count; left > 0 && fits(kept); --left) {
      if (!policy_allows(whom, owner, *gang.workload) && !fits(use_with(kept, taken, 1)))
        return &owner;
      kept = use_with(std::move(kept), own, 1);
    }
  }
  return nullptr;
}

}  // namespace tessera::core
