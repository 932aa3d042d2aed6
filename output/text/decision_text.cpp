// SPDX-License-Identifier: Apache-2.0
#include "output/text/decision_text.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "ingest/groups/kai_terms.h"
#include "model/reason.h"
#include "output/text/preemption_text.h"
#include "output/text/quota_text.h"
#include "output/text/refusal_text.h"
#include "output/text/rejection_text.h"
#include "topology/nodes/locks.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

using core::ClusterView;
using core::Decision;
using core::Evidence;
using core::FlavorRejection;
using core::Outcome;
using core::Reason;
using Kind = FlavorRejection::Kind;

const core::Workload& workload_of(const ClusterView& cluster, const Decision& decision) {
  return cluster.workload(decision.workload);
}

/// `flavor` is empty if the queue takes any flavor and there is none: all were refused.
std::string missing_flavor_text(const ClusterView& cluster, const std::string& flavor) {
  if (!flavor.empty())
    return absent_text(cluster, "ResourceFlavor", "", flavor, "ResourceFlavor " + flavor);
  std::vector<std::string> names;
  for (const core::RefusedObject& each : cluster.refused()) {
    if (each.kind == "ResourceFlavor") names.push_back(each.name);
  }
  if (names.empty()) return "there is no ResourceFlavor";
  return (names.size() == 1 ? "ResourceFlavor " : "ResourceFlavors ") + joined_with_and(names) +
         (names.size() == 1 ? " was" : " were") + " refused with an error";
}

/// "LocalQueue lq" or "ClusterQueue cq": a kind and a name.
std::string missing_queue_text(const ClusterView& cluster, const Decision& decision,
                               const Evidence& evidence) {
  const std::size_t space = decision.detail.find(' ');
  if (space == std::string::npos) return decision.detail + " is not in the input";
  const std::string kind = decision.detail.substr(0, space);
  const std::string& own = workload_of(cluster, decision).namespace_name;
  const std::string name = decision.detail.substr(space + 1);
  if (kind != "LocalQueue") {
    const bool is_default = kind == "Queue" && name == ingest::kKaiDefaultQueue;
    return absent_text(cluster, kind, "", name, decision.detail) +
           (is_default ? ": name a queue with the label kueue.x-k8s.io/queue-name or "
                         "kai.scheduler/queue"
                       : "");
  }
  if (was_refused(cluster, kind, own, name))
    return absent_text(cluster, kind, own, name, decision.detail);
  return "namespace " + own + " has no LocalQueue \"" + name + "\"" +
         (evidence.local_queues.empty() ? ""
                                        : ". It has: " + joined(first_few(evidence.local_queues)));
}

std::string flavor_text(const ClusterView& cluster, const Decision& decision, Form form) {
  if (decision.rejections.empty()) return missing_flavor_text(cluster, decision.detail);
  std::string out;
  for (const FlavorRejection& r : standing(decision)) {
    const auto& pod_sets = workload_of(cluster, decision).gang.pod_sets;
    if (r.kind == Kind::kNoTopologyFlavor &&
        topology::without_locks(pod_sets[r.pod_set].request).empty())
      return "pod set " + pod_sets[r.pod_set].name + " requests no resource. Add a CPU request";
    out += (out.empty() ? "" : "; ") + clear_rejection(cluster, r, form);
  }
  return out;
}

/// True if what refused the workload is about nodes, so that it may be that there are none.
bool lacks_nodes(const Decision& decision) {
  return std::any_of(standing(decision).begin(), standing(decision).end(),
                     [](const FlavorRejection& r) {
                       return r.kind == Kind::kPlacement || r.kind == Kind::kUnknownLevel;
                     }) &&
         decision.outcome != Outcome::kInvalid;
}

