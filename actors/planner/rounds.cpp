// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/rounds.h"

#include <algorithm>
#include <tuple>

#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/evaluation/sharing.h"
#include "actors/planner/evaluation/sibling_placing.h"
#include "actors/planner/policies/fair_order.h"
#include "actors/planner/policies/growth.h"
#include "actors/planner/policies/nomination.h"
#include "actors/planner/policies/promised.h"
#include "actors/planner/policies/use_order.h"
#include "actors/queues/shape.h"

namespace tessera::core {
namespace {

class Round {
 public:
  Round(const PlanContext& context, int round, const std::vector<Window>& windows)
      : context_(&context),
        round_(round),
        windows_(&windows),
        preemptor_(context),
        nominator_(*context.planner, context.definitions->flavors, context.rule(), &preemptor_,
                   context.options->predicts),
        builder_(context, windows) {}

  Plan run(CycleNumber cycle) {
    std::vector<Entry> entries;
    std::vector<std::size_t> growing;
    plan_promised(*context_, *windows_, preemptor_, builder_);
    // Step 2: no head sees the choice of another. Heads come in the order of the queues' names, and
    // keep that order where the sort finds them equal.
    for (std::size_t w = 0; w < windows_->size(); ++w) {
      if ((*windows_)[w].items.empty() || (*windows_)[w].promised) continue;
      (*windows_)[w].items.front().grows ? growing.push_back(w) : nominate(w, entries);
    }
    std::stable_sort(entries.begin(), entries.end(), sorts_before);
    decide_all(entries);
    for (const std::size_t w : growing) {
      if (!builder_.is_full()) plan_growth(*context_, *windows_, w, 0, preemptor_, builder_);
    }
    books().end_reservations();
    return builder_.finish(cycle, preemptor_.retry_at());
  }

 private:
  /// A nominated head.
  struct Entry {
    std::size_t window;
    AsPlanned workload;
    const PlanQueue* queue;
    Nomination nomination;
    std::int64_t nanoseconds = 0;
    std::int64_t since = 0;  // QueueOrder
  };

  ClusterUsage& books() { return context_->worlds->current(); }

  static bool sorts_before(const Entry& a, const Entry& b) {
    return std::tie(a.nomination.level, b.workload->priority, a.since) <
           std::tie(b.nomination.level, a.workload->priority, b.since);
  }

  void nominate(std::size_t window, std::vector<Entry>& entries) {
    const WindowItem& head = (*windows_)[window].items.front();
    const Directory::Entry entry = context_->definitions->directory.enter(*head.workload);
    if (entry.reason != Reason::kNone) {
      RoundOutcome outcome;
      outcome.round = round_;
      builder_.refuse_unplanned(window, 0, entry, outcome);
      return;
    }
    const PlanQueue& queue = *context_->definitions->queues[(*windows_)[window].queue];
    const std::int64_t start = context_->clock();
    AsPlanned workload(*head.workload, queue, *context_);
    if (preemptor_.may_preempt(queue)) preemptor_.search_for(head.gang, builder_.placed_gangs());
    Nomination nomination = nominator_.nominate(*preferring(*head.workload, *workload, queue),
                                                queue, books(), head.record);
    const std::int64_t spent = context_->clock() - start;
    entries.push_back(
        {window, std::move(workload), &queue, std::move(nomination), spent, head.order().since});
  }

  /// Adds the limits of the gang's preferred rules, as far as it fits with them.
  AsPlanned preferring(const Workload& given, const Workload& planned,
                       const PlanQueue& queue) const {
    if (given.sibling_rules.empty()) return {planned, {}};
    const AllowedDomains allowed(*context_, given, queue);
    Confinement chosen;
    place_among_siblings(*context_, planned, queue, allowed, &chosen);
    return {planned, chosen};
  }

  /// An earlier entry of the round may be a sibling.
  bool has_other_domains(const Entry& entry) const {
    const Workload& given = *(*windows_)[entry.window].items.front().workload;
    return is_confined(*context_, given) &&
           shape_of(*AsPlanned(given, *entry.queue, *context_), *entry.queue) !=
               shape_of(*entry.workload, *entry.queue);
  }

  GangId gang_of(const Entry& entry) const { return (*windows_)[entry.window].items.front().gang; }

