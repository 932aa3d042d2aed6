// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/supervisor.h"

#include <numeric>

#include "actors/capacity/state_hash.h"
#include "actors/gangs/gang_rules.h"
#include "ingest/kinds/registry.h"
#include "server/kubernetes/acting/gang_messages.h"
#include "server/kubernetes/acting/takeover.h"
#include "server/kubernetes/reading/admission_record.h"

namespace tessera::kubernetes {
namespace {

using core::EvictionReason;
using core::GangStep;
using core::Wait;
using What = core::GangOrder::What;

core::GangOrder order_to(What what) {
  core::GangOrder order;
  order.what = what;
  return order;
}

Directive evict_for(EvictionReason reason, std::string why) {
  Directive out{order_to(What::kEvict), std::move(why)};
  out.order->reason = reason;
  return out;
}

std::int64_t sum_of(const std::vector<std::int64_t>& counts) {
  return std::reduce(counts.begin(), counts.end());
}

/// A longer list would make the Gang large, and each search slow.
std::vector<std::string> nodes_of(const std::vector<const Pod*>& pods) {
  constexpr std::size_t kMostNodes = 64;
  std::set<std::string> nodes;
  for (std::size_t i = 0; i < pods.size() && nodes.size() < kMostNodes; ++i)
    nodes.insert(pods[i]->node);
  return {nodes.begin(), nodes.end()};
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

/// Returns `first`, doubled that many times, but at most an hour.
std::int64_t doubled(std::int64_t first, std::int64_t times) {
  return std::min(3600 * kSecond, topology::saturating_mul(
                                      first, std::int64_t{1} << std::min<std::int64_t>(times, 42)));
}

bool is_any_broken(const SlotTracker& slots) {
  return std::any_of(slots.result().slots.begin(), slots.result().slots.end(),
                     [&](const auto& slot) {
                       const topology::NodeRecord* node = slots.view().node_of(slot.host);
                       return node == nullptr || !node->usable();
                     });
}

std::uint64_t hash_of(const Mirror::Members& pods) {
  std::uint64_t sum = 0;
  for (const auto& [name, pod] : pods) sum += core::text_hash(pod->uid);
  return sum;
}

std::int64_t least_pods_of(const core::Workload& workload) {
  return workload.gang.is_tree() ? workload.gang.groups[0].min_pods : workload.total_pods();
}

/// The pods of other kinds may come only after the first ones run.
bool makes_all_pods_at_once(const core::Workload& workload) {
  return ingest::control_of(workload).makes_all_pods_at_once;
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

/// An admission policy may add the gate to the pods of a job whose template lacks it.
bool Supervisor::has_escaped(const core::Workload& workload) const {
  const Job* job = suspendable_job(mirror_, workload);
  const Mirror::Members& members = mirror_.members(workload.uid);
  return job != nullptr && job->escaped &&
         std::none_of(members.begin(), members.end(),
                      [](const auto& each) { return each.second->managed; });
}

Directive Supervisor::waiting(const core::WorkloadState& gang, const GangRecord* record) {
  const Mirror::Members& members = mirror_.members(gang.workload->uid);
  const Job* job = mirror_.job(*gang.workload);
  const bool runs = std::any_of(members.begin(), members.end(),
                                [](const auto& each) { return each.second->runs(); });
  // Its job was not known at the takeover.
  if (runs && gang.admissions == 0 && record != nullptr && std::exchange(may_adopt_record_, false))
    return {adoption_of(*record, gang)};
  run_ = {};
  if (has_escaped(*gang.workload)) return {.suspends = true};
  // Without a Gang, the pods of a gang that is held may belong to an owner that cannot be listed.
  if (runs && (job == nullptr || !(job->suspended || job->terminating)) &&
      (record != nullptr || gang.workload->held_by.empty())) {
    if (Directive adoption = adopt(gang); adoption.order) return adoption;
  }
  core::GangOrder report = order_to(What::kReport);
  core::GangFacts& facts = report.facts.emplace(facts_of(mirror_, gang, false));
  facts.held_by = writer_.denial();
  facts.never_preempts = unplaced_pods_ && unplaced_pods_ == hash_of(members);
  if (gang.requeues > 0 && (job == nullptr || !job->suspended) && lacks_pods(gang, facts))
    facts.held_by = kHeldByMissingPods;
  if (facts != gang.facts) return {std::move(report)};
  const bool was_tried =
      gang.reason != core::Reason::kNone && gang.reason != core::Reason::kBackoff &&
      gang.reason != core::Reason::kBehindHead && gang.reason != core::Reason::kGated;
  return !gang.avoid.empty() && !gang.deactivated && was_tried
             ? Directive{order_to(What::kAvoidNothing)}
             : Directive();
}

bool Supervisor::lacks_pods(const core::WorkloadState& gang, const core::GangFacts& facts) const {
  const PodPlaces places(gang);
  std::vector<std::int64_t> pods(gang.workload->gang.pod_sets.size());
  for (const auto& [name, pod] : mirror_.members(gang.workload->uid)) {
    if (pod->terminating) continue;
    if (!makes_all_pods_at_once(*gang.workload)) return false;
    if (const std::size_t p = places.of(*pod).first; p != core::kNoPosition) ++pods[p];
  }
  return !core::meets_minimum(gang.workload->gang, facts, pods);
}

Directive Supervisor::adopt(const core::WorkloadState& gang) {
  Directive out{adoption_of_pods(mirror_, gang, slots_)};
  if (!out.order) return out;
  run_.began = run_.inherited = true;
  run_.progress.size = gang.workload->total_pods();
  return out;
}

Directive Supervisor::admitted(const core::WorkloadState& gang, const std::string& denial,
                               bool recorded) {
  if (!gang.may_start()) return withdrawal(gang, "");
  if (!run_.avoided.empty() && calls_.is_past(run_.avoids_until)) run_.avoided.clear();
  const bool is_whole = slots_.review(gang, *gang.admission, run_.began, run_.avoided);
  count_pods(gang);
  if (Directive out = withdrawal(gang, denial); out.order) return out;
  if (gang.shed) return shedding(gang);
  // Growth never reserves nodes, so a gang that holds nothing is queued again.
  if (census_.slots == 0 && census_.running == 0 && census_.waiting > 0 &&
      gang.admission->pods() == 0 &&
      !core::meets_minimum(gang.workload->gang, slots_.facts(), slots_.result().sound)) {
    Directive out =
        evict_for(EvictionReason::kWithdrawn, "it was scaled up from zero, so it is queued again");
    // With an outdated count of finished pods, it would be admitted without a slot again.
    out.order->facts = facts_of(mirror_, gang, false);
    return out;
  }
  // The planner and the mirror may disagree about a node, which must not become a busy loop.
  constexpr int kMostOpenings = 4;
  std::optional<core::GangOrder> order = revision(gang, is_whole);
  const bool opens = slots_.result().opens, repeats = opens && run_.openings >= kMostOpenings;
  core::GangCondition condition = condition_of(gang, !order || repeats);
  condition.lacks_pods = census_.lacks_pods && recorded && !census_.terminating;
  const GangStep step = step_for(condition);
  if (step == GangStep::kFreeIdleSlots)
    return order ? Directive{std::move(order)} : free_idle_slots(gang);
  if (step != GangStep::kGoOn && step != GangStep::kRecall) return eviction(gang, step, condition);
  if (!opens) run_.openings = 0;
  if (!order) return go_on(gang, step, condition);
  // A slot is given up only when no release to it can arrive any more.
  if (auto pods = pods_to_fence(slots_); !pods.empty()) {
    slots_.reset();
    return {.fence = std::move(pods)};
  }
  if (repeats && !calls_.is_past(run_.next_opening)) return {};
  if (opens)
    run_.next_opening =
        calls_.now() + std::min(10 * kSecond, doubled(10 * kMillisecond, ++run_.openings));
  return {std::move(order)};
}

void Supervisor::count_pods(const core::WorkloadState& gang) {
  const core::SlotReview& review = slots_.result();
  const std::int64_t steady = slots_.steady();
  Census pods{steady + std::ssize(review.slots), sum_of(review.seated), 0, steady, steady, steady};
  for (std::size_t i = 0; i < review.steps.size(); ++i) {
    const Pod& pod = *slots_.pods()[i];
    const bool has_slot = review.slot_of[i] != core::kNoPosition,
               lost_node = pod.bound && mirror_.nodes().find(pod.node) == nullptr;
    pods.terminating = pods.terminating || pod.terminating;
    pods.needs_room = pods.needs_room || lost_node || review.steps[i] == core::PodStep::kAwaitRoom;
    pods.on_deleted_node = pods.on_deleted_node || (lost_node && !pod.terminating);
    if (pod.terminating || lost_node) continue;
    run_.began = run_.began || pod.released();
    pods.waiting += pod.released() ? 0 : 1;
    pods.running += pod.used_node().empty() ? 0 : 1;
    pods.bound += has_slot && pod.bound ? 1 : 0;
    pods.ready += has_slot && pod.ready ? 1 : 0;
    if (pod.released() && !pod.bound && !pod.controller.empty()) pods.unbound.push_back(&pod);
  }
  const bool needs_all = !run_.began && makes_all_pods_at_once(*gang.workload);
  pods.lacks_pods =
      pods.seated < pods.slots &&
      (pods.seated == 0 ||
       (needs_all && !core::meets_minimum(gang.workload->gang, slots_.facts(), review.seated)));
  pods.has_idle_slots =
      makes_all_pods_at_once(*gang.workload) && pods.seated < pods.slots && !pods.terminating;
  for (std::size_t p = 0; pods.ready == pods.seated && p < review.seated.size(); ++p) {
    if (review.seated[p] > 0 && review.seated[p] < review.sound[p]) pods.misses_pods = true;
  }
  core::GangProgress& progress = run_.progress;
  if (progress.size == 0 || !run_.began || pods.bound == pods.slots)
    progress.size = std::max(progress.size, pods.slots);
  if (pods.slots < gang.admission->pods())
    progress.size = std::min(progress.size, pods.slots + finished_in(slots_.facts()));
  progress.ran = progress.ran || gang.started || (pods.bound > 0 && pods.bound == pods.seated);
  if (pods.bound > 0) false_starts_ = 0;
  mark(Wait::kPods, pods.seated);
  mark(Wait::kBinding, 2 * pods.bound + std::ssize(pods.unbound));
  census_ = std::move(pods);
}

void Supervisor::mark(Wait wait, std::int64_t value) {
  const auto [known, is_new] = run_.marks.try_emplace(wait, value);
  if (value > known->second) run_.progress.since(wait) = 0;
  if (run_.progress.since(wait) == 0) known->second = value;
}

Directive Supervisor::withdrawal(const core::WorkloadState& gang, const std::string& denial) {
  const Job* job = mirror_.job(*gang.workload);
  if (job != nullptr && job->suspended && (writer_.outcome().resumed || !job->managed))
    return evict_for(EvictionReason::kWithdrawn, "its job was suspended");
  if (!run_.inherited && !writer_.outcome().sent_resume && has_escaped(*gang.workload)) {
    // The job is suspended here, because a gang that still fits is admitted again without waiting.
    Directive out = give_back("its job was resumed without Tessera's gate");
    out.suspends = true;
    return out;
  }
  if (!gang.managed && census_.waiting == 0)
    return {order_to(What::kRevise)};  // Another scheduler has its pods now.
  if (denial.empty() || census_.running > 0) return {};
  false_starts_ = std::max(false_starts_, 2);
  return give_back(denial);
}

/// The gang does not grow again until one of its pods waits for a slot.
Directive Supervisor::free_idle_slots(const core::WorkloadState& gang) {
  slots_.reset();
  slots_.review(gang, *gang.admission, true, run_.avoided);
  const core::SlotReview& review = slots_.result();
  if (review.changed) return {revision(gang, true)};
  std::vector<core::Slot> kept;
  for (const std::size_t s : review.slot_of) {
    if (s != core::kNoPosition) kept.push_back(review.slots[s]);
  }
  Directive out{order_to(What::kRevise)};
  out.order->admission =
      std::make_shared<core::Admission>(core::with_slots(*gang.admission, std::move(kept)));
  out.order->facts.emplace(gang.facts).held_by = kHeldByMissingPods;
  run_.progress.since(Wait::kPods) = 0;
  return out;
}

/// The scheduler may not know why the gang cannot start, so repeated attempts back off.
Directive Supervisor::give_back(std::string why) {
  constexpr int kMostDoublings = 6;
  Directive out = evict_for(EvictionReason::kWithdrawn, std::move(why));
  if (++false_starts_ > 2)
    out.order->requeue_at = shared_.runtime.wall_time() +
                            doubled(5 * kSecond, std::min(false_starts_ - 3, kMostDoublings));
  return out;
}

std::optional<core::GangOrder> Supervisor::revision(const core::WorkloadState& gang,
                                                    bool is_whole) {
  const core::SlotReview& review = slots_.result();
  const core::Protection protection =
      calls_.is_past(spared_until_) ? slots_.facts().protection : core::Protection::kFull;
  if (!is_whole && protection == gang.facts.protection) return std::nullopt;
  core::GangOrder order = order_to(What::kRevise);
  order.facts.emplace(slots_.facts()).protection = protection;
  if (std::count(review.steps.begin(), review.steps.end(), core::PodStep::kAwaitSlot) == 0 &&
      run_.began && gang.facts.held_by == kHeldByMissingPods)
    order.facts->held_by = gang.facts.held_by;
  const auto held = std::make_shared<core::Admission>(
      review.changed ? core::with_slots(*gang.admission, review.slots) : *gang.admission);
  if (complete_admission(mirror_, gang, *held) || review.changed) {
    order.admission = held;
    if (!review.shed.empty())
      order.shed =
          std::make_shared<core::Admission>(core::with_slots(*gang.admission, review.shed));
    return order;
  }
  order.what = What::kReport;
  return order.facts == gang.facts ? std::nullopt : std::optional(std::move(order));
}

core::GangCondition Supervisor::condition_of(const core::WorkloadState& gang, bool is_final) const {
  const core::Workload& workload = *gang.workload;
  const core::SlotReview& review = slots_.result();
  const NodeRoom& nodes = mirror_.nodes();
  const Job* job = suspendable_job(mirror_, workload);
  core::GangCondition out;
  out.runs = census_.running > 0;
  out.may_run = census_.on_deleted_node;
  out.lacks_slots =
      !core::meets_minimum(workload.gang, slots_.facts(), review.sound) &&
      (!run_.began ||
       sum_of(review.sound) <
           std::min(run_.progress.size, workload.total_pods() - finished_in(slots_.facts())));
  // Finished pods and empty slots can meet the minimum, although no pod that exists has a host.
  const auto hostless =
      std::count(review.steps.begin(), review.steps.end(), core::PodStep::kAwaitHost);
  if (!out.runs && !review.slots.empty() &&
      (sum_of(review.sound) == 0 || (hostless > 0 && hostless == census_.seated)))
    out.lacks_slots = true;
  out.tried_moving = is_final;
  out.has_idle_slots = census_.has_idle_slots && job != nullptr && !job->completions.in_turns &&
                       (census_.seated >= run_.progress.size ||
                        core::meets_minimum(workload.gang, slots_.facts(), review.seated));
  for (const core::Slot& slot : review.slots) {
    if (!slot.wanted) continue;
    const topology::NodeRecord* node = slots_.view().node_of(slot.host);
    out.lost_for_good = out.lost_for_good || node == nullptr || node->unschedulable ||
                        core::drain_taint(*node) != nullptr;
    out.lost_node = out.lost_node || node == nullptr || !node->usable() || !node->taints.empty();
  }
  out.keeps_pods = ingest::control_of(workload).has_stable_pods ||
                   gang.facts.protection == core::Protection::kFull;
  out.most_nodes_unready = nodes.most_are_unready();
  // kube-scheduler binds no pod of a PodGroup until it has the minimum.
  out.has_unbound = !census_.unbound.empty() &&
                    (census_.unbound[0]->native_group.empty() ||
                     census_.running >= std::min(census_.slots, least_pods_of(workload)));
  out.unbound_on_broken_node =
      std::any_of(census_.unbound.begin(), census_.unbound.end(),
                  [&](const Pod* pod) { return !nodes.usable(pod->node); });
  out.can_suspend = job != nullptr;
  out.recall_fails_job = job != nullptr && std::ssize(census_.unbound) > job->spare_failures;
  out.has_added_pods = run_.progress.ran && census_.bound >= run_.progress.size;
  return out;
}

GangStep Supervisor::step_for(const core::GangCondition& condition) {
  const config::Profile& profile = shared_.profile;
  const std::int64_t now = shared_.runtime.wall_time();
  const core::NextStep next =
      core::next_step(condition,
                      {shared_.settings.bind_timeout, profile.replacement_max_wait,
                       profile.replacement_failure == config::ReplacementFailure::kEvict},
                      now, run_.progress);
  // These two states also depend on other gangs and on nodes that the gang does not use.
  const std::int64_t longest = condition.stops         ? kSecond
                               : condition.lacks_slots ? 10 * kSecond
                                                       : 3600 * kSecond;
  if (condition.stops || condition.lacks_slots || next.due != INT64_MAX)
    calls_.wake_at(calls_.now() + std::min(longest, next.due - now));
  return next.step;
}

Directive Supervisor::eviction(const core::WorkloadState& gang, GangStep step,
                               const core::GangCondition& condition) {
  const std::string why = trouble_of(gang, slots_, mirror_.nodes(), true).message;
  if (step == GangStep::kEvict) return evict_for(EvictionReason::kNodeFailures, why);
  if (step == GangStep::kPlaceAnew) {
    Directive out = give_back(why);
    if (condition.lost_node) out.order->reason = EvictionReason::kNodeFailures;
    if (out.order->requeue_at != INT64_MIN && !is_any_broken(slots_))
      unplaced_pods_ = hash_of(mirror_.members(gang.workload->uid));
    for (const core::Slot& slot : slots_.result().slots) {
      if (slot.wanted && slots_.result().opens)
        out.order->avoid.push_back(mirror_.nodes().of_host(slot.host));
    }
    return out;
  }
  Directive out = evict_for(EvictionReason::kBindTimeout, step == GangStep::kBackOff
                                                              ? kHeldByMissingPods
                                                              : unbound_text(*census_.unbound[0]));
  out.order->requeue_at =
      shared_.runtime.wall_time() + doubled(shared_.settings.bind_timeout, gang.requeues);
  out.order->avoid = nodes_of(census_.unbound);
  return out;
}

Directive Supervisor::go_on(const core::WorkloadState& gang, GangStep step,
                            const core::GangCondition& condition) {
  if (shared_.waits_for_ready && !gang.started && counts_as_ready(gang))
    return {order_to(What::kStarted)};
  if (has_run_too_long(gang))
    return {.why = "it has run longer than its " + std::string(kMaxExecTimeLabel),
            .holds = true,
            .deactivates = true};
  Directive out{.holds = true, .fence = pods_to_fence(slots_)};
  out.releases = out.fence.empty() && (condition.runs || !census_.lacks_pods);
  if (step != GangStep::kRecall) return out;
  out.evict = census_.unbound;
  if (condition.unbound_on_broken_node) {
    std::erase_if(out.evict, [&](const Pod* pod) { return mirror_.nodes().usable(pod->node); });
  } else {
    run_.avoided = nodes_of(out.evict);
    run_.avoids_until = calls_.now() + shared_.settings.bind_timeout;
  }
  return out;
}

/// The scheduler itself sees when each slot has a ready pod. A pod set without any pod may come
/// later.
bool Supervisor::counts_as_ready(const core::WorkloadState& gang) const {
  if (gang.admission->pods() == 0) return true;
  if (shared_.settings.pods_ready_scope != "All" && !ingest::is_batch_job(*gang.workload))
    return census_.bound > 0;
  const Job* job = mirror_.job(*gang.workload);
  if (job != nullptr && makes_all_pods_at_once(*gang.workload))
    return job->completions.in_turns && census_.ready + job->completions.succeeded >= census_.slots;
  std::int64_t expected = 0;
  for (std::size_t p = 0; p < gang.admission->pod_sets.size(); ++p)
    expected += slots_.result().seated[p] > 0 ? gang.admission->pod_sets[p].count : 0;
  return expected > 0 && census_.ready >= expected;
}

bool Supervisor::has_run_too_long(const core::WorkloadState& gang) {
  if (!gang.overdue && shared_.settings.max_exec_time != "Always") return false;
  const std::int64_t limit =
      core::smaller_limit(gang.facts.max_exec_time, labeled_limit(mirror_, *gang.workload));
  return limit > 0 &&
         calls_.is_past(calls_.now() + (gang.since + limit - shared_.runtime.wall_time()));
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
  core::GangCondition condition{.can_suspend = job != nullptr};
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
  if (condition.stop_is_requested && !writer_.outcome().stop_refusal.empty())
    protection = core::Protection::kFull;
  if (std::none_of(pods.begin(), pods.end(), [](const Pod* pod) { return pod->runs(); }))
    protection = core::Protection::kNone;
  return protection != gang.facts.protection ? Directive{std::move(report)}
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

/// The gang keeps the slots of these pods until they are gone or overdue.
Directive Supervisor::stop(const core::WorkloadState& gang, std::vector<const Pod*> pods,
                           core::GangCondition condition) {
  constexpr std::int64_t kUsualStop = 5 * kSecond;
  const auto running =
      std::count_if(pods.begin(), pods.end(), [](const Pod* pod) { return pod->runs(); });
  condition.stops = running > 0;
  condition.stop_is_blocked = !writer_.outcome().stop_refusal.empty();
  if (!condition.stop_is_blocked) mark(Wait::kStop, -running);
  const GangStep step = step_for(condition);
  if (step == GangStep::kCancel) {
    Directive out{order_to(What::kCancel)};
    if (condition.stop_is_blocked)
      spared_until_ =
          calls_.now() + doubled(4 * shared_.settings.bind_timeout, blocked_evictions_++);
    out.order->facts = gang.facts;
    if (condition.stop_is_blocked) out.order->facts->protection = core::Protection::kFull;
    return out;
  }
  if (gang.stopped) return {.holds = true};
  if (pods.empty()) {
    Directive out{.order = order_to(What::kStopped), .holds = true};
    // The gang is queued at once, and must not preempt for pods that finished during its eviction.
    if (gang.evicting)
      out.order->facts.emplace(gang.facts).finished = facts_of(mirror_, gang, false).finished;
    return out;
  }
  // The empty slots are kept while the eviction may still be cancelled.
  const bool is_final = running == 0 || condition.stop_is_requested;
  if (!is_final || run_.stopped_at == 0) run_.stopped_at = is_final ? calls_.now() : 0;
  if (is_final && !gang.shed && calls_.is_past(run_.stopped_at + kUsualStop)) {
    if (std::optional<core::GangOrder> order = keep_used_slots(gang, pods)) {
      run_.stopped_at = calls_.now();
      return {std::move(order)};
    }
  }
  if (step != GangStep::kUseEvictionApi) pods.clear();
  return {
      .holds = true, .suspends = running > 0 && condition.can_suspend, .evict = std::move(pods)};
}

}  // namespace tessera::kubernetes
