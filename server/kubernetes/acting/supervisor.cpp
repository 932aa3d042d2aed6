// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/supervisor.h"

#include "actors/capacity/state_hash.h"
#include "actors/slots/gang_rules.h"
#include "server/kubernetes/acting/gang_messages.h"
#include "server/kubernetes/acting/repair_terms.h"
#include "server/kubernetes/acting/takeover.h"
#include "server/kubernetes/reading/admission_record.h"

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
/// A longer list of nodes to avoid would make the Gang large, and each search slow.
constexpr std::size_t kMostNodes = 64;

core::GangOrder order_to(What what) {
  core::GangOrder order;
  order.what = what;
  return order;
}

core::GangOrder report_of(core::GangFacts facts) {
  core::GangOrder order = order_to(What::kReport);
  order.facts = std::move(facts);
  return order;
}

void forbid_preemption(core::GangFacts& facts) {
  using enum core::RepairTerms::Stage;
  facts.never_preempts = true;
  if (facts.repair.stage == kPreempts) facts.repair.stage = kHolds;
}

bool any_runs(const Members& pods) {
  return std::any_of(pods.begin(), pods.end(),
                     [](const auto& each) { return each.second->runs(); });
}

std::vector<std::string> nodes_of(const std::vector<const Pod*>& pods) {
  std::set<std::string> nodes;
  for (std::size_t i = 0; i < pods.size() && nodes.size() < kMostNodes; ++i)
    nodes.insert(pods[i]->node);
  return {nodes.begin(), nodes.end()};
}

/// The oldest nodes make room for the new ones.
void add_suspects(const std::vector<std::string>& nodes, core::GangFacts& facts) {
  std::vector<std::string>& all = facts.suspect_nodes;
  const auto is_known = [&](const std::string& node) {
    return std::count(all.begin(), all.end(), node) > 0;
  };
  const auto added = std::span(nodes).first(std::min(nodes.size(), kMostNodes));
  if (std::all_of(added.begin(), added.end(), is_known)) return;
  for (const std::string& node : added) {
    std::erase(all, node);
    all.push_back(node);
  }
  while (all.size() > kMostNodes) all.erase(all.begin());
}

/// A pod that has started may only be waiting for one that has not.
std::vector<std::string> nodes_of_stuck_pods(const Members& pods) {
  std::vector<const Pod*> unstarted, unready;
  for (const auto& [name, pod] : pods) {
    if (pod->bound && !pod->terminating && !pod->ready)
      (pod->started ? unready : unstarted).push_back(pod);
  }
  return nodes_of(unstarted.empty() ? unready : unstarted);
}

/// A pod without a slot is charged only once the scheduler has seen its release. The response to a
/// fence shows a binding that the watch has not delivered yet.
std::vector<const Pod*> pods_to_fence(const SlotTracker& slots) {
  std::vector<const Pod*> pods;
  for (std::size_t i = 0; i < slots.pods().size(); ++i) {
    const Pod* pod = slots.pods()[i];
    if (slots.result().steps[i] == core::PodStep::kFence ||
        (slots.result().slot_of[i] == core::kNoPosition && !pod->claim.empty()))
      pods.push_back(pod);
  }
  std::copy_if(slots.outsiders().begin(), slots.outsiders().end(), std::back_inserter(pods),
               [](const Pod* pod) { return !pod->claim.empty(); });
  return pods;
}

constexpr std::int64_t kLongestPause = 3600 * kSecond;

/// After a refusal, a budget may come to allow some victims of a preemption but not all of them.
/// The evictions of the others are then cancelled at their deadline.
bool would_stop_in_vain(const Leadership& shared, const core::WorkloadState& gang,
                        const core::StopCondition& condition) {
  const bool may_be_cancelled =
      condition.stop_is_blocked && !condition.stop_is_requested && !condition.may_delete_pods;
  return may_be_cancelled && gang.preempted && !shared.can_stop_all_victims(gang);
}

/// Counts a refusal, and returns how many came before it. They are forgotten once the pause after
/// the last one has been over for as long as the longest pause.
std::int64_t count_refusal(int& refusals, std::int64_t pause_ended, std::int64_t now) {
  if (now - pause_ended > kLongestPause) refusals = 0;
  return refusals++;
}

/// Returns `first`, doubled that many times, but at most an hour.
std::int64_t doubled(std::int64_t first, std::int64_t times) {
  return std::min(kLongestPause, topology::saturating_mul(
                                     first, std::int64_t{1} << std::min<std::int64_t>(times, 42)));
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
    return {adoption_of(*record, gang)};
  }
  run_ = {};
  set_timer(preempts_from_);
  if (has_escaped(*gang.workload)) return {.suspends = true};
  Directive adoption = adopt(gang, record);
  if (adoption.order) return adoption;
  if (core::GangFacts facts = waiting_facts(gang); facts != gang.facts)
    return {report_of(std::move(facts))};
  const bool was_tried =
      gang.reason != core::Reason::kNone && gang.reason != core::Reason::kBackoff &&
      gang.reason != core::Reason::kBehindHead && gang.reason != core::Reason::kGated;
  if (gang.avoid.empty() || gang.deactivated || !was_tried) return {};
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
  facts.awaits_pods = gang.requeues > 0 && lacks_pods(mirror_, gang, facts);
  return facts;
}

