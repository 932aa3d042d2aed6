// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/supervisor.h"

#include "actors/capacity/state_hash.h"
#include "actors/gangs/handovers.h"
#include "actors/slots/gang_rules.h"
#include "server/kubernetes/acting/gang_messages.h"
#include "server/kubernetes/acting/repair_terms.h"
#include "server/kubernetes/acting/suspect_nodes.h"
#include "server/kubernetes/acting/takeover.h"
#include "server/kubernetes/reading/admission_record.h"
#include "server/objects/gang_life.h"

namespace tessera::kubernetes {
namespace {

using core::EvictionReason;
using core::GangStep;
using core::Wait;
using What = core::GangOrder::What;

/// The planner and the mirror may disagree about a node, which must not become a busy loop.
constexpr int kMostOpenings = 4;
/// A gang backs off only after this many admissions in a row in which it could not start.
constexpr int kFreeStarts = 2;

void forbid_preemption(core::GangFacts& facts) {
  using enum core::RepairTerms::Stage;
  facts.never_preempts = true;
  if (facts.repair.stage == kPreempts) facts.repair.stage = kHolds;
}

bool any_runs(const Members& pods) {
  return std::any_of(pods.begin(), pods.end(),
                     [](const auto& each) { return each.second->runs(); });
}

/// Returns true if the gang cannot be admitted without a slot.
bool needs_a_slot(solver::Gang gang, const core::GangFacts& facts) {
  core::leave_out_finished(facts, nullptr, gang);
  return !core::meets_minimum(gang, {}, std::vector<std::int64_t>(gang.pod_sets.size()));
}

std::uint64_t hash_of(const Members& pods) {
  std::uint64_t sum = 0;
  for (const auto& [name, pod] : pods) sum += core::text_hash(pod->uid);
  return sum;
}

}  // namespace

Supervisor::Supervisor(const Leadership& shared, Calls& calls, const WorkloadWriter& writer,
                       const GangRecord* record)
    : shared_(shared),
      mirror_(shared.mirror),
      calls_(calls),
      writer_(writer),
      slots_(mirror_),
      stopper_(shared, calls, writer, slots_, run_.progress),
      may_adopt_record_(record != nullptr) {
  if (record == nullptr) return;
  run_.progress = record->progress;
  run_.began = record->progress.ran;
  run_.inherited = true;
}

void Supervisor::note_pod(const Pod& pod) {
  slots_.note_pod(pod.name.name);
  const topology::NodeRecord* node = pod.rejected ? mirror_.nodes().find(pod.node) : nullptr;
  if (node == nullptr) return;
  run_.rejecting_nodes.push_back(pod.node);
  slots_.note_rejection(node->hostname());
}

/// An admission policy may add the gate to the pods of a job whose template lacks it.
bool Supervisor::has_escaped(const core::Workload& workload) const {
  const Job* job = suspendable_job(mirror_, workload);
  const Members& members = mirror_.members(workload.uid);
  return job != nullptr && job->escaped &&
         std::none_of(members.begin(), members.end(),
                      [](const auto& each) { return each.second->managed; });
}

Directive Supervisor::waiting(const core::WorkloadState& gang, const GangRecord* record) {
  // This happens if its job was not known at the takeover.
  const bool admitted_by_earlier_leader = gang.admissions == 0 && record != nullptr;
  if (may_adopt_record_ && admitted_by_earlier_leader &&
      any_runs(mirror_.members(gang.workload->uid))) {
    may_adopt_record_ = false;
    core::WorkloadState adopted = gang;
    return {adoption_of_record(mirror_, *record, adopted)};
  }
  end_admission();
  set_timer(preempts_from_);
  if (has_escaped(*gang.workload)) return {.suspends = true};
  Directive adoption = adopt(gang, record);
  if (adoption.order) return adoption;
  if (core::GangFacts facts = waiting_facts(gang); facts != gang.facts)
    return {report_of(std::move(facts))};
  const bool was_tried =
      gang.reason != core::Reason::kNone && gang.reason != core::Reason::kBackoff &&
      gang.reason != core::Reason::kBehindHead && gang.reason != core::Reason::kGated;
  const bool fits_elsewhere = gang.reason == core::Reason::kPreempting;
  if (gang.avoid.empty() || gang.deactivated || !was_tried || fits_elsewhere) return {};
  return {order_to(What::kAvoidNothing)};
}

core::GangFacts Supervisor::waiting_facts(const core::WorkloadState& gang) const {
  core::GangFacts facts = facts_of(mirror_, gang, false);
  if (facts.held_by.empty()) facts.held_by = writer_.denial();
  if (!anti_affinity_text(mirror_, *gang.workload).empty())
    facts.obstacle = core::Reason::kAffinity;
  if (!writer_.denial().empty()) facts.obstacle = core::Reason::kInvalid;
  const bool has_unplaced_pods =
      unplaced_pods_ && unplaced_pods_ == hash_of(mirror_.members(gang.workload->uid));
  if (has_unplaced_pods || calls_.now() < preempts_from_) facts.never_preempts = true;
  facts.awaits_pods = awaits_its_pods(mirror_, gang, facts);
  return facts;
}

core::GangOrder Supervisor::give_up_preemption(const core::WorkloadState& gang,
                                               const core::AbortCause& cause) {
  // The scheduler hears of any other cause in this time, so that it does not repeat its choice.
  constexpr std::int64_t kShortPause = 5 * kSecond;
  const std::int64_t now = calls_.now();
  if (now >= preempts_from_) {
    why_aborted_ = cause.sentence;
    if (now - preempts_from_ > kLongestPause) refused_preemptions_ = 0;
    preempts_from_ =
        now + (cause.is_lasting ? doubled(10 * kSecond, 2 * std::int64_t{refused_preemptions_++})
                                : kShortPause);
  }
  core::GangOrder order = order_to(What::kEndPromise);
  forbid_preemption(order.facts.emplace(gang.facts));
  return order;
}

std::string Supervisor::why_it_spares_others(const core::WorkloadState& gang) const {
  if (calls_.now() < preempts_from_)
    return "; it preempts nobody for a while, because " + std::string(why_aborted_);
  return lacks_pods(mirror_, gang, gang.facts) ? "; it preempts nobody until its pods exist" : "";
}

Directive Supervisor::adopt(const core::WorkloadState& gang, const GangRecord* record) {
  const Job* job = mirror_.job(*gang.workload);
  const bool is_stopping = job != nullptr && (job->suspended || job->terminating);
  // Without a Gang, the pods of a gang that is held may belong to an owner that cannot be listed.
  const bool may_lack_owner = record == nullptr && !gang.workload->held_by.empty();
  if (is_stopping || may_lack_owner || !any_runs(mirror_.members(gang.workload->uid))) return {};
  Directive out{adoption_of_pods(mirror_, gang, slots_)};
  if (!out.order) return out;
  run_.began = run_.inherited = true;
  run_.progress.size = gang.workload->total_pods();
  return out;
}

Directive Supervisor::admitted(const core::WorkloadState& gang, const std::string& denial,
                               bool recorded) {
  if (!gang.may_start()) return withdrawal(gang, "");
  const std::int64_t limit_ends = end_of_time_limit(gang);
  for (const std::int64_t time :
       {run_.avoids_until, run_.next_opening, stopper_.spared_until(), preempts_from_, limit_ends})
    set_timer(time);
  if (calls_.now() >= run_.avoids_until) run_.avoided.clear();
  const bool is_whole =
      slots_.review(gang, *gang.admission, run_.began, run_.progress, run_.avoided);
  const std::int64_t present = std::exchange(census_, count_pods(slots_, mirror_.nodes())).present;
  note_progress(gang);
  Directive withdrawn = withdrawal(gang, denial);
  if (withdrawn.order) return withdrawn;
  if (gang.shed) return stopper_.shedding(gang);
  stopper_.end_stop();
  if (Directive lost = lost_room(gang); !lost.protect.empty()) return lost;

  if (!slots_.result().opens) run_.openings = 0;
  core::GangCondition condition =
      condition_of(mirror_, gang, slots_, census_, run_.progress, shared_.profile);
  if (gang.in_repair && !condition.in_repair) return {order_to(What::kRecovered)};
  condition.has_failed_again = census_.present < present;
  const std::vector<core::BudgetUse>& budgets = gang.facts.budgets;
  condition.keeps_pods = condition.keeps_pods || gang.facts.protection == core::Protection::kFull ||
                         std::any_of(budgets.begin(), budgets.end(),
                                     std::bind_front(forbids_stop, std::cref(mirror_)));
  condition.will_preempt = live::will_preempt_for_repair(gang);
  condition.awaits_victims =
      gang.promise && gang.promise->repairs && !gang.promise->waits_for.empty();
  std::optional<core::GangOrder> order = revision(gang, admitted_facts(gang, condition), is_whole);
  if (condition.in_repair && !gang.in_repair) {
    if (!order) order = report_of(gang.facts);
    order->in_repair = true;
  }
  condition.tried_moving = !order || run_.openings >= kMostOpenings;
  condition.lacks_pods = census_.lacks_pods && recorded && !census_.terminating;
  condition.is_past_time_limit = !order && calls_.now() >= limit_ends;
  const core::NextStep next = step_for(condition);
  if (next.end) return ending(gang, next);
  if (order) return revise(*std::move(order));
  run_.rejecting_nodes.clear();
  slots_.forget_rejections();
  const bool frees_slots =
      next.step == GangStep::kFreeIdleSlots || next.step == GangStep::kStopBrokenGroups;
  return frees_slots ? free_idle_slots(gang, next.step) : go_on(gang, next, condition);
}

/// A slot is given up only when no release to it can arrive any more.
Directive Supervisor::revise(core::GangOrder order) {
  if (auto pods = pods_to_fence(slots_); !pods.empty()) {
    slots_.reset();
    return {.fence = std::move(pods)};
  }
  if (run_.openings >= kMostOpenings && calls_.now() < run_.next_opening) return {};
  slots_.forget_rejections();
  if (slots_.result().opens)
    run_.next_opening =
        calls_.now() + std::min(10 * kSecond, doubled(10 * kMillisecond, ++run_.openings));
  return {std::move(order)};
}

void Supervisor::set_timer(std::int64_t time) {
  if (time > calls_.now()) calls_.wake_at(time);
}

void Supervisor::note_progress(const core::WorkloadState& gang) {
  run_.began = census_.began;
  run_.progress = progress_after(run_.progress, gang, slots_, census_);
  if (census_.bound > 0) false_starts_ = 0;
  run_.marks.set(Wait::kPods, census_.seated, run_.progress);
  run_.marks.set(Wait::kBinding, 2 * census_.bound + std::ssize(census_.unbound), run_.progress);
}

Directive Supervisor::withdrawal(const core::WorkloadState& gang, const std::string& denial) {
  const Job* job = mirror_.job(*gang.workload);
  const WriteOutcome& written = writer_.outcome();
  const bool holds_nothing = gang.may_start() && !gang.shed && gang.admission->pods() == 0 &&
                             census_.slots == 0 && census_.running == 0 &&
                             !gang.workload->is_made_of_pods();
  const core::WithdrawalCondition condition{
      .was_suspended = job != nullptr && job->suspended && (written.resumed || !job->managed),
      .was_resumed_without_gate =
          !run_.inherited && !written.sent_resume && has_escaped(*gang.workload),
      .has_other_scheduler = !gang.managed && census_.waiting == 0,
      .is_denied = !denial.empty() && !census_.any_runs(),
      // Growth never reserves nodes, so a gang that holds nothing is queued again.
      .was_scaled_from_zero =
          holds_nothing && census_.waiting > 0 && needs_a_slot(gang.workload->gang, slots_.facts()),
      .is_dead_pod = dead_pod_of(mirror_, *gang.workload) != nullptr};
  const core::NextStep next = core::withdrawal_step(condition);
  if (!next.end) return {};
  if (condition.is_denied) false_starts_ = std::max(false_starts_, kFreeStarts);
  Directive out = ending(gang, next, denial);
  // The job is suspended here, because a gang that still fits is admitted again without waiting.
  out.suspends = condition.was_resumed_without_gate;
  // With an outdated count of finished pods, it would be admitted without a slot again.
  if (condition.was_scaled_from_zero) out.order->facts = facts_of(mirror_, gang, false);
  return out;
}

/// Finds the nodes that pods of other schedulers have not given up. A gang that runs then opens
/// those slots, and any other backs off.
Directive Supervisor::lost_room(const core::WorkloadState& gang) {
  std::vector<std::string> nodes;
  std::string why;
  for (const auto& [node, room] : slots_.occupied()) {
    if (room.is_outranked) nodes.push_back(node);
    if (room.is_outranked || !writer_.outcome().clearings.contains(node)) continue;
    const Clearing& own = writer_.outcome().clearings.at(node);
    const std::int64_t deadline = own.since + shared_.settings.bind_timeout;
    set_timer(deadline);
    const bool has_successor =
        std::any_of(room.victims.begin(), room.victims.end(),
                    [&](const Pod* pod) { return pod->bound_since > own.since; });
    if (own.refusal.empty() && !has_successor && calls_.now() < deadline) continue;
    nodes.push_back(node);
    why = has_successor ? "another pod has taken node " + node
                        : "an eviction from node " + node + " has failed";
    if (!own.refusal.empty()) why += ": " + own.refusal;
  }
  const core::NextStep next =
      core::withdrawal_step({.has_lost_room = !why.empty() && !census_.any_runs()});
  Directive out = next.end ? ending(gang, next, why) : Directive();
  out.protect = std::move(nodes);
  return out;
}

/// The gang does not grow again until one of its pods waits for a slot.
Directive Supervisor::free_idle_slots(const core::WorkloadState& gang, GangStep step) {
  slots_.reset();
  slots_.review(gang, *gang.admission, true, run_.progress, run_.avoided);
  const core::SlotReview& review = slots_.result();
  if (review.changed) return {revision(gang, gang.facts, true)};
  std::vector<bool> dropped = slots_to_free(mirror_, slots_);
  if (std::vector<bool> groups = dropped;
      step == GangStep::kStopBrokenGroups &&
      core::extend_to_whole_groups(slots_.view(), review.slots, groups))
    dropped = std::move(groups);
  std::vector<core::Slot> kept, shed;
  for (std::size_t s = 0; s < review.slots.size(); ++s) {
    if (!dropped[s]) kept.push_back(review.slots[s]);
  }
  for (std::size_t i = 0; i < review.slot_of.size(); ++i) {
    const std::size_t s = review.slot_of[i];
    if (s != core::kNoPosition && dropped[s] && !slots_.pods()[i]->used_node().empty())
      shed.push_back(review.slots[s]);
  }
  Directive out{order_to(What::kRevise)};
  out.order->admission =
      std::make_shared<core::Admission>(core::with_slots(*gang.admission, std::move(kept)));
  if (!shed.empty())
    out.order->shed =
        std::make_shared<core::Admission>(core::with_slots(*gang.admission, std::move(shed)));
  out.order->facts.emplace(gang.facts).awaits_pods = !gang.workload->is_made_of_pods();
  run_.progress.since(Wait::kPods) = 0;
  return out;
}

/// The scheduler may not know why the gang cannot start, so repeated attempts back off. Returns the
/// end of that backoff, or INT64_MIN.
std::int64_t Supervisor::count_false_start() {
  constexpr int kMostDoublings = 6;
  const int doublings = false_starts_++ - kFreeStarts;
  if (doublings < 0) return INT64_MIN;
  return shared_.runtime.wall_time() + doubled(5 * kSecond, std::min(doublings, kMostDoublings));
}

core::GangFacts Supervisor::admitted_facts(const core::WorkloadState& gang,
                                           const core::GangCondition& condition) const {
  const std::vector<core::PodStep>& steps = slots_.result().steps;
  core::GangFacts facts = slots_.facts();
  if (calls_.now() < stopper_.spared_until()) facts.protection = core::Protection::kFull;
  add_suspects(run_.rejecting_nodes, facts);
  facts.lost_slots = std::max<std::int64_t>(0, run_.progress.former_size - census_.slots);
  facts.repair = repair_terms(slots_, census_, condition, run_.progress, shared_.profile,
                              shared_.runtime.wall_time());
  if (calls_.now() < preempts_from_ || !writer_.denial().empty()) forbid_preemption(facts);
  // The pods of a job that was just resumed come sooner, so it needs no report.
  constexpr std::int64_t kTimeForFirstPods = 2 * kSecond;
  facts.is_empty =
      !run_.began && !run_.progress.ran && census_.lacks_pods &&
      calls_.is_past(calls_.now() + gang.since + kTimeForFirstPods - shared_.runtime.wall_time());
  facts.awaits_pods = gang.facts.awaits_pods && run_.began &&
                      std::count(steps.begin(), steps.end(), core::PodStep::kAwaitSlot) == 0;
  return facts;
}

std::optional<core::GangOrder> Supervisor::revision(const core::WorkloadState& gang,
                                                    core::GangFacts facts, bool is_whole) const {
  const core::SlotReview& review = slots_.result();
  core::GangOrder order = report_of(std::move(facts));
  if (!is_whole && order.facts == gang.facts) return std::nullopt;
  const auto held = std::make_shared<core::Admission>(
      review.changed ? core::with_slots(*gang.admission, review.slots) : *gang.admission);
  const bool was_incomplete = complete_admission(mirror_, gang, *held);
  if (!was_incomplete && !review.changed)
    return order.facts == gang.facts ? std::nullopt : std::optional(std::move(order));
  order.what = What::kRevise;
  order.admission = held;
  // The scheduler lets a gang that has shrunk grow in the same turn.
  if (lacks_pods_to_grow(mirror_, gang, *order.facts, held->pods()))
    order.facts->never_preempts = true;
  if (!review.shed.empty())
    order.shed = std::make_shared<core::Admission>(core::with_slots(*gang.admission, review.shed));
  return order;
}

core::NextStep Supervisor::step_for(const core::GangCondition& condition) {
  const std::int64_t now = shared_.runtime.wall_time();
  // kube-scheduler waits this long for the binding conditions of a device (KEP 5007).
  constexpr std::int64_t kTimeForDevices = 600 * kSecond;
  const std::int64_t bind_timeout =
      shared_.settings.bind_timeout + (census_.awaits_devices ? kTimeForDevices : 0);
  const core::NextStep next = core::next_step(
      condition, core::wait_limits(shared_.profile, bind_timeout), now, run_.progress);
  // A damaged gang also depends on other gangs, on nodes that it does not use, and on its Jobs.
  const bool is_damaged = condition.lacks_slots || condition.lacks_members ||
                          (condition.restarts && condition.awaits_controller);
  const std::int64_t longest = is_damaged ? 10 * kSecond : 3600 * kSecond;
  if (is_damaged || next.due != INT64_MAX)
    calls_.wake_at(calls_.now() + std::min(longest, next.due - now));
  return next;
}

/// Carries out a row of the table that ends the admission.
Directive Supervisor::ending(const core::WorkloadState& gang, const core::NextStep& next,
                             const std::string& denial) {
  using Detail = core::AdmissionEnd::Detail;
  const core::AdmissionEnd& end = next.end.value();
  std::string detail;
  if (end.detail == Detail::kDenial) detail = denial;
  if (end.detail == Detail::kSlots)
    detail = trouble_of(gang, slots_, mirror_.nodes(), true).message;
  if (end.detail == Detail::kUnboundPod) detail = unbound_text(*census_.unbound[0]);
  std::string why = std::string(end.sentence) + (detail.empty() ? "" : ": " + detail);
  if (next.step == GangStep::kDeactivate)
    return {.why = std::move(why), .holds = true, .deactivates = true};

  core::GangOrder order = order_to(next.step == GangStep::kHandOver ? What::kRevise : What::kEvict);
  order.reason = end.reason;
  if (next.step == GangStep::kBackOff) {
    order.requeue_at =
        shared_.runtime.wall_time() + doubled(shared_.settings.bind_timeout, gang.requeues);
    order.avoid = nodes_of(census_.unbound);
  } else if (next.step == GangStep::kGiveBack) {
    order.requeue_at = count_false_start();
  } else if (next.step == GangStep::kPlaceAnew) {
    order.requeue_at = count_false_start();
    if (order.requeue_at != INT64_MIN && end.reason != EvictionReason::kNodeFailures)
      unplaced_pods_ = hash_of(mirror_.members(gang.workload->uid));
    for (const core::Slot& slot : slots_.result().slots) {
      if (slot.wanted && slots_.result().opens)
        order.avoid.push_back(mirror_.nodes().of_host(slot.host));
    }
  }
  return {std::move(order), std::move(why)};
}

Directive Supervisor::go_on(const core::WorkloadState& gang, const core::NextStep& next,
                            const core::GangCondition& condition) {
  const bool only_batch_jobs =
      shared_.waits_for_ready && shared_.settings.pods_ready_scope != config::PodsReadyScope::kAll;
  const bool start_matters =
      shared_.waits_for_ready || core::uses_handovers(*gang.workload, shared_.profile);
  if (start_matters && !gang.started &&
      counts_as_ready(mirror_, gang, slots_, census_, only_batch_jobs))
    return {order_to(What::kStarted)};
  Directive out{.holds = true, .fence = pods_to_fence(slots_)};
  const bool can_start = !census_.lacks_pods && !(condition.restarts && condition.lacks_slots);
  out.releases = out.fence.empty() && (condition.runs || can_start);
  if (next.step != GangStep::kRecall) return out;
  out.evict = census_.unbound;
  if (condition.unbound_on_broken_node) {
    std::erase_if(out.evict, [&](const Pod* pod) { return can_reach_its_node(mirror_, *pod); });
  } else {
    run_.avoided = nodes_of(out.evict);
    run_.avoids_until = calls_.now() + shared_.settings.bind_timeout;
  }
  return out;
}

/// Returns a steady time, or INT64_MAX if no limit is enforced now.
std::int64_t Supervisor::end_of_time_limit(const core::WorkloadState& gang) const {
  if (!gang.overdue && shared_.settings.max_exec_time != config::MaxExecTime::kAlways)
    return INT64_MAX;
  const std::int64_t recorded =
      gang.overdue ? gang.facts.enforced_limit(gang.workload->limit) : gang.facts.max_exec_time;
  const std::int64_t limit = core::smaller_limit(recorded, labeled_limit(mirror_, *gang.workload));
  return limit == 0 ? INT64_MAX : calls_.now() + (gang.since + limit - shared_.runtime.wall_time());
}

Directive Supervisor::evicting(const core::WorkloadState& gang) {
  Directive out = stopper_.evicting(gang);
  if (!out.order || out.order->what != What::kStopped) return out;
  // The gang is queued at once, and must not preempt for pods that have finished or are missing.
  const core::GangFacts waiting = waiting_facts(gang);
  out.order->facts.emplace(gang.facts).finished = waiting.finished;
  out.order->facts->never_preempts = waiting.never_preempts;
  if (gang.in_repair) out.order->facts->awaits_pods = waiting.awaits_pods;
  return out;
}

}  // namespace tessera::kubernetes
