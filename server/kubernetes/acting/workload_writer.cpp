// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/workload_writer.h"

#include "ingest/annotations/annotation_keys.h"
#include "ingest/objects/pod_flavors.h"
#include "server/kubernetes/acting/pod_place.h"
#include "server/kubernetes/reading/constraints.h"

namespace tessera::kubernetes {
namespace {

constexpr const char *kJobPurpose = "job", *kDryRun = "?dryRun=All";
constexpr const char *kNoRelease = "a pod cannot be released: ",
                     *kNoResume = "the job cannot be resumed: ";

bool is_denial(const Answer& answer) { return answer.rejected() || answer.code == 403; }

}  // namespace

bool WorkloadWriter::may_send(const std::string& purpose, std::uint64_t seen) {
  const GangRecord* record = record_.current();
  return calls_.may_send(purpose) &&
         confirmation_.covers(std::max(seen, record == nullptr ? 0 : record->seen));
}

void WorkloadWriter::note_start(const Answer& answer, const char* what) {
  if (answer.ok()) denials_ = 0;
  if (is_denial(answer) && denials_ < kMostDenials) {
    ++denials_;
    denial_ = what + answer.message;
  }
}

/// The API server keeps answering 500, without a cause, for a pod that has several budgets.
void WorkloadWriter::note_stop(const Answer& answer) {
  constexpr int kMostErrors = 6;
  outcome_.stop_errors = answer.code == 500 ? outcome_.stop_errors + 1 : 0;
  if (is_denial(answer)) outcome_.stop_was_denied = true;
  if (is_denial(answer) || answer.violates_budget || outcome_.stop_errors >= kMostErrors)
    outcome_.stop_refusal = answer.message;
}

void WorkloadWriter::test_denial(const core::Workload& workload) {
  if (denials_ < kMostDenials) return;
  if (const Job* job = shared_.mirror.job(workload);
      job != nullptr && job->suspended && job->managed) {
    resume(*job, workload, true);
    return;
  }
  const Members& members = shared_.mirror.members(workload.uid);
  const auto found = members.find(denied_pod_);
  if (found == members.end() || found->second->released()) {
    denials_ = 0;
  } else if (const Pod& pod = *found->second; calls_.may_send(pod.uid)) {
    Request request = release_request(pod, denied_node_, {{kGangAnnotation, record_.name().name}},
                                      denied_tolerations_);
    request.path += kDryRun;
    calls_.send(pod.uid, {.request = std::move(request), .answered = [this](const Answer& answer) {
                            note_start(answer, kNoRelease);
                          }});
  }
}

bool WorkloadWriter::resume(const Job& job, const core::Workload& workload, bool dry_run) {
  if (!job.suspended) return outcome_.resumed = true;
  if (!shared_.mirror.old_pod_of(job).empty()) {
    calls_.wake_at(calls_.now() + kSecond);
    return false;
  }
  if (!may_send(kJobPurpose, job.seen)) return false;
  auto request = resume_request(job, workload, shared_.settings.scheduler_name);
  if (!request) {
    if (std::exchange(denials_, kMostDenials) < kMostDenials) calls_.wake();
    denial_ = kNoResume + request.error().message;
    return false;
  }
  if (!*request) return false;
  if (dry_run) (*request)->path += kDryRun;
  outcome_.sent_resume = true;
  calls_.send(kJobPurpose, {**std::move(request), dry_run ? nullptr : &job.resource, job.name,
                            false, [this](const Answer& answer) {
                              // After a conflict, it may be a user who has resumed the job.
                              if (answer.code == 409) outcome_.sent_resume = false;
                              note_start(answer, kNoResume);
                            }});
  return false;
}

void WorkloadWriter::suspend(const Job& job) {
  if (job.suspended || !may_send(kJobPurpose, job.seen)) return;
  outcome_.sent_suspend = true;
  calls_.send(kJobPurpose, {suspend_request(job), &job.resource, job.name, false,
                            [this](const Answer& answer) { note_stop(answer); }});
}

bool WorkloadWriter::mark_groups_scheduled(const Members& members) {
  bool done = true;
  for (const auto& [name, pod] : members) {
    if (pod->native_group.empty() || !pod->binds || !pod->bound) continue;
    const Job* group = shared_.mirror.job(
        pod->name.namespace_name, {"scheduling.k8s.io/v1", "PodGroup", pod->native_group, ""});
    if (group == nullptr || group->is_scheduled) continue;
    done = false;
    if (calls_.may_send(group->uid))
      calls_.send(group->uid, {scheduled_request(*group, shared_.runtime.wall_time()),
                               &group->resource, group->name});
  }
  return done;
}

void WorkloadWriter::evict(const Pod& pod) {
  const auto& budgets = shared_.mirror.budgets(pod.name.namespace_name);
  const auto forbids = [&](const auto& each) {
    return each.second.allowed <= 0 && each.second.guards(pod);
  };
  // After one refusal, it waits until the budget changes.
  if (!outcome_.stop_refusal.empty() && std::any_of(budgets.begin(), budgets.end(), forbids))
    return;
  if (pod.runs() && may_send(pod.uid, pod.seen))
    calls_.send(pod.uid, {evict_request(pod), &pod_resource(), pod.name, true,
                          [this](const Answer& answer) { note_stop(answer); }});
}

void WorkloadWriter::delete_pod(const Pod& pod) {
  if (pod.runs() && may_send(pod.uid, pod.seen))
    calls_.send(pod.uid, {delete_request(pod), &pod_resource(), pod.name, true,
                          [this](const Answer& answer) { note_stop(answer); }});
}

/// A nomination keeps kube-scheduler from giving the room to the successor of an evicted pod.
/// Returns false while one is under way.
bool WorkloadWriter::nominate(const SlotTracker& slots, bool together) {
  using enum core::PodStep;
  const core::SlotReview& review = slots.result();
  const bool awaits_evictions = together && !slots.occupied().empty();
  bool is_done = true;
  for (std::size_t i = 0; i < review.steps.size(); ++i) {
    const core::PodStep step = review.steps[i];
    const bool waits =
        step == kAwaitRoom || step == kAwaitPredecessor || (step == kRelease && awaits_evictions);
    if (!waits) continue;
    const Pod& pod = *slots.pods()[i];
    const std::string node = shared_.mirror.nodes().of_host(review.slots[review.slot_of[i]].host);
    if (pod.gated && pod.nominated != node && calls_.may_send(pod.status_purpose()))
      calls_.send(pod.status_purpose(), {nominate_request(pod, node), &pod_resource(), pod.name});
    is_done = is_done && !calls_.is_under_way(pod.status_purpose());
  }
  return is_done;
}

/// kube-scheduler would keep that node's room from the gang that gets it next.
void WorkloadWriter::withdraw_nominations(const SlotTracker& slots) {
  const auto withdraw = [this](const Pod& pod) {
    if (!pod.nominated.empty() && !pod.released() && calls_.may_send(pod.status_purpose()))
      calls_.send(pod.status_purpose(), {nominate_request(pod, ""), &pod_resource(), pod.name});
  };
  const core::SlotReview& review = slots.result();
  for (std::size_t i = 0; i < review.steps.size(); ++i) {
    const Pod& pod = *slots.pods()[i];
    if (pod.nominated.empty()) continue;
    const core::Slot* slot =
        review.slot_of[i] == core::kNoPosition ? nullptr : &review.slots[review.slot_of[i]];
    const bool has_that_node = slot != nullptr && !slot->wanted &&
                               shared_.mirror.nodes().of_host(slot->host) == pod.nominated;
    if (!has_that_node) withdraw(pod);
  }
  for (const Pod* pod : slots.outsiders()) withdraw(*pod);
}

void WorkloadWriter::clear_nodes(const SlotTracker& slots) {
  for (const auto& [node, room] : slots.occupied()) {
    for (const Pod* pod : room.victims) {
      if (!may_send(pod->uid, pod->seen)) continue;
      outcome_.clearings.try_emplace(node, Clearing{calls_.now()});
      shared_.mirror.yielding().note_eviction(*pod);
      const auto answered = [this, own = node, name = pod->name,
                             uid = pod->uid](const Answer& answer) {
        if ((is_denial(answer) || answer.violates_budget) && outcome_.clearings.contains(own))
          outcome_.clearings.at(own).refusal = answer.message;
        if (answer.violates_budget) shared_.mirror.yielding().note_refused_eviction(name);
        if (answer.ok())
          shared_.announce({name.namespace_name,
                            {"v1", "Pod", name.name, uid},
                            "Preempted",
                            "a gang of a higher priority needs node " + own,
                            false});
      };
      calls_.send(pod->uid, {evict_request(*pod), &pod_resource(), pod->name, true, answered});
    }
  }
}

void WorkloadWriter::release(const SlotTracker& slots, const core::Admission& held, bool together) {
  using enum core::PodStep;
  const core::SlotReview& review = slots.result();
  if (std::count(review.steps.begin(), review.steps.end(), kRelease) > 0 &&
      shared_.inherited_pods && !shared_.inherited_pods->fence_unbooked())
    return calls_.wake_at(calls_.now() + 100 * kMillisecond);
  const auto is_current = [&](const Pod& pod) {
    if (!pod.claim.empty() || shared_.mirror.is_current(pod)) return true;
    calls_.wake_at(calls_.now() + 30 * kMillisecond);
    return false;
  };
  bool all = true;
  for (std::size_t i = 0; i < review.steps.size(); ++i) {
    const Pod& pod = *slots.pods()[i];
    const core::PodStep step = review.steps[i];
    if (together && step == kRelease) all = all && is_current(pod);
    if (step == kAwaitRoom || step == kAwaitPredecessor || step == kAwaitOrphan) all = false;
  }
  const bool is_nominated = nominate(slots, together);
  if (is_nominated) clear_nodes(slots);
  if (all) outcome_.clearings.clear();
  for (std::size_t i = 0; (all || !together) && i < review.steps.size(); ++i) {
    Pod& pod = *slots.pods()[i];
    if (review.steps[i] == kRelease && !calls_.is_under_way(pod.uid) && is_current(pod) &&
        may_send(pod.uid, pod.seen))
      release(pod, slots, held, i);
  }
  bind_misjudged_pods(slots);
}

/// kube-scheduler tests the spread last among the filters that such a pod needs, so the message
/// shows that the node has passed all others.
void WorkloadWriter::bind_misjudged_pods(const SlotTracker& slots) {
  for (const Pod* pod : slots.pods()) {
    if (pod->has_min_domains && pod->runs() && !pod->bound &&
        pod->trouble.contains("didn't match pod topology spread constraints") &&
        !pod->trouble.contains("missing required label") &&
        can_be_bound(*pod, shared_.mirror.nodes()) && may_send(pod->uid, pod->seen))
      calls_.send(pod->uid, {binding_request(*pod, pod->node), &pod_resource(), pod->name});
  }
}

void WorkloadWriter::release(Pod& pod, const SlotTracker& slots, const core::Admission& held,
                             std::size_t position) {
  const core::Slot& slot = slots.result().slots[slots.result().slot_of[position]];
  const core::PodSetAssignment& pod_set = held.pod_sets[slot.pod_set];
  const bool is_first = pod.claim.empty();
  const std::string node = is_first ? shared_.mirror.nodes().of_host(slot.host) : pod.claim;
  std::map<std::string, std::string> annotations{{kGangAnnotation, record_.name().name}};
  annotations.emplace(ingest::annotation::kClusterQueue, held.cluster_queue);
  annotations.emplace(ingest::annotation::kFlavors, ingest::flavors_text(pod_set.flavors));
  const std::int64_t rank = slots.view().has_fixed_ranks() ? slots.view().pods[position].rank : -1;
  const solver::Gang& gang = slots.view().workload->gang;
  add_place(pod, gang, slot.pod_set, rank < 0 ? slot.rank : rank, annotations);
  add_provisioning(pod, gang.pod_sets[slot.pod_set], record_.provisioning(), annotations);
  if (pod.can_succeed && !shared_.mirror.runs_in_turns(pod.controller))
    annotations[kSlotAnnotation] = pod_set.name + "/" + std::to_string(rank < 0 ? slot.rank : rank);
  const auto& tolerations = slots.view().flavors[slot.pod_set].tolerations;
  Request request = release_request(pod, node, annotations, tolerations);
  shared_.mirror.claim(pod, node, slots.view().workload->origin.uid);
  outcome_.sent_release = true;
  const auto answered = [this, is_first, node, tolerations, binds = request.verb == "create",
                         name = pod.name, uid = pod.uid,
                         version = pod.version](const Answer& answer) {
    note_start(answer, kNoRelease);
    if (is_denial(answer))
      std::tie(denied_pod_, denied_node_, denied_tolerations_) =
          std::tie(name.name, node, tolerations);
    if (is_denial(answer) && is_first) shared_.mirror.drop_claim(name, version);
    if (!answer.ok() || !binds) return;
    shared_.mirror.note_bound(name, uid);
    shared_.announce({name.namespace_name,
                      {"v1", "Pod", name.name, uid},
                      "Scheduled",
                      "assigned " + name.key() + " to " + node,
                      false});
  };
  calls_.send(pod.uid, {std::move(request), &pod_resource(), pod.name, false, answered});
}

}  // namespace tessera::kubernetes
