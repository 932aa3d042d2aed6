// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/gang_actor.h"

#include <algorithm>

#include "ingest/annotations/annotation_keys.h"
#include "model/delegation.h"
#include "server/kubernetes/acting/gang_messages.h"
#include "server/kubernetes/reading/admission_record.h"
#include "server/objects/gang_orders.h"
#include "server/service/log.h"

namespace tessera::kubernetes {
namespace {

/// A job and its pods arrive one by one. Until then, why the gang waits is not worth a write.
constexpr std::int64_t kSettleTime = 250 * kMillisecond;

/// Returns true if the order frees quota. The slot of a finished rank counts too, because a job
/// that is scaled up could use it again.
bool is_reduction(const core::GangOrder& order, const core::WorkloadState& gang) {
  if (order.what != core::GangOrder::What::kRevise || !order.admission) return false;
  const auto &before = gang.admission->pod_sets, &after = order.admission->pod_sets;
  return !std::equal(
      before.begin(), before.end(), after.begin(), after.end(),
      [](const auto& old, const auto& now) { return !core::exceeds(old.usage, now.usage); });
}

auto addressed_to(const core::WorkloadState& gang, auto order) {
  order.workload = gang.workload->key();
  order.uid = gang.workload->uid;
  order.admissions = gang.admissions;
  return order;
}

}  // namespace

GangActor::GangActor(Leadership& shared, Name name, ActorPtr actor, bool inherited,
                     const NodeOrdersFactory& node_orders)
    : shared_(shared),
      actor_(std::move(actor)),
      calls_(std::make_shared<Calls>(shared.runtime, shared.api, shared.sources, actor_,
                                     [this] { wake(); })),
      confirmation_(shared.lease, shared.mirror, *calls_),
      record_(std::move(name), shared, *calls_, confirmation_),
      writer_(shared, *calls_, confirmation_, record_),
      supervisor_(shared, *calls_, writer_, inherited ? record_.current() : nullptr),
      fence_(*calls_, shared.term, inherited),
      announced_(inherited),
      changed_at_(calls_->now()) {
  if (record_.current() != nullptr) notices_.assume(*record_.current());
  if (node_orders) {
    provisioner_ = node_orders(
        {shared, *calls_, confirmation_, record_, std::bind_front(&GangActor::announce, this)});
  }
}

GangActor::~GangActor() { shared_.blocked.erase(record_.name().key()); }

void GangActor::set_gang(live::GangPtr gang) {
  if ((gang ? gang->workload->uid : "") != (gang_ ? gang_->workload->uid : "")) {
    changed_at_ = calls_->now();
    active_.reset();
    had_job_ = false;
  }
  const std::int64_t admitted_at = gang && gang->admission ? gang->since : INT64_MIN;
  const bool is_other = admitted_at != start_.admitted_at;
  if (is_other && start_.admitted_at != INT64_MIN) {
    supervisor_.end_admission();
    announced_ = false;
  }
  if (is_other) start_ = {admitted_at};
  if (gang && gang->admission && !gang->evicting && (is_other || gang_->evicting)) {
    writer_.forget_outcome();
    record_.forget_refusal();
    why_evicted_.clear();
  }
  had_gang_ = had_gang_ || gang;
  gang_ = std::move(gang);
  wake(true);
}

void GangActor::note_pod(const Pod& pod) {
  supervisor_.note_pod(pod);
  const bool asks_in_vain = pod.may_be_forced && !shared_.settings.force_delete_stuck_pods && gang_;
  if (asks_in_vain && !std::exchange(has_warned_of_force_, true))
    announce("ManifestWarning",
             "the annotation " + std::string(ingest::annotation::kSafeToForce) +
                 " has no effect, because kubernetes.forceDeleteStuckPods is off, so a pod on a "
                 "dead node stays Terminating",
             true);
  wake();
}

void GangActor::note_node(topology::Symbol host) {
  if (gang_ && gang_->admission && supervisor_.slots().has_host(host)) wake(true);
}

/// Once the release of every pod is sent, one pass after the last response is enough.
bool GangActor::awaits_responses() {
  constexpr std::int64_t kLongestWait = 250 * kMillisecond;
  const Census& pods = supervisor_.census();
  return live::may_run(gang_) && pods.waiting > 0 && pods.running >= pods.slots &&
         calls_->has_urgent() && !calls_->is_past(passed_at_ + kLongestWait);
}

/// The count matters only to a gang that is being stopped, or may have to be.
void GangActor::note_budget_count() {
  if (!gang_ || !gang_->admission) return;
  const bool may_be_stopped =
      has_time_limit(*gang_) || supervisor_.progress().since(core::Wait::kSlots) != 0;
  if (gang_->evicting || gang_->shed || may_be_stopped) wake(true);
}

void GangActor::wake(bool all_pods) {
  idle_ = false;
  if (all_pods) supervisor_.slots().reset();
  if (woken_ || (!all_pods && awaits_responses())) return;
  woken_ = true;
  const std::int64_t rest = rests_until_ - calls_->now();
  actor_->post_after(rest < kMillisecond ? 0 : std::min(rest, kSecond),
                     [this, weak = std::weak_ptr(calls_)] {
                       if (weak.expired()) return;
                       woken_ = false;
                       if (!ordering_) pass();
                       confirmation_.use_up();
                     });
}

/// The actor rests between two passes in proportion to the number of pods that it has looked at.
void GangActor::pass() {
  constexpr std::int64_t kRestPerPod = 20'000;
  shared_.blocked.erase(record_.name().key());
  calls_->sweep();
  const core::GangView& view = supervisor_.slots().view();
  const std::size_t pods = live::may_run(gang_) ? std::max(view.pods.size(), view.slots.size())
                           : gang_              ? members().size()
                                                : 0;
  passed_at_ = calls_->now();
  rests_until_ = passed_at_ + kRestPerPod * static_cast<std::int64_t>(pods);
  reconcile();
  report_idleness();
  if (gang_ && (gang_->promise || gang_->evicting || gang_->shed)) shared_.preemptions->wake();
  // The bindings and starts of released pods come one by one, and nothing waits for their pass.
  constexpr std::int64_t kRestAfterRelease = 100 * kMillisecond;
  const Census& census = supervisor_.census();
  if (live::may_run(gang_) && start_.complete && census.waiting == 0 &&
      census.ready < census.running)
    rests_until_ = std::max(rests_until_, passed_at_ + kRestAfterRelease);
}

/// A gang that is below its minimum does no work even while some of its pods are ready.
void GangActor::report_idleness() {
  const bool holds_nodes = live::may_run(gang_) && !gang_->stored && gang_->admission->pods() > 0 &&
                           !gang_->admission->is_delayed();
  const core::GangProgress& progress = supervisor_.progress();
  const bool is_idle =
      holds_nodes && (supervisor_.census().ready == 0 || progress.since(core::Wait::kSlots) != 0);
  if (std::exchange(holds_idle_nodes_, is_idle) == is_idle) return;
  shared_.metrics.set_idle_gang(record_.name().key(),
                                is_idle ? std::optional<server::Metrics::IdleGang>(
                                              {gang_->cluster_queue, shared_.runtime.wall_time()})
                                        : std::nullopt);
}

void GangActor::reconcile() {
  if (!shared_.lease.is_held()) return calls_->wake_at(calls_->now() + kSecond);
  if (gang_ && gang_->stored) return follow_workload();
  if (reduction_ && gang_ && live::applies_to(reduction_->order, *gang_)) return record_reduction();
  reduction_.reset();
  if (gang_ && shared_.preemptions->is_being_spared(*gang_)) return;
  const GangRecord* old = record_.current();
  if (gang_ && gang_->finished()) {
    // Its pods can outlive it, and none of them may start on a node that it has given back.
    if (!fence_.stop_all(members()) || !end_provisioning()) return;
    if (old == nullptr || old->phase == RecordPhase::kFinished ||
        record({RecordPhase::kFinished}, Lane::kBackground))
      retire();
    return;
  }
  if (!gang_ || (!gang_->managed && !gang_->admission)) return forget();
  had_job_ = had_job_ || shared_.mirror.job(*gang_->workload) != nullptr;
  if (!follow_activity()) return;

  if (!fence_.stop_inherited(members())) return;
  if (!gang_->admission) return wait();
  gang_->evicting ? evict() : run();
}

bool GangActor::record(const GangStatus& status, Lane lane) {
  const bool is_written = record_.write(*gang_, status, lane);
  if (is_written || !record_.refusal().empty()) shared_.preemptions->note_recorded(*gang_);
  return is_written;
}

void GangActor::follow_workload() {
  if (shared_.preemptions->is_being_spared(*gang_)) return;
  if (!kueue_record_)
    kueue_record_ = std::make_unique<KueueRecord>(shared_, *calls_, confirmation_);
  KueueRecord::Outcome outcome = kueue_record_->reconcile(*gang_);
  if (outcome.needs_room) shared_.blocked.emplace(record_.name().key(), this);
  if (outcome.order) send(addressed_to(*gang_, *std::move(outcome.order)));
  if (outcome.is_idle) retire();
}

void GangActor::forget() {
  constexpr std::int64_t kPause = 2 * kSecond;
  const GangRecord* old = record_.current();
  if (old == nullptr) return calls_->idle() ? retire() : void();
  // Its job may be of a kind that cannot be listed now. If the job is gone, the garbage collector
  // deletes the record, and is usually first anyway.
  const bool is_void = had_gang_ || old->owner.kind.empty() || old->owner.kind == "Pod" ||
                       shared_.mirror.job(record_.name().namespace_name, old->owner) != nullptr;
  if (!is_void || !calls_->is_past(changed_at_ + kPause) || !end_provisioning()) return;
  // A new leader learns from the record which queue its pods are charged to.
  for (const auto& [name, pod] : shared_.mirror.released(record_.name()).live) {
    if (!pod->abandoned && !shared_.is_recorded(pod->gang))
      return calls_->wake_at(calls_->now() + kPause);
  }
  record_.remove();
}

/// Keeps spec.active and the scheduler in step. False: they are not yet.
bool GangActor::follow_activity() {
  const GangRecord* old = record_.current();
  const bool wanted = record_.is_active(*gang_->workload);
  if (wanted != gang_->deactivated) return active_ = wanted, true;
  if (wanted && active_ == true && old != nullptr) {
    // The scheduler has given up on a gang whose pods were late too often.
    record_.deactivate(*gang_->workload);
  } else {
    if (wanted && provisioner_) provisioner_->forget_failures();
    active_.reset();  // The user may change spec.active again before the order has its effect.
    order({wanted ? core::GangOrder::What::kActivate : core::GangOrder::What::kDeactivate, {}, {}});
  }
  return false;
}

void GangActor::wait() {
  // The record keeps its admission until no release can arrive, so that a new leader fences too.
  if (!fence_.stop_all(members())) return;
  writer_.test_denial(*gang_->workload);
  if (provisioner_) {
    if (auto change = provisioner_->waiting(*gang_)) return order(*std::move(change));
    writer_.set_other_denial(provisioner_->denial());
  }
  carry_out(supervisor_.waiting(*gang_, record_.current()));
  // A pod on a deleted node can be adopted only when that node has registered again.
  if (std::any_of(members().begin(), members().end(), [&](const auto& each) {
        return each.second->runs() && shared_.mirror.nodes().find(each.second->node) == nullptr;
      }))
    shared_.blocked.emplace(record_.name().key(), this);
  // Its victims stop only when its Gang shows the promise.
  const bool awaits_victims = gang_->promise && !gang_->promise->waits_for.empty();
  if (ordering_ || (!awaits_victims && !calls_->is_past(changed_at_ + kSettleTime))) return;
  announced_ = false;
  // The gate keeps these pods from starting.
  const Job* job = suspendable_job(shared_.mirror, *gang_->workload);
  if (job != nullptr && job->managed && job->suspended &&
      needs_its_pods(shared_.mirror, *gang_, shared_.has_lower_priority(*gang_)))
    writer_.resume(*job, *gang_->workload);
  std::optional<GangStatus> status = waiting_status();
  if (!status) return;
  const auto stuck = std::find_if(members().begin(), members().end(), [](const auto& each) {
    return each.second->overdue && each.second->released();
  });
  if (stuck != members().end()) status->add_to_message("; " + overdue_text(*stuck->second));
  status->add_to_message(recovery_clause(*gang_, shared_.profile.protected_gpus));
  if (provisioner_) provisioner_->explain(*gang_, *status);
  record(*status, awaits_victims ? Lane::kUrgent : Lane::kBackground);
  tell(*status);
  notices_.write_conditions(members(), *calls_,
                            provisioner_ && provisioner_->may_order_nodes(*gang_));
}

std::optional<GangStatus> GangActor::waiting_status() {
  const bool backs_off = gang_->reason == core::Reason::kBackoff;
  if (gang_->deactivated || gang_->reason == core::Reason::kInvalid)
    return waiting_reason_.status(*gang_, shared_.summaries, *calls_);
  for (auto each = members().begin(); gang_->runs && each != members().end(); ++each) {
    if (each->second->bypassed())
      return GangStatus::of(RecordPhase::kWaiting, core::Reason::kBypassed,
                            bypassed_text(*gang_->workload, *each->second));
  }
  if (const Pod* pod = dead_pod_of(shared_.mirror, *gang_->workload))
    return GangStatus::of(RecordPhase::kWaiting, core::Reason::kTerminating,
                          "its pod stays Terminating on node " + pod->node +
                              ", which is not ready, and uses no quota");
  if (gang_->runs && record_.current() != nullptr)
    return GangStatus::of(RecordPhase::kWaiting, core::Reason::kGated,
                          "pods of an earlier admission still run");
  if (gang_->runs || gang_->reason == core::Reason::kNone) return std::nullopt;
  if (gang_->facts.awaits_pods)
    return GangStatus::of(RecordPhase::kWaiting, core::Reason::kMinMembers, core::kMissingPods);
  if (!denial().empty() && (backs_off || !gang_->facts.held_by.empty()))
    return GangStatus::of(RecordPhase::kWaiting, core::Reason::kInvalid, denial());
  std::optional<GangStatus> status = waiting_reason_.status(
      *gang_, shared_.summaries, *calls_, anti_affinity_text(shared_.mirror, *gang_->workload));
  if (status && backs_off && !why_evicted_.empty()) status->message += ": " + why_evicted_;
  if (status && gang_->facts.never_preempts && gang_->message.empty() && !backs_off)
    status->add_to_message(supervisor_.why_it_spares_others(*gang_));
  return status;
}

/// Returns true if the gang holds its quota, and waits for the nodes that it orders.
bool GangActor::awaits_nodes() {
  std::optional<NodeOrders::Step> step = provisioner_->admitted(*gang_, supervisor_.began());
  writer_.set_other_denial(provisioner_->denial());
  if (!step) return false;
  Directive withdrawn = supervisor_.withdrawal(*gang_, denial());
  if (withdrawn.order || step->message.empty()) {
    carry_out(std::move(withdrawn.order ? withdrawn : step->directive));
    return true;
  }
  refresh_status(0);
  GangStatus status = start_.status;
  std::tie(status.phase, status.reason, status.message) = std::tuple(
      RecordPhase::kWaiting, reason_name(core::Reason::kAdmissionCheck), std::move(step->message));
  if (!record(status, Lane::kUrgent)) return true;
  tell(status);
  notices_.write_conditions(members(), *calls_);
  step->creates_request ? provisioner_->create_request(*gang_)
                        : carry_out(std::move(step->directive));
  return true;
}

void GangActor::run() {
  why_evicted_.clear();  // The scheduler ignores an order for an admission that has changed.
  if (provisioner_ && awaits_nodes()) return;
  if (!gang_->moves.empty() &&
      std::exchange(announced_moves_, gang_->admissions) != gang_->admissions &&
      supervisor_.began())
    announce("NodeReplaced", moves_note(*gang_, shared_.mirror.nodes()), true);
  Directive directive = supervisor_.admitted(*gang_, denial(), announced_);
  if (!gang_->may_start() && !directive.order) {
    const auto status =
        GangStatus::of(RecordPhase::kWaiting, core::Reason::kAdmissionCheck,
                       "its queue has admission checks, which only Kueue runs: submit the job "
                       "through Kueue, and delegate the queue with the mark " +
                           std::string(core::kDelegationMark) +
                           "; Tessera itself serves one provisioning check if "
                           "kubernetes.provisioning.enabled is set");
    record(status, Lane::kBackground);
    return tell(status);
  }
  if (!directive.holds) return carry_out(std::move(directive));
  writer_.withdraw_nominations(supervisor_.slots());
  const Census& pods = supervisor_.census();
  if (pods.needs_room) shared_.blocked.emplace(record_.name().key(), this);
  if (writer_.outcome().sent_release && pods.waiting == 0 && pods.running >= pods.slots &&
      !std::exchange(start_.complete, true))
    shared_.metrics.time_release(shared_.runtime.wall_time() - gang_->since);
  if (!start_.marked_groups && pods.bound > 0 && pods.bound >= pods.slots)
    start_.marked_groups = writer_.mark_groups_scheduled(members());
  refresh_status(pods.ready);
  describe_trouble();
  const bool can_wait =
      (start_.recorded || announced_) && pods.waiting == 0 && pods.running > 0 && !gang_->shed;
  if (!record(start_.status, can_wait ? Lane::kBackground : Lane::kUrgent)) return;
  if (!std::exchange(start_.recorded, true)) calls_->wake_at(calls_->now() + kSecond);
  if (!std::exchange(announced_, true))
    announce("Admitted", admitted_note(record_.name(), *gang_->admission, start_.status.racks),
             false);
  const Job* job = shared_.mirror.job(*gang_->workload);
  // The scheduler is about to free the quota of a deleted job, even if its pods are orphaned.
  const bool is_deleted = job == nullptr && had_job_ && !gang_->of_pods;
  if (is_deleted ||
      (job != nullptr && (job->terminating || !writer_.resume(*job, *gang_->workload))))
    directive.releases = false;
  carry_out(std::move(directive));
}

void GangActor::show_admission(const core::WorkloadState& gang, GangStatus& status) const {
  const NodeRoom& nodes = shared_.mirror.nodes();
  status.admission = std::make_shared<std::string>(admission_text(gang, nodes));
  status.racks = shared_.mirror.queues().racks_of(*gang.admission, nodes.by_host());
}

/// The progress of a gang changes with each pod, so it is written at a rate that falls with the
/// size of the Gang.
void GangActor::refresh_status(std::int64_t ready) {
  GangStatus& status = start_.status;
  const bool is_new = std::exchange(start_.shown, gang_->admission) != gang_->admission;
  if (is_new) show_admission(*gang_, status);
  auto shown = std::tie(status.ready, status.progress, status.started);
  const auto actual = std::tie(ready, supervisor_.progress(), gang_->started);
  if (shown != actual && !is_new) {
    if (start_.outdated_since == 0) start_.outdated_since = calls_->now();
    if (!calls_->is_past(start_.outdated_since + 2 * kSecond +
                         gang_->admission->pods() * 3 * kMillisecond))
      return;
  }
  shown = actual;
  start_.outdated_since = 0;
}

void GangActor::describe_trouble() {
  constexpr std::int64_t kPatience = 10 * kSecond;
  const auto present_trouble = [this](bool has_lasted) {
    return gang_->shed
               ? shedding_trouble(*gang_, is_victim(*gang_))
               : trouble_of(*gang_, supervisor_.slots(), shared_.mirror.nodes(), has_lasted);
  };
  Trouble trouble = present_trouble(true);
  const Census& pods = supervisor_.census();
  if (!trouble.exists() && start_.recorded &&
      (pods.lacks_pods || pods.has_idle_slots || pods.misses_pods))
    trouble = {core::Reason::kMinMembers,
               std::string("its nodes are booked, but ") + core::kMissingPods};
  if (const Job* job = pods.lacks_pods ? shared_.mirror.job(*gang_->workload) : nullptr) {
    if (const std::string old = shared_.mirror.old_pod_of(*job); !old.empty())
      trouble = {core::Reason::kTerminating,
                 "the job is resumed when its old pod " + old + " is gone"};
  }
  // A large gang that is starting always has some pod that is not bound yet.
  const std::int64_t advance = pods.bound;
  if (!trouble.exists() ||
      (std::exchange(start_.bound, advance) < advance && trouble.reason != core::Reason::kPartial))
    start_.delayed_since = 0;
  if (trouble.exists() && start_.delayed_since == 0) start_.delayed_since = calls_->now();
  if (trouble.exists() && calls_->now() < start_.delayed_since + kPatience) {
    calls_->wake_at(start_.delayed_since + kPatience);
    trouble = present_trouble(false);
  } else if (trouble.exists()) {
    notices_.write_growth_conditions(supervisor_.slots(), growth_trouble(*gang_), *calls_);
  }
  if (!writer_.denial().empty() && pods.waiting > 0) {
    if (!gang_->shed) trouble = {};  // The reason for which pods are stopped comes first.
    trouble.add(core::Reason::kInvalid, writer_.denial());
  }
  const std::vector<Pod*>& seen = supervisor_.slots().pods();
  if (const auto pod = std::find_if(seen.begin(), seen.end(), std::mem_fn(&Pod::bypassed));
      pod != seen.end())
    trouble.add(core::Reason::kBypassed, bypassed_text(*gang_->workload, **pod));
  GangStatus& status = start_.status;
  std::tie(status.phase, status.message) = std::tuple(RecordPhase::kAdmitted, trouble.message);
  status.reason = trouble.exists() ? core::reason_name(trouble.reason) : "";
  tell(record_.refusal().empty()
           ? status
           : GangStatus::of(RecordPhase::kAdmitted, core::Reason::kInvalid, record_.refusal()));
}

void GangActor::evict() {
  const bool is_fenced = fence_.stop_all(members());
  Directive directive = is_fenced ? supervisor_.evicting(*gang_) : Directive{.holds = true};
  if (!directive.holds) return carry_out(std::move(directive));
  const core::EvictionReason reason = gang_->eviction.value_or(core::EvictionReason::kWithdrawn);
  refresh_status(std::count_if(members().begin(), members().end(), [](const auto& each) {
    return each.second->runs() && each.second->ready;
  }));
  GangStatus status = start_.status;
  if (reason == core::EvictionReason::kPreempted) why_evicted_.clear();
  if (reason == core::EvictionReason::kPodsReadyTimeout && why_evicted_.empty())
    why_evicted_ =
        eviction_meaning(*gang_, reason) + (status.message.empty() ? "" : "; " + status.message);
  status.phase = RecordPhase::kEvicting;
  status.reason = core::eviction_name(reason);
  status.message = why_evicted_.empty() ? eviction_meaning(*gang_, reason) : why_evicted_;
  const bool has_no_pods = directive.order.has_value(),
             refused = !record_.refusal().empty() && has_no_pods;
  tell(refused ? GangStatus::of(RecordPhase::kWaiting, core::Reason::kInvalid, record_.refusal())
               : status);
  if (!writer_.outcome().stop_refusal.empty())
    status.message += "; " + writer_.outcome().stop_refusal;
  // Nothing can start without a record, so a gang without one needs none to be withdrawn.
  const bool is_recorded =
      refused || (record_.stays_absent(*gang_) && has_no_pods) || record(status, Lane::kUrgent);
  const bool frees_quota = has_no_pods && directive.order->what == core::GangOrder::What::kStopped;
  if (is_recorded && (!frees_quota || end_provisioning())) carry_out(std::move(directive));
}

void GangActor::carry_out(Directive directive) {
  if (!directive.why.empty()) why_evicted_ = std::move(directive.why);
  for (const std::string& node : directive.protect) {
    shared_.mirror.yielding().protect(node, shared_.settings.bind_timeout);
    writer_.forget_clearing(node);
    wake(true);
  }
  if (directive.suspends) writer_.suspend(*shared_.mirror.job(*gang_->workload));
  if (directive.order) return order(*std::move(directive.order));
  if (directive.cancels)
    return shared_.preemptions->spare(*gang_, !writer_.outcome().stop_refusal.empty());
  if (directive.deactivates) record_.deactivate(*gang_->workload);
  for (const Pod* pod : directive.fence) fence_.stop(*pod);
  for (const Pod* pod : directive.evict) writer_.evict(*pod);
  for (const Pod* pod : directive.remove) writer_.delete_pod(*pod);
  if (directive.releases)
    writer_.release(supervisor_.slots(), *gang_->admission, supervisor_.census().running == 0);
}

void GangActor::order(core::GangOrder order) {
  using enum core::GangOrder::What;
  order = addressed_to(*gang_, std::move(order));
  if (order.what != kAdopt) order.evicting = gang_->evicting;
  if (order.what == kEvict)
    server::write_log(server::LogLevel::kDebug,
                      "gang " + record_.name().key() + " is evicted: " + why_evicted_);
  if (is_reduction(order, *gang_)) return begin_reduction(std::move(order));
  send(std::move(order));
}

StopState GangActor::stop_state() const {
  if (!gang_->stored) return supervisor_.stopper().state(*gang_);
  const KueueWorkload* workload = shared_.mirror.workloads().find(gang_->workload->key());
  return workload != nullptr && workload->holds && !workload->evicted ? StopState::kPending
                                                                      : StopState::kOver;
}

std::optional<core::Order> GangActor::cancel_eviction() {
  if (gang_->stored) {
    return (kueue_record_ ? kueue_record_->cancellation(*gang_) : std::nullopt)
        .transform([&](const core::TakeBack& order) { return addressed_to(*gang_, order); });
  }
  core::GangOrder order = addressed_to(*gang_, supervisor_.stopper().cancellation(*gang_));
  order.evicting = gang_->evicting;
  const std::string& refusal = writer_.outcome().stop_refusal;
  announce("EvictionCancelled",
           "the gang keeps its nodes: " +
               (refusal.empty() ? "its pods need not stop any more" : refusal),
           false);
  writer_.forget_outcome();
  return order;
}

core::GangOrder GangActor::give_up_preemption(const core::AbortCause& cause) {
  if (cause.is_lasting) {
    const std::string& refusal = record_.refusal();
    announce("PreemptionAborted",
             "its victims keep running, because " +
                 (refusal.empty() ? std::string(cause.sentence) : refusal),
             true);
  }
  return addressed_to(*gang_, supervisor_.give_up_preemption(*gang_, cause));
}

/// A new leader trusts every slot that a Gang lists. The Gang must therefore give a slot up before
/// the scheduler can pass its quota to another gang.
void GangActor::begin_reduction(core::GangOrder order) {
  core::WorkloadState after = *gang_;
  live::follow_order(order, after, shared_.runtime.wall_time());
  GangStatus status{.phase = after.evicting ? RecordPhase::kEvicting : RecordPhase::kAdmitted,
                    .ready = after.evicting ? start_.status.ready : supervisor_.census().ready,
                    .progress = supervisor_.progress(),
                    .started = after.started};
  if (const GangRecord* old = record_.current(); old != nullptr && old->phase == status.phase)
    std::tie(status.reason, status.message) = std::tie(old->reason, old->message);
  if (after.evicting && after.eviction) status.reason = core::eviction_name(*after.eviction);
  show_admission(after, status);
  reduction_ =
      std::make_unique<Reduction>(Reduction{std::move(order), std::move(after), std::move(status)});
  record_reduction();
}

/// A gang without a running pod gives its nodes back even if its Gang cannot be written.
void GangActor::record_reduction() {
  if (!record_.refusal().empty())
    tell(GangStatus::of(reduction_->status.phase, core::Reason::kInvalid, record_.refusal()));
  const GangRecord* old = record_.current();
  const bool gives_up = !record_.refusal().empty() &&
                        std::none_of(members().begin(), members().end(),
                                     [](const auto& each) { return each.second->runs(); });
  if (old == nullptr || !old->has_admission || gives_up ||
      record_.write(reduction_->gang, reduction_->status, Lane::kUrgent))
    send(std::move(std::exchange(reduction_, nullptr)->order));
}

void GangActor::send(core::Order order) {
  ordering_ = true;
  shared_.feed.order({std::move(order)}, std::nullopt, calls_->in_actor([this] {
    ordering_ = false;
    wake(true);
  }));
}

void GangActor::announce(std::string reason, std::string note, bool warning) {
  if (!gang_) return;
  const std::vector<core::Origin> owners = record_.owners(*gang_->workload);
  if (owners.empty()) return;
  notices_.announce(
      {record_.name().namespace_name, owners.front(), std::move(reason), std::move(note), warning},
      *calls_);
}

void GangActor::tell(const GangStatus& status) {
  const std::vector<core::Origin> all = record_.owners(*gang_->workload);
  if (!all.empty()) notices_.tell(status, {record_.name().namespace_name, all.front()}, *calls_);
}

}  // namespace tessera::kubernetes