  /// Under fair sharing, the turn of an entry goes to the winner of its tree.
  void decide_all(std::vector<Entry>& entries) {
    std::vector<Contender> contenders(entries.size());
    Tournament tournament = fair_order(*context_, preemptor_, contenders);
    for (std::size_t e = 0; e < entries.size(); ++e) {
      const Entry& entry = entries[e];
      if (!Sharing(*context_->options, *entry.queue).by_share) continue;
      contenders[e] = {&*entry.workload, *entry.queue->quota, entry.since, use_of(entry)};
      tournament.enter(*entry.queue->quota, e);
    }
    for (std::size_t e = 0; e < entries.size() && !builder_.is_full(); ++e)
      decide(entries[contenders[e].workload == nullptr ? e : tournament.take(contenders[e].queue)]);
  }

  /// Of an entry that does not fit, what it had got before it failed.
  QuotaUse use_of(const Entry& entry) {
    QuotaUse use;
    for (const PodSetFlavors& pod_set : entry.nomination.choice.pod_sets) {
      for (const auto& [resource, flavor] : pod_set.by_resource) {
        const Symbol name = context_->definitions->flavors[index(flavor)].name;
        if (const auto column = books().ledger().column(*entry.queue->quota, name, resource))
          use[*column] = topology::saturating_add(use[*column], pod_set.usage.get(resource));
      }
    }
    return use;
  }

  void decide(Entry& entry) {
    Nomination& nomination = entry.nomination;
    const config::Profile& profile = context_->options->profile;
    if (has_other_domains(entry)) return refuse(entry, true);
    const bool deferred = overlaps(entry) && profile.recompute_on_overlap;
    if (deferred) {
      const Preemptor::Gone gone(preemptor_, *entry.workload, preemptor_.claimed());
      nominate_again(entry);
    }
    const bool fits = deferred || still_fits(entry);
    if (nomination.mode == Mode::kNoFit) return refuse(entry, false);
    if (!nomination.can_start()) {
      if (entry.queue->preemption.within_cohort != PreemptionPolicy::Whom::kAny) reserve(entry);
      return refuse(entry, false);
    }
    if (!fits || overlaps(entry)) return refuse(entry, true);
    if (deferred || nomination.mode == Mode::kPreempt) return preempt(entry);
    if (auto fault =
            preemptor_.guarantees().fault(*entry.workload, *entry.queue, nomination.pod_sets);
        !fault.empty())
      return refuse(entry, false, std::move(fault));
    builder_.admit(entry.window, 0, std::move(nomination.pod_sets), round_, entry.nanoseconds);
  }

  bool overlaps(const Entry& entry) {
    const std::vector<Victim>& victims = entry.nomination.preemption.victims;
    return std::any_of(victims.begin(), victims.end(), [&](const Victim& each) {
      return preemptor_.claimed().contains(each.held.gang);
    });
  }

  void nominate_again(Entry& entry) {
    const auto again = [&](std::set<GangId> spared) {
      if (preemptor_.may_preempt(*entry.queue))
        preemptor_.search_for(gang_of(entry), std::move(spared));
      return nominator_.nominate_again(*entry.workload, *entry.queue, books(), entry.nomination);
    };
    // Listing the gangs of this round is slow, and matters only to an entry that does not fit.
    Nomination next = again({});
    if (next.mode != Mode::kFit && preemptor_.may_preempt(*entry.queue))
      next = again(builder_.placed_gangs());
    entry.nomination = std::move(next);
  }

  /// Tests the entry on the running books without all victims so far and its own, and may nominate
  /// it again. False: the entry lost what it was nominated for.
  bool still_fits(Entry& entry) {
    if (entry.nomination.mode == Mode::kNoFit) return false;
    {
      // A gang that starts now cannot count on room that is promised to be free.
      const bool is_held =
          context_->options->profile.hold ||
          (context_->preemptions != nullptr && !context_->preemptions->promises.empty());
      const bool starts = entry.nomination.mode == Mode::kFit && is_held;
      std::set<GangId> victims = starts ? std::set<GangId>() : preemptor_.claimed();
      for (const Victim& each : entry.nomination.preemption.victims) victims.insert(each.held.gang);
      const Preemptor::Gone gone(preemptor_, *entry.workload, std::move(victims));
      if (!has_quota(entry)) return false;
      if (has_room(entry)) return true;
    }
    if (!context_->options->profile.recompute_in_cycle) return false;
    nominate_again(entry);
    return true;
  }

  /// Kueue tests each pod set alone. That does no harm to a preemptor for which nothing is held.
  bool has_room(const Entry& entry) {
    const std::vector<PodSetDecision>& all = entry.nomination.pod_sets;
    if (entry.nomination.mode == Mode::kFit || context_->options->profile.hold)
      return books().room_for(*entry.workload, all);
    for (std::size_t p = 0; p < all.size(); ++p) {
      std::vector<PodSetDecision> one(all.size());
      one[p] = all[p];
      if (!books().room_for(*entry.workload, one)) return false;
    }
    return true;
  }