/// Kueue's text for workloads that it does not nominate.
std::string not_nominated(const ClusterView& cluster, const Decision& decision) {
  const std::string& detail = decision.detail;
  switch (decision.reason) {
    case Reason::kQueueMissing:
      return detail.empty() ? "LocalQueue  doesn't exist" : detail + " doesn't exist";
    case Reason::kQueueStopped:
      return detail + " is inactive";
    case Reason::kNamespace:
      return "workload namespace doesn't match ClusterQueue selector";
    case Reason::kInactive:
      return "The workload is deactivated";
    case Reason::kGated:
      // Kueue says nothing of a workload that waits for its pods to be replaced, or is held.
      if (workload_of(cluster, decision).admission_gated_by.empty()) return {};
      return "Admission is gated by: " + detail;
    case Reason::kLimitRange:
      return detail;
    case Reason::kAdmissionCheck:
      return "The workload has failed admission checks";
    case Reason::kFlavor:
    case Reason::kTopologyMissing:
    case Reason::kQuotaParent:
      return "ClusterQueue " + decision.cluster_queue + " is inactive";
    case Reason::kInvalid:
      return workload_of(cluster, decision).invalid.empty()
                 ? detail
                 : workload_of(cluster, decision).invalid_text();
    default:
      return {};
  }
}

/// How severe one rejection is for its flavor.
int severity(const FlavorRejection& r) {
  switch (r.kind) {
    case Kind::kPlacement:
      return 0;
    case Kind::kNoUnusedQuota:
      return 1;
    case Kind::kOverMaximum:
      return 2;
    default:
      return 3;
  }
}

std::string behind_text(const Decision& decision, Form form) {
  if (decision.detail.empty()) return "its turn did not come in these rounds";
  if (form == Form::kShort)
    return (decision.waits_in_rounds ? "behind " : "StrictFIFO: behind ") + decision.detail;
  return "it is behind " + decision.detail +
         (decision.waits_in_rounds ? "" : " in a StrictFIFO queue");
}

std::string invalid_text(const ClusterView& cluster, const Decision& decision,
                         const Evidence& evidence, Form form) {
  const core::Workload& workload = workload_of(cluster, decision);
  if (!workload.invalid.empty()) return workload.invalid_text();
  return decision.rejections.empty() ? decision.detail
                                     : failed_placement_text(cluster, decision, evidence, form);
}

std::string reason_text(const ClusterView& cluster, const Decision& decision,
                        const Evidence& evidence, Form form) {
  const std::string it = form == Form::kClause ? "it " : "";
  if (decision.preemption) return it + preempting_text(*decision.preemption);
  if (decision.waits_in_rounds && decision.waits_in_rounds->lost) return decision.detail;
  if (decision.grows_from && !decision.rejections.empty())
    return "it keeps " + counted(*decision.grows_from, "pod", "pods") + " of " +
           workload_of(cluster, decision).replaces +
           ", and cannot grow: " + failure_text(cluster, decision.rejections[0], form);
  if (cluster.nodes().empty() && lacks_nodes(decision)) return "the input has no nodes";
  switch (decision.reason) {
    case Reason::kNone:
      return {};
    case Reason::kQuota:
    case Reason::kQuotaParent:
      return quota_text(cluster, decision, form);
    case Reason::kTopologyFit:
    case Reason::kFragmented:
    case Reason::kNodeHealth:
    case Reason::kExclusive:
    case Reason::kSpread:
    case Reason::kMinMembers:
    case Reason::kBudget:
      if (decision.rejections.empty() && !decision.detail.empty()) return decision.detail;
      return failed_placement_text(cluster, decision, evidence, form) +
             (decision.detail.empty() ? "" : "; " + decision.detail);
    case Reason::kTaint:
    case Reason::kAffinity:
    case Reason::kNodeSelector:
      return filter_text(cluster, decision, evidence, form);
    case Reason::kFlavor:
      return flavor_text(cluster, decision, form);
    case Reason::kTopologyMissing:
      return absent_text(cluster, "Topology", "", decision.detail, "Topology " + decision.detail);
    case Reason::kQueueMissing:
      return decision.detail.empty()
                 ? it + "names no queue (label kueue.x-k8s.io/queue-name or kai.scheduler/queue)"
                 : missing_queue_text(cluster, decision, evidence);
    case Reason::kQueueStopped:
      return decision.detail + " is stopped";
    case Reason::kBehindHead:
      return behind_text(decision, form);
    case Reason::kReserved:
      return "it fits only on hosts that are reserved for " + decision.detail;
    case Reason::kQuotaKept:
      return "the rest of its queue's quota is kept for " + decision.detail +
             ", which waits to reclaim it";
    case Reason::kPatience:
      return std::string(core::reason_meaning(decision.reason));
    case Reason::kInactive:
      return "spec.active is false";
    case Reason::kGated:
      return (form == Form::kClause ? "it is gated by " : "gated by ") + decision.detail;
    case Reason::kAdmissionCheck:
      return "admission check " + decision.detail + " stands in the way";
    case Reason::kInvalid:
      return invalid_text(cluster, decision, evidence, form);
    default:
      return decision.detail;
  }
}

