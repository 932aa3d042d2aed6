// SPDX-License-Identifier: Apache-2.0
#include "actors/cycle/cycle.h"

#include <algorithm>
#include <iterator>
#include <type_traits>
#include <utility>

#include "actors/capacity/planted_bug.h"
#include "actors/cycle/preemptions.h"

namespace tessera::core {
namespace {

/// Inputs for two plans are enough: a cycle does not wait for more.
std::size_t enough_inputs(const CycleLimits& limits) {
  return limits.batch < limits.inputs / 2 ? 2 * limits.batch : limits.inputs;
}

/// The queue with the lowest share has all its turns in a row, and the plan ends where its window
/// does. So that queue shows more next time, and those that had no turn show less.
std::size_t items_for_turn_by_share(std::span<const TurnOutcome> last, std::size_t usual,
                                    std::size_t batch) {
  constexpr std::size_t kFew = 2;
  if (last.empty() || usual <= kFew) return usual;
  if (last.front().turn == Turn::kNotReached) return kFew;
  return last.back().turn == Turn::kNotReached ? usual : std::min(batch, 4 * usual);
}

/// The part of a plan that still counts if owners refused the plan before it: releases and changes.
/// Owners have given back the refused items by then, so the hashes of the plan do not count.
std::shared_ptr<PlanReply> voided(const PlanReply& reply) {
  auto out = std::make_shared<PlanReply>(reply);
  out->plan.refused.clear();
  out->plan.not_grown.clear();
  out->plan.overdue.clear();
  out->plan.holders.reset();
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

/// Pods that end without an Advance have taken no time, so the last instant continues.
bool only_end_pods(const std::vector<Input>& inputs) {
  return std::all_of(inputs.begin(), inputs.end(),
                     [](const Input& each) { return std::holds_alternative<PodsGone>(each); });
}

/// A replacement cannot be retracted, so it is not planned on top of a plan that may become void.
bool may_replace(const Input& input) {
  const auto* submit = std::get_if<Submit>(&input);
  return std::holds_alternative<Replace>(input) || (submit != nullptr && submit->holds);
}

}  // namespace

Cycle::Cycle(std::shared_ptr<const Definitions> definitions, const EngineOptions& options,
             const CycleLimits& limits, CyclePorts& ports)
    : order_(options.profile.rounds),
      adapts_windows_(!options.fair_sharing.empty() && options.profile.max_patience > 0),
      limits_(limits),
      ports_(&ports),
      inputs_(limits.inputs, enough_inputs(limits)),
      router_(std::move(definitions), options, limits),
      pipeline_(ports, counters_) {}

/// Takes each step that waits for no reply. The next cycle begins before the owners get the plan of
/// this one, since everything else waits for the planner.
void Cycle::advance() {
  while (true) {
    if (answered_) {
      settle_and_commit();
    } else if (may_begin()) {
      close();
    } else if (phase_ == Phase::kWindows && windows_.size() == asked_.size()) {
      plan();
    } else if (std::exchange(is_unsent_, false)) {
      answered_ = pipeline_.to_owners();
    } else if (phase_ == Phase::kPlanned && pipeline_.is_free()) {
      reserve();
    } else {
      return;
    }
  }
}

void Cycle::submit(std::vector<Input> inputs) {
  inputs_.add(std::move(inputs));
  advance();
}

void Cycle::on_window(CycleNumber cycle, Window window) {
  // A queue that was restored answers twice.
  if (cycle != cycle_ || phase_ != Phase::kWindows || windows_.count(window.queue) > 0) return;
  router_.tracks().note(window);
  if (window.moved) rounds_.note_move();
  const std::uint32_t queue = window.queue;
  std::move(window.sleeping.begin(), window.sleeping.end(),
            std::back_inserter(router_.next_request().sleepers));
  if (router_.definitions()->queues[queue]->is_kai)
    router_.next_request().asked[router_.definitions()->queues[queue]->name] =
        std::move(window.asked);
  windows_[queue] = std::move(window);
  advance();
}

void Cycle::on_plan(std::shared_ptr<PlanReply> reply) {
  take_plan(std::move(reply));
  advance();
}

void Cycle::on_moved() {
  answered_ = pipeline_.on_moved();
  advance();
}

void Cycle::on_owner(const OwnerReply& reply) {
  answered_ = pipeline_.on_owner(reply);
  advance();
}

void Cycle::on_queue_lost(std::uint32_t queue) {
  router_.restore_queue(queue);
  if (phase_ == Phase::kWindows && asked_.count(queue) > 0 && windows_.count(queue) == 0) {
    return send_step(queue, items_wanted(asked_.size()));
  }
  router_.tracks().touch(queue);
  advance();
}

bool Cycle::has_work() const {
  return !inputs_.empty() || (!held_ && !router_.tracks().touched().empty());
}

bool Cycle::may_begin() const {
  if (phase_ != Phase::kIdle || !has_work()) return false;
  if (pipeline_.is_free()) return true;
  // The next cycle may be planned while this one is reserved. An owner refuses only by a fault,
  // which voids the plan made meanwhile. In rounds, the end of one decides whether there is
  // another.
  const bool overlaps = order_ == config::Rounds::kSequential && !pipeline_.changes_owners();
  if (!overlaps || !router_.repairs().empty() || inputs_.comes(may_replace)) return false;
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
    const Gang* gang = router_.gangs().find(id);
    if (gang != nullptr && gang->live()) first = std::min(first, gang->deadline);
  }
  return inputs_.comes([first](const Input& input) {
    const auto* time = std::get_if<Advance>(&input);
    return time != nullptr && time->now >= first;
  });
}

/// Step 1.
void Cycle::close() {
  record_ = std::make_shared<CycleRecord>();
  record_->cycle = ++cycle_;
  take_inputs();
  record_->now = router_.gangs().now();
  // A standby holds for ever, so held inputs are applied now and then, without planning.
  constexpr int kMostHeldCycles = 8;
  held_cycles_ = held_ ? (held_cycles_ + 1) % kMostHeldCycles : 0;
  if (held_cycles_ != 0) {
    take_plan(std::make_shared<PlanReply>());  // queues and planner hear of the inputs later
  } else {
    send_steps();
  }
}

void Cycle::take_inputs() {
  record_->first_input = inputs_.taken() + 1;
  // A postponed plan is made up for without new inputs, which could postpone it again.
  const bool are_first = !is_postponed_ && inputs_.begins_instant();
  if (!is_postponed_) record_->inputs = inputs_.take();
  const bool continues = limits_.evictions == CycleLimits::Evictions::kReal && inputs_.empty() &&
                         only_end_pods(record_->inputs);
  router_.next_request().begins_instant =
      router_.next_request().begins_instant || (are_first && !continues);
  if (!record_->inputs.empty() && !continues) router_.promises().confirm_instant();
  counters_.inputs = inputs_.taken();
  held_ = false;
  const std::size_t updates = router_.next_request().updates.size();
  for (Input& input : record_->inputs) take(input);
  if (router_.next_request().updates.size() > updates) {
    order_ == config::Rounds::kKueue ? router_.tracks().wake_sleepers()
                                     : router_.tracks().list_sleepers();
  }
  router_.tracks().wake_for_freed();
  if (!blocked_.empty() && !router_.gangs().blocks_admission()) {
    for (const std::uint32_t queue : std::exchange(blocked_, {})) router_.tracks().touch(queue);
  }
  if (record_->inputs.empty()) return;
  router_.forget_vetoes();
  rounds_.resume();
  // A round takes the heads of all queues. Blocked heads take part too, since they may hold back
  // others.
  if (router_.tracks().touched().empty()) return;
  for (const std::uint32_t queue : rounds_.take_blocked()) router_.tracks().touch(queue);
}

void Cycle::take(Input& input) {
  if (const auto* gone = std::get_if<PodsGone>(&input)) end_shedding(gone->gang, router_, *record_);
  router_.take(input, *record_);
  if (std::holds_alternative<Hold>(input)) held_ = true;
  if (!std::holds_alternative<Redefine>(input)) return;
  rounds_.take_blocked();
  blocked_.clear();
  ports_->replace_queues(router_.definitions());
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
  asked_ = router_.tracks().take_touched();
  const std::size_t most = items_wanted(asked_.size());
  for (const std::uint32_t queue : asked_) send_step(queue, most);
}

void Cycle::send_step(std::uint32_t queue, std::size_t most) {
  auto step = std::make_shared<QueueStep>(router_.tracks().take_step(queue));
  step->cycle = cycle_;
  step->now = router_.gangs().now();
  step->most =
      adapts_windows_ ? items_for_turn_by_share(step->outcomes, most, limits_.batch) : most;
  if (router_.has_due_times()) step->due_by = router_.time();
  ++counters_.messages;
  ports_->to_queue(queue, std::move(step));
}

/// Step 2.
void Cycle::plan() {
  auto request = std::make_shared<PlanRequest>(std::exchange(router_.next_request(), {}));
  request->cycle = cycle_;
  request->most = limits_.batch;
  if (limits_.pods_ready && limits_.pods_ready->block_admission) request->most_placed = 1;
  choose_windows(*request);
  const bool has_heads = !request->windows.empty();
  const bool frees = !request->released.empty() || !request->shrunk.empty();
  if (frees || !request->updates.empty() || request->definitions) {
    router_.repairs().wake();
    router_.promises().wake();
  }
  if (!plan_is_void_ && !held_ && !stopped_ && !router_.gangs().blocks_admission())
    router_.promises().add_due(router_.gangs(), request->windows);
  if (!held_) request->replacements = router_.repairs().take_due(router_.gangs());
  // Expected ends without a limit move with the time.
  const bool reserves_anew =
      router_.tracks().take_blocked_change() ||
      (router_.tracks().has_blocked() && planned_at_ != router_.gangs().now());
  const bool was_postponed = std::exchange(is_postponed_, false);
  if (request->windows.empty() && !frees && !reserves_anew && !was_postponed &&
      request->updates.empty() && request->adopted.empty() && request->replacements.empty() &&
      !request->definitions && !request->arrival) {
    router_.next_request().asked = std::move(request->asked);
    router_.next_request().begins_instant = request->begins_instant;
    return take_plan(std::make_shared<PlanReply>());
  }
  request->now = planned_at_ = router_.gangs().now();
  request->preemptions = router_.promises().share();
  request->blocked = router_.tracks().blocked();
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
  request.withholds_windows = not_now || spent || router_.gangs().blocks_admission();
  if (!not_now && spent) return;
  const bool over = !not_now && order_ == config::Rounds::kKueue && rounds_.are_over(windows_);
  for (auto& [queue, window] : windows_) {
    if (window.items.empty()) continue;
    if (not_now) {
      router_.tracks().touch(queue);
    } else if (router_.gangs().blocks_admission()) {
      block(window);
    } else if (over) {
      rounds_.block(queue);
      router_.tracks().note_sleeper(queue);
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
  refused.cluster_queue = router_.definitions()->queues[window.queue]->name;
  refused.reason = Reason::kGated;
  refused.detail = "waiting for all admitted workloads to be in PodsReady condition";
}

void Cycle::take_plan(std::shared_ptr<PlanReply> reply) {
  planned_ = plan_is_void_ ? voided(*reply) : std::move(reply);
  if (planned_->owners) ++counters_.rebuilds;
  counters_.solves += planned_->plan.solves;
  if (!planned_->plan.queues.empty()) {
    const std::size_t waiting = router_.tracks().waiting();
    counters_.retries_avoided += waiting - std::min<std::size_t>(waiting, planned_->plan.solves);
  }
  counters_.parallel_searches += planned_->parallel_searches;
  phase_ = Phase::kPlanned;
}

/// Step 3.
void Cycle::reserve() {
  phase_ = Phase::kIdle;
  const std::shared_ptr<CycleRecord> record = std::move(record_);
  const std::shared_ptr<PlanReply> reply = std::move(planned_);
  if (std::exchange(plan_is_void_, false)) retract_from(reply->plan, 0);
  hand_over(reply->plan, *record);
  router_.tracks().wake(reply->helped);
  is_postponed_ = !reply->helped.empty() && !held_;
  is_unsent_ = !pipeline_.begin(cycle_, record, reply);
}

/// Hands a plan on to gangs and queues, as if all of it were accepted.
void Cycle::hand_over(Plan& plan, CycleRecord& record) {
  router_.take_replacements(plan, record);
  for (const Admitted& each : plan.admitted) router_.gangs().admit(each);
  record.planned = static_cast<std::uint32_t>(plan.admitted.size());
  const bool pauses = limits_.evictions == CycleLimits::Evictions::kPaused && !plan.queues.empty();
  const std::vector<GangId> without_promise = take_promised_turns(plan, router_.promises());
  router_.tracks().hand_over(std::move(plan.queues), plan.admitted.size());
  router_.tracks().follow_reservations(plan);
  record.starts = std::move(plan.starts);
  record.overdue = std::move(plan.overdue);
  if (plan.holders) router_.set_holders(*plan.holders);
  if (plan.use) router_.tracks().note_other_use();
  record.use = std::move(plan.use);
  for (const GangId id : without_promise) {
    if (router_.gangs().find(id)->live()) {
      router_.offer_growth(id);
    } else {
      router_.apply(router_.gangs().enter_again(id), record);
    }
    router_.tracks().wake_sleepers();
    router_.repairs().wake();
  }
  router_.retry_at(plan.retry_at);
  if (take_preemptions(plan, router_, record)) rounds_.note_move();
  for (const Admitted& each : plan.admitted) router_.follow_base(each.gang, record);
  router_.follow_replacements(record);
  spare_needless_victims(plan, router_, record);
  if (pauses && !router_.promises().state().evicting.empty()) held_ = true;
  router_.tracks().wake_for_freed();
}

/// Steps 4 and 5.
void Cycle::settle_and_commit() {
  std::optional<Settlement> done = std::exchange(answered_, std::nullopt);
  if (done->accepted < done->reply->plan.admitted.size()) {
    void_plan();
    router_.note_veto(done->reply->plan.admitted[done->accepted].gang);
    CycleRecord& record = record_ ? *record_ : *done->record;
    return_to_queues(retract_from(done->reply->plan, done->accepted), record);
    drop_void_starts(record, router_.gangs());
  }
  record_decisions(*done);
  pipeline_.close(*done);
}

/// Refusals behind the accepted prefix are void: they depend on placements that do not count. An
/// eviction has begun by then, and stands.
void Cycle::record_decisions(Settlement& done) {
  Plan& plan = done.reply->plan;
  if (done.accepted > 0) rounds_.note_move();
  counters_.admitted += done.accepted;
  done.record->admitted = std::move(plan.admitted);
  done.record->not_grown = std::move(plan.not_grown);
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
  for (const Admitted& each : admitted) router_.apply(router_.gangs().void_admission(each), record);
  router_.tracks().wake_all();
  rounds_.resume();
}

bool Cycle::settled() const { return phase_ == Phase::kIdle && pipeline_.is_free() && !has_work(); }

}  // namespace tessera::core