core::GangOrder Supervisor::back_off(const core::WorkloadState& gang) {
  // The refusals for several victims of one preemption count once.
  if (calls_.now() >= preempts_from_)
    preempts_from_ = calls_.now() +
                     doubled(10 * kSecond,
                             2 * count_refusal(refused_preemptions_, preempts_from_, calls_.now()));
  core::GangOrder report = report_of(gang.facts);
  forbid_preemption(*report.facts);
  return report;
}

std::string Supervisor::why_it_spares_others(const core::WorkloadState& gang) const {
  if (calls_.now() < preempts_from_)
    return "; it preempts nobody for a while, because an eviction was refused";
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
       {run_.avoids_until, run_.next_opening, spared_until_, preempts_from_, limit_ends})
    set_timer(time);
  if (calls_.now() >= run_.avoids_until) run_.avoided.clear();
  const bool is_whole = slots_.review(gang, *gang.admission, run_.began, run_.avoided);
  census_ = count_pods(slots_, mirror_.nodes());
  note_progress(gang);
  Directive withdrawn = withdrawal(gang, denial);
  if (withdrawn.order) return withdrawn;
  if (gang.shed) return shedding(gang);
  run_.turn = {};
  run_.stopped_at = 0;
  if (Directive lost = lost_room(gang); !lost.protect.empty()) return lost;

  run_.progress.is_reclaimed = false;
  if (!slots_.result().opens) run_.openings = 0;
  core::GangCondition condition =
      condition_of(mirror_, slots_, census_, run_.progress, shared_.profile);
  const std::vector<core::BudgetUse>& budgets = gang.facts.budgets;
  condition.keeps_pods = condition.keeps_pods || gang.facts.protection == core::Protection::kFull ||
                         std::any_of(budgets.begin(), budgets.end(),
                                     std::bind_front(forbids_stop, std::cref(mirror_)));
  condition.will_preempt = gang.reason == core::Reason::kPatience;
  condition.awaits_victims =
      gang.promise && gang.promise->repairs && !gang.promise->waits_for.empty();
  std::optional<core::GangOrder> order = revision(gang, admitted_facts(gang, condition), is_whole);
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
  mark(Wait::kPods, census_.seated);
  mark(Wait::kBinding, 2 * census_.bound + std::ssize(census_.unbound));
}

void Supervisor::mark(Wait wait, std::int64_t value) {
  const auto [known, is_new] = run_.marks.try_emplace(wait, value);
  if (value > known->second) run_.progress.since(wait) = 0;
  if (run_.progress.since(wait) == 0) known->second = value;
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
          holds_nothing && census_.waiting > 0 &&
          !core::meets_minimum(gang.workload->gang, slots_.facts(), slots_.result().sound)};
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
  slots_.review(gang, *gang.admission, true, run_.avoided);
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
  if (calls_.now() < spared_until_) facts.protection = core::Protection::kFull;
  add_suspects(run_.rejecting_nodes, facts);
  facts.lost_slots = std::max<std::int64_t>(0, run_.progress.former_size - census_.slots);
  facts.repair = repair_terms(slots_, census_, condition, run_.progress, shared_.profile,
                              shared_.runtime.wall_time());
  if (calls_.now() < preempts_from_ || !writer_.denial().empty()) forbid_preemption(facts);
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
  // A damaged gang also depends on other gangs, and on nodes that it does not use.
  const bool is_damaged = condition.lacks_slots || condition.lacks_members;
  const std::int64_t longest = is_damaged ? 10 * kSecond : 3600 * kSecond;
  if (is_damaged || next.due != INT64_MAX)
    calls_.wake_at(calls_.now() + std::min(longest, next.due - now));
  return next;
}