bool is_confined(const Decision& decision, const Evidence& evidence) {
  return evidence.domain_levels == core::DomainLevels::kRequired &&
         (decision.reason == Reason::kTopologyFit || decision.reason == Reason::kFragmented);
}

const char* orders_text(const Decision& decision) {
  return decision.orders_only ? ", in every order of the pod sets that was tried" : "";
}

}  // namespace

std::string short_reason(const ClusterView& cluster, const Decision& decision,
                         const Evidence& evidence) {
  std::string reason = reason_text(cluster, decision, evidence, Form::kShort);
  if (is_confined(decision, evidence))
    reason = "ComputeDomain " + workload_of(cluster, decision).compute_domain +
             " needs one NVLink domain: " + reason;
  return reason + orders_text(decision);
}

std::string cause_clause(const ClusterView& cluster, const Decision& decision,
                         const Evidence& evidence) {
  std::string cause =
      reason_text(cluster, decision, evidence, Form::kClause) + orders_text(decision);
  if (is_confined(decision, evidence) || (evidence.domain_levels == core::DomainLevels::kRequired &&
                                          decision.reason == Reason::kNodeHealth))
    cause += ". ComputeDomain " + workload_of(cluster, decision).compute_domain +
             " requires one NVLink domain";
  return cause;
}

std::string clear_message(const ClusterView& cluster, const Decision& decision,
                          const Evidence& evidence) {
  if (decision.outcome == Outcome::kPlaced) return {};
  const core::Workload& workload = workload_of(cluster, decision);
  std::string out = short_reason(cluster, decision, evidence);
  const bool several = workload.gang.pod_sets.size() > 1 && !decision.rejections.empty();
  if (several && !evidence.tree && out.compare(0, 8, "pod set ") != 0)
    out = "pod set " + workload.gang.pod_sets[decision.failed_pod_set].name + ": " + out;
  if (!evidence.without_room.empty()) {
    out += "; " + counted(evidence.looked_at, "node", "nodes") +
           " looked at: " + cause_counts(evidence.without_room);
  }
  if (!evidence.left_out.empty()) out += "; left out: " + cause_counts(evidence.left_out);
  return out;
}

namespace {

bool is_unevaluated(const Decision& decision) {
  return decision.reason == Reason::kBehindHead ||
         (decision.waits_in_rounds && decision.waits_in_rounds->round == 0);
}

std::string kueue_rejections(const ClusterView& cluster, const Decision& decision) {
  const auto& in_rounds = decision.waits_in_rounds;
  const core::Workload& workload = workload_of(cluster, decision);
  // Kueue knows no gang trees: what refused one is told in our words.
  if (workload.gang.is_tree() && !decision.rejections.empty() && decision.rejections[0].refusal) {
    return kueue_rejection(cluster, decision.rejections[0]);
  }
  std::map<std::size_t, std::vector<std::string>> reasons;  // by pod set, spec order
  // If one flavor has quota, Kueue drops the reasons of the others, and says only why the placement
  // failed.
  const auto placement =
      std::find_if(decision.rejections.begin(), decision.rejections.end(),
                   [](const FlavorRejection& r) { return r.kind == Kind::kPlacement; });
  if (placement != decision.rejections.end() && !in_rounds) {
    return "couldn't assign flavors to pod set " + workload.gang.pod_sets[placement->pod_set].name +
           ": " + kueue_rejection(cluster, *placement);
  }
  for (const FlavorRejection& r : decision.rejections) {
    if (r.kind == Kind::kNoTopologyFlavor || r.kind == Kind::kSeveralTopologyFlavors) {
      return "failed to assign flavors to pod set " + workload.gang.pod_sets[r.pod_set].name +
             ": " + kueue_rejection(cluster, r);
    }
    reasons[r.pod_set].push_back(kueue_rejection(cluster, r));
  }
  if (decision.uncovered_resource && !in_rounds) {
    reasons[decision.failed_pod_set].push_back("resource " + decision.uncovered_resource->str() +
                                               " unavailable in ClusterQueue");
  }
  if (reasons.empty()) return not_nominated(cluster, decision);
  std::string out;
  for (auto& [pod_set, texts] : reasons) {
    std::sort(texts.begin(), texts.end());
    out += (out.empty() ? "" : "; ") +
           ("couldn't assign flavors to pod set " + workload.gang.pod_sets[pod_set].name + ": ");
    for (std::size_t i = 0; i < texts.size(); ++i) out += (i == 0 ? "" : ", ") + texts[i];
  }
  return out;
}

}  // namespace

