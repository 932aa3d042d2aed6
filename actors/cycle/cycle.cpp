// SPDX-License-Identifier: Apache-2.0
#include "actors/cycle/cycle.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "actors/capacity/planted_bug.h"
#include "actors/queues/admission_checks.h"
#include "model/held_at_start.h"

namespace tessera::core {
namespace {

/// Inputs for two plans are enough: a cycle does not wait for more.
std::size_t enough_inputs(const CycleLimits& limits) {
  return limits.batch < limits.inputs / 2 ? 2 * limits.batch : limits.inputs;
}

/// The part of a plan that still counts if owners refused the plan before it: releases and changes.
/// Owners have given back the refused items by then, so the hashes of the plan do not count.
std::shared_ptr<PlanReply> voided(const PlanReply& reply) {
  auto out = std::make_shared<PlanReply>(reply);
  out->plan.refused.clear();
  for (QueueOutcomes& queue : out->plan.queues) {
    for (TurnOutcome& outcome : queue.outcomes) {
      outcome.turn = Turn::kNotReached;
      outcome.grows = false;
    }
  }
  const auto strip = [](auto& steps) {
    for (auto& [owner, step] : steps) {
      auto rest = std::make_shared<std::decay_t<decltype(*step)>>(*step);
      rest->reserve.clear();
      rest->hash.reset();
      step = std::move(rest);
    }
  };
  strip(out->shards);
  strip(out->roots);
  return out;
}

/// Drops the starts of gangs that are not running now: they started in an admission that is void.
void drop_void_starts(CycleRecord& record, const GangTable& gangs) {
  std::erase_if(record.changes, [&gangs](const LifeChange& change) {
    const Gang* gang = gangs.find(change.gang);
    const bool runs = gang != nullptr && gang->phase == GangPhase::kRunning;
    return change.kind == LifeChange::Kind::kStarted && !runs;
  });
}

/// True if an input may give owners other cells, or replace owners.
bool changes_owners(const Input& input) {
  return std::holds_alternative<NodeUpdate>(input) || std::holds_alternative<NodeDelete>(input) ||
         std::holds_alternative<PodUpdate>(input) || std::holds_alternative<PodDelete>(input) ||
         std::holds_alternative<Redefine>(input);
}

/// The end of an eviction comes with other inputs in a server, and those are no news.
bool is_from_outside(const Input& input) {
  return std::holds_alternative<Submit>(input) || std::holds_alternative<Finish>(input) ||
         std::holds_alternative<Resume>(input) || std::holds_alternative<NodeUpdate>(input) ||
         std::holds_alternative<NodeDelete>(input) || std::holds_alternative<Redefine>(input);
}

/// Pods that end without an Advance have taken no time, so the last instant continues.
bool only_end_pods(const std::vector<Input>& inputs) {
  return std::all_of(inputs.begin(), inputs.end(),
                     [](const Input& each) { return std::holds_alternative<PodsGone>(each); });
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

/// A replacement cannot be retracted, so it is not planned on top of a plan that may become void.
bool may_replace(const Input& input) {
  const auto* submit = std::get_if<Submit>(&input);
  return std::holds_alternative<Replace>(input) || (submit != nullptr && submit->holds);
}

}  // namespace

Cycle::Cycle(std::shared_ptr<const Definitions> definitions, const EngineOptions& options,
             const CycleLimits& limits, CyclePorts& ports)
    : definitions_(std::move(definitions)),
      order_(options.profile.rounds),
      limits_(limits),
      ports_(&ports),
      inputs_(limits.inputs, enough_inputs(limits)),
      gangs_(limits.pods_ready),
      repairs_(options.profile.replacement_max_wait),
      dues_(options.profile, definitions_->inventory->nodes),
      supposed_time_(options.now),
      pipeline_(ports, counters_) {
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

void Cycle::submit(std::vector<Input> inputs) {
  inputs_.add(std::move(inputs));
  advance();
}

void Cycle::advance() {
  while (begin()) {
  }
}

bool Cycle::has_work() const { return !inputs_.empty() || (!held_ && !tracks_.touched().empty()); }

bool Cycle::may_begin() const {
  if (phase_ != Phase::kIdle || !has_work()) return false;
  if (pipeline_.is_free()) return true;
  // The next cycle may be planned while this one is reserved. An owner refuses only by a fault,
  // which voids the plan made meanwhile. In rounds, the end of one decides whether there is
  // another.
  const bool overlaps = order_ == config::Rounds::kSequential && !pipeline_.changes_owners();
  if (!overlaps || !repairs_.empty() || inputs_.comes(may_replace)) return false;
  // New owners know nothing of reservations that are not committed yet.
  return !inputs_.comes(changes_owners) && !may_be_late();
}

/// True if the next inputs end the time for the pods of a gang whose admission may still become
/// void. Then the timeout would be void too, but no record would say so. So these inputs wait until
/// the owners have accepted the admission.
bool Cycle::may_be_late() const {
  if (!limits_.pods_ready) return false;
  std::int64_t first = INT64_MAX;
  for (const GangId id : pipeline_.admitted()) {
    const Gang* gang = gangs_.find(id);
    if (gang != nullptr && gang->live()) first = std::min(first, gang->deadline);
  }
  return inputs_.comes([first](const Input& input) {
    const auto* time = std::get_if<Advance>(&input);
    return time != nullptr && time->now >= first;
  });
}

/// Step 1. False: nothing to do, or not now.
bool Cycle::begin() {
  if (!may_begin()) return false;
  record_ = std::make_shared<CycleRecord>();
  record_->cycle = ++cycle_;
  take_inputs();
  record_->now = gangs_.now();
  // A standby holds for ever, so held inputs are applied now and then, without planning.
  constexpr int kMostHeldCycles = 8;
  held_cycles_ = held_ ? (held_cycles_ + 1) % kMostHeldCycles : 0;
  if (held_cycles_ != 0) {
    take_plan(std::make_shared<PlanReply>());  // queues and planner hear of the inputs later
  } else {
    send_steps();
  }
  return true;
}

void Cycle::take_inputs() {
  record_->first_input = inputs_.taken() + 1;
  const bool are_first = inputs_.begins_instant();
  record_->inputs = inputs_.take();
  const bool continues = limits_.evictions == CycleLimits::Evictions::kReal && inputs_.empty() &&
                         only_end_pods(record_->inputs);
  next_.begins_instant = next_.begins_instant || (are_first && !continues);
  if (!record_->inputs.empty() && !continues) promises_.confirm_evictions();
  counters_.inputs = inputs_.taken();
  held_ = false;
  for (Input& input : record_->inputs) take(input);
  tracks_.wake_for_freed();
  if (!blocked_.empty() && !gangs_.blocks_admission()) {
    for (const std::uint32_t queue : std::exchange(blocked_, {})) tracks_.touch(queue);
  }
  if (record_->inputs.empty()) return;
  vetoes_.clear();
  rounds_.resume();
  // A round takes the heads of all queues. Blocked heads take part too, since they may hold back
  // others.
  if (tracks_.touched().empty()) return;
  for (const std::uint32_t queue : rounds_.take_blocked()) tracks_.touch(queue);
}

/// Takes one input, whole. The state afterwards depends on nothing else.
void Cycle::take(Input& input) {
  if (is_from_outside(input)) promises_.forget_history();
  std::visit(
      [&](auto& each) {
        using Each = std::decay_t<decltype(each)>;
        if constexpr (std::is_same_v<Each, Submit>) {
          take_submit(each);
        } else if constexpr (std::is_same_v<Each, Update>) {
          const LifeStep step = gangs_.take(each);
          if (step.next == LifeStep::Next::kWaits) take_promise(step.gang, *each.workload);
          apply(step, *record_);
        } else if constexpr (std::is_same_v<Each, PodsGone>) {
          end_shedding(each.gang);
          apply(gangs_.take(each), *record_);
        } else if constexpr (std::is_constructible_v<LifeInput, Each>) {
          apply(gangs_.take(each), *record_);
        } else if constexpr (std::is_same_v<Each, Advance>) {
          take_time(each);
        } else if constexpr (std::is_same_v<Each, Redefine>) {
          redefine(each);
        } else if constexpr (std::is_same_v<Each, Replace>) {
          repairs_.ask(each);
        } else if constexpr (std::is_same_v<Each, Hold>) {
          held_ = true;
        } else {
          if constexpr (std::is_same_v<Each, NodeUpdate>) dues_.note(each.record);
          if constexpr (std::is_same_v<Each, NodeDelete>) dues_.forget(each.name);
          next_.updates.emplace_back(each);  // of a node or pod: the planner follows it
          tracks_.wake_sleepers();
        }
      },
      input);
}

void Cycle::take_submit(Submit& input) {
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
  }
  input.gang = step.gang;
  take_promise(step.gang, *input.workload);
  apply(step, *record_);
}

/// The promise that the status of a workload has, in place of any other.
void Cycle::take_promise(GangId id, const Workload& workload) {
  end_promise(id);
  if (!workload.status.promise || limits_.evictions != CycleLimits::Evictions::kReal) return;
  if (workload.status.promise->grows && !can_grow(id)) return;
  promises_.give(id, gangs_.find(id)->workload, workload.status.promise);
  promises_.wake();
}

/// Others may be able to use what was held for the gang.
void Cycle::end_promise(GangId id) {
  if (!promises_.forget(id)) return;
  tracks_.wake_sleepers();
  repairs_.wake();
  promises_.wake();
}

/// If the gang was losing pods to a preemptor, it holds only the others from now on.
void Cycle::end_shedding(GangId id) {
  const auto shed = promises_.state().shedding.find(id);
  if (shed == promises_.state().shedding.end()) return;
  const Gang& gang = *gangs_.find(id);
  tracks_.note_freed(gang.queue, shed->second.get());
  LifeStep step = gangs_.shrink(id, *shed->second);
  if (!limits_.state_grows) step.next = LifeStep::Next::kStays;
  next_.shrunk.emplace_back(id, gang.admission);
  promises_.end_eviction(id);
  promises_.wake();
  apply(step, *record_);
}

void Cycle::take_time(const Advance& input) {
  if (input.now > gangs_.now()) promises_.end_instant();
  gangs_.advance(input.now);
  while (const std::optional<GangId> id = gangs_.pop_due()) apply(gangs_.fall_due(*id), *record_);
  tracks_.wake_due(gangs_.now());
  if (retry_at_ > gangs_.now()) return;
  retry_at_ = INT64_MAX;
  tracks_.wake_sleepers();
}

/// All waiting gangs enter the new queues. All gangs that hold something keep it.
void Cycle::redefine(const Redefine& input) {
  const auto old =
      std::exchange(definitions_, std::make_shared<const Definitions>(input.definitions));
  const bool same_queues = std::equal(
      old->queues.begin(), old->queues.end(), definitions_->queues.begin(),
      definitions_->queues.end(), [](const auto* a, const auto* b) { return a->name == b->name; });
  next_.definitions = definitions_;
  next_.new_books = next_.new_books || !input.same_books;
  tracks_.reset(definitions_);
  rounds_.take_blocked();
  blocked_.clear();
  outside_.clear();
  ports_->replace_queues(definitions_);
  for (const GangId id : same_queues ? gangs_.unsatisfied() : gangs_.ids()) {
    const Gang& gang = *gangs_.find(id);
    if (gang.live()) {
      gangs_.put_in_queue(id, queue_of(*gang.admission));
      if (promises_.is_for_growth(id) && !can_grow(id)) end_promise(id);
      offer_growth(id);
    } else {
      apply(gangs_.enter_again(id), *record_);
    }
  }
}

std::uint32_t Cycle::queue_of(const Admission& admission) const {
  const auto& queues = definitions_->directory.queues();
  const auto queue = queues.find(admission.cluster_queue);
  return queue == queues.end() ? Gang::kNoQueue : definitions_->position(queue->second);
}

/// Tells the record, the planner and the queues what a step of a gang's life means for them.
void Cycle::apply(const LifeStep& step, CycleRecord& record) {
  record.changes.insert(record.changes.end(), step.changes.begin(), step.changes.end());
  for (const LifeChange& change : step.changes) {
    if (change.kind == LifeChange::Kind::kEvicting) promises_.note_eviction(step.gang);
  }
  if (step.evicted) {
    record.evicted.push_back(step.gang);
    gangs_.note_release(step.gang, time());
  }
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

void Cycle::leave(const LifeStep& step) {
  outside_.erase(step.gang);
  if (step.left == LifeStep::Left::kHoldings) {
    repairs_.forget(step.gang);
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
void Cycle::enter(GangId id, CycleRecord& record) {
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
Waiting Cycle::waiting_of(GangId id, const Gang& gang) const {
  const std::int64_t since = gang.evicted_at.value_or(gang.workload->created);
  const std::int64_t queued =
      std::max({since, gang.released_at, gang.workload->status.queued_since});
  return {id,
          gang.workload,
          gang.live() ? INT64_MIN : gang.not_before,
          gang.evicted_at,
          gang.live(),
          dues_.of(*gang.workload, since == INT64_MIN ? time() : since),
          queued == INT64_MIN ? time() : std::min(queued, time())};
}

/// If the gang is a base gang that begins or stops to wait, the gangs that depend on it enter anew.
void Cycle::follow_base(GangId id, CycleRecord& record) {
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

bool Cycle::can_offer_growth(GangId id) const {
  return can_grow(id) && !promises_.is_for_growth(id);
}

bool Cycle::can_grow(GangId id) const {
  const Gang& gang = *gangs_.find(id);
  return gang.grows && gang.queue != Gang::kNoQueue && may_grow(*gang.workload, order_) &&
         !is_vetoed(id) && !promises_.state().shedding.contains(id) &&
         !has_slots_of_unknown_flavor(*gang.admission, *definitions_);
}

/// The queue whose quota the gang holds offers it again.
void Cycle::offer_growth(GangId id) {
  const Gang& gang = *gangs_.find(id);
  if (can_offer_growth(id)) tracks_.submit(gang.queue, waiting_of(id, gang));
}

/// Notes what the status of an adopted gang asks for.
void Cycle::ask_repair(GangId id) {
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
bool Cycle::is_vetoed(GangId id) const {
  constexpr int kMostVetoes = 8;
  const auto at = vetoes_.find(id);
  return at != vetoes_.end() && at->second >= kMostVetoes;
}

/// How many items each queue shows. A plan takes `batch` workloads from all windows together. If
/// there are many queues, each shows its share and some more. A plan stops where the next workload
/// in order may be one that is not shown.
std::size_t Cycle::items_wanted(std::size_t queues) const {
  if (order_ == config::Rounds::kKueue) return 1;
  constexpr std::size_t kLeast = 16;
  const std::size_t share = limits_.batch / std::max<std::size_t>(1, queues);
  if (share >= limits_.batch / 2) return limits_.batch;
  return std::max(kLeast, 2 * share);
}

void Cycle::send_steps() {
  phase_ = Phase::kWindows;
  windows_.clear();
  asked_ = tracks_.take_touched();
  // While a port runs, the set must not change: a port may call back with the next step.
  const std::size_t most = items_wanted(asked_.size());
  for (const std::uint32_t queue : asked_) send_step(queue, most);
  if (asked_.empty()) plan();
}

void Cycle::send_step(std::uint32_t queue, std::size_t most) {
  auto step = std::make_shared<QueueStep>(tracks_.take_step(queue));
  step->cycle = cycle_;
  step->now = gangs_.now();
  step->most = most;
  if (dues_.enabled()) step->due_by = time();
  ++counters_.messages;
  ports_->to_queue(queue, std::move(step));
}

void Cycle::on_window(CycleNumber cycle, Window window) {
  // A queue that was restored answers twice.
  if (cycle != cycle_ || phase_ != Phase::kWindows || windows_.count(window.queue) > 0) return;
  tracks_.note(window);
  if (window.moved) rounds_.note_move();
  const std::uint32_t queue = window.queue;
  if (definitions_->queues[queue]->is_kai)
    next_.asked[definitions_->queues[queue]->name] = std::move(window.asked);
  windows_[queue] = std::move(window);
  if (windows_.size() == asked_.size()) plan();
  advance();
}

void Cycle::on_queue_lost(std::uint32_t queue) {
  std::vector<Waiting> waiting;
  for (const GangId id : gangs_.ids()) {
    const Gang& gang = *gangs_.find(id);
    if (gang.queue != queue) continue;
    if (gang.live() ? can_offer_growth(id) : !promises_.has(id))
      waiting.push_back(waiting_of(id, gang));
  }
  tracks_.restore(queue, std::move(waiting));
  if (phase_ == Phase::kWindows && asked_.count(queue) > 0 && windows_.count(queue) == 0) {
    return send_step(queue, items_wanted(asked_.size()));
  }
  tracks_.touch(queue);
  advance();
}

/// Step 2.
void Cycle::plan() {
  auto request = std::make_shared<PlanRequest>(std::exchange(next_, {}));
  request->cycle = cycle_;
  request->most = limits_.batch;
  if (limits_.pods_ready && limits_.pods_ready->block_admission) request->most_placed = 1;
  choose_windows(*request);
  const bool has_heads = !request->windows.empty();
  const bool frees = !request->released.empty() || !request->shrunk.empty();
  if (frees || !request->updates.empty() || request->definitions) {
    repairs_.wake();
    promises_.wake();
  }
  if (!plan_is_void_ && !held_ && !stopped_ && !gangs_.blocks_admission())
    promises_.add_due(gangs_, request->windows);
  if (!held_) request->replacements = repairs_.take_due(gangs_);
  // Expected ends without a limit move with the time.
  const bool reserves_anew =
      tracks_.take_blocked_change() || (tracks_.has_blocked() && planned_at_ != gangs_.now());
  if (request->windows.empty() && !frees && !reserves_anew && request->updates.empty() &&
      request->adopted.empty() && request->replacements.empty() && !request->definitions) {
    next_.asked = std::move(request->asked);
    next_.begins_instant = request->begins_instant;
    return take_plan(std::make_shared<PlanReply>());
  }
  request->now = planned_at_ = gangs_.now();
  request->preemptions = promises_.share();
  request->blocked = tracks_.blocked();
  if (has_heads) {
    ++plans_;
    ++counters_.cycles;
    if (order_ == config::Rounds::kKueue) request->round = rounds_.begin_round();
  }
  phase_ = Phase::kPlanning;
  ++counters_.messages;
  ports_->to_planner(std::move(request));
}

/// Takes the windows that came, unless this cycle must not plan.
void Cycle::choose_windows(PlanRequest& request) {
  const bool not_now = plan_is_void_ || held_;
  const bool spent = stopped_ || (limits_.plans > 0 && plans_ >= limits_.plans);
  if (!not_now && spent) return;
  const bool over = !not_now && order_ == config::Rounds::kKueue && rounds_.are_over(windows_);
  for (auto& [queue, window] : windows_) {
    if (window.items.empty()) continue;
    if (not_now) {
      tracks_.touch(queue);
    } else if (gangs_.blocks_admission()) {
      block(window);
    } else if (over) {
      rounds_.block(queue);
      tracks_.note_sleeper(queue);
    } else {
      request.windows.push_back(std::move(window));
    }
  }
}

/// The queue has its turn again when the pods of all admitted gangs are ready.
void Cycle::block(const Window& window) {
  blocked_.insert(window.queue);
  const WindowItem& head = window.items.front();
  if (head.grows) return;
  RefusedWorkload& refused = record_->refused.emplace_back();
  refused.gang = head.gang;
  refused.workload = head.workload;
  refused.cluster_queue = definitions_->queues[window.queue]->name;
  refused.reason = Reason::kGated;
  refused.detail = "waiting for all admitted workloads to be in PodsReady condition";
}

void Cycle::on_plan(std::shared_ptr<PlanReply> reply) {
  take_plan(std::move(reply));
  advance();
}

void Cycle::take_plan(std::shared_ptr<PlanReply> reply) {
  planned_ = plan_is_void_ ? voided(*reply) : std::move(reply);
  if (planned_->owners) ++counters_.rebuilds;
  counters_.solves += planned_->plan.solves;
  if (!planned_->plan.queues.empty()) {
    const std::size_t waiting = tracks_.waiting();
    counters_.retries_avoided += waiting - std::min<std::size_t>(waiting, planned_->plan.solves);
  }
  phase_ = Phase::kPlanned;
  reserve();
}

/// Step 3.
void Cycle::reserve() {
  if (phase_ != Phase::kPlanned || !pipeline_.is_free()) return;
  phase_ = Phase::kIdle;
  const std::shared_ptr<CycleRecord> record = std::move(record_);
  const std::shared_ptr<PlanReply> reply = std::move(planned_);
  if (std::exchange(plan_is_void_, false)) retract_from(reply->plan, 0);
  hand_over(reply->plan, *record);
  if (pipeline_.begin(cycle_, record, reply)) return;
  begin();  // the next plan comes first: everything else waits for it
  settle(pipeline_.to_owners());
}

/// Hands a plan on to gangs and queues, as if all of it were accepted.
void Cycle::hand_over(Plan& plan, CycleRecord& record) {
  take_replacements(plan, record);
  for (const Admitted& each : plan.admitted) gangs_.admit(each);
  record.planned = static_cast<std::uint32_t>(plan.admitted.size());
  const bool pauses = limits_.evictions == CycleLimits::Evictions::kPaused && !plan.queues.empty();
  const std::vector<GangId> without_promise = take_promised_turns(plan);
  tracks_.hand_over(std::move(plan.queues), plan.admitted.size());
  tracks_.follow_reservations(plan);
  record.starts = std::move(plan.starts);
  for (const GangId id : without_promise) {
    if (gangs_.find(id)->live()) {
      offer_growth(id);
    } else {
      apply(gangs_.enter_again(id), record);
    }
    tracks_.wake_sleepers();
  }
  take_preemptions(plan, record);
  for (const Admitted& each : plan.admitted) follow_base(each.gang, record);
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
  spare_needless_victims(record);
  if (pauses && !promises_.state().evicting.empty()) held_ = true;
  tracks_.wake_for_freed();
}

/// Takes the outcomes of the promised windows out of the plan. Returns the gangs that have started
/// or whose promise has lapsed.
std::vector<GangId> Cycle::take_promised_turns(Plan& plan) {
  std::vector<GangId> ended;
  for (const QueueOutcomes& queue : plan.queues) {
    if (!queue.promised) continue;
    const TurnOutcome& outcome = queue.outcomes[0];
    if (outcome.turn == Turn::kNotReached) {
      promises_.wake();
    } else if (outcome.turn != Turn::kPromised) {
      promises_.forget(ended.emplace_back(outcome.gang));
    }
  }
  std::erase_if(plan.queues, [](const QueueOutcomes& each) { return each.promised; });
  return ended;
}

void Cycle::take_preemptions(const Plan& plan, CycleRecord& record) {
  retry_at_ = std::min(retry_at_, plan.retry_at);
  for (const RefusedWorkload& refused : plan.refused) {
    if (!refused.preemption) continue;
    const bool is_held = refused.preemption->is_held;
    if (is_held) promises_.give(refused.gang, refused.workload, refused.preemption->promise);
    for (const Withdrawal& each : refused.preemption->withdrawals) {
      promises_.note_history(each.gang, refused.gang);
      withdraw(each, record);
    }
    for (const Victim& victim : refused.preemption->victims) {
      const GangId id = victim.held.gang;
      if (promises_.state().evicting.contains(id)) continue;
      promises_.note_eviction(id, refused.gang, victim.shed);
      rounds_.note_move();
      if (is_held && order_ == config::Rounds::kSequential)
        promises_.allow_cancelling(id, *gangs_.find(id));
      if (is_held) promises_.note_history(id, refused.gang);
      if (is_held && victim.promise) promises_.give(id, victim.held.workload, victim.promise);
      if (victim.shed) {
        apply(gangs_.begin_to_shed(id), record);
      } else if (limits_.evictions == CycleLimits::Evictions::kReal) {
        if (!is_held) promises_.note_repeat(id, refused.gang);
        apply(gangs_.take(Evict{id, INT64_MIN, true, EvictionReason::kPreempted}), record);
      }
    }
  }
}

/// The gang gives its room back at once, and goes on waiting as if it had not been admitted.
void Cycle::withdraw(const Withdrawal& withdrawal, CycleRecord& record) {
  const GangId id = withdrawal.gang;
  if (!withdrawal.growth) {
    LifeStep step = gangs_.take(Evict{id});
    step.evicted = false;  // Its patience does not begin again.
    record.evicted.push_back(id);
    return apply(step, record);
  }
  apply(gangs_.begin_to_shed(id), record);
  gangs_.shrink(id, *withdrawal.growth);
  next_.shrunk.emplace_back(id, gangs_.find(id)->admission);
  tracks_.note_freed(gangs_.find(id)->queue, withdrawal.growth.get());
  offer_growth(id);
}

/// After a withdrawal, a preemptor may start without its victims, or no longer run and grow.
void Cycle::spare_needless_victims(CycleRecord& record) {
  while (const auto victim = promises_.cancel_needless_eviction()) {
    const auto& [id, before] = *victim;
    LifeStep step = gangs_.spare(id, before);
    if (!limits_.state_grows && before.workload->status.admission)
      step.next = LifeStep::Next::kStays;
    apply(step, record);
    repairs_.wake();
    tracks_.wake_sleepers();
    tracks_.touch(before.queue);  // The promised gangs need another cycle.
  }
}

void Cycle::take_replacements(Plan& plan, CycleRecord& record) {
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

void Cycle::on_moved() {
  settle(pipeline_.on_moved());
  advance();
}

void Cycle::on_owner(const OwnerReply& reply) {
  settle(pipeline_.on_owner(reply));
  advance();
}

/// Step 4, once all owners have answered.
void Cycle::settle(std::optional<Settlement> done) {
  if (!done) return;
  if (done->accepted < done->reply->plan.admitted.size()) {
    void_plan();
    ++vetoes_[done->reply->plan.admitted[done->accepted].gang];
    CycleRecord& record = record_ ? *record_ : *done->record;
    return_to_queues(retract_from(done->reply->plan, done->accepted), record);
    drop_void_starts(record, gangs_);
  }
  record_decisions(*done);
  pipeline_.close(*done);
  reserve();
}

/// Refusals behind the accepted prefix are void: they depend on placements that do not count. An
/// eviction has begun by then, and stands.
void Cycle::record_decisions(Settlement& done) {
  Plan& plan = done.reply->plan;
  if (done.accepted > 0) rounds_.note_move();
  counters_.admitted += done.accepted;
  done.record->admitted = std::move(plan.admitted);
  for (RefusedWorkload& refused : plan.refused) {
    if (refused.placed_before > done.accepted && !refused.preemption) continue;
    ++counters_.refused;
    done.record->refused.push_back(std::move(refused));
  }
}

/// Marks the plan that is being made as void: it counts on room that was given back.
void Cycle::void_plan() {
  plan_is_void_ = phase_ != Phase::kIdle;
  if (phase_ == Phase::kPlanned) planned_ = voided(*planned_);
}

/// Takes the placements from `accepted` on out of the plan and off the planner's copy. Returns
/// them, the latest first.
std::vector<Admitted> Cycle::retract_from(Plan& plan, std::size_t accepted) {
  std::vector<Admitted> admitted;
  for (; plan.admitted.size() > accepted; plan.admitted.pop_back()) {
    admitted.push_back(std::move(plan.admitted.back()));
  }
  if (admitted.empty()) return admitted;
  rounds_.note_move();  // in rounds, the gangs have their turn in another round
  counters_.retracted += admitted.size();
  std::vector<GangId> gangs;
  for (const Admitted& each : admitted) gangs.push_back(each.gang);
  if (!planted(PlantedBug::kLostRetract)) ports_->retract(std::move(gangs));
  return admitted;
}

/// Room is free again, so every gang that was refused since may fit. `record`: the record of what
/// became of the gangs since.
void Cycle::return_to_queues(const std::vector<Admitted>& admitted, CycleRecord& record) {
  for (const Admitted& each : admitted) apply(gangs_.void_admission(each), record);
  tracks_.wake_all();
  rounds_.resume();
}

bool Cycle::settled() const { return phase_ == Phase::kIdle && pipeline_.is_free() && !has_work(); }

std::int64_t Cycle::next_deadline() const {
  return std::min({gangs_.next_deadline(), tracks_.next_deadline(),
                   repairs_.next_deadline(gangs_.now()), retry_at_});
}

}  // namespace tessera::core