  void preempt(Entry& entry) {
    Nomination& nomination = entry.nomination;
    nomination.preemption.pod_sets = std::move(nomination.pod_sets);
    RefusedWorkload refused;
    refused.reason = Reason::kPreempting;
    refused.round = RoundOutcome{round_};
    refused.attempt = std::move(nomination.attempt);
    refused.preemption = preemptor_.commit(gang_of(entry), *entry.workload, *entry.queue,
                                           std::move(nomination.preemption));
    TurnOutcome outcome;
    outcome.turn = refused.preemption->is_held           ? Turn::kPromised
                   : refused.preemption->victims.empty() ? Turn::kSkipped
                                                         : Turn::kPreempting;
    builder_.refuse(entry.window, 0, std::move(refused), std::move(outcome));
  }

  bool has_quota(const Entry& entry) {
    return core::has_quota(*context_, *entry.queue, entry.nomination.pod_sets);
  }

  /// Keeps what a blocked head may take, so that later entries of the round do not get it.
  void reserve(const Entry& entry) {
    const std::optional<QuotaNode>& queue = entry.queue->quota;
    const Nomination& nomination = entry.nomination;
    if (queue && !context_->options->ignore_quota) {
      const QuotaUse use = quota_use_of(nomination.pod_sets, books().ledger(), *queue);
      for (const auto& [column, asked] : use) {
        books().reserve_quota(*queue, column, to_reserve(nomination, *queue, column, asked));
      }
    }
    books().reserve_room(*entry.workload, nomination.pod_sets);
  }

  std::int64_t to_reserve(const Nomination& nomination, QuotaNode queue, QuotaColumn column,
                          std::int64_t asked) {
    const Ledger& ledger = books().ledger();
    const std::optional<std::int64_t>& limit = ledger.borrowing_limit(queue, column);
    const std::int64_t own =
        topology::saturating_sub(ledger.nominal(queue, column), ledger.usage(queue, column));
    if (nomination.level == 0) return std::max<std::int64_t>(0, std::min(asked, own));
    return limit ? std::min(asked, topology::saturating_add(own, *limit)) : asked;
  }

  /// `fault`: of a guarantee.
  void refuse(Entry& entry, bool lost, std::string fault = {}) {
    RefusedWorkload refused;
    refused.round =
        RoundOutcome{round_, false, lost, lost && overlaps(entry), entry.nomination.severity};
    refused.nanoseconds = entry.nanoseconds;
    TurnOutcome outcome;
    outcome.turn = lost ? Turn::kSkipped : Turn::kRefused;
    outcome.evaluated = gang_of(entry);
    outcome.record = entry.nomination.record;
    if (lost) {
      refused.round->severity = Severity::kQuota;
      refused.reason = has_quota(entry) ? Reason::kTopologyFit : Reason::kQuota;
      refused.detail = "what it was to get went to another workload in the same round";
    } else if (!fault.empty()) {
      refused.reason = Reason::kQuota;
      refused.detail = std::move(fault);
    } else {
      refused.attempt = std::move(entry.nomination.attempt);
      const Workload& given = *(*windows_)[entry.window].items.front().workload;
      if (is_confined(*context_, given)) {
        const AllowedDomains allowed(*context_, given, *entry.queue);
        outcome.hope.repelled_by = allowed.repelled_by();
        blame_siblings(*context_, *AsPlanned::without_siblings(given, *entry.queue, *context_),
                       *entry.queue, allowed, refused);
      }
    }
    builder_.refuse(entry.window, 0, std::move(refused), std::move(outcome));
  }

  const PlanContext* context_;
  int round_;
  const std::vector<Window>* windows_;
  Preemptor preemptor_;
  Nominator nominator_;
  PlanBuilder builder_;
};

}  // namespace

Plan plan_round(const PlanContext& context, CycleNumber cycle, int round,
                const std::vector<Window>& windows) {
  if (context.use == nullptr) return Round(context, round, windows).run(cycle);
  std::vector<Window> heads = windows;
  UseOrder order(context);
  for (Window& window : heads) {
    if (window.items.size() < 2) continue;
    UseOrder::Contest contest = 0;
    for (std::size_t i = 0; i < window.items.size(); ++i)
      contest = order.enter({window.items[i].order(), context.definitions->queues[window.queue],
                             window.items[i].lane},
                            i);
    window.items = {window.items[order.take(contest).value()]};
  }
  return Round(context, round, heads).run(cycle);
}

}  // namespace tessera::core
