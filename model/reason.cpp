// SPDX-License-Identifier: Apache-2.0
#include "model/reason.h"

#include <array>

namespace tessera::core {
namespace {

using enum Reason;

constexpr std::array<ReasonRow, static_cast<std::size_t>(kEnd)> kReasonRows = {{
    {kNone, "-", "-", "None", "not evaluated yet"},
    {kTopologyFit, "TopologyFit", "TopologyPlacementFailed", "Resources",
     "no domain of the level has room for the pods"},
    {kQuota, "Quota", "WaitingForQuota, ExceedsMaxQuota", "AssocGrpGRES",
     "the queue's quota is used up, or smaller than the request"},
    {kQuotaParent, "QuotaParent", "WaitingForQuota, ExceedsMaxQuota, Suspended", "AssocGrpGRES",
     "a queue or cohort above is used up, too small, missing, or below itself"},
    {kQueueMissing, "QueueMissing", "Misconfigured", "PartitionInactive",
     "the LocalQueue or ClusterQueue is not there"},
    {kQueueStopped, "QueueStopped", "Suspended", "PartitionDown", "the queue is held"},
    {kFragmented, "Fragmented", "TopologyPlacementFailed", "Resources",
     "enough is free, but not inside one domain"},
    {kNodeHealth, "NodeHealth", "TopologyPlacementFailed", "ReqNodeNotAvail",
     "only cordoned, down or degraded nodes stand in the way"},
    {kTaint, "Taint", "TopologyPlacementFailed", "BadConstraints", "a taint is not tolerated"},
    {kAffinity, "Affinity", "TopologyPlacementFailed", "BadConstraints",
     "node affinity excludes the nodes"},
    {kNodeSelector, "NodeSelector", "TopologyPlacementFailed", "BadConstraints",
     "the node selector excludes the nodes"},
    {kFlavor, "Flavor", "NoMatchingFlavor", "BadConstraints", "no flavor suits the request"},
    {kTopologyMissing, "TopologyMissing", "Suspended", "BadConstraints",
     "the topology or its level is not there"},
    {kExclusive, "Exclusive", "TopologyPlacementFailed", "Resources",
     "asks for a domain of its own, and none is empty"},
    {kSpread, "Spread", "TopologyPlacementFailed", "Resources", "too few domains to spread over"},
    {kMinMembers, "MinMembers", "TopologyPlacementFailed", "Resources",
     "a group gets fewer members than its minimum"},
    {kBehindHead, "BehindHead", "-", "Priority", "the head of a StrictFIFO queue is refused"},
    {kBudget, "Budget", "-", "None", "the search ended at its limit"},
    {kNamespace, "Namespace", "Misconfigured", "AccountNotAllowed",
     "the namespace does not match the queue's selector"},
    {kInactive, "Inactive", "Deactivated", "JobHeldUser", "the workload is not active"},
    {kGated, "Gated", "AdmissionGated", "JobHeldUser", "an admission gate is set"},
    {kAdmissionCheck, "AdmissionCheck", "PendingEvaluation", "Prolog",
     "an admission check asks to retry or rejects"},
    {kBackoff, "Backoff", "-", "BeginTime", "waits before the next attempt"},
    {kLimitRange, "LimitRange", "Misconfigured", "QOSMaxGRESPerJob",
     "outside a limit of the namespace"},
    {kPreempting, "Preempting", "WaitingForPreemptedWorkloads", "Resources",
     "waits for evicted gangs to end"},
    {kReserved, "Reserved", "-", "Priority",
     "it fits only on hosts that are reserved for another gang"},
    {kPatience, "Patience", "-", "Resources",
     "it could evict other gangs, but first waits for room to come free"},
    {kLocality, "Locality", "-", "Resources",
     "it could start on scattered nodes, but first waits for fewer domains"},
    {kQuotaKept, "QuotaKept", "-", "Priority",
     "the rest of its queue's quota is kept for an earlier gang that waits to reclaim it"},
    {kInvalid, "Invalid", "TopologyPlacementFailed, Misconfigured", "BadConstraints",
     "the request contradicts itself"},
    {kBypassed, "Bypassed", "-", "-", "a pod has started without Tessera's release"},
    {kPartial, "Partial", "-", "-", "the gang has more pods than slots"},
    {kUnbound, "Unbound", "-", "-", "kube-scheduler has not bound a released pod"},
    {kPodsNotReady, "PodsNotReady", "-", "-", "a container cannot start"},
    {kTerminating, "Terminating", "-", "-", "a pod is slow to end"},
    {kPreempted, "Preempted", "Preempted", "-", "the gang loses pods to a preemptor"},
    {kShrinking, "Shrinking", "-", "-", "a part of the gang has lost a node or a pod"},
}};

constexpr bool has_each_reason_in_order() {
  for (std::size_t i = 0; i < kReasonRows.size(); ++i) {
    if (kReasonRows[i].reason != static_cast<Reason>(i)) return false;
  }
  return true;
}
static_assert(has_each_reason_in_order(), "each reason needs a row, in the order of the enum");

constexpr std::array<std::string_view, 4> kOutcomeNames = {"Placed", "Waits", "Never", "Invalid"};
static_assert(kOutcomeNames.size() == static_cast<std::size_t>(Outcome::kInvalid) + 1);

}  // namespace

std::span<const ReasonRow> reason_rows() { return kReasonRows; }
const ReasonRow& row_of(Reason reason) { return kReasonRows[static_cast<std::size_t>(reason)]; }

Reason reason_named(std::string_view name) {
  for (const ReasonRow& row : kReasonRows) {
    if (row.name == name) return row.reason;
  }
  return kNone;
}

std::string_view outcome_name(Outcome outcome) {
  return kOutcomeNames[static_cast<std::size_t>(outcome)];
}

}  // namespace tessera::core
