// SPDX-License-Identifier: Apache-2.0
#include "output/json/workload_json.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "config/duration.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/carried_groups.h"
#include "ingest/annotations/carried_request.h"
#include "ingest/annotations/kept_fields.h"
#include "ingest/fields/timestamp.h"
#include "output/json/explanation_json.h"
#include "output/json/placed_assignment.h"
#include "output/json/pod_set_json.h"
#include "output/text/decision_text.h"
#include "output/text/preemption_text.h"

namespace tessera::output {
namespace {

using Json = nlohmann::ordered_json;
using core::ClusterView;
using core::Decision;
using core::Outcome;

constexpr const char* kExplanationKey = "tessera.dev/explanation";

/// "job.a" for a Workload object of the input that was written here for job/a; else empty. Its name
/// shows that: Kueue's names end in a hash.
std::string made_from(const core::Workload& workload) {
  const std::string origin = workload.origin.display();
  const std::size_t slash = origin.find('/');
  if (slash == std::string::npos || workload.origin.kind == "Workload") return {};
  const std::string kind = origin.substr(0, slash), name = origin.substr(slash + 1);
  return workload.name == kind + "-" + name ? kind + "." + workload.origin.name : std::string();
}

/// `spec`: what is written beside the metadata.
Json metadata_json(const core::Workload& workload, const Json& spec) {
  Json out{{"name", workload.name}, {"namespace", workload.namespace_name}};
  if (!workload.uid.empty()) out["uid"] = workload.uid;
  if (workload.made != INT64_MIN) {
    out["creationTimestamp"] = ingest::timestamp_text(workload.made);
  }
  if (!workload.origin_label.empty()) {
    out["labels"]["tessera.dev/origin"] = workload.origin_label;
  } else if (const std::string made = made_from(workload); !made.empty()) {
    out["labels"]["tessera.dev/origin"] = made;
  }
  if (workload.queue_is_kai) out["labels"]["kai.scheduler/queue"] = workload.queue;
  if (workload.preemptible)
    out["labels"]["kai.scheduler/preemptibility"] =
        *workload.preemptible ? "preemptible" : "non-preemptible";
  if (workload.checkpoint_interval > 0)
    out["annotations"][ingest::annotation::kCheckpointInterval] =
        config::duration_text(workload.checkpoint_interval);
  if (workload.max_patience != INT64_MAX)
    out["annotations"][ingest::annotation::kMaxPatience] =
        config::duration_text(workload.max_patience);
  if (workload.locality_wait >= 0)
    out["annotations"][ingest::annotation::kLocalityWait] =
        config::duration_text(workload.locality_wait);
  if (workload.elastic) out["annotations"][ingest::annotation::kElastic] = "true";
  if (!workload.admission_gated_by.empty()) {
    out["annotations"]["kueue.x-k8s.io/admission-gated-by"] = workload.admission_gated_by;
  }
  const std::string spec_text = ingest::carries_faults(workload)
                                    ? spec.dump(-1, ' ', false, Json::error_handler_t::replace)
                                    : std::string();
  if (std::string carried = ingest::carried_request_text(workload, spec_text); !carried.empty()) {
    out["annotations"][ingest::kCarriedRequest] = std::move(carried);
  }
  if (workload.gang.is_tree())
    out["annotations"][ingest::kCarriedGroups] = ingest::carried_groups_text(workload.gang);
  const core::Origin& origin = workload.origin;
  if (!origin.replica.empty())
    out["annotations"][ingest::annotation::kComponentIndex] = origin.replica;
  if (!origin.kind.empty() && origin.kind != "Workload") {
    Json owner{{"apiVersion", origin.api_version}, {"kind", origin.kind}, {"name", origin.name}};
    if (!origin.uid.empty()) owner["uid"] = origin.uid;
    out["ownerReferences"].push_back(std::move(owner));
  }
  return out;
}

/// The entry of status.reclaimablePods that lowered the count of the pod set. Null if there is
/// none, or if the count was changed since (`--replicas`).
const core::ReclaimablePods* reclaimed(const solver::PodSet& pod_set,
                                       const core::WorkloadStatus& status) {
  for (const core::ReclaimablePods& pods : status.reclaimable) {
    const std::int64_t left = std::max<std::int64_t>(0, pods.asked - pods.count);
    if (pods.pod_set == pod_set.name && pod_set.count == left) return &pods;
  }
  return nullptr;
}

/// The pod set with the count that its object asks for.
solver::PodSet as_asked(solver::PodSet pod_set, const core::WorkloadStatus& status) {
  if (const core::ReclaimablePods* pods = reclaimed(pod_set, status)) {
    pod_set.count = pods->asked;
    pod_set.min_count = pods->asked_min;
  }
  return pod_set;
}

Json spec_json(const core::Workload& workload, AssignmentVersion version) {
  Json out = Json::object();
  if (!workload.queue_is_kai) out["queueName"] = workload.queue;
  if (!workload.active) out["active"] = false;
  if (workload.limit > 0)
    out["maximumExecutionTimeSeconds"] = (workload.limit - 1) / 1'000'000'000 + 1;
  out["priority"] = workload.priority;
  if (!workload.priority_class.empty()) {
    if (version == AssignmentVersion::kV1Beta1) {
      out["priorityClassName"] = workload.priority_class;
      out["priorityClassSource"] = workload.pod_priority_class
                                       ? "scheduling.k8s.io/priorityclass"
                                       : "kueue.x-k8s.io/workloadpriorityclass";
    } else {
      out["priorityClassRef"] = priority_class_json(workload);
    }
  }
  out["podSets"] = Json::array();
  for (const solver::PodSet& pod_set : workload.gang.pod_sets)
    out["podSets"].push_back(pod_set_json(as_asked(pod_set, workload.status)));
  return out;
}

Json condition(const char* type, bool holds, std::string reason, std::string message,
               const std::string& now) {
  Json out{{"type", type}, {"status", holds ? "True" : "False"}};
  if (!now.empty()) out["lastTransitionTime"] = now;
  out["reason"] = std::move(reason);
  out["message"] = std::move(message);
  return out;
}

Json admission_json(const ClusterView& cluster, const Decision& decision,
                    const WorkloadJsonOptions& options) {
  const core::Workload& workload = cluster.workload(decision.workload);
  Json assignments = Json::array();
  for (std::size_t i = 0; i < decision.pod_sets.size(); ++i) {
    const core::PodSetDecision& placed = decision.pod_sets[i];
    Json out{{"name", workload.gang.pod_sets[i].name},
             {"flavors", flavors_json(placed.flavors)},
             {"resourceUsage", amounts_json(placed.usage)},
             {"count", placed.count}};
    if (!placed.topology_flavor.empty())
      out["topologyAssignment"] =
          assignment_json(assignment_of(cluster, placed), options.version, options.form);
    if (placed.delayed) out["delayedTopologyRequest"] = "Pending";
    assignments.push_back(std::move(out));
  }
  return Json{{"clusterQueue", decision.cluster_queue},
              {"podSetAssignments", std::move(assignments)}};
}

/// What a decision does not change: the pods that are not needed any more, and the admission
/// checks.
void add_kept_status(const core::Workload& workload, const std::string& now, Json& status) {
  static constexpr const char* kStates[] = {"Pending", "Ready", "Retry", "Rejected"};
  for (const solver::PodSet& pod_set : workload.gang.pod_sets) {
    if (const core::ReclaimablePods* pods = reclaimed(pod_set, workload.status)) {
      status["reclaimablePods"].push_back(Json{{"name", pods->pod_set}, {"count", pods->count}});
    }
  }
  for (const core::WorkloadCheck& check : workload.status.checks) {
    Json out{{"name", check.name}, {"state", kStates[static_cast<std::size_t>(check.state)]}};
    if (!now.empty()) out["lastTransitionTime"] = now;
    out["message"] = "";
    status["admissionChecks"].push_back(std::move(out));
  }
}

/// What a workload that goes on waiting keeps besides.
void add_waiting_status(const core::WorkloadStatus& status, Json& out) {
  for (const core::WorkloadCondition& kept : status.conditions) {
    Json one{{"type", kept.type}, {"status", kept.status}};
    if (kept.since != INT64_MIN) one["lastTransitionTime"] = ingest::timestamp_text(kept.since);
    one["reason"] = kept.reason;
    one["message"] = kept.message;
    out["conditions"].push_back(std::move(one));
  }
  if (status.requeues == 0 && status.requeue_at == INT64_MIN) return;
  Json& state = out["requeueState"] = Json{{"count", status.requeues}};
  if (status.requeue_at != INT64_MIN) {
    state["requeueAt"] = ingest::timestamp_text(status.requeue_at);
  }
}

/// What the object of the workload says besides (ingest/annotations/kept_fields.h).
Json kept_of(const core::Workload& workload, const WorkloadJsonOptions& options) {
  if (options.kept_fields == nullptr) return Json::object();
  const auto found = options.kept_fields->find(workload.key());
  return found == options.kept_fields->end() ? Json::object() : Json::parse(found->second);
}

/// Adds what `out` does not say itself. Entries of a list go with those of the same name or type,
/// or else the same position; a list that `out` lacks is taken whole.
void add_kept(const Json& kept, Json& out) {
  if (kept.is_null()) return;
  if (out.is_null()) out = kept;
  if (kept.is_object() && out.is_object()) {
    for (const auto& [key, value] : kept.items()) {
      if (key == ingest::kKeptWhole) continue;
      if (value.is_object() && value.contains(ingest::kKeptWhole)) {
        out[key] = value[ingest::kKeptWhole];
      } else {
        add_kept(value, out[key]);
      }
    }
  } else if (kept.is_array() && out.is_array()) {
    for (std::size_t i = 0; i < std::min(kept.size(), out.size()); ++i) add_kept(kept[i], out[i]);
  }
}

Json placed_status(Json admission, bool admitted, const std::string& since) {
  const std::string queue = admission["clusterQueue"];
  Json out{{"admission", std::move(admission)}};
  out["conditions"] = Json::array(
      {condition("QuotaReserved", true, "QuotaReserved", "Quota reserved in ClusterQueue " + queue,
                 since),
       admitted ? condition("Admitted", true, "Admitted", "The workload is admitted", since)
                : condition("Admitted", false, "UnsatisfiedAdmissionChecks",
                            "The workload has not all checks ready", since)});
  return out;
}

/// In place of the conditions of an earlier eviction. `released`: it waits again.
void add_eviction(const ClusterView& cluster, const core::Eviction& eviction, bool released,
                  const std::string& now, Json& status) {
  if (eviction.keeps) return;
  const std::string message = kueue_eviction_text(cluster, eviction);
  std::erase_if(status["conditions"].get_ref<Json::array_t&>(), [](const Json& each) {
    return each["type"] == "Evicted" || each["type"] == "Preempted" || each["type"] == "Requeued";
  });
  status["conditions"].push_back(condition("Evicted", true, "Preempted", message, now));
  status["conditions"].push_back(condition(
      "Preempted", true, std::string(core::preemption_name(eviction.reason)), message, now));
  if (released)
    status["conditions"].push_back(condition("Requeued", true, "Preempted", message, now));
}

}  // namespace

Json request_json(const core::Workload& workload, AssignmentVersion version, Json& kept) {
  const bool old = version == AssignmentVersion::kV1Beta1;
  Json spec = spec_json(workload, version);
  add_kept(kept["spec"], spec);
  Json out{{"apiVersion", old ? "kueue.x-k8s.io/v1beta1" : "kueue.x-k8s.io/v1beta2"},
           {"kind", "Workload"},
           {"metadata", metadata_json(workload, spec)},
           {"spec", std::move(spec)}};
  add_kept(kept["metadata"], out["metadata"]);
  return out;
}

Json workload_json(const ClusterView& cluster, const Decision& decision,
                   const core::Evidence& evidence, const WorkloadJsonOptions& options) {
  const core::Workload& workload = cluster.workload(decision.workload);
  Json kept = kept_of(workload, options);
  Json out = request_json(workload, options.version, kept);
  if (decision.outcome == Outcome::kPlaced) {
    if (!evidence.groups_left_out.empty() || !decision.evicts.empty() ||
        !decision.evictions.empty()) {
      Json explanation = explanation_json(cluster, decision, evidence);
      explanation.erase("podSets");  // the admission says that
      out["metadata"]["annotations"][kExplanationKey] =
          explanation.dump(-1, ' ', false, Json::error_handler_t::replace);
    }
    out["status"] = placed_status(admission_json(cluster, decision, options),
                                  decision.waits_for_checks.empty(), options.now);
    if (decision.evicting && !decision.evictions.empty())
      add_eviction(cluster, decision.evictions.back(), false, options.now, out["status"]);
    add_kept_status(workload, options.now, out["status"]);
    if (kept.contains("status")) kept["status"].erase("conditions");
    add_kept(kept["status"], out["status"]);
    return out;
  }
  const Json explanation = explanation_json(cluster, decision, evidence, core::kMostNamedNodes);
  const bool kueue = cluster.profile().messages == config::Messages::kKueue;
  out["metadata"]["annotations"][kExplanationKey] =
      explanation.dump(-1, ' ', false, Json::error_handler_t::replace);
  const std::string reason =
      kueue ? kueue_reason(cluster, decision) : std::string(core::reason_name(decision.reason));
  const std::string message =
      kueue ? kueue_message(cluster, decision) : clear_message(cluster, decision, evidence);
  out["status"]["conditions"] =
      Json::array({condition("QuotaReserved", false, reason, message, options.now)});
  add_waiting_status(workload.status, out["status"]);
  if (!decision.evictions.empty())
    add_eviction(cluster, decision.evictions.back(), true, options.now, out["status"]);
  if (kept.contains("status") && (workload.status.admission || !decision.evictions.empty()))
    kept["status"].erase("conditions");
  add_kept_status(workload, options.now, out["status"]);
  add_kept(kept["status"], out["status"]);
  return out;
}

Json victim_workload_json(const ClusterView& cluster, std::span<const core::Eviction> evictions,
                          const WorkloadJsonOptions& options) {
  const core::Eviction& first = evictions.front().keeps ? evictions.back() : evictions.front();
  Json out = replaced_json(cluster, first.victim, {.admission = first.keeps}, options);
  out["metadata"]["annotations"][kExplanationKey] =
      victim_json(cluster, evictions).dump(-1, ' ', false, Json::error_handler_t::replace);
  if (!first.already) return add_eviction(cluster, first, false, options.now, out["status"]), out;
  for (const core::WorkloadCondition& each : cluster.workload(first.victim).status.conditions)
    out["status"]["conditions"].push_back(
        condition(each.type.c_str(), each.status == "True", each.reason, each.message,
                  each.since == INT64_MIN ? options.now : ingest::timestamp_text(each.since)));
  return out;
}

Json replaced_json(const ClusterView& cluster, std::size_t position,
                   const core::Replacement& replacement, const WorkloadJsonOptions& options) {
  const core::Workload& workload = cluster.workload(position);
  const core::Admission& before = *workload.status.admission;
  const core::Admission& after = replacement.admission ? *replacement.admission : before;
  Json kept = kept_of(workload, options);
  Json out = request_json(workload, options.version, kept);
  out["metadata"]["annotations"][kExplanationKey] =
      replacement_json(cluster, position, replacement)
          .dump(-1, ' ', false, Json::error_handler_t::replace);
  const std::int64_t since = workload.status.admitted_at;
  const auto is_ready = [](const auto& check) { return check.state == core::CheckState::kReady; };
  Json& status = out["status"] = placed_status(
      admission_json(after, options.version, options.form),
      std::all_of(workload.status.checks.begin(), workload.status.checks.end(), is_ready),
      since == INT64_MIN ? options.now : ingest::timestamp_text(since));
  for (std::size_t i = 0; i < after.pod_sets.size(); ++i) {
    if (before.pod_sets[i].delayed && !after.pod_sets[i].delayed)
      status["admission"]["podSetAssignments"][i]["delayedTopologyRequest"] = "Ready";
  }
  if (after.is_delayed())
    status["conditions"][1] = condition("Admitted", false, "PendingDelayedTopologyRequests",
                                        "There are pending delayed topology requests", options.now);
  if (workload.status.pods_ready)
    status["conditions"].push_back(
        condition("PodsReady", true, "Started", "All pods were ready", options.now));
  if (replacement.rejection && !replacement.hosts.empty() &&
      cluster.profile().replacement_failure == config::ReplacementFailure::kEvict)
    status["conditions"].push_back(condition(
        "Evicted", true, "NodeFailures",
        "Workload eviction triggered due to no replacement for its unhealthy nodes", options.now));
  add_kept_status(workload, options.now, status);
  if (kept["status"].is_object()) kept["status"].erase("conditions");
  if (kept["status"].is_object() && replacement.admission) kept["status"].erase("unhealthyNodes");
  add_kept(kept["status"], status);
  return out;
}

}  // namespace tessera::output
