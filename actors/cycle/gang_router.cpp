// SPDX-License-Identifier: Apache-2.0
#include "actors/cycle/gang_router.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "actors/capacity/planted_bug.h"
#include "actors/planner/evaluation/locality.h"
#include "actors/planner/evaluation/sharing.h"
#include "actors/queues/admission_checks.h"
#include "actors/queues/gang_profile.h"
#include "model/held_at_start.h"

namespace tessera::core {
namespace {

/// The end of an eviction comes with other inputs in a server, and those are no news.
bool is_from_outside(const Input& input) {
  return std::holds_alternative<Submit>(input) || std::holds_alternative<Finish>(input) ||
         std::holds_alternative<Resume>(input) || std::holds_alternative<NodeUpdate>(input) ||
         std::holds_alternative<NodeDelete>(input) || std::holds_alternative<Redefine>(input);
}

bool share_quota_or_flavor(const PlanQueue& a, const PlanQueue& b, const Ledger& ledger) {
  if (!a.quota || !b.quota || ledger.root(*a.quota) == ledger.root(*b.quota)) return true;
  for (const PlanGroup& one : a.groups) {
    for (const PlanGroup& other : b.groups) {
      if (std::find_first_of(one.flavors.begin(), one.flavors.end(), other.flavors.begin(),
                             other.flavors.end()) != one.flavors.end())
        return true;
    }
  }
  return false;
}

/// Forgets who has evicted whom. The arrival or end of a gang is no news to the queues that share
/// nothing with its own.
void forget_evictions(const Input& news, const GangTable& gangs, const Definitions& definitions,
                      Promises& promises) {
  const auto queue_of = [&](GangId id) -> const PlanQueue* {
    const Gang* gang = gangs.find(id);
    const bool is_queued = gang != nullptr && gang->queue < definitions.queues.size();
    return is_queued ? definitions.queues[gang->queue] : nullptr;
  };
  if (promises.state().history.empty()) return;
  const PlanQueue* changed = nullptr;
  if (const auto* submit = std::get_if<Submit>(&news))
    changed = definitions.directory.enter(*submit->workload).queue;
  if (const auto* finish = std::get_if<Finish>(&news)) changed = queue_of(finish->gang);
  std::vector<std::pair<GangId, GangId>> kept;
  for (const auto& [victim, preemptor] : promises.state().history) {
    const PlanQueue* own = changed == nullptr ? nullptr : queue_of(preemptor);
    if (own != nullptr && !share_quota_or_flavor(*own, *changed, definitions.ledger))
      kept.emplace_back(victim, preemptor);
  }
  if (kept.size() == promises.state().history.size()) return;
  promises.forget_history();
  for (const auto& [victim, preemptor] : kept) promises.note_history(victim, preemptor);
}

/// No quota can be checked for slots whose flavor is not known, for example while flavors cannot be
/// listed.
bool has_slots_of_unknown_flavor(const Admission& admission, const Definitions& definitions) {
  for (const PodSetAssignment& held : admission.pod_sets) {
    for (const auto& each : held.flavors) {
      if (!held.slots.empty() && !find_flavor(definitions.flavors, each.flavor.view())) return true;
    }
  }
  return false;
}

}  // namespace

GangRouter::GangRouter(std::shared_ptr<const Definitions> definitions, const EngineOptions& options,
                       const CycleLimits& limits)
    : definitions_(std::move(definitions)),
      order_(options.profile.rounds),
      options_(options),
      limits_(limits),
      gangs_(limits.pods_ready),
      repairs_(options.profile.replacement_max_wait),
      dues_(options.profile, definitions_->inventory->nodes),
      supposed_time_(options.now) {
  if (options.fair_use) next_.arrival = 0;  // The first cycle opens the ledger.
  tracks_.reset(definitions_);
  for (const HeldAtStart& held : held_at_start(definitions_->inventory)) {
    gangs_.adopt(held.admitted);
    gangs_.put_in_queue(held.admitted.gang, queue_of(*held.admitted.admission));
    promises_.adopt(held.admitted);
    if (!limits.state_grows) continue;
    take_promise(held.admitted.gang, *held.admitted.workload);
    offer_growth(held.admitted.gang);
    ask_repair(held.admitted.gang);
  }
}

void GangRouter::take(Input& input, CycleRecord& record) {
  if (is_from_outside(input)) forget_evictions(input, gangs_, *definitions_, promises_);
  if (std::holds_alternative<PodDelete>(input)) promises_.forget_lapses();
  std::visit(
      [&](auto& each) {
        using Each = std::decay_t<decltype(each)>;
        if constexpr (std::is_same_v<Each, Submit>) {
          take_submit(each, record);
        } else if constexpr (std::is_same_v<Each, Update>) {
          const LifeStep step = gangs_.take(each);
          if (step.next == LifeStep::Next::kWaits) take_promise(step.gang, *each.workload);
          apply(step, record);
        } else if constexpr (std::is_constructible_v<LifeInput, Each>) {
          apply(gangs_.take(each), record);
        } else if constexpr (std::is_same_v<Each, Advance>) {
          take_time(each, record);
        } else if constexpr (std::is_same_v<Each, Redefine>) {
          redefine(each, record);
        } else if constexpr (std::is_same_v<Each, Replace>) {
          take_replace(each, record);
        } else if constexpr (!std::is_same_v<Each, Hold>) {
          if constexpr (std::is_same_v<Each, NodeUpdate>) dues_.note(each.record);
          if constexpr (std::is_same_v<Each, NodeDelete>) dues_.forget(each.name);
          next_.updates.emplace_back(each);  // The planner follows nodes, pods and budgets.
        }
      },
      input);
}

void GangRouter::take_submit(Submit& input, CycleRecord& record) {
  LifeStep step;
  if (input.holds) {
    const Admitted& held = next_.adopted.emplace_back(gangs_.adopt(input.workload));
    gangs_.put_in_queue(held.gang, queue_of(*held.admission));
    tracks_.wake_sleepers();
    step.gang = held.gang;
    promises_.adopt(held);
    if (limits_.state_grows || !input.workload->replaces.empty())
      step.next = LifeStep::Next::kGrows;
    if (limits_.state_grows) ask_repair(held.gang);
  } else {
    step = gangs_.submit(input.workload);
    if (input.workload->status.holds_reservation) holders_.insert(step.gang);
    // A new engine gets all waiting gangs again, which must not change the order.
    const std::int64_t created = input.workload->created;
    if (options_.fair_use && created <= time())
      next_.arrival = std::max(next_.arrival.value_or(0), created);
  }
  input.gang = step.gang;
  take_promise(step.gang, *input.workload);
  apply(step, record);
}

void GangRouter::take_replace(const Replace& input, CycleRecord& record) {
  if (!input.slots) return repairs_.ask(input);
  const Gang* gang = gangs_.find(input.gang);
  if (gang == nullptr || !gang->evictable()) return;
  apply(gangs_.begin_to_shed(input.gang), record);  // It does not grow while it has open slots.
  if (promises_.is_for_repair(input.gang) && !input.slots->has_open_slots())
    end_promise(input.gang);
  tracks_.note_freed(gang->queue, gang->admission.get());
  gangs_.replace(input.gang, input.slots);
  next_.shrunk.emplace_back(input.gang, input.slots);
  if (input.slots->has_open_slots()) return repairs_.ask(input, INT64_MAX);
  repairs_.forget(input.gang);
  offer_growth(input.gang);
}

/// The promise that the status of a workload has, in place of any other.
void GangRouter::take_promise(GangId id, const Workload& workload) {
  end_promise(id);
  if (!workload.status.promise || limits_.evictions != CycleLimits::Evictions::kReal) return;
  const Gang& gang = *gangs_.find(id);
  const Promise& promise = *workload.status.promise;
  const bool can_use_it = promise.repairs ? gang.evictable() && gang.admission->has_open_slots()
                                          : !promise.grows || can_grow(id);
  if (!can_use_it) return;
  promises_.give(id, gangs_.find(id)->workload, workload.status.promise);
  promises_.wake();
}

/// Others may be able to use what was held for the gang.
void GangRouter::end_promise(GangId id) {
  if (!promises_.forget(id)) return;
  tracks_.wake_sleepers();
  repairs_.wake();
  promises_.wake();
}

void GangRouter::take_time(const Advance& input, CycleRecord& record) {
  if (input.now > gangs_.now()) promises_.end_instant();
  gangs_.advance(input.now);
  while (const std::optional<GangId> id = gangs_.pop_due()) apply(gangs_.fall_due(*id), record);
  tracks_.wake_due(gangs_.now());
  if (retry_at_ > gangs_.now()) return;
  retry_at_ = INT64_MAX;
  tracks_.wake_sleepers();
}

/// All waiting gangs enter the new queues. All gangs that hold something keep it.
void GangRouter::redefine(const Redefine& input, CycleRecord& record) {
  const auto old =
      std::exchange(definitions_, std::make_shared<const Definitions>(input.definitions));
  const bool same_queues = std::equal(
      old->queues.begin(), old->queues.end(), definitions_->queues.begin(),
      definitions_->queues.end(), [](const auto* a, const auto* b) { return a->name == b->name; });
  next_.definitions = definitions_;
  if (input.past_use) next_.past_use = input.past_use;
  next_.new_books = next_.new_books || !input.same_books;
  tracks_.reset(definitions_);
  outside_.clear();
  for (const GangId id : same_queues ? gangs_.unsatisfied() : gangs_.ids()) {
    const Gang& gang = *gangs_.find(id);
    if (gang.live()) {
      gangs_.put_in_queue(id, queue_of(*gang.admission));
      if (promises_.is_for_growth(id) && !can_grow(id)) end_promise(id);
      offer_growth(id);
    } else {
      apply(gangs_.enter_again(id), record);
    }
  }
}

std::uint32_t GangRouter::queue_of(const Admission& admission) const {
  const auto& queues = definitions_->directory.queues();
  const auto queue = queues.find(admission.cluster_queue);
  return queue == queues.end() ? Gang::kNoQueue : definitions_->position(queue->second);
}

void GangRouter::apply(const LifeStep& step, CycleRecord& record) {
  record.changes.insert(record.changes.end(), step.changes.begin(), step.changes.end());
  for (const LifeChange& change : step.changes) {
    if (change.kind != LifeChange::Kind::kEvicting) continue;
    promises_.note_eviction(step.gang);
    if (promises_.is_for_repair(step.gang)) end_promise(step.gang);
  }
  if (step.begins_eviction) gangs_.note_eviction(step.gang, time());
  if (step.evicted) record.evicted.push_back(step.gang);
  if (step.stopped_growing && promises_.is_for_growth(step.gang)) end_promise(step.gang);
  if (step.evicted || step.next == LifeStep::Next::kEnds) promises_.end_eviction(step.gang);
  if (step.stopped_growing && step.queue != Gang::kNoQueue) tracks_.remove(step.queue, step.gang);
  if (step.left != LifeStep::Left::kNothing) leave(step);
  follow_base(step.gang, record);
  switch (step.next) {
    case LifeStep::Next::kStays:
      return;
    case LifeStep::Next::kWaits:
      return enter(step.gang, record);
    case LifeStep::Next::kGrows:
      return offer_growth(step.gang);
    case LifeStep::Next::kStandsAside:
      end_promise(step.gang);
      outside_[step.gang] = {nullptr, false, Reason::kInactive, {}};
      return;
    case LifeStep::Next::kEnds:
      end_promise(step.gang);
      if (limits_.evictions != CycleLimits::Evictions::kReal)
        promises_.end_evictions_for(step.gang);
      record.finished.push_back(step.gang);
  }
}

void GangRouter::set_holders(const std::set<GangId>& holders) {
  if (holders == holders_) return;
  holders_.insert(holders.begin(), holders.end());
  for (const GangId id : std::exchange(holders_, holders)) {
    const Gang* gang = gangs_.find(id);
    if (gang != nullptr && gang->queue != Gang::kNoQueue)
      tracks_.set_holder(gang->queue, id, holders.contains(id));
  }
  tracks_.note_other_holders();
}

void GangRouter::leave(const LifeStep& step) {
  if (holders_.contains(step.gang)) tracks_.note_other_holders();
  outside_.erase(step.gang);
  if (step.left == LifeStep::Left::kHoldings) {
    repairs_.forget(step.gang);
    if (promises_.is_for_repair(step.gang)) end_promise(step.gang);
    std::erase_if(next_.adopted, [&](const Admitted& each) { return each.gang == step.gang; });
    std::erase_if(next_.shrunk, [&](const auto& each) { return each.first == step.gang; });
    if (!planted(PlantedBug::kSkippedRelease)) next_.released.push_back(step.gang);
    // An exclusive domain may hold hosts of flavors that the gang did not use.
    if (step.owned_domains) tracks_.wake_sleepers();
    return tracks_.note_freed(step.queue, step.admission.get());
  }
  if (step.queue != Gang::kNoQueue) tracks_.remove(step.queue, step.gang);
}

/// The gang enters the queue that takes it now, or stays outside, and the record says why.
void GangRouter::enter(GangId id, CycleRecord& record) {
  const Gang& gang = *gangs_.find(id);
  Directory::Entry entry = definitions_->directory.enter(*gang.workload);
  if (!gang.active && entry.reason != Reason::kInvalid) {
    entry = {nullptr, false, Reason::kInactive, {}};
  }
  // The gang table ends a back-off whose end is known. Without a clock, or without that time, only
  // a new version of the workload ends it.
  const WorkloadStatus& status = gang.workload->status;
  const bool end_unknown = gangs_.now() == INT64_MIN || status.requeue_at == INT64_MIN;
  if (entry.stands && status.backs_off && end_unknown) {
    entry = {entry.queue, false, Reason::kBackoff, "condition Requeued is False"};
  }
  if (entry.stands && bases_.keeps_out(*gang.workload)) {
    entry = {entry.queue, false, Reason::kGated,
             "its base gang " + gang.workload->base_gang + ", which is not placed"};
  }
  if (is_vetoed(id)) {
    entry = {
        entry.queue, false, Reason::kGated,
        "the capacity check refuses each placement that the planner finds (an internal error)"};
  }
  // In rounds a namespace that does not match is found only when the workload is the head.
  const bool in_rounds = order_ == config::Rounds::kKueue;
  if (!entry.stands || entry.reason != Reason::kNone || gang.not_before != INT64_MIN)
    end_promise(id);
  if (entry.stands || (in_rounds && entry.reason == Reason::kNamespace)) {
    const std::uint32_t queue = definitions_->position(*entry.queue);
    gangs_.put_in_queue(id, queue);
    if (promises_.has(id)) return;
    return tracks_.submit(queue, waiting_of(id, gang));
  }
  outside_[id] = entry;
  RefusedWorkload refused;
  refused.gang = id;
  refused.workload = gang.workload;
  if (entry.queue) refused.cluster_queue = entry.queue->name;
  refused.reason = entry.reason;
  refused.detail = entry.detail;
  record.refused.push_back(std::move(refused));
}

/// A gang without a time of creation comes first in its queue, but has not waited for ever.
Waiting GangRouter::waiting_of(GangId id, const Gang& gang) const {
  const std::int64_t since = gang.evicted_at.value_or(gang.workload->created);
  const std::int64_t queued =
      std::max({since, gang.eviction_began, gang.workload->status.queued_since});
  const std::int64_t arrival = since == INT64_MIN ? time() : since;
  Waiting waiting{id,
                  gang.workload,
                  gang.live() ? INT64_MIN : gang.not_before,
                  gang.evicted_at,
                  gang.live(),
                  dues_.of(*gang.workload, arrival),
                  queued == INT64_MIN ? time() : std::min(queued, time())};
  waiting.in_repair =
      !gang.live() && (id == kNoGang ? gang.workload->status.in_repair : gang.in_repair);
  const bool is_new = !gang.live() && !waiting.in_repair && gang.eviction_began == INT64_MIN;
  if (is_new) waiting.insists_until = insists_until(*gang.workload, options_.profile, time());
  if (const config::Profile& own = profile_of(*gang.workload, options_.profile);
      &own != &options_.profile)
    waiting.profile = own.name;
  const bool is_favored = waiting.in_repair && dues_.favors_repair(*gang.workload);
  waiting.recovers =
      is_favored ||
      (waiting.in_repair && gang.workload->has_protected_size(options_.profile.protected_gpus));
  if (waiting.order().yields) waiting.due = gang.workload->status.predecessor->yields_until;
  if (dues_.enabled()) {
    waiting.reserves_from = waiting.due;
  } else if (has_due_times()) {
    waiting.reserves_from =
        is_favored ? INT64_MIN : topology::saturating_add(arrival, options_.profile.max_delay);
  }
  // All patience has ended for a gang that has waited since this time.
  constexpr std::int64_t kLongAgo = INT64_MIN / 2;
  if (waiting.in_repair) waiting.queued_since = kLongAgo;
  const bool had_reservation =
      id == kNoGang ? gang.workload->status.holds_reservation : holders_.contains(id);
  if (!options_.fair_use && !had_reservation) return waiting;
  const Directory& directory = definitions_->directory;
  const PlanQueue* queue = gang.queue == Gang::kNoQueue ? directory.enter(*gang.workload).queue
                                                        : definitions_->queues[gang.queue];
  if (queue == nullptr) return waiting;
  const Sharing sharing(options_, *queue);
  if (sharing.within_queue) waiting.lane = directory.local_queue(*gang.workload, *queue);
  waiting.competes = sharing.by_use();
  if (waiting.competes && dues_.enabled()) waiting.reserves_from = INT64_MIN;
  waiting.is_holder = had_reservation && sharing.any() && has_due_times() && !gang.live();
  return waiting;
}

void GangRouter::follow_base(GangId id, CycleRecord& record) {
  for (const GangId other : bases_.note(id, gangs_)) {
    const Gang& gang = *gangs_.find(other);
    if (gang.live()) continue;
    const std::uint32_t queue = gang.queue;
    LifeStep step = gangs_.enter_again(other);
    step.left = LifeStep::Left::kQueue;
    step.queue = queue;
    apply(step, record);
  }
}

bool GangRouter::can_offer_growth(GangId id) const {
  return can_grow(id) && !promises_.is_for_growth(id);
}

bool GangRouter::can_grow(GangId id) const {
  const Gang& gang = *gangs_.find(id);
  return gang.grows && gang.queue != Gang::kNoQueue && may_grow(*gang.workload, order_) &&
         !is_vetoed(id) && !promises_.state().shedding.contains(id) &&
         !has_slots_of_unknown_flavor(*gang.admission, *definitions_);
}

void GangRouter::offer_growth(GangId id) {
  const Gang& gang = *gangs_.find(id);
  if (can_offer_growth(id)) tracks_.submit(gang.queue, waiting_of(id, gang));
}

/// Notes what the status of an adopted gang asks for.
void GangRouter::ask_repair(GangId id) {
  const Gang& gang = *gangs_.find(id);
  Replace asked{id, {}};
  for (const std::string& host : gang.workload->status.unhealthy_nodes)
    asked.hosts.emplace_back(host);
  const bool second_pass =
      gang.queue != Gang::kNoQueue && gang.admission->is_delayed() &&
      open_checks(*gang.workload, *definitions_->queues[gang.queue], *gang.admission).empty();
  if (second_pass || !asked.hosts.empty())
    repairs_.ask(std::move(asked),
                 gang.admission->has_open_slots() ? INT64_MAX : gang.workload->status.lost_since);
}

/// If planner and owners disagree by a fault, the same plan would be made and refused for ever.
bool GangRouter::is_vetoed(GangId id) const {
  constexpr int kMostVetoes = 8;
  const auto at = vetoes_.find(id);
  return at != vetoes_.end() && at->second >= kMostVetoes;
}

void GangRouter::take_replacements(Plan& plan, CycleRecord& record) {
  for (Replacement& each : plan.replacements) {
    const bool had_open_slots =
        each.admission && gangs_.find(each.gang)->admission->has_open_slots();
    const bool begins_to_grow =
        each.dropped > 0 && limits_.state_grows && !gangs_.find(each.gang)->grows;
    if (each.admission) gangs_.replace(each.gang, each.admission);
    if (had_open_slots || begins_to_grow) offer_growth(each.gang);
    if (each.result == Replacement::Result::kFailed && repairs_.is_overdue(each.gang, gangs_.now()))
      each.evicts = true;
    if (repairs_.note(each, gangs_.now())) record.replacements.push_back(std::move(each));
  }
}

void GangRouter::follow_replacements(CycleRecord& record) {
  for (const Replacement& each : record.replacements) {
    if (each.evicts) {
      promises_.confirm_eviction(each.gang);
      apply(gangs_.take(Evict{each.gang, INT64_MIN, true, EvictionReason::kNodeFailures}), record);
    } else if (each.admission && each.hosts.empty()) {
      offer_growth(each.gang);
    } else if (each.admission) {  // other gangs may be able to use the hosts that it has left
      tracks_.note_freed(each.dropped > 0 ? gangs_.find(each.gang)->queue : Gang::kNoQueue,
                         each.admission.get());
    }
  }
}

void GangRouter::restore_queue(std::uint32_t queue) {
  std::vector<Waiting> waiting;
  for (const GangId id : gangs_.ids()) {
    const Gang& gang = *gangs_.find(id);
    if (gang.queue != queue) continue;
    if (gang.live() ? can_offer_growth(id) : !promises_.has(id))
      waiting.push_back(waiting_of(id, gang));
  }
  tracks_.restore(queue, std::move(waiting));
}

std::int64_t GangRouter::next_deadline() const {
  return std::min({gangs_.next_deadline(), tracks_.next_deadline(),
                   repairs_.next_deadline(gangs_.now()), retry_at_});
}

}  // namespace tessera::core
