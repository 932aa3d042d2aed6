// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/competition.h"

#include <algorithm>
#include <unordered_map>

#include "actors/fair_use/use_tracker.h"
#include "actors/planner/evaluation/sharing.h"
#include "actors/planner/policies/use_order.h"
#include "config/server_settings.h"

namespace tessera::core {
namespace {

/// How the gangs of another queue are ordered against those of a given one.
enum class Rivalry : std::uint8_t { kNone, kInOrder, kInAnyOrder };

bool may_share_nodes(const Flavor& a, const Flavor& b) {
  for (const auto& [key, value] : a.record.node_labels) {
    for (const auto& [other_key, other_value] : b.record.node_labels) {
      if (key == other_key && value != other_value) return false;
    }
  }
  return true;
}

class Rivalries {
 public:
  Rivalries(const PlanContext& context, const PlanQueue& own) : context_(context), own_(own) {}

  Rivalry with(const PlanQueue& other) {
    const auto [known, is_new] = known_.try_emplace(&other, Rivalry::kInOrder);
    if (is_new && &other != &own_) known->second = find(other);
    return known->second;
  }

 private:
  bool any_flavor(const PlanQueue& queue, const std::function<bool(const Flavor&)>& is_such) const {
    for (const PlanGroup& group : queue.groups) {
      for (const FlavorId flavor : group.flavors) {
        if (is_such(context_.definitions->flavors[index(flavor)])) return true;
      }
    }
    return false;
  }

  Rivalry find(const PlanQueue& other) const {
    const Ledger& ledger = context_.definitions->ledger;
    const bool shares_quota =
        own_.quota && other.quota && ledger.root(*own_.quota) == ledger.root(*other.quota);
    const bool shares_nodes = any_flavor(own_, [&](const Flavor& ours) {
      return any_flavor(other, [&](const Flavor& theirs) { return may_share_nodes(ours, theirs); });
    });
    if (!shares_quota && !shares_nodes) return Rivalry::kNone;
    const bool may_reclaim = other.is_kai || (shares_quota && other.preemption.within_cohort !=
                                                                  PreemptionPolicy::Whom::kNever);
    const bool takes_turns = context_.options->profile.rounds == config::Rounds::kKueue ||
                             Sharing(*context_.options, own_).any() ||
                             Sharing(*context_.options, other).any();
    return may_reclaim || takes_turns ? Rivalry::kInAnyOrder : Rivalry::kInOrder;
  }

