// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/promised.h"

#include <algorithm>

#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/evaluation/locality.h"
#include "actors/planner/evaluation/refit.h"
#include "actors/planner/evaluation/sibling_placing.h"
#include "actors/planner/policies/backfill.h"
#include "actors/planner/policies/growth.h"

namespace tessera::core {
namespace {

/// Nothing: the gang asks for something else now, or cannot use one of the nodes any more.
std::optional<PodSetDecisions> on_present_nodes(const PlanContext& context,
                                                const Workload& workload, const PlanQueue& queue,
                                                const Admission& promised) {
  const std::vector<solver::PodSet>& asked = workload.gang.pod_sets;
  const auto serves = [&](const solver::PodSet& pods, const PodSetAssignment& held) {
    return pods.name == held.name && held.count <= pods.count &&
           (workload.gang.is_tree() || held.count >= pods.min_count.value_or(pods.count));
  };
  if (promised.cluster_queue != queue.name ||
      !std::equal(asked.begin(), asked.end(), promised.pod_sets.begin(), promised.pod_sets.end(),
                  serves))
    return std::nullopt;
  const Refit refit(context, workload, promised);
  if (!refit.can_use_its_hosts()) return std::nullopt;
  PodSetDecisions pod_sets = refit.decided();
  for (std::size_t p = 0; p < pod_sets.size(); ++p) {
    PodSetDecision& own = pod_sets[p];
    if ((own.delayed = promised.pod_sets[p].delayed)) own.topology_flavor.clear();
  }
  return pod_sets;
}

class PromisedTurns {
 public:
  PromisedTurns(const PlanContext& context, const std::vector<Window>& windows,
                Preemptor& preemptor, PlanBuilder& builder)
      : context_(context),
        windows_(windows),
        preemptor_(preemptor),
        builder_(builder),
        books_(context.worlds->current()) {}

  /// All promises fit together once the victims are gone, so the others need not count.
  bool start_as_promised(std::size_t w) {
    if (promise(w).grows) return false;  // Its other pods may have moved, so it searches again.
    const Workload& workload = *windows_[w].items[0].workload;
    auto pod_sets = on_present_nodes(context_, workload, queue(w), promise(w).admission);
    if (!pod_sets) stale_.insert(w);
    if (!pod_sets || !has_quota(context_, queue(w), *pod_sets) ||
        !books_.room_for(workload, *pod_sets))
      return false;
    builder_.admit(w, 0, *std::move(pod_sets), 0, 0);
    return true;
  }

  /// `evicting`: the names of the claimed gangs. A promise that lapses stays booked in this plan.
  void start_elsewhere_or_wait(std::size_t w, const std::set<std::string>& evicting) {
    const WindowItem& item = windows_[w].items[0];
    if (item.grows && builder_.held_by(item) == nullptr) return;  // Its admission was retracted.
    books_.end_promise(item.gang);
    RefusedWorkload refused;
    refused.grows = item.grows;
    Attempt& attempt = refused.attempt = evaluate(w);
    const std::vector<std::string>& awaited = promise(w).waits_for;
    const bool has_victims = std::any_of(awaited.begin(), awaited.end(),
                                         [&](const auto& key) { return evicting.contains(key); });
    if (item.grows && !attempt.placed && !has_victims && !evicting.empty()) {
      if (Attempt promised = grow_with_promised_quota(w); promised.placed)
        attempt = std::move(promised);
    }
    const bool stands = !stale_.contains(w) && !awaits_protected_gang(w) &&
                        (has_victims || (!attempt.placed && fits_after_other_evictions(w)));
    const bool orders_for_repair =
        item.in_repair && std::any_of(attempt.pod_sets.begin(), attempt.pod_sets.end(),
                                      std::mem_fn(&PodSetDecision::delayed));
    if (stands && attempt.placed && (orders_for_repair || takes_reserved_hosts(item, attempt)))
      attempt = {};
    if (attempt.placed && item.grows) return builder_.grow(w, 0, std::move(attempt.pod_sets), 0);
    if (attempt.placed) {
      refused.detail = preemptor_.guarantees().fault(*item.workload, queue(w), attempt.pod_sets);
      if (refused.detail.empty()) return builder_.admit(w, 0, std::move(attempt.pod_sets), 0, 0);
      refused.reason = Reason::kQuota;
      attempt = {};
    }
    books_.promise(item.gang, *item.workload, promise(w).admission);
    TurnOutcome outcome;
    outcome.turn = stands ? Turn::kPromised : Turn::kRefused;
    stands ? builder_.turn(w, 0, std::move(outcome))
           : builder_.refuse(w, 0, std::move(refused), std::move(outcome));
  }

