// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/gang_messages.h"

#include "actors/preemption/displacement.h"
#include "ingest/kinds/registry.h"
#include "ingest/workloads/workload_admission.h"
#include "model/reason.h"
#include "output/text/pod_names.h"
#include "output/text/preemption_text.h"
#include "server/kubernetes/reading/constraints.h"
#include "server/objects/gang_update.h"
#include "topology/text/wording.h"

namespace tessera::kubernetes {
namespace {

Trouble open_slots_trouble(const core::WorkloadState& gang, const SlotTracker& slots,
                           const NodeRoom& nodes) {
  constexpr std::size_t kMostNamed = 8;
  std::set<std::string> names;
  for (const core::Slot& slot : slots.result().slots) {
    if (slot.wanted && names.size() < kMostNamed) names.insert(nodes.of_host(slot.host));
  }
  if (names.empty()) return {};
  const std::vector<core::PodStep>& steps = slots.result().steps;
  const auto i = static_cast<std::size_t>(
      std::find(steps.begin(), steps.end(), core::PodStep::kAwaitHost) - steps.begin());
  const std::string who = i < steps.size() ? "pod " + slots.pods()[i]->name.name : "it";
  if (gang.reason == core::Reason::kQuota)
    return {core::Reason::kQuota, who + " waits, because " + gang.message};
  std::string message =
      who + " waits for a node in place of " + joined(std::vector(names.begin(), names.end()));
  if (gang.promise && !gang.promise->waits_for.empty())
    return {core::Reason::kNodeHealth,
            message + ": it gets one when " +
                output::awaited_text(*gang.promise, gang.workload->namespace_name)};
  if (!gang.message.empty()) message += ": " + gang.message;
  if (gang.promise)
    message += "; room is held for " + counted(gang.promise->admission.pods(), "pod", "pods");
  return {core::Reason::kNodeHealth, message};
}

Trouble delay_of(const Pod& pod, core::PodStep step) {
  const std::string who = "pod " + pod.name.name;
  if (step == core::PodStep::kAwaitSlot)
    return {core::Reason::kPartial, "it has more pods than slots, so " + who + " waits"};
  if (step == core::PodStep::kAwaitRoom || step == core::PodStep::kAwaitPredecessor)
    return {core::Reason::kTerminating, who + " waits for a pod that is terminating on its node"};
  if (step == core::PodStep::kAwaitOrphan)
    return {core::Reason::kNodeHealth, who + " waits until a pod on a deleted node is gone"};
  if (pod.runs() && !pod.bound) return {core::Reason::kUnbound, unbound_text(pod)};
  return {};
}

Trouble delay_of_outsider(const core::Workload& workload, const Pod& pod) {
  if (!workload.is_made_of_pods()) return delay_of(pod, core::PodStep::kAwaitSlot);
  const std::string who = "pod " + pod.name.name;
  if (!pod.other_gates.empty()) return {core::Reason::kGated, who + " has another scheduling gate"};
  return {core::Reason::kInvalid,
          who + " waits, because it names no leaf subgroup of a valid PodGroup"};
}

}  // namespace

std::string eviction_meaning(const core::WorkloadState& gang, core::EvictionReason reason) {
  if (reason == core::EvictionReason::kPreempted && gang.preempted &&
      !gang.preempted->workload.empty()) {
    const core::PreemptedBy& by = *gang.preempted;
    const std::string& name =
        by.reason == core::PreemptionReason::kRepair ? by.origin : by.workload;
    return output::evicted_text(by.workload.starts_with(gang.workload->namespace_name + "/")
                                    ? name
                                    : "a gang of another namespace",
                                by.reason, by.is_successor);
  }
  return std::string(core::eviction_sentence(reason));
}

std::string recovery_clause(const core::WorkloadState& gang, std::int64_t protected_gpus) {
  const bool displaces = gang.in_repair && !gang.cluster_queue.empty() &&
                         core::may_displace(*live::engine_form(gang), protected_gpus);
  const std::string right =
      "may evict gangs with fewer than " + counted(protected_gpus, "GPU", "GPUs") + ".";
  if (!gang.predecessor) return displaces ? ". It has lost a node, and " + right : "";
  return ". " + output::predecessor_text(*gang.predecessor) + (displaces ? " It " + right : "");
}

std::string admitted_note(const Name& gang, const core::Admission& admission, std::int64_t racks) {
  return "gang " + gang.name + " is admitted with " + counted(admission.pods(), "pod", "pods") +
         (racks > 0 ? " on " + counted(racks, "rack", "racks") : "") +
         (admission.cluster_queue.empty() ? "" : " in queue " + admission.cluster_queue);
}

std::string moves_note(const core::WorkloadState& gang, const NodeRoom& room) {
  constexpr std::size_t kLongestNote = 800;  // the API server takes 1 kB
  const core::Workload& workload = *gang.workload;
  std::string note;
  std::int64_t untold = 0;
  for (const core::Move& move : gang.moves) {
    const solver::PodSet* pods = ingest::find_pod_set(workload, move.pod_set);
    std::int64_t told = 0;
    for (; pods != nullptr && told < move.pods; ++told) {
      const auto p = static_cast<std::size_t>(pods - workload.gang.pod_sets.data());
      const std::string text =
          (workload.is_made_of_pods() ? "a pod of " + pods->name
                                      : "pod " + output::pod_name(workload, p, move.rank + told)) +
          " moves from " + room.of_host(move.from) + " to " + room.of_host(move.to);
      if (note.size() + text.size() > kLongestNote) break;
      note += (note.empty() ? "" : "; ") + text;
    }
    untold += move.pods - told;
  }
  if (untold > 0)
    note += note.empty() ? counted(untold, "pod moves", "pods move")
                         : "; " + counted(untold, "more pod moves", "more pods move");
  return note;
}

std::string unbound_text(const Pod& pod) {
  return "kube-scheduler has not bound pod " + pod.name.name + " to node " + pod.node +
         (pod.trouble.empty() ? "" : ": " + pod.trouble);
}

std::string overdue_text(const Pod& pod) {
  return "pod " + pod.name.name + " is still terminating on node " + pod.node +
         (pod.abandoned ? ", which is not ready; if the node is shut down, give it the taint "
                          "node.kubernetes.io/out-of-service"
                        : " after its grace period");
}

std::string bypassed_text(const core::Workload& workload, const Pod& pod) {
  return "pod " + pod.name.name +
         " has started without the scheduling gate tessera.dev/gang, so Tessera did not choose its "
         "node: " +
         std::string(ingest::control_of(workload).gate_advice);
}

Trouble growth_trouble(const core::WorkloadState& gang) {
  using enum core::Reason;
  const std::string start = "the gang cannot grow, because ";
  if (gang.admission->has_open_slots())
    return {core::Reason::kNodeHealth, start + "it must first replace a node"};
  if (gang.promise && !gang.promise->waits_for.empty())
    return {core::Reason::kPreempting,
            "the gang grows when " +
                output::awaited_text(*gang.promise, gang.workload->namespace_name)};
  if (gang.facts.awaits_pods) return {core::Reason::kMinMembers, start + core::kMissingPods};
  if (!gang.workload->held_by.empty())
    return {core::Reason::kGated, start + "it is held by " + gang.workload->held_by};
  const core::Reason reason = gang.growth_reason;
  if (reason == kNone || reason == kGated)
    return {core::Reason::kPartial, "the gang keeps its present size"};
  const std::string_view why =
      reason == kTopologyFit
          ? "the added pods have no room on the nodes and in the domains that they may use"
      : reason == kMinMembers ? "a group has fewer pods than its minimum"
                              : core::reason_meaning(reason);
  return {reason, start + std::string(why)};
}

Trouble shedding_trouble(const core::WorkloadState& gang, bool is_victim) {
  const std::string pods = counted(gang.shed->pods(), "pod is ", "pods are ");
  if (is_victim)
    return {core::Reason::kPreempted,
            pods + eviction_meaning(gang, core::EvictionReason::kPreempted)};
  return {core::Reason::kShrinking,
          pods + "stopped, because the gang has lost a part of its nodes or pods"};
}

Trouble trouble_of(const core::WorkloadState& gang, const SlotTracker& slots, const NodeRoom& nodes,
                   bool has_lasted) {
  Trouble found = open_slots_trouble(gang, slots, nodes);
  for (const Pod* pod : slots.pods()) {
    if (found.exists() || pod->terminating) continue;
    if (const std::string refusal(refusal_of(*pod, *gang.workload)); !refusal.empty())
      found = {core::Reason::kInvalid, "pod " + pod->name.name + " waits: " + refusal};
    if (!pod->other_gates.empty())
      found = {core::Reason::kGated, "pod " + pod->name.name + " has another scheduling gate"};
    if (pod->bound && !pod->trouble.empty())
      found = {core::Reason::kPodsNotReady, "pod " + pod->name.name + " on node " + pod->node +
                                                " is not ready: " + pod->trouble};
  }
  for (const Pod* pod : slots.outsiders()) {
    if (!pod->overdue) continue;
    found.add(core::Reason::kTerminating, overdue_text(*pod));
    return found;
  }
  if (!has_lasted) return found;
  for (std::size_t i = 0; !found.exists() && i < slots.pods().size(); ++i)
    found = delay_of(*slots.pods()[i], slots.result().steps[i]);
  for (const Pod* pod : slots.outsiders()) {
    if (!found.exists() && !pod->released()) found = delay_of_outsider(*gang.workload, *pod);
  }
  for (std::size_t p = 0;
       !found.exists() && !gang.workload->gang.is_tree() && p < gang.admission->pod_sets.size();
       ++p) {
    if (gang.admission->pod_sets[p].count < slots.view().wanted(p))
      found = {core::Reason::kPartial, "it asks for more pods than it has slots"};
  }
  if (found.reason == core::Reason::kPartial) found.message += ": " + growth_trouble(gang).message;
  return found;
}

std::string anti_affinity_text(const Mirror& mirror, const core::Workload& workload) {
  const Job* job = mirror.job(workload);
  std::string key = job == nullptr ? "" : job->repelled_by;
  for (const auto& [name, pod] : mirror.members(workload.uid)) {
    if (pod->is_outranked)
      return "some pods of other schedulers do not yield to it, because of its priority";
    if (key.empty()) key = pod->repelled_by;
  }
  if (key.empty()) return {};
  const Name other = Name::of_key(key);
  return "pod anti-affinity keeps it away from " + (other.namespace_name == workload.namespace_name
                                                        ? "pod " + other.name
                                                        : "a pod of another namespace");
}

}  // namespace tessera::kubernetes
