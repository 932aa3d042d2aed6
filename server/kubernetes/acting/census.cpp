// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/census.h"

#include <numeric>
#include <set>

#include "actors/slots/gang_rules.h"
#include "ingest/kinds/registry.h"

namespace tessera::kubernetes {
namespace {

std::int64_t sum_of(const std::vector<std::int64_t>& counts) {
  return std::reduce(counts.begin(), counts.end());
}

std::int64_t spare_failures_of(const Mirror& mirror, const Job& job) {
  if (!job.control->runs_as_jobset) return job.spare_failures;
  const Job* set = mirror.job(job.name.namespace_name,
                              {"jobset.x-k8s.io/v1alpha2", "JobSet", job.name.name, ""});
  return set == nullptr ? 0 : set->spare_failures;
}

std::int64_t least_pods_of(const core::Workload& workload) {
  return workload.gang.is_tree() ? workload.gang.groups[0].min_pods : workload.total_pods();
}

bool lacks_slots(const SlotTracker& slots, const Census& pods, const core::GangProgress& progress) {
  const core::Workload& workload = *slots.view().workload;
  const core::SlotReview& review = slots.result();
  const std::int64_t sound = sum_of(review.sound);
  // Finished pods and empty slots can meet the minimum, although no pod that exists has a host.
  const auto hostless =
      std::count(review.steps.begin(), review.steps.end(), core::PodStep::kAwaitHost);
  const bool no_pod_has_host = sound == 0 || (hostless > 0 && hostless == pods.seated);
  if (pods.running == 0 && !review.slots.empty() && no_pod_has_host) return true;
  const bool has_its_size =
      pods.began &&
      sound >= std::min(progress.size, workload.total_pods() - finished_in(slots.facts()));
  return !has_its_size && !core::meets_minimum(workload.gang, slots.facts(), review.sound);
}

bool awaits_devices(const Pod& pod, const NodeRoom& nodes) {
  if (!pod.has_claims) return false;
  const auto names = nodes.devices().claims_on(pod.node);
  return std::any_of(names.begin(), names.end(), [&](const auto& name) {
    const ingest::ClaimObject& claim = *nodes.devices().find_claim(name);
    return claim.has_binding_conditions && claim.namespace_name == pod.name.namespace_name &&
           claim.first_pod == pod.name.name;
  });
}

bool has_changed_pod(const SlotTracker& slots) {
  const std::vector<core::Slot>& held = slots.result().slots;
  return std::any_of(held.begin(), held.end(), [&](const core::Slot& each) {
    return core::has_changed_pod(slots.view(), each);
  });
}

/// A Job whose pods take turns is without a running pod again and again in its normal course.
bool is_restarting(const Job* job, const SlotTracker& slots, const core::GangCondition& gang) {
  const bool takes_turns = job != nullptr && job->completions.in_turns;
  return !gang.runs && !gang.may_run && !slots.result().slots.empty() && !takes_turns &&
         !has_changed_pod(slots);
}

bool has_stuck_pod(const SlotTracker& slots) {
  return std::any_of(slots.outsiders().begin(), slots.outsiders().end(),
                     std::mem_fn(&Pod::abandoned));
}

/// A pod set without any pod may come later, unless its pods have just ended.
bool runs_whole(const SlotTracker& slots, const Census& pods, const core::GangCondition& gang,
                const core::GangProgress& progress) {
  if (pods.bound == 0 || gang.lacks_slots) return false;
  if (pods.bound >= std::min(progress.size, pods.slots)) return true;
  const core::SlotReview& review = slots.result();
  std::vector<std::int64_t> bound = slots.view().left_out;
  for (std::size_t i = 0; i < review.slot_of.size(); ++i) {
    const std::size_t p = slots.view().pods[i].pod_set;
    const bool has_slot = review.slot_of[i] != core::kNoPosition && p != core::kNoPosition;
    if (has_slot && slots.pods()[i]->bound) ++bound[p];
  }
  for (std::size_t p = 0; !pods.terminating && !gang.has_stuck_pod && p < bound.size(); ++p) {
    if (review.seated[p] == 0) bound[p] = review.sound[p];
  }
  return core::meets_minimum(slots.view().workload->gang, slots.facts(), bound);
}

/// A repair begins when a gang that has run falls below its minimum on a broken node. It lasts
/// until the gang runs whole again, or its pods return changed.
bool is_in_repair(const core::WorkloadState& gang, const SlotTracker& slots, const Census& pods,
                  const core::GangCondition& condition, const core::GangProgress& progress) {
  const bool holds = gang.in_repair ? !runs_whole(slots, pods, condition, progress)
                                    : progress.ran && condition.lost_node && condition.lacks_slots;
  return holds && !(progress.ran && has_changed_pod(slots));
}

/// A pod set without any pod may come later, so it counts only if the gang stands still.
void add_backoff(const Mirror& mirror, const SlotTracker& slots, const Census& pods,
                 const core::GangProgress& progress, core::GangCondition& out) {
  const core::SlotReview& review = slots.result();
  bool lacks_pods = pods.seated < pods.slots && (pods.seated == 0 || out.lacks_slots);
  for (std::size_t p = 0; p < review.seated.size(); ++p)
    lacks_pods = lacks_pods || (review.seated[p] > 0 && review.seated[p] < review.sound[p]);
  out.awaits_controller = lacks_pods && (progress.ran || out.in_repair);
  const bool matters = out.awaits_controller || progress.since(core::Wait::kBackoff) != 0;
  if (const Job* job = matters ? mirror.job(*slots.view().workload) : nullptr)
    out.backoff = mirror.backoffs().longest(*job);
}

/// Counts by pod set the pods that have a slot, and those that are still terminating.
std::vector<std::int64_t> present_pods(const SlotTracker& slots) {
  std::vector<std::int64_t> pods = slots.result().seated;
  for (const core::ObservedPod& pod : slots.view().pods) {
    if (pod.state == core::ObservedPod::State::kTerminating && pod.pod_set != core::kNoPosition)
      ++pods[pod.pod_set];
  }
  return pods;
}

std::vector<std::int64_t> held_slots(const SlotTracker& slots) {
  std::vector<std::int64_t> held = slots.view().left_out;
  for (const core::Slot& slot : slots.result().slots) ++held[slot.pod_set];
  return held;
}

/// Returns true if a PodGroup is below its minimum because pods have left their slots. A minimum
/// that has risen is no such case.
bool has_lost_members(const SlotTracker& slots) {
  const auto is_enough = [&](const std::vector<std::int64_t>& pods) {
    return core::meets_minimum(slots.view().workload->gang, slots.facts(), pods);
  };
  const std::vector<std::int64_t> held = held_slots(slots);
  std::vector<std::int64_t> pods = present_pods(slots);
  const bool has_all = std::equal(pods.begin(), pods.end(), held.begin(), std::greater_equal());
  if (has_all || is_enough(pods)) return false;
  for (std::size_t i = 0; i < slots.view().pods.size(); ++i) {
    const std::size_t p = slots.view().pods[i].pod_set;
    if (slots.result().steps[i] == core::PodStep::kAwaitSlot && p != core::kNoPosition) ++pods[p];
  }
  return is_enough(held) || !is_enough(pods);
}

bool is_never_stale(const Job* group) {
  return group != nullptr && group->staleness.value_or(0) < 0;
}

/// Returns the number of empty slots that each pod set can do without.
std::vector<std::int64_t> idle_slots(const Mirror& mirror, const SlotTracker& slots) {
  const core::Workload& workload = *slots.view().workload;
  const std::vector<std::int64_t> held = held_slots(slots), present = present_pods(slots);
  std::vector<std::int64_t> idle(held.size());
  for (std::size_t p = 0; p < held.size(); ++p)
    idle[p] = std::max<std::int64_t>(0, held[p] - present[p]);
  if (!workload.is_made_of_pods() || is_never_stale(mirror.job(workload)) ||
      !has_lost_members(slots))
    return idle;
  // Each group keeps the slots of its minimum until the pods return, or the gang is evicted.
  const solver::Gang& tree = workload.gang;
  for (auto group = tree.groups.rbegin(); group != tree.groups.rend(); ++group) {
    const std::uint32_t end = tree.groups[group->end - 1].pods_end;
    std::int64_t spare = -group->min_pods;
    for (std::uint32_t p = group->pods_begin; p < end; ++p)
      spare += held[p] + slots.facts().finished_of(tree.pod_sets[p].name).count;
    for (std::uint32_t p = group->pods_begin; p < end; ++p) {
      idle[p] = std::clamp<std::int64_t>(spare, 0, idle[p]);
      spare -= idle[p];
    }
  }
  return idle;
}

/// Only KAI's PodGroups are evicted for missing pods, because kube-scheduler evicts none.
void add_member_rules(const Mirror& mirror, const SlotTracker& slots, core::GangCondition& out) {
  const Job* group = mirror.job(*slots.view().workload);
  out.has_idle_slots = sum_of(idle_slots(mirror, slots)) > 0;
  if (is_never_stale(group)) {
    out.keeps_pods = true;
  } else if (group != nullptr && group->is_kai_group()) {
    out.lacks_members = out.runs && has_lost_members(slots);
    out.has_broken_group = out.runs && out.has_idle_slots &&
                           core::has_broken_group(slots.view().workload->gang, slots.facts(),
                                                  present_pods(slots), held_slots(slots));
    out.grace_period = group->staleness;
  }
}

/// An elastic gang does not have to wait for pods that have no node, such as those that are larger
/// than their template.
bool is_ready_without_open_slots(const core::WorkloadState& gang, const SlotTracker& slots,
                                 const Census& pods) {
  const std::vector<std::int64_t>& sound = slots.result().sound;
  const std::int64_t expected = std::accumulate(sound.begin(), sound.end(), std::int64_t{0});
  return expected > 0 && expected < pods.slots && pods.ready >= expected &&
         core::meets_minimum(gang.workload->gang, slots.facts(), sound);
}

}  // namespace

std::vector<bool> slots_to_free(const Mirror& mirror, const SlotTracker& slots) {
  const core::SlotReview& review = slots.result();
  std::vector<std::int64_t> idle = idle_slots(mirror, slots);
  const std::set<std::size_t> used(review.slot_of.begin(), review.slot_of.end());
  std::vector<bool> marked(review.slots.size());
  for (std::size_t s = marked.size(); s-- > 0;) {
    std::int64_t& left = idle[review.slots[s].pod_set];
    marked[s] = !used.contains(s) && left > 0;
    if (marked[s]) --left;
  }
  return marked;
}

bool can_reach_its_node(const Mirror& mirror, const Pod& pod) {
  const topology::NodeRecord* node = mirror.nodes().find(pod.node);
  return node != nullptr &&
         topology::is_open_to(*node, pod.shape->filter, mirror.profile().tolerated_cordons);
}

Census count_pods(const SlotTracker& slots, const NodeRoom& nodes) {
  const core::Workload& workload = *slots.view().workload;
  const core::SlotReview& review = slots.result();
  const std::int64_t steady = slots.steady();
  Census pods{steady + std::ssize(review.slots), sum_of(review.seated), 0, steady, steady, steady};
  pods.began = slots.view().began;
  pods.present = steady + std::ssize(slots.pods());
  for (std::size_t i = 0; i < review.steps.size(); ++i) {
    const Pod& pod = *slots.pods()[i];
    const bool has_slot = review.slot_of[i] != core::kNoPosition,
               lost_node = pod.bound && nodes.find(pod.node) == nullptr;
    pods.terminating = pods.terminating || pod.terminating;
    pods.needs_room = pods.needs_room || lost_node || review.steps[i] == core::PodStep::kAwaitRoom;
    pods.on_deleted_node = pods.on_deleted_node || (lost_node && !pod.terminating);
    if (pod.terminating || lost_node) continue;
    pods.began = pods.began || pod.released();
    pods.waiting += pod.released() ? 0 : 1;
    pods.running += pod.used_node().empty() ? 0 : 1;
    pods.bound += has_slot && pod.bound ? 1 : 0;
    pods.ready += has_slot && pod.ready ? 1 : 0;
    if (pod.released() && !pod.bound && !pod.controller.empty()) pods.unbound.push_back(&pod);
    if (pod.released() && !pod.bound && awaits_devices(pod, nodes)) pods.awaits_devices = true;
  }
  pods.has_former_members =
      workload.is_made_of_pods() &&
      std::any_of(slots.outsiders().begin(), slots.outsiders().end(), std::mem_fn(&Pod::runs));
  const bool needs_all = !pods.began && makes_all_pods_at_once(workload);
  pods.lacks_pods =
      pods.seated < pods.slots &&
      (pods.seated == 0 ||
       (needs_all && !core::meets_minimum(workload.gang, slots.facts(), review.seated)));
  pods.has_idle_slots = (makes_all_pods_at_once(workload) || workload.is_made_of_pods()) &&
                        pods.seated < pods.slots && !pods.terminating;
  for (std::size_t p = 0; pods.ready == pods.seated && p < review.seated.size(); ++p) {
    if (review.seated[p] > 0 && review.seated[p] < review.sound[p]) pods.misses_pods = true;
  }
  return pods;
}

core::GangProgress progress_after(core::GangProgress progress, const core::WorkloadState& gang,
                                  const SlotTracker& slots, const Census& pods) {
  if (progress.size == 0 || !pods.began || pods.bound == pods.slots)
    progress.size = std::max(progress.size, pods.slots);
  if (gang.workload->is_made_of_pods()) progress.size = std::min(progress.size, pods.slots);
  if (pods.slots < gang.admission->pods())
    progress.size = std::min(progress.size, pods.slots + finished_in(slots.facts()));
  progress.ran = progress.ran || gang.started || (pods.bound > 0 && pods.bound == pods.seated);
  if (slots.result().shrinks && !gang.workload->gang.is_tree())
    progress.former_size = std::max(progress.former_size, gang.admission->pods());
  const std::int64_t wanted = gang.workload->total_pods() - finished_in(slots.facts());
  if (pods.slots >= std::min(progress.former_size, wanted)) progress.former_size = 0;
  slots.note_selectors(progress);
  return progress;
}

core::GangCondition condition_of(const Mirror& mirror, const core::WorkloadState& gang,
                                 const SlotTracker& slots, const Census& pods,
                                 const core::GangProgress& progress,
                                 const config::Profile& profile) {
  const core::Workload& workload = *slots.view().workload;
  const core::SlotReview& review = slots.result();
  const NodeRoom& nodes = mirror.nodes();
  const Job* job = suspendable_job(mirror, workload);
  core::GangCondition out;
  out.runs = pods.running > 0;
  out.may_run = pods.on_deleted_node || pods.has_former_members;
  out.restarts = progress.ran && profile.open_slots != config::OpenSlots::kMove &&
                 is_restarting(mirror.job(workload), slots, out);
  out.has_terminating_pods = pods.terminating && profile.open_slots != config::OpenSlots::kMove;
  out.may_be_scaled_away = workload.is_made_of_pods();
  out.lacks_slots = lacks_slots(slots, pods, progress);
  const bool has_enough_pods = pods.seated >= progress.size ||
                               core::meets_minimum(workload.gang, slots.facts(), review.seated);
  out.lacks_ranks = makes_all_pods_at_once(workload) && !has_enough_pods;
  out.has_idle_slots =
      pods.has_idle_slots && job != nullptr && !job->completions.in_turns && has_enough_pods;
  core::note_lost_nodes(slots.view(), review.slots, out);
  out.keeps_pods = ingest::control_of(workload).has_stable_pods;
  out.most_nodes_unready = nodes.most_are_unready();
  // kube-scheduler binds no pod of a PodGroup until it has the minimum.
  out.has_unbound =
      !pods.unbound.empty() && (pods.unbound[0]->native_group.empty() ||
                                pods.running >= std::min(pods.slots, least_pods_of(workload)));
  out.unbound_on_broken_node =
      std::any_of(pods.unbound.begin(), pods.unbound.end(),
                  [&](const Pod* pod) { return !can_reach_its_node(mirror, *pod); });
  out.can_suspend = job != nullptr;
  out.recall_fails_job =
      job != nullptr && std::ssize(pods.unbound) > spare_failures_of(mirror, *job);
  out.has_added_pods = progress.ran && pods.bound >= progress.size;
  if (workload.is_made_of_pods()) add_member_rules(mirror, slots, out);
  // Its controller may be unable to create a pod, for example because of a ResourceQuota.
  if (out.lacks_ranks && out.runs && pods.has_idle_slots && job != nullptr &&
      !job->completions.in_turns)
    out.lacks_members = true;
  out.has_stuck_pod = has_stuck_pod(slots);
  out.in_repair = is_in_repair(gang, slots, pods, out, progress);
  add_backoff(mirror, slots, pods, progress, out);
  return out;
}

/// The scheduler itself sees when each slot has a ready pod. A pod set without any pod may come
/// later.
bool counts_as_ready(const Mirror& mirror, const core::WorkloadState& gang,
                     const SlotTracker& slots, const Census& pods, bool only_batch_jobs) {
  if (gang.admission->pods() == 0) return true;
  if (only_batch_jobs && !ingest::is_batch_job(*gang.workload)) return pods.bound > 0;
  if (is_ready_without_open_slots(gang, slots, pods)) return true;
  const Job* job = mirror.job(*gang.workload);
  if (job != nullptr && makes_all_pods_at_once(*gang.workload))
    return job->completions.in_turns && pods.ready + job->completions.succeeded >= pods.slots;
  std::int64_t expected = 0;
  for (std::size_t p = 0; p < gang.admission->pod_sets.size(); ++p)
    expected += slots.result().seated[p] > 0 ? gang.admission->pod_sets[p].count : 0;
  return expected > 0 && pods.ready >= expected;
}

}  // namespace tessera::kubernetes