 private:
  Attempt evaluate(std::size_t w) {
    const WindowItem& item = windows_[w].items[0];
    if (item.grows)
      return allowed_growth(context_, preemptor_, context_.worlds->live().at(item.gang), queue(w));
    const bool insists = !item.in_repair && insists_until(*item.workload, context_.options->profile,
                                                          context_.time()) != INT64_MIN;
    return place_waiting_gang(context_, insists,
                              *AsPlanned::without_siblings(*item.workload, queue(w), context_),
                              queue(w), AllowedDomains(context_, *item.workload, queue(w)));
  }

  /// Until an eviction ends, both its preemptor and its victims count against quota. As in
  /// start_as_promised(), their promises need not count against quota that this gang was promised.
  Attempt grow_with_promised_quota(std::size_t w) {
    const GangId own = windows_[w].items[0].gang;
    const auto placed = builder_.placed_gangs();
    const auto book_others = [&](bool with_quota) {
      for (const auto& [gang, other] : context_.preemptions->promises) {
        if (gang == own || placed.contains(gang)) continue;
        Admission held = other.promise->admission;
        if (!with_quota) held.cluster_queue.clear();
        books_.promise(gang, *other.workload, held);
      }
    };
    book_others(false);
    Attempt attempt = evaluate(w);
    book_others(true);
    const std::vector<PodSetAssignment>& most = promise(w).admission.pod_sets;
    attempt.placed =
        attempt.placed && std::equal(attempt.pod_sets.begin(), attempt.pod_sets.end(), most.begin(),
                                     most.end(), [](const auto& added, const auto& promised) {
                                       return added.count <= promised.count;
                                     });
    return attempt;
  }

  /// The promise cannot be kept then, even while its other victims are still ending.
  bool awaits_protected_gang(std::size_t w) const {
    const std::vector<std::string>& awaited = promise(w).waits_for;
    const auto& evicting = context_.preemptions->evicting;
    return std::any_of(evicting.begin(), evicting.end(), [&](const auto& each) {
      const auto live = context_.worlds->live().find(each.first);
      if (live == context_.worlds->live().end()) return false;
      const Workload& victim = *live->second.workload;
      return victim.status.protection == Protection::kFull &&
             std::count(awaited.begin(), awaited.end(), victim.key()) > 0;
    });
  }

  /// Its own victims are gone, but another preemptor and its victims may both hold quota for now.
  bool fits_after_other_evictions(std::size_t w) {
    if (promise(w).waits_for.empty() || preemptor_.claimed().empty()) return false;
    const Preemptor::Gone gone(preemptor_, *windows_[w].items[0].workload, preemptor_.claimed());
    return evaluate(w).placed;
  }

  /// The reservations are still those of the last plan. The gang may have evicted only to keep off
  /// them.
  bool takes_reserved_hosts(const WindowItem& item, const Attempt& attempt) {
    for (const auto& [holder, start] : context_.backfill->reservations()) {
      const bool goes_first = holder.item.competes
                                  ? outranks(context_, entrant_of(context_, item.order()),
                                             entrant_of(context_, holder.item.order()))
                                  : holder.item.workload->priority < item.workload->priority;
      if (goes_first) continue;
      for (const Held::Pods& part : books_.room_of(*item.workload, attempt.pod_sets).pods) {
        if (std::binary_search(start->cells.begin(), start->cells.end(), part.cell)) return true;
      }
    }
    return false;
  }

  const PlanQueue& queue(std::size_t w) const {
    return *context_.definitions->queues[windows_[w].queue];
  }
  const Promise& promise(std::size_t w) const {
    return *context_.preemptions->promises.at(windows_[w].items[0].gang).promise;
  }

  const PlanContext& context_;
  const std::vector<Window>& windows_;
  Preemptor& preemptor_;
  PlanBuilder& builder_;
  ClusterUsage& books_;
  std::set<std::size_t> stale_;
};

}  // namespace

void book_promises(const PlanContext& context) {
  ClusterUsage& books = context.worlds->current();
  books.end_promises();
  if (context.preemptions == nullptr) return;
  for (const auto& [gang, promised] : context.preemptions->promises)
    books.promise(gang, *promised.workload, promised.promise->admission);
}

void plan_promised(const PlanContext& context, const std::vector<Window>& windows,
                   Preemptor& preemptor, PlanBuilder& builder) {
  if (windows.empty() || !windows.back().promised) return;
  PromisedTurns turns(context, windows, preemptor, builder);
  ClusterUsage& books = context.worlds->current();
  std::vector<std::size_t> waiting;
  books.end_promises();
  for (std::size_t w = 0; w < windows.size() && !builder.is_full(); ++w) {
    if (windows[w].promised && !turns.start_as_promised(w)) waiting.push_back(w);
  }
  book_promises(context);
  for (const GangId gang : builder.placed_gangs()) books.end_promise(gang);
  std::set<std::string> evicting;
  for (const GangId gang : preemptor.claimed())
    evicting.insert(context.worlds->live().at(gang).workload->key());
  for (const std::size_t w : waiting) {
    if (!builder.is_full()) turns.start_elsewhere_or_wait(w, evicting);
  }
}

}  // namespace tessera::core