  const PlanContext& context_;
  const PlanQueue& own_;
  std::unordered_map<const PlanQueue*, Rivalry> known_;
};

const PlanQueue* queue_stood_in(const PlanContext& context, const Workload& workload) {
  if (!workload.active || workload.status.backs_off) return nullptr;
  const Directory::Entry entry = context.definitions->directory.enter(workload);
  return entry.stands ? entry.queue : nullptr;
}

/// Repairs come before all admissions, and growth comes before those of a lower priority.
void add_admitted_rivals(const PlanContext& context, const Workload& own, Rivalries& rivalries,
                         Competition& out) {
  const auto& queues = context.definitions->directory.queues();
  for (const auto& [id, held] : context.worlds->live()) {
    const Workload& other = *held.workload;
    const bool is_damaged =
        held.admission->has_open_slots() || !other.status.unhealthy_nodes.empty();
    const bool wants_more = may_grow(other, context.options->profile.rounds) &&
                            held.admission->pods() < other.total_pods();
    if ((!is_damaged && !wants_more) || other.status.evicted) continue;
    const auto queue = queues.find(held.admission->cluster_queue);
    const Rivalry rivalry =
        queue == queues.end() ? Rivalry::kInOrder : rivalries.with(queue->second);
    if (rivalry == Rivalry::kNone) continue;
    ++out.rivals;
    const bool is_before = is_damaged || other.priority > own.priority;
    if (!is_before && rivalry == Rivalry::kInOrder) continue;
    out.ahead.push_back(held.workload);
    out.has_unplanned = true;
    out.is_order_fixed = out.is_order_fixed && is_before;
  }
  std::sort(out.ahead.begin(), out.ahead.end(),
            [](const auto& a, const auto& b) { return a->key() < b->key(); });
}

/// Unless room is held for a preemptor, a victim whose account goes first takes its room back.
bool may_lose_to_victim(const PlanContext& context, const Entrant& own) {
  if (context.options->profile.hold) return false;
  const auto& admitted = context.worlds->live();
  return std::any_of(admitted.begin(), admitted.end(), [&](const auto& each) {
    const Workload& workload = *each.second.workload;
    const Entrant other = entrant_of(context, {0, &workload});
    return other.queue == own.queue && other.lane != own.lane &&
           workload.priority < own.order.workload->priority;
  });
}

/// Compares the two accounts below their nearest common one, as UseOrder does.
Precedence precedence_of(const PlanContext& context, const Entrant& first, const Entrant& own) {
  if (first.order.recovers && !own.order.recovers) return Precedence::kRecovery;
  const auto [their_side, our_side] = [&]() -> std::pair<AccountId, AccountId> {
    const Definitions& definitions = *context.definitions;
    if (first.queue == own.queue)
      return {account_of(definitions, *first.queue, first.lane),
              account_of(definitions, *own.queue, own.lane)};
    const auto sides =
        definitions.ledger.sides(first.queue->quota.value(), own.queue->quota.value());
    return {static_cast<AccountId>(sides.first), static_cast<AccountId>(sides.second)};
  }();
  const AccountStanding theirs = standing_of(context, their_side, first),
                        ours = standing_of(context, our_side, own);
  if (ours.borrows && !theirs.borrows) return Precedence::kOwnQuota;
  if (theirs.priority > ours.priority) return Precedence::kPriority;
  return theirs.compare_use(ours) < 0 ? Precedence::kLessUse : Precedence::kOrder;
}

/// Adds the gang's account and those before it. This is the present order, which each admission
/// changes.
void add_past_use(const PlanContext& context, const Waiting& gang,
                  std::span<const Waiting* const> rivals, Competition& out) {
  constexpr std::size_t kMostAccounts = 5;
  const Entrant own = entrant_of(context, gang.order());
  out.has_unplanned = out.has_unplanned || may_lose_to_victim(context, own);
  const auto name_of = [&](const Entrant& each) -> const AccountName& {
    return context.use->accounts()[account_of(*context.definitions, *each.queue, each.lane)].name;
  };
  for (AccountShare& each : shares_at(context.use->ledger(), context.time())) {
    if (each.account == name_of(own)) out.account = std::move(each);
  }
  const auto note_ahead = [&](const Entrant& other, bool holds_hosts) {
    if (name_of(other) == name_of(own) || (gang.is_holder && !outranks(context, other, own)))
      return;
    auto& ahead = out.accounts_ahead;
    const auto is_same = [&](const auto& each) { return each.first == name_of(other).name; };
    if (ahead.size() < kMostAccounts && std::none_of(ahead.begin(), ahead.end(), is_same))
      ahead.emplace_back(name_of(other).name, holds_hosts ? Precedence::kReservation
                                                          : precedence_of(context, other, own));
  };
  UseOrder order(context);
  const UseOrder::Contest contest = order.enter(own, 0);
  std::vector entrants{own};
  for (const Waiting* each : rivals) {
    const Entrant other = entrant_of(context, each->order());
    if (!compete(context, own, other)) continue;
    if (each->is_holder && !outranks(context, own, other)) {
      note_ahead(other, true);
    } else {
      order.enter(other, entrants.size());
      entrants.push_back(other);
    }
  }
  for (auto next = order.take(contest); next > 0U; next = order.take(contest))
    note_ahead(entrants[next.value()], false);
}

/// Brings the gangs of one queue into the order in which they would have their turns now.
void sort_into_turns(const PlanContext& context, const PlanQueue& queue,
                     std::vector<const Waiting*>& gangs) {
  const auto entrant = [&](const Waiting* each) {
    const QueueOrder order = each->order();
    const bool is_strict = queue.strategy == QueueStrategy::kStrictFifo;
    return Entrant{is_strict ? QueueOrder{order.since, order.workload} : order, &queue, each->lane};
  };
  if (Sharing(*context.options, queue).within_queue) {
    UseOrder order(context);
    UseOrder::Contest contest = 0;
    const std::vector<const Waiting*> entered = gangs;
    for (std::size_t i = 0; i < entered.size(); ++i) contest = order.enter(entrant(entered[i]), i);
    for (const Waiting*& each : gangs) each = entered[order.take(contest).value()];
  } else {
    std::sort(gangs.begin(), gangs.end(), [&](const Waiting* a, const Waiting* b) {
      return plans_before(entrant(a).order, entrant(b).order);
    });
  }
  for (auto at = gangs.begin(); at != gangs.end(); ++at) {
    const Waiting* holder = *at;
    if (!holder->is_holder || !holder->competes) continue;
    const auto passed = std::stable_partition(gangs.begin(), at, [&](const Waiting* each) {
      return outranks(context, entrant(each), entrant(holder));
    });
    std::rotate(passed, at, at + 1);
  }
  std::stable_partition(gangs.begin(), gangs.end(), [](const Waiting* each) {
    return each->workload->status.promise != nullptr;
  });
}

}  // namespace

std::vector<QueuePosition> queue_positions(const PlanContext& context,
                                           std::span<const Waiting> waiting) {
  std::unordered_map<const PlanQueue*, std::vector<const Waiting*>> by_queue;
  for (const Waiting& each : waiting) {
    if (const PlanQueue* queue = queue_stood_in(context, *each.workload))
      by_queue[queue].push_back(&each);
  }
  std::vector<QueuePosition> positions(waiting.size());
  for (auto& [queue, gangs] : by_queue) {
    sort_into_turns(context, *queue, gangs);
    std::int64_t turn = 0;
    for (const Waiting* each : gangs)
      positions[static_cast<std::size_t>(each - waiting.data())] = {++turn, std::ssize(gangs)};
  }
  return positions;
}

Competition competition_of(const PlanContext& context, const Waiting& gang,
                           std::span<const Waiting> waiting,
                           const std::function<bool(const Workload&)>& never_fits) {
  const PlanQueue* own = queue_stood_in(context, *gang.workload);
  if (own == nullptr) return {};
  Competition out;
  std::vector<const Waiting*> in_queue{&gang};
  Rivalries rivalries(context, *own);
  add_admitted_rivals(context, *gang.workload, rivalries, out);
  std::vector<const Waiting*> ahead;
  for (const Waiting& other : waiting) {
    const PlanQueue* queue = queue_stood_in(context, *other.workload);
    if (queue == nullptr || other.workload == gang.workload) continue;
    const bool has_promise = other.workload->status.promise != nullptr;
    const bool is_strict = queue == own && own->strategy == QueueStrategy::kStrictFifo;
    const auto order = [&](const Waiting& each) {
      return is_strict ? QueueOrder{each.order().since, each.workload.get()} : each.order();
    };
    const bool is_in_lane = queue == own && other.lane == gang.lane;
    const bool has_equal_rank =
        gang.competes && is_in_lane && other.workload->priority == gang.workload->priority;
    const bool is_before = has_promise || (has_equal_rank && other.is_holder != gang.is_holder
                                               ? other.is_holder
                                               : plans_before(order(other), order(gang)));
    if (queue == own) in_queue.push_back(&other);
    const Rivalry rivalry =
        queue == own && !is_in_lane ? Rivalry::kInAnyOrder : rivalries.with(*queue);
    if (rivalry == Rivalry::kNone ||
        (is_strict ? is_in_lane && !is_before : never_fits(*other.workload)))
      continue;
    ++out.rivals;
    if (!is_before && rivalry == Rivalry::kInOrder) continue;
    ahead.push_back(&other);
    out.is_order_fixed = out.is_order_fixed && rivalry == Rivalry::kInOrder;
    out.has_unplanned = out.has_unplanned || has_promise;
  }
  sort_into_turns(context, *own, in_queue);
  out.position = 1 + (std::find(in_queue.begin(), in_queue.end(), &gang) - in_queue.begin());
  out.queue_length = std::ssize(in_queue);
  std::sort(ahead.begin(), ahead.end(), [](const Waiting* a, const Waiting* b) {
    return plans_before(a->order(), b->order());
  });
  for (const Waiting* each : ahead) out.ahead.push_back(each->workload);
  if (gang.competes) add_past_use(context, gang, ahead, out);
  return out;
}

void check_promises(const Workload& workload,
                    const std::function<bool(const Scenario&)>& would_start, Evidence& evidence) {
  const Competition& others = evidence.competition;
  const auto holds = [&](const Scenario& scenario) {
    return !others.has_unplanned && would_start(scenario);
  };
  // A KAI Queue can refuse a gang that fits, because it is not preemptible.
  const bool is_certain = others.ahead.empty() && !workload.queue_is_kai;
  for (Remedy& each : evidence.remedies) {
    if (!each.enough) continue;
    if (each.scenario) {
      each.starts = is_certain || holds(*each.scenario);
    } else {
      const std::int64_t passed = each.kind == Remedy::Kind::kHead ? others.position - 1 : 0;
      each.starts = std::ssize(others.ahead) <= passed && !others.has_unplanned;
    }
  }
  if (!evidence.held_back || evidence.held_back->longest_limit == 0) return;
  const auto limited = std::make_shared<Workload>(workload);
  limited->limit = evidence.held_back->longest_limit * config::kNanosPerSecond;
  evidence.held_back->starts = holds({.request = limited});
}

}  // namespace tessera::core