core::GangStep Supervisor::step_for(const core::StopCondition& condition) {
  const std::int64_t now = shared_.runtime.wall_time();
  const core::NextStep next =
      core::stop_step(condition, core::wait_limits(shared_.profile, shared_.settings.bind_timeout),
                      now, run_.progress);
  // The stop also depends on other gangs, which do not wake this one.
  if (condition.stops) calls_.wake_at(calls_.now() + std::min(kSecond, next.due - now));
  return next.step;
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
  if (gang.lost_node && census_.bound > 0) return {order_to(What::kRecovered)};
  const bool only_batch_jobs = shared_.settings.pods_ready_scope != "All";
  if (shared_.waits_for_ready && !gang.started &&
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
  if (!gang.overdue && shared_.settings.max_exec_time != "Always") return INT64_MAX;
  const std::int64_t recorded =
      gang.overdue ? gang.facts.enforced_limit(gang.workload->limit) : gang.facts.max_exec_time;
  const std::int64_t limit = core::smaller_limit(recorded, labeled_limit(mirror_, *gang.workload));
  return limit == 0 ? INT64_MAX : calls_.now() + (gang.since + limit - shared_.runtime.wall_time());
}

Directive Supervisor::shedding(const core::WorkloadState& gang) {
  std::vector<const Pod*> pods;
  for (std::size_t i = 0; i < slots_.pods().size(); ++i) {
    if (slots_.result().steps[i] == core::PodStep::kStop) pods.push_back(slots_.pods()[i]);
  }
  std::vector<const Pod*> fence = pods_to_fence(slots_);
  if (!fence.empty()) return {.holds = true, .fence = std::move(fence)};
  return stop(gang, std::move(pods),
              {.stop_is_needed = !gang.preempted || shared_.is_awaited(gang)});
}

Directive Supervisor::evicting(const core::WorkloadState& gang) {
  const Job* job = suspendable_job(mirror_, *gang.workload);
  const EvictionReason reason = gang.eviction.value_or(EvictionReason::kWithdrawn);
  const Job* owner = mirror_.job(*gang.workload);
  const bool gives_up = reason == EvictionReason::kPodsReadyTimeout ||
                        reason == EvictionReason::kBindTimeout ||
                        reason == EvictionReason::kNodeFailures ||
                        (reason == EvictionReason::kWithdrawn && job == nullptr &&
                         (owner == nullptr || !owner->suspended));
  core::StopCondition condition{.can_suspend = job != nullptr};
  condition.stop_is_requested =
      gang.deactivated || (!gives_up && reason != EvictionReason::kPreempted);
  if (!gang.deactivated && !writer_.outcome().sent_suspend && (job == nullptr || !job->suspended))
    condition.stop_is_needed = reason == EvictionReason::kPreempted
                                   ? shared_.is_awaited(gang)
                                   : reason != EvictionReason::kDeactivated;
  std::vector<const Pod*> pods;
  for (const auto& [name, pod] : mirror_.members(gang.workload->uid)) {
    if (pod->released() && !pod->overdue) pods.push_back(pod);
    if (!gives_up || gang.deactivated || !pod->runs() || pod->bound || !pod->controller.empty())
      continue;
    condition.stop_is_needed = false;  // Nothing would create this pod again.
    spared_until_ = calls_.now() + shared_.settings.bind_timeout;
  }
  // A preemptor must not count on a gang whose pods cannot be stopped.
  core::GangOrder report = order_to(What::kReport);
  core::Protection& protection = report.facts.emplace(gang.facts).protection;
  if (condition.stop_is_requested && !writer_.outcome().stop_refusal.empty()) {
    // The full protection comes first, because it ends the promises that already count on the gang.
    const bool yields_to_reclaim = shared_.settings.reclaim_ignores_budgets &&
                                   !writer_.outcome().stop_was_denied &&
                                   protection != core::Protection::kNone;
    protection = yields_to_reclaim ? core::Protection::kUnlessReclaimed : core::Protection::kFull;
  }
  if (std::none_of(pods.begin(), pods.end(), [](const Pod* pod) { return pod->runs(); }))
    protection = core::Protection::kNone;
  if (reason == EvictionReason::kPodsReadyTimeout && run_.progress.since(Wait::kStop) == 0)
    add_suspects(nodes_of_stuck_pods(mirror_.members(gang.workload->uid)), *report.facts);
  return report.facts != gang.facts ? Directive{std::move(report)}
                                    : stop(gang, std::move(pods), condition);
}

/// Returns nothing if the gang already holds exactly the slots that these pods use.
std::optional<core::GangOrder> Supervisor::keep_used_slots(const core::WorkloadState& gang,
                                                           const std::vector<const Pod*>& pods) {
  const auto used_among = [&](const std::vector<core::Slot>& slots) {
    return slots_used_by(pods, slots, PodPlaces(gang), mirror_.nodes());
  };
  std::vector<core::Slot> used = used_among(core::slots_of(*gang.admission)), adopted;
  if (used.size() < pods.size()) adopted = used_among(slots_.with_adopted(gang, *gang.admission));
  const bool adopts = adopted.size() > used.size();
  if (!adopts && std::ssize(used) == gang.admission->pods()) return std::nullopt;
  const auto held = std::make_shared<core::Admission>(
      core::with_slots(*gang.admission, std::move(adopts ? adopted : used)));
  complete_admission(mirror_, gang, *held);
  core::GangOrder order = order_to(What::kRevise);
  order.admission = held;
  return order;
}

Directive Supervisor::cancellation(const core::WorkloadState& gang, bool was_blocked) {
  core::GangOrder order = order_to(What::kCancel);
  order.facts.emplace(gang.facts).budgets = budgets_of(mirror_, gang);
  // The scheduler may choose the gang again at once.
  run_.turn = {};
  if (!was_blocked) run_.progress.since(Wait::kStop) = 0;
  if (was_blocked) {
    spared_until_ =
        calls_.now() + doubled(4 * shared_.settings.bind_timeout,
                               count_refusal(blocked_evictions_, spared_until_, calls_.now()));
    order.facts->protection = core::Protection::kFull;
  }
  return {std::move(order)};
}

VictimStep Supervisor::step_of_victim(const core::WorkloadState& gang,
                                      const core::StopCondition& condition) {
  const bool is_victim =
      gang.evicting ? gang.eviction == EvictionReason::kPreempted : gang.preempted.has_value();
  const bool may_be_spared = is_victim && condition.stops && condition.stop_is_needed &&
                             !condition.stop_is_requested && run_.progress.since(Wait::kStop) == 0;
  return may_be_spared ? run_.turn.next(shared_, gang) : VictimStep::kStop;
}

/// The gang keeps the slots of these pods until they are gone or overdue.
Directive Supervisor::stop(const core::WorkloadState& gang, std::vector<const Pod*> pods,
                           core::StopCondition condition) {
  constexpr std::int64_t kUsualStop = 5 * kSecond;
  const auto running =
      std::count_if(pods.begin(), pods.end(), [](const Pod* pod) { return pod->runs(); });
  condition.stops = running > 0;
  const VictimStep turn = step_of_victim(gang, condition);
  if (turn == VictimStep::kWait) {
    set_timer(calls_.now() + VictimTurn::kPause);
    return {.holds = true};
  }
  if (turn == VictimStep::kCancel) condition.stop_is_needed = false;
  condition.stop_is_blocked = !writer_.outcome().stop_refusal.empty();
  if (!condition.stop_is_blocked) mark(Wait::kStop, -running);
  if (gang.preempted) run_.progress.is_reclaimed = core::reclaims_quota(gang.preempted->reason);
  condition.may_delete_pods = shared_.settings.reclaim_ignores_budgets &&
                              run_.progress.is_reclaimed && condition.stop_is_blocked &&
                              !writer_.outcome().stop_was_denied;
  const GangStep step = step_for(condition);
  if (step == GangStep::kCancel) return cancellation(gang, condition.stop_is_blocked);
  if (gang.stopped) return {.holds = true};
  if (pods.empty()) {
    Directive out{.order = order_to(What::kStopped), .holds = true};
    // The gang is queued at once, and must not preempt for pods that have finished or are missing.
    if (gang.evicting) {
      const core::GangFacts waiting = waiting_facts(gang);
      out.order->facts.emplace(gang.facts).finished = waiting.finished;
      out.order->facts->never_preempts = waiting.never_preempts;
    } else if (gang.workload->is_made_of_pods()) {
      out.order->facts.emplace(gang.facts).awaits_pods = true;  // Nothing may create them again.
    } else if (slots_.facts().finished != gang.facts.finished) {
      // Until the next report, it still asks for the slots that it has just lost.
      out.order->facts.emplace(gang.facts).never_preempts = true;
    }
    return out;
  }
  // The empty slots are kept while the eviction may still be cancelled.
  const bool is_final = running == 0 || condition.stop_is_requested;
  if (!is_final || run_.stopped_at == 0) run_.stopped_at = is_final ? calls_.now() : 0;
  if (is_final) set_timer(run_.stopped_at + kUsualStop);
  if (is_final && !gang.shed && calls_.now() >= run_.stopped_at + kUsualStop) {
    // By now the budgets themselves show the evictions.
    if (running == 0 && !gang.facts.budgets.empty()) {
      core::GangOrder report = report_of(gang.facts);
      report.facts->budgets.clear();
      return {std::move(report)};
    }
    std::optional<core::GangOrder> order = keep_used_slots(gang, pods);
    if (order) {
      run_.stopped_at = calls_.now();
      return {std::move(order)};
    }
  }
  if (step == GangStep::kDeletePods) return {.holds = true, .remove = std::move(pods)};
  const bool awaits_budgets = would_stop_in_vain(shared_, gang, condition);
  if (awaits_budgets) set_timer(calls_.now() + kSecond);  // The other victims do not wake it.
  if (step != GangStep::kUseEvictionApi || awaits_budgets) pods.clear();
  return {
      .holds = true, .suspends = running > 0 && condition.can_suspend, .evict = std::move(pods)};
}

}  // namespace tessera::kubernetes