std::string kueue_message(const ClusterView& cluster, const Decision& decision) {
  const std::string overlaps = "Workload has overlapping preemption targets with another workload";
  if (decision.outcome == Outcome::kPlaced) return {};
  if (is_unevaluated(decision))
    return decision.evictions.empty() ? ""
                                      : kueue_eviction_text(cluster, decision.evictions.back());
  if (const auto& in_rounds = decision.waits_in_rounds; in_rounds && in_rounds->lost)
    return in_rounds->overlaps ? overlaps
                               : "Workload no longer fits after processing another workload";
  if (!decision.preemption) return kueue_rejections(cluster, decision);
  const std::size_t victims = decision.preemption->victims.size();
  if (victims == 0) return overlaps + ", but will fit after these preemptions complete";
  return kueue_rejections(cluster, decision) + ". Pending the preemption of " +
         std::to_string(victims) + " workload(s)";
}

std::string kueue_reason(const ClusterView& cluster, const Decision& decision) {
  if (decision.preemption) return "WaitingForPreemptedWorkloads";
  if (is_unevaluated(decision) && !decision.evictions.empty()) return "PendingEvaluation";
  if (decision.reason == Reason::kQuota && decision.rejections.empty() &&
      !decision.uncovered_resource)
    return "WaitingForQuota";
  static constexpr const char* kNames[] = {"TopologyPlacementFailed", "WaitingForQuota",
                                           "ExceedsMaxQuota", "NoMatchingFlavor"};
  switch (decision.reason) {
    case Reason::kQueueStopped:
    case Reason::kFlavor:
    case Reason::kTopologyMissing:
    case Reason::kQuotaParent:
      if (decision.rejections.empty()) return "Suspended";
      break;
    case Reason::kQueueMissing:
    case Reason::kNamespace:
    case Reason::kLimitRange:
    case Reason::kInvalid:
      if (decision.rejections.empty()) return "Misconfigured";
      break;
    case Reason::kInactive:
      return "Deactivated";
    case Reason::kGated:
      return workload_of(cluster, decision).admission_gated_by.empty() ? "Pending"
                                                                       : "AdmissionGated";
    case Reason::kAdmissionCheck:
      return "PendingEvaluation";
    case Reason::kBackoff:
    case Reason::kReserved:
    case Reason::kLocality:
    case Reason::kQuotaKept:
    case Reason::kBehindHead:
      return "Pending";
    default:
      break;
  }
  if (decision.waits_in_rounds && decision.waits_in_rounds->severity) {
    return kNames[static_cast<std::size_t>(*decision.waits_in_rounds->severity)];
  }
  // The least severe flavor of the failing pod set decides. A flavor is as severe as its most
  // severe resource.
  std::map<std::string, int> by_flavor;
  for (const FlavorRejection& r : decision.rejections) {
    if (r.pod_set != decision.failed_pod_set) continue;
    int& worst = by_flavor[r.flavor];
    worst = std::max(worst, severity(r));
  }
  int least = by_flavor.empty() ? 3 : 4;
  for (const auto& [flavor, worst] : by_flavor) least = std::min(least, worst);
  return kNames[std::min(least, 3)];
}

}  // namespace tessera::output
