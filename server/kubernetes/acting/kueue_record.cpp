// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/kueue_record.h"

#include "ingest/fields/timestamp.h"
#include "model/wants_more.h"

namespace tessera::kubernetes {
namespace {

constexpr const char* kStatusPurpose = "status";
constexpr int kDenialsBeforePause = 3;

/// Returns the order by which the gang holds exactly what its Workload shows.
core::TakeBack taking_back(const KueueWorkload& workload) {
  core::TakeBack order;
  order.admission = admission_of(workload);
  // These nodes must still be replaced, although the Workload will not change again.
  order.has_unhealthy_nodes =
      workload.has_unhealthy_nodes && workload.delegated && !workload.evicted;
  return order;
}

}  // namespace

KueueRecord::Outcome KueueRecord::reconcile(const core::WorkloadState& gang) {
  const KueueWorkloads& all = shared_.mirror.workloads();
  const KueueWorkload* workload = all.find(gang.workload->key());
  if (workload == nullptr || gang.finished()) return {.is_idle = calls_.idle()};
  Outcome out{.needs_room = release_pods(*workload)};
  if (!all.is_current(*workload)) {
    calls_.wake_at(calls_.now() + 10 * kMillisecond);
  } else if (!calls_.is_under_way(kStatusPurpose)) {
    out.order = decide(gang, *workload);
    out.is_idle = !workload->delegated && !out.order && calls_.idle() &&
                  shared_.mirror.awaiting(workload->name).empty();
  }
  return out;
}

KueueRecord::Order KueueRecord::cancellation(const core::WorkloadState& gang) const {
  const KueueWorkloads& all = shared_.mirror.workloads();
  const KueueWorkload* workload = all.find(gang.workload->key());
  if (workload == nullptr || !all.is_current(*workload) || calls_.is_under_way(kStatusPurpose))
    return {};
  return taking_back(*workload);
}

KueueRecord::Order KueueRecord::decide(const core::WorkloadState& gang,
                                       const KueueWorkload& workload) {
  const bool stops = gang.evicting || gang.shed;
  const bool differs = gang.admission && (!gang.theirs || stops);
  if (!workload.delegated) return differs ? Order(taking_back(workload)) : Order();
  if (workload.holds) check_late_admission(gang, workload);
  if (workload.evicted) return gang.theirs || stops ? Order() : taking_back(workload);
  if (!gang.admission) return wait(gang, workload), Order();
  if (differs && denials_ >= kDenialsBeforePause) {
    tell(gang, workload, GangStatus::of(RecordPhase::kWaiting, core::Reason::kInvalid, denial_));
    denials_ = 0;
    core::TakeBack order = taking_back(workload);
    if (!workload.holds) order.requeue_at = shared_.runtime.wall_time() + 60 * kSecond;
    return order;
  }
  if (!workload.holds) return stops ? withdraw(workload) : reserve(gang, workload);
  withdrawals_ = 0;
  if (stops) return evict(gang, workload);
  // Kueue queues a Workload again at once only after a preemption or a node failure.
  if (!late_overbooking_.empty())
    return write_eviction(gang, workload, {"Preempted", late_overbooking_}), Order();
  if (const KueueWorkload* earlier = shared_.mirror.workloads().find(workload.replaces)) {
    if (may_write(*earlier))
      write(*earlier, finish_request(*earlier, workload, shared_.runtime.wall_time()));
    return {};
  }
  if (differs) return revise(gang, workload);
  explain_growth(gang, workload);
  return {};
}

/// The scheduler does not see a waiting slice, so the gang that it replaces gives the reason.
void KueueRecord::explain_growth(const core::WorkloadState& gang, const KueueWorkload& workload) {
  const KueueWorkload* later = shared_.mirror.workloads().successor_of(workload);
  if (later == nullptr || later->holds || gang.growth_reason == core::Reason::kNone) return;
  if (explained_slice_ != later->trimmed.uid) to_workload_.forget_reasons();
  explained_slice_ = later->trimmed.uid;
  const Trouble why = growth_trouble(gang);
  tell(gang, *later, GangStatus::of(RecordPhase::kWaiting, why.reason, why.message));
}

void KueueRecord::wait(const core::WorkloadState& gang, const KueueWorkload& workload) {
  if (gang.reason == core::Reason::kNone || gang.reason == core::Reason::kBackoff ||
      !calls_.is_past(workload.waits_since + 250 * kMillisecond))
    return;
  std::optional<GangStatus> status = waiting_reason_.status(gang, shared_.summaries, calls_);
  if (!status) return;
  if (gang.starts_at != INT64_MIN) {
    const std::string time =
        gang.start_is_guess ? "" : " from " + ingest::timestamp_text(gang.starts_at) + " on";
    status->message = "nodes are reserved for it" + time + "; " + status->message;
  }
  tell(gang, workload, *status);
}

/// Unless room is held for the preemptor, the gang could take it again at once, and without end.
KueueRecord::Order KueueRecord::withdraw(const KueueWorkload& workload) {
  constexpr int kMostDoublings = 10;
  core::TakeBack order = taking_back(workload);
  if (withdrawals_ > 0) order.requeue_at = shared_.runtime.wall_time() + (kSecond << withdrawals_);
  withdrawals_ = std::min(withdrawals_ + 1, kMostDoublings);
  return order;
}

/// Kueue writes its refusal without a precondition, which would erase an earlier admission.
KueueRecord::Order KueueRecord::reserve(const core::WorkloadState& gang,
                                        const KueueWorkload& workload) {
  if ((!workload.refused && !calls_.is_past(workload.waits_since + 5 * kSecond)) ||
      !may_write(workload))
    return {};
  sent_admission_ = true;
  write(workload,
        reserve_request(workload, *gang.admission, shared_.mirror, shared_.runtime.wall_time()));
  tell(gang, workload, {RecordPhase::kAdmitted});
  return {};
}

/// The gang has other hosts than its Workload, or has grown for a later slice.
KueueRecord::Order KueueRecord::revise(const core::WorkloadState& gang,
                                       const KueueWorkload& workload) {
  const std::int64_t pods = gang.admission->pods(), shown = admission_of(workload)->pods();
  const KueueWorkload* later = shared_.mirror.workloads().successor_of(workload);
  if (later != nullptr && pods > shown)
    return core::wants_more(*gang.workload, *gang.admission) ? taking_back(workload)
                                                             : reserve(gang, *later);
  if (pods > shown || (pods < shown && !gang.workload->elastic)) return taking_back(workload);
  if (!may_write(workload)) return {};
  if (auto request = assign_request(workload, *gang.admission, shared_.mirror))
    write(workload, *std::move(request));
  return {};
}

/// A Workload cannot lose only some of its pods, so it is evicted as a whole.
KueueRecord::Order KueueRecord::evict(const core::WorkloadState& gang,
                                      const KueueWorkload& workload) {
  if (gang.evicting && gang.eviction == core::EvictionReason::kNodeFailures) {
    write_eviction(gang, workload, {"NodeFailures", "An unhealthy node could not be replaced"});
    return {};
  }
  if (!gang.preempted || !is_victim(gang)) return taking_back(workload);
  if (!shared_.preemptions->may_stop(gang)) return {};
  write_eviction(gang, workload,
                 {"Preempted", "Preempted to accommodate " + gang.preempted->workload,
                  std::string(core::preemption_name(gang.preempted->reason))});
  return {};
}

/// An admission takes effect when it is written, even if its writer no longer leads.
void KueueRecord::check_late_admission(const core::WorkloadState& gang,
                                       const KueueWorkload& workload) {
  if (std::exchange(checked_, workload.admitted_in) == workload.admitted_in) return;
  const bool is_own = (sent_admission_ && !in_doubt_) || !workload.replaces.empty();
  sent_admission_ = in_doubt_ = false;
  late_overbooking_.clear();
  if (is_own || workload.admitted_in <= shared_.leads_from || !gang.admission) return;
  if (const std::string what = shared_.overbooked_by(gang); !what.empty())
    late_overbooking_ =
        "A delayed write or another scheduler admitted the workload when " + what + " was taken";
}

/// Kueue has chosen the host of each of these pods. Returns true if one of them waits for room.
bool KueueRecord::release_pods(const KueueWorkload& workload) {
  bool needs_room = false;
  if (!workload.admitted || workload.evicted) return needs_room;
  Mirror& mirror = shared_.mirror;
  for (const auto& [name, pod] : mirror.awaiting(workload.name)) {
    if (pod->released() || pod->host.empty() || !pod->other_gates.empty()) continue;
    if (!pod->refusal.empty()) {
      to_owner_.tell(GangStatus::of(RecordPhase::kAdmitted, core::Reason::kInvalid, pod->refusal),
                     {pod->name.namespace_name, {"v1", "Pod", name, pod->uid}}, calls_);
      continue;
    }
    const std::string node = mirror.nodes().of_host(topology::Symbol(pod->host));
    const bool binds = pod->binds && !pod->gated;
    if (binds && pod->claim.empty() &&
        (!mirror.nodes().usable(node) ||
         mirror.nodes().room_for(node, pod->request, {}, false) != core::NodeSpace::kNow)) {
      needs_room = true;
      continue;
    }
    if (!calls_.may_send(pod->uid) || !confirmation_.covers(pod->seen)) continue;
    if (binds) mirror.claim(*pod, node, {});
    calls_.send(pod->uid, {release_request(*pod, node, {}, {}), &pod_resource(), pod->name, false,
                           [&mirror, binds, own = pod->name, uid = pod->uid](const Answer& answer) {
                             if (binds && answer.ok()) mirror.note_bound(own, uid);
                           }});
  }
  return needs_room;
}

bool KueueRecord::may_write(const KueueWorkload& workload) {
  return calls_.may_send(kStatusPurpose) && confirmation_.covers(workload.seen);
}

void KueueRecord::write(const KueueWorkload& workload, Request request) {
  calls_.send(kStatusPurpose, {std::move(request), &workload.resource, workload.name, false,
                               [this](const Answer& answer) {
                                 if (answer.code / 100 == 4) sent_admission_ = false;
                                 if (answer.code == 0 || answer.code >= 500) in_doubt_ = true;
                                 if (answer.ok()) denials_ = 0;
                                 if (!answer.rejected() && answer.code != 403) return;
                                 ++denials_;
                                 denial_ = "its Workload cannot be written: " + answer.message;
                               }});
}

void KueueRecord::write_eviction(const core::WorkloadState& gang, const KueueWorkload& workload,
                                 const WorkloadEviction& eviction) {
  if (!may_write(workload)) return;
  write(workload, evict_request(workload, eviction, shared_.runtime.wall_time()));
  tell(gang, workload, {RecordPhase::kEvicting, eviction.reason, eviction.message});
}

void KueueRecord::tell(const core::WorkloadState& gang, const KueueWorkload& workload,
                       const GangStatus& status) {
  const core::Origin own{workload.resource.api_version(), workload.resource.kind,
                         workload.name.name, workload.trimmed.uid};
  const core::Origin& owner = gang.workload->origin;
  to_workload_.tell(status, {workload.name.namespace_name, own}, calls_);
  if (!owner.uid.empty() && owner.uid != own.uid)
    to_owner_.tell(status, {workload.name.namespace_name, owner}, calls_);
}

}  // namespace tessera::kubernetes
