// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/gang_actor.h"

#include <algorithm>
#include <utility>

#include "ingest/workloads/workload_admission.h"
#include "output/text/pod_names.h"
#include "output/text/preemption_text.h"
#include "server/api/item.h"
#include "server/objects/gang_update.h"
#include "server/service/log.h"
#include "topology/text/wording.h"

namespace tessera::kubernetes {
namespace {

using core::EvictionReason;
using What = core::GangOrder::What;

/// A job and its pods arrive one by one. Until then, why the gang waits is not worth a write.
constexpr std::int64_t kSettleTime = 250 * kMillisecond;
constexpr const char* kJobPurpose = "job";

std::string eviction_meaning(const core::WorkloadState& gang, EvictionReason reason) {
  switch (reason) {
    case EvictionReason::kPreempted:
      return gang.preempted ? output::evicted_text(gang.preempted->workload, gang.preempted->reason)
                            : "evicted for another gang";
    case EvictionReason::kDeactivated:
      return "the gang is not active";
    case EvictionReason::kPodsReadyTimeout:
      return "its pods were not ready in time";
    case EvictionReason::kNodeFailures:
      return "one of its nodes is lost and cannot be replaced";
    case EvictionReason::kClusterQueueStopped:
    case EvictionReason::kLocalQueueStopped:
      return "its queue is drained";
    default:
      return "its admission cannot be carried out";
  }
}

std::vector<topology::Toleration> flavor_tolerations(const core::Inventory& definitions,
                                                     const core::PodSetAssignment& pod_set) {
  std::vector<topology::Toleration> all;
  for (const core::FlavorRecord& flavor : definitions.flavors) {
    if (std::any_of(pod_set.flavors.begin(), pod_set.flavors.end(),
                    [&](const auto& each) { return each.flavor.view() == flavor.name; }))
      all.insert(all.end(), flavor.tolerations.begin(), flavor.tolerations.end());
  }
  return all;
}

std::string admitted_note(const Name& gang, const core::Admission& admission, std::int64_t racks) {
  return "gang " + gang.name + " is admitted with " + counted(admission.pods(), "pod", "pods") +
         (racks > 0 ? " on " + counted(racks, "rack", "racks") : "") +
         (admission.cluster_queue.empty() ? "" : " in queue " + admission.cluster_queue);
}

}  // namespace

GangActor::GangActor(Leadership& shared, Name name, ActorPtr actor, bool inherited)
    : shared_(shared),
      actor_(std::move(actor)),
      calls_(std::make_shared<Calls>(shared.runtime, shared.api, shared.sources, actor_,
                                     [this] { wake(); })),
      confirmation_(shared.lease, shared.mirror, *calls_),
      record_(std::move(name), shared.term, shared.mirror, *calls_, confirmation_),
      fence_(*calls_, shared.term, inherited),
      changed_at_(calls_->now()) {
  if (record_.current() != nullptr) notices_.assume(*record_.current());
}

GangActor::~GangActor() { shared_.blocked.erase(record_.name().key()); }

void GangActor::set_gang(live::GangPtr gang) {
  if ((gang ? gang->workload->uid : "") != (gang_ ? gang_->workload->uid : "")) {
    changed_at_ = calls_->now();
    active_.reset();
  }
  if (!gang || !gang->admission || gang->since != start_.admitted_at) {
    start_ = {gang && gang->admission ? gang->since : INT64_MIN};
    why_evicted_.clear();
    trouble_.clear();
    if (gang && gang->admission) record_.forget_refusal();
  }
  had_gang_ = had_gang_ || gang;
  gang_ = std::move(gang);
  wake();
}

void GangActor::check_nodes() {
  start_.nodes_checked = false;
  if (start_.booking) wake();
}

/// A pass looks at all pods, so the actor of a large gang rests between two.
void GangActor::wake() {
  constexpr std::int64_t kRestFactor = 20;
  idle_ = false;
  if (std::exchange(woken_, true)) return;
  const std::int64_t rest = rests_until_ - calls_->now();
  actor_->post_after(
      rest < kMillisecond ? 0 : std::min(rest, kSecond), [this, weak = std::weak_ptr(calls_)] {
        if (weak.expired()) return;
        woken_ = false;
        const std::int64_t pods = gang_ ? std::ssize(members()) : 0;
        rests_until_ = calls_->now() + kRestFactor * pods * 1000;  // a pod takes about 1 us
        shared_.blocked.erase(record_.name().key());
        calls_->sweep();
        if (!ordering_) reconcile();
        confirmation_.use_up();
      });
}

GangActor::Census GangActor::census() const {
  Census out;
  for (const auto& [name, pod] : members()) {
    out.released += pod->released() ? 1 : 0;
    if (pod->terminating) continue;
    ++(pod->released() ? out.running : out.waiting);
    out.on_nodes += shared_.mirror.nodes().exists(pod->used_node()) ? 1 : 0;
    if (!pod->other_gates.empty() || !pod->refusal.empty()) out.held = pod;
  }
  return out;
}

void GangActor::reconcile() {
  if (!shared_.lease.is_held()) return calls_->wake_at(calls_->now() + kSecond);
  const GangRecord* old = record_.current();
  if (gang_ && gang_->finished()) {
    if (old == nullptr || old->phase == "Finished" || record({"Finished"}, Lane::kBackground))
      retire();
    return;
  }
  if (!gang_ || (!gang_->managed && !gang_->admission)) return forget();
  if (!follow_activity()) return;
  const Census pods = census();
  if (gang_->admissions == 0 && pods.released > 0 && fence_.inherited() &&
      !std::exchange(adopted_late_, true) && old != nullptr)
    return order(What::kAdopt, adoption_of(*old, *gang_));  // its job was not known at the takeover
  if (!gang_->admission) return pods.running > 0 ? stop_strays(pods) : wait(pods);
  follow_admission();
  gang_->evicting ? evict(pods) : start(pods);
}

void GangActor::forget() {
  const GangRecord* old = record_.current();
  if (old == nullptr) return calls_->idle() ? retire() : void();
  // Its job may be of a kind that cannot be listed now. If the job is gone, the garbage collector
  // deletes the record, and is usually first anyway.
  const bool is_void = had_gang_ || old->owner.kind == "Pod" ||
                       shared_.mirror.job(record_.name().namespace_name, old->owner) != nullptr;
  if (is_void && calls_->is_past(changed_at_ + 2 * kSecond)) record_.remove();
}

/// Keeps spec.active and the scheduler in step. False: they are not yet.
bool GangActor::follow_activity() {
  const GangRecord* old = record_.current();
  const bool wanted = old == nullptr || old->active;
  if (wanted != gang_->deactivated) return active_ = wanted, true;
  if (wanted && active_ == true && old != nullptr) {
    // The scheduler has given up on a gang whose pods were late too often.
    record_.deactivate(*gang_->workload);
  } else {
    active_.reset();  // The user may change spec.active again before the order has its effect.
    order(wanted ? What::kActivate : What::kDeactivate);
  }
  return false;
}

void GangActor::wait(const Census& pods) {
  // The record keeps its admission until no release can arrive, so that a new leader fences too.
  if (!fence_.stop_all(members())) return;
  if (!gang_->deactivated && (gang_->runs || gang_->reason == core::Reason::kNone)) {
    if (record_.current() != nullptr && calls_->is_past(changed_at_ + kSettleTime) &&
        pods.released > 0)
      record({"Waiting", "Gated", "pods of an earlier admission are terminating"},
             Lane::kBackground);
    return;
  }
  if (!gang_->avoid.empty() && !gang_->deactivated && gang_->reason != core::Reason::kBackoff &&
      gang_->reason != core::Reason::kBehindHead)
    return order(What::kAvoidNothing);
  if (!calls_->is_past(changed_at_ + kSettleTime)) return;
  const std::optional<GangStatus> status =
      gang_->reason == core::Reason::kBackoff && !record_.refusal().empty()
          ? GangStatus{"Waiting", "Invalid", record_.refusal()}
          : waiting_reason_.status(*gang_, shared_.summaries, *calls_);
  if (!status) return;
  record(*status, Lane::kBackground);
  tell(*status);
  notices_.write_conditions(members(), *calls_);
}

/// Pods run without an admission, because the job now asks for something else or its record was
/// lost. The gang can be placed only as a whole.
void GangActor::stop_strays(const Census& pods) {
  const GangRecord* old = record_.current();
  const Job* job = shared_.mirror.job(*gang_->workload);
  const bool requeues = job != nullptr && job->suspendable && old != nullptr &&
                        (old->has_admission || old->phase == "Evicting");
  if (!fence_.stop_all(members())) return;
  // The pods may belong to the admitted gang of an owner that cannot be listed.
  if (old == nullptr && !gang_->workload->held_by.empty()) return;
  if (pods.waiting == 0 && !requeues && !gang_->deactivated) {
    if (old != nullptr)
      record({"Waiting", "Gated", "its pods run without an admission"}, Lane::kBackground);
    return;
  }
  const GangStatus status{"Evicting", "Withdrawn",
                          "its pods run without an admission, so it starts again as a whole"};
  tell(status);
  if (record(status, Lane::kUrgent)) stop_pods();
}

void GangActor::follow_admission() {
  if (start_.booking && start_.booking->admission() == gang_->admission) return;
  const Booking& booking =
      start_.booking.emplace(gang_->workload, gang_->admission, shared_.mirror.nodes());
  start_.status = {"Admitted", "", "",
                   admission_text(*gang_->admission, gang_->since, booking.nodes()),
                   racks_of(*gang_->admission)};
  start_.nodes_checked = false;
  const GangRecord* old = record_.current();
  if (start_.status.racks == 0 && old != nullptr) start_.status.racks = old->racks;
  if (!gang_->moves.empty()) announce_moves();
}

void GangActor::announce(std::string reason, std::string note, bool warning) {
  const std::vector<core::Origin> owners = record_.owners(*gang_->workload);
  if (owners.empty()) return;
  notices_.announce(
      {record_.name().namespace_name, owners.front(), std::move(reason), std::move(note), warning},
      *calls_);
}

void GangActor::announce_moves() {
  constexpr std::size_t kLongestNote = 800;  // the API server takes 1 kB
  const core::Workload& workload = *gang_->workload;
  std::string note;
  const NodeRoom& room = shared_.mirror.nodes();
  std::int64_t untold = 0;
  for (const core::Move& move : gang_->moves) {
    const solver::PodSet* pods = ingest::find_pod_set(workload, move.pod_set);
    std::int64_t told = 0;
    for (; pods != nullptr && told < move.pods; ++told) {
      const auto p = static_cast<std::size_t>(pods - workload.gang.pod_sets.data());
      const std::string text = "pod " + output::pod_name(workload, p, move.rank + told) +
                               " moves from " + room.of_host(move.from.str()) + " to " +
                               room.of_host(move.to.str());
      if (note.size() + text.size() > kLongestNote) break;
      note += (note.empty() ? "" : "; ") + text;
    }
    untold += move.pods - told;
  }
  if (untold > 0) note += "; " + counted(untold, "more pod moves", "more pods move");
  announce("NodeReplaced", std::move(note), true);
}

/// True if the scheduler will take the gang's pods off that node as soon as none runs there.
bool GangActor::is_broken(const std::string& node) const {
  return std::any_of(gang_->broken.begin(), gang_->broken.end(), [&](const core::BrokenHost& each) {
    return (each.lost || each.cause != core::BrokenHost::Cause::kTimedTaint) &&
           shared_.mirror.nodes().of_host(each.host.str()) == node;
  });
}

/// A pod that is released to a node can go to no other, so it must end if it cannot be bound there.
void GangActor::recall_pods() {
  for (const auto& [name, pod] : members()) {
    if (pod->released() && !pod->bound && !pod->terminating &&
        (is_broken(pod->node) || !shared_.mirror.nodes().exists(pod->node)) &&
        calls_->may_send(pod->uid) && confirmation_.covers(pod->seen))
      calls_->send(pod->uid, {evict_request(*pod), &pod_resource(), pod->name, true});
  }
}

/// Ends the pods that a preemptor has taken from the gang.
void GangActor::shed_pods() {
  const std::vector<Pod*> placeless = start_.booking->seat(members()).placeless;
  bool gone = placeless.empty();
  for (const Pod* pod : placeless) {
    if (!pod->terminating && calls_->may_send(pod->uid) &&
        confirmation_.covers(std::max(record_.current()->seen, pod->seen)))
      calls_->send(pod->uid, {evict_request(*pod), &pod_resource(), pod->name, true});
  }
  for (const auto& [name, pod] : members()) {
    if (pod->released() || pod->claim.empty()) continue;
    fence_.stop(*pod);  // its release may be to a place that the gang has lost
    gone = false;
  }
  if (gone && !gang_->stopped) order(What::kStopped);
}

void GangActor::evict(const Census& pods) {
  const EvictionReason reason = gang_->eviction.value_or(EvictionReason::kWithdrawn);
  GangStatus status = start_.status;
  status.phase = "Evicting";
  status.reason = core::eviction_name(reason);
  status.message = why_evicted_.empty() ? eviction_meaning(*gang_, reason) : why_evicted_;
  const bool refused = !record_.refusal().empty() && pods.released == 0;
  if (!refused) tell(status);
  status.message += trouble_;
  // Nothing can start without a record, so a gang without one needs none to be withdrawn.
  const bool recorded = refused || (record_.current() == nullptr && pods.released == 0) ||
                        record(status, Lane::kUrgent);
  if (!recorded || !fence_.stop_all(members())) return;
  if (pods.released > 0) return stop_pods();
  if (!gang_->stopped) order(What::kStopped);
}

/// Suspending a job counts no failure, whereas evicting its pods does.
void GangActor::stop_pods() {
  const GangRecord& old = *record_.current();
  const Job* job = shared_.mirror.job(*gang_->workload);
  const auto note_trouble = [this](const Answer& answer) {
    if (answer.code / 100 == 4 && answer.code != 404 && answer.code != 409)
      trouble_ = "; " + answer.message;
  };
  if (job != nullptr && job->suspendable && gang_->workload->origin.replica.empty()) {
    if (!job->suspended && calls_->may_send(kJobPurpose) &&
        confirmation_.covers(std::max(old.seen, job->seen)))
      calls_->send(kJobPurpose,
                   {suspend_request(*job), &job->resource, job->name, false, note_trouble});
    return;
  }
  for (const auto& [name, pod] : members()) {
    if (pod->released() && !pod->terminating && calls_->may_send(pod->uid) &&
        confirmation_.covers(std::max(old.seen, pod->seen)))
      calls_->send(pod->uid, {evict_request(*pod), &pod_resource(), pod->name, true, note_trouble});
  }
}

void GangActor::start(const Census& pods) {
  start_.began = start_.began || pods.released > 0;
  if (!record_.refusal().empty() && !start_.began) return give_way();
  if (withdraw(pods)) return;
  if (!gang_->may_start()) {
    const GangStatus status{"Waiting", "AdmissionCheck",
                            "its queue has admission checks, which need Kueue"};
    record(status, Lane::kBackground);
    return tell(status);
  }
  const Job* job = shared_.mirror.job(*gang_->workload);
  // The pods of other kinds may come only after the first ones run.
  const std::int64_t needed = job == nullptr || !job->resource.is("batch", "Job") || start_.began
                                  ? 0
                                  : std::min(start_.booking->places(), job->pods_left);
  const bool lacks_pods = pods.waiting < needed;
  note_delay(lacks_pods && start_.recorded,
             job == nullptr || !job->resource.is("batch", "Job")
                 ? pods.waiting + pods.running - start_.booking->places()
             : gang_->workload->elastic ? gang_->workload->total_pods() - gang_->admission->pods()
                                        : 0);
  const Lane lane = fence_.inherited() && pods.waiting == 0 ? Lane::kBackground : Lane::kUrgent;
  if (!record(start_.status, lane)) return;
  if (!std::exchange(start_.recorded, true) && !fence_.inherited()) {
    refused_admissions_ = 0;
    announce("Admitted", admitted_note(record_.name(), *gang_->admission, start_.status.racks),
             false);
  }
  if (!fence_.stop_inherited(members())) return;
  if (job != nullptr && !resume(*job)) return;
  if (gang_->shed) return shed_pods();
  if (!gang_->broken.empty() || !gang_->moves.empty()) recall_pods();
  if (!lacks_pods) release(pods);
}

/// Says why pods of an admitted gang wait, once that has lasted a while.
void GangActor::note_delay(bool lacks_pods, std::int64_t surplus) {
  constexpr std::int64_t kPatience = 10 * kSecond;
  GangStatus& status = start_.status;
  status.reason.clear();
  status.message.clear();
  if (!lacks_pods && surplus <= 0) {
    start_.delayed_since = 0;
  } else if (start_.delayed_since == 0) {
    start_.delayed_since = calls_->now();
  }
  if (start_.delayed_since != 0 && calls_->is_past(start_.delayed_since + kPatience)) {
    status.reason = lacks_pods ? "MinMembers" : "Partial";
    status.message = lacks_pods
                         ? "its nodes are booked, but the Job has not created all its pods"
                         : "it has more pods than its admission has places, and the others wait";
  }
  if (gang_->shed) {
    status.reason = core::eviction_name(EvictionReason::kPreempted);
    status.message = counted(gang_->shed->pods(), "pod is ", "pods are ") +
                     eviction_meaning(*gang_, EvictionReason::kPreempted);
  }
  if (gang_->reason == core::Reason::kNodeHealth) {
    status.reason = core::reason_name(gang_->reason);
    status.message = "it waits for a node in place of " + joined(live::lost_hosts(*gang_)) + ": " +
                     gang_->message;
  }
  tell(record_.refusal().empty() ? status : GangStatus{"Admitted", "Invalid", record_.refusal()});
}

/// Gives back the nodes of an admission that cannot be recorded. The gang tries again later.
void GangActor::give_way() {
  constexpr int kMostDoublings = 6;
  tell({"Waiting", "Invalid", record_.refusal()});
  core::GangOrder eviction;
  eviction.requeue_at = shared_.runtime.wall_time() +
                        (5 * kSecond << std::min(refused_admissions_++, kMostDoublings));
  order_eviction(EvictionReason::kWithdrawn, record_.refusal(), std::move(eviction));
}

/// Orders the eviction of a gang that cannot go on. True if it has.
bool GangActor::withdraw(const Census& pods) {
  const NodeRoom& room = shared_.mirror.nodes();
  for (std::size_t i = 0;
       !start_.nodes_checked && !start_.began && i < start_.booking->nodes().size(); ++i) {
    for (const std::string& node : start_.booking->nodes()[i]) {
      if (room.usable(node)) continue;
      order_eviction(EvictionReason::kNodeFailures,
                     "node " + node + " is deleted, cordoned or not ready");
      return true;
    }
  }
  start_.nodes_checked = true;
  const Job* job = shared_.mirror.job(*gang_->workload);
  std::string why;
  if (job != nullptr && job->suspended && (start_.resumed || !job->managed)) {
    why = "its job was suspended";
  } else if (job != nullptr && job->refused) {
    why = "the API server has rejected a change of its job";
  } else if (pods.held != nullptr && (!start_.began || !pods.held->refusal.empty())) {
    why = pods.held->refusal.empty()
              ? "pod " + pods.held->name.name + " has another scheduling gate"
              : pods.held->refusal;
  }
  if (!why.empty()) return order_eviction(EvictionReason::kWithdrawn, why), true;
  return std::any_of(members().begin(), members().end(), [&](const auto& each) {
    const Pod& pod = *each.second;
    return pod.released() && !pod.bound && !pod.terminating &&
           time_out(pod.node, pod.since,
                    "kube-scheduler has not bound pod " + pod.name.name + " to node ");
  });
}

/// Orders the eviction if the wait for that node is over. True if it has.
bool GangActor::time_out(const std::string& node, std::int64_t since, const std::string& why) {
  constexpr std::int64_t kLongestBackoff = 3600 * kSecond, kMostDoublings = 42;
  const std::int64_t timeout = shared_.settings.bind_timeout;
  if (!calls_->is_past(since + timeout)) return false;
  core::GangOrder eviction;
  eviction.avoid = {node};
  eviction.requeue_at =
      shared_.runtime.wall_time() +
      std::min(kLongestBackoff,
               topology::saturating_mul(
                   timeout, std::int64_t{1} << std::min(gang_->requeues, kMostDoublings)));
  order_eviction(EvictionReason::kBindTimeout, why + node, std::move(eviction));
  return true;
}

/// True if the job is not suspended.
bool GangActor::resume(const Job& job) {
  if (!job.suspended) return start_.resumed = true;
  if (!calls_->may_send(kJobPurpose) ||
      !confirmation_.covers(std::max(record_.current()->seen, job.seen)))
    return false;
  Result<Request> request = resume_request(job, *gang_->workload, shared_.settings.scheduler_name);
  const auto refuse = [&mirror = shared_.mirror, resource = job.resource, name = job.name,
                       version = job.version](const std::string& why) {
    mirror.refuse(resource, name, version, "the job cannot be resumed: " + why);
  };
  if (!request) {
    refuse(request.error().message);
    request = Request{"get", job.resource.name(),
                      job.resource.path(job.name.namespace_name, job.name.name)};
  }
  calls_->send(kJobPurpose, {*std::move(request), &job.resource, job.name, false,
                             [refuse](const Answer& answer) {
                               if (answer.rejected()) refuse(answer.message);
                             }});
  return false;
}

void GangActor::release(const Census& pods) {
  if (pods.waiting == 0 && (start_.complete || pods.running < start_.booking->places())) return;
  Booking::Seating seating = start_.booking->seat(members());
  if (seating.open_places == 0 && !std::exchange(start_.complete, true) && start_.releases) {
    shared_.metrics.time_release(shared_.runtime.wall_time() - gang_->since);
    withdrawals_ = {};
  }
  const std::uint64_t recorded = record_.current()->seen;
  // A late release may have put a pod on a node that the gang has left. That pod uses quota too.
  std::int64_t allowed = start_.booking->places() - pods.on_nodes;
  for (const Booking::Target& target : with_room(std::move(seating.targets))) {
    Pod& pod = *target.pod;
    if (!calls_->may_send(pod.uid) || (pod.claim.empty() && allowed-- <= 0)) continue;
    if (!pod.claim.empty() && pod.claim != target.node) {
      fence_.stop(pod);
    } else if (confirmation_.covers(std::max(recorded, pod.seen))) {
      release(target);
    }
  }
}

/// The targets that may be released now. A gang that has not begun waits until all its pods can go.
std::vector<Booking::Target> GangActor::with_room(std::vector<Booking::Target> targets) {
  std::unordered_map<std::string, topology::Amounts> taken;
  std::string full;
  bool all = true;
  std::erase_if(targets, [&](const Booking::Target& target) {
    const Pod& pod = *target.pod;
    if (pod.claim == target.node) return false;
    if (!pod.other_gates.empty() || is_broken(target.node)) return true;
    topology::Amounts& besides = taken[target.node];
    if (!target.behind_own &&
        shared_.mirror.nodes().has_room(target.node, pod.request, besides, !pod.binds))
      return besides.add(pod.request), false;
    all = false;
    if (!target.behind_own) full = target.node;
    if (pod.gated && pod.nominated != target.node && calls_->may_send(pod.status_purpose()))
      calls_->send(pod.status_purpose(),
                   {nominate_request(pod, target.node), &pod_resource(), pod.name});
    return true;
  });
  if (!all) shared_.blocked.emplace(record_.name().key(), this);
  if (full.empty()) {
    start_.blocked_since = 0;
  } else {
    if (start_.blocked_since == 0) start_.blocked_since = calls_->now();
    if (time_out(full, start_.blocked_since, "there is no room on node ")) return {};
  }
  if (!all && !start_.began) targets.clear();
  return targets;
}

void GangActor::release(const Booking::Target& target) {
  Pod& pod = *target.pod;
  Request request = release_request(
      pod, target.node, record_.name().name,
      flavor_tolerations(*shared_.definitions, gang_->admission->pod_sets[target.pod_set]));
  const bool binds = request.verb == "create";
  shared_.mirror.claim(pod, target.node);
  start_.releases = true;
  calls_->send(pod.uid, {std::move(request), &pod_resource(), pod.name, false,
                         [&shared = shared_, binds, name = pod.name, uid = pod.uid,
                          version = pod.version, node = target.node](const Answer& answer) {
                           if (answer.ok() && binds) {
                             shared.mirror.note_bound(name, uid);
                             shared.announce({name.namespace_name,
                                              {"v1", "Pod", name.name, uid},
                                              "Scheduled",
                                              "assigned " + name.key() + " to " + node,
                                              false});
                           }
                           if (answer.rejected())
                             shared.mirror.refuse(pod_resource(), name, version,
                                                  "a pod cannot be released: " + answer.message);
                         }});
}

void GangActor::order(What what, core::GangOrder order) {
  order.what = what;
  order.workload = gang_->workload->key();
  order.uid = gang_->workload->uid;
  order.admissions = gang_->admissions;
  ordering_ = true;
  shared_.feed.order({std::move(order)}, std::nullopt, calls_->in_actor([this] {
    ordering_ = false;
    wake();
  }));
}

void GangActor::order_eviction(EvictionReason reason, std::string why, core::GangOrder eviction) {
  server::write_log(server::LogLevel::kDebug,
                    "gang " + record_.name().key() + " is evicted: " + why);
  why_evicted_ = std::move(why);
  eviction.reason = reason;
  // If the scheduler places it again where it cannot go, that must not become a busy loop.
  const std::int64_t pause = withdrawals_.next(shared_.runtime);
  if (withdrawals_.failures() > 2)
    eviction.requeue_at = std::max(eviction.requeue_at, shared_.runtime.wall_time() + pause);
  order(What::kEvict, std::move(eviction));
}

void GangActor::tell(const GangStatus& status) {
  const std::vector<core::Origin> all = record_.owners(*gang_->workload);
  if (!all.empty()) notices_.tell(status, {record_.name().namespace_name, all.front()}, *calls_);
}

}  // namespace tessera::kubernetes
