// SPDX-License-Identifier: Apache-2.0
#include "server/api/item.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>

#include "actors/capacity/state_hash.h"
#include "ingest/fields/timestamp.h"
#include "model/reason.h"
#include "output/json/placed_assignment.h"
#include "output/json/pod_set_json.h"
#include "output/json/workload_json.h"
#include "server/api/versions.h"
#include "server/objects/gang_update.h"

namespace tessera::api {
namespace {

using core::WorkloadState;
using output::AssignmentVersion;

std::vector<Json> conditions_of(const WorkloadState& gang) {
  std::vector<Json> list;
  const auto add = [&](const char* type, bool holds, const std::string& reason,
                       const std::string& message, std::int64_t since) {
    Json& out = list.emplace_back();
    out["type"] = type;
    out["status"] = holds ? "True" : "False";
    out["reason"] = reason;
    out["message"] = message;
    out["lastTransitionTime"] = ingest::timestamp_text(since);
  };
  if (gang.finished() && gang.workload->status.failed) {
    add("Finished", true, "Failed", "The job has failed", gang.since);
    return list;
  }
  if (gang.finished()) {
    add("Finished", true, gang.replaced ? "WorkloadSliceReplaced" : "JobFinished",
        gang.replaced ? "Another workload slice has taken its pods over" : "The job has finished",
        gang.since);
    return list;
  }
  if (gang.admission) {
    add("QuotaReserved", true, "QuotaReserved",
        "Quota reserved in ClusterQueue " + gang.admission->cluster_queue, gang.since);
    if (gang.may_start()) {
      add("Admitted", true, "Admitted", "The workload is admitted", gang.since);
    } else if (gang.checks_are_ready()) {
      add("Admitted", false, "PendingDelayedTopologyRequests",
          "There are pending delayed topology requests", gang.since);
    } else {
      add("Admitted", false, "UnsatisfiedAdmissionChecks", "The workload has not all checks ready",
          gang.since);
    }
    if (gang.unready_since != INT64_MIN) {
      add("PodsReady", false, "WaitForRecovery", "Some pods are not ready any more",
          gang.unready_since);
    } else if (gang.started) {
      add("PodsReady", true, "Started", "All pods were ready", gang.since);
    }
  } else if (gang.runs) {
    add("QuotaReserved", false, "Gated", "its job runs already", gang.since);
  } else {
    add("QuotaReserved", false, waiting_reason(gang),
        gang.message.empty() ? std::string(core::reason_meaning(gang.reason)) : gang.message,
        gang.since);
  }
  if (gang.eviction) {
    const bool moved =
        gang.eviction == core::EvictionReason::kPodsReadyTimeout && gang.queued_at != INT64_MIN;
    add("Evicted", true, eviction_name(*gang.eviction),
        gang.evicting ? "It keeps its nodes until its pods are gone"
                      : "It has given its nodes back",
        moved ? gang.queued_at : gang.since);
  }
  if (gang.preempted && (gang.evicting || !gang.shed)) {
    add("Preempted", true, std::string(core::preemption_name(gang.preempted->reason)),
        "Preempted to accommodate " + gang.preempted->workload, gang.since);
  }
  return list;
}

bool is_of_admission(const Json& condition) {
  return at(condition, "type") == "QuotaReserved" || at(condition, "type") == "Admitted";
}

void drop_conditions(Json& status, const std::function<bool(const Json&)>& such) {
  if (!at(status, "conditions").is_array()) return;
  std::erase_if(status["conditions"].get_ref<Json::array_t&>(), such);
  if (status["conditions"].empty()) status.erase("conditions");
}

void add_server_status(const WorkloadState& gang, AssignmentVersion version, Json& workload) {
  Json& status = workload["status"];
  if (!status.is_object()) status = Json::object();
  if (!gang.finished() && !(gang.theirs && status.contains("admission"))) {
    status.erase("admission");
    status.erase("unhealthyNodes");
    for (const std::string& host : live::lost_hosts(gang))
      status["unhealthyNodes"].emplace_back()["name"] = host;
    if (gang.admission) status["admission"] = output::admission_json(*gang.admission, version);
    drop_conditions(status, [&](const Json& each) {
      return is_of_admission(each) || (gang.admissions > 0 && (at(each, "type") == "Evicted" ||
                                                               at(each, "type") == "Preempted"));
    });
  }
  for (Json& each : conditions_of(gang)) {
    if (!condition_of(workload, text_at(each, "type")).is_null()) continue;
    if (!status["conditions"].is_array()) status["conditions"] = Json::array();
    status["conditions"].push_back(std::move(each));
  }
  if (gang.requeues == 0) return;
  status["requeueState"] = {{"count", gang.requeues}};
  if (gang.requeue_at != INT64_MIN)
    status["requeueState"]["requeueAt"] = ingest::timestamp_text(gang.requeue_at);
}

/// The connector turns an anti-affinity to running pods into node affinity, before any rule counts.
bool is_repelled_by_siblings(const WorkloadState& gang) {
  const std::vector<core::SiblingRule>& rules = gang.workload->sibling_rules;
  return gang.facts.obstacle == core::Reason::kAffinity &&
         std::any_of(rules.begin(), rules.end(), [](const core::SiblingRule& each) {
           return each.kind == core::SiblingRule::Kind::kApart;
         });
}

}  // namespace

core::Reason recorded_reason(const WorkloadState& gang) {
  using enum core::Reason;
  if (!gang.waits() || gang.deactivated || gang.reason == kNone || gang.reason == kInvalid)
    return gang.reason;
  if (gang.facts.awaits_pods) return kMinMembers;
  if (gang.reason == kAffinity && is_repelled_by_siblings(gang)) return kSpread;
  return gang.facts.obstacle == kInvalid ? kInvalid : gang.reason;
}

std::string waiting_reason(const WorkloadState& gang) {
  return std::string(gang.reason == core::Reason::kNone ? "Pending"
                                                        : core::reason_name(recorded_reason(gang)));
}

std::size_t Item::size() const {
  constexpr std::size_t kNames = 300, kPodSet = 600, kDomain = 30;
  std::size_t bytes = kNames + (object ? object->size() : 0);
  if (!gang) return bytes;
  bytes +=
      kPodSet * gang->workload->gang.pod_sets.size() + (gang->edits ? gang->edits->text.size() : 0);
  if (!gang->admission) return bytes;
  for (const core::PodSetAssignment& each : gang->admission->pod_sets)
    bytes += kDomain * each.domains.size();
  return bytes;
}

std::uint64_t Item::hash() const {
  std::string text = kind().key(namespace_name(), name()) + " " + uid() + " ";
  if (!gang) return core::text_hash(text + std::to_string(object->body_hash()));
  const core::Workload& workload = *gang->workload;
  if (gang->finished()) return core::text_hash(text + "finished");
  text += workload.queue + (workload.active ? " active" : "");
  for (const solver::PodSet& each : workload.gang.pod_sets)
    text +=
        " " + std::to_string(each.count) + " " + std::to_string(core::amounts_hash(each.request));
  if (gang->admission) text += live::holdings_text(*gang->admission);
  return core::text_hash(text);
}

Json Item::metadata() const {
  if (!object) return json_of(text())["metadata"];
  return json_of(R"({"name":"")" + object->body().metadata + "}");
}

std::string Item::text(std::string_view api_version, std::uint64_t shown_version) const {
  if (shown_version == 0) shown_version = version();
  const bool converts = object && needs_conversion(*object, api_version);
  if (!gang && !converts) return object->text(shown_version);
  if (object && !converts) api_version = object->api_version;
  const AssignmentVersion form =
      api_version.ends_with("v1beta1") ? AssignmentVersion::kV1Beta1 : AssignmentVersion::kV1Beta2;
  nlohmann::ordered_json none;
  Json out =
      object ? json_of(object->text()) : Json(output::request_json(*gang->workload, form, none));
  Json& metadata = out["metadata"];
  metadata["resourceVersion"] = std::to_string(shown_version);
  if (converts) convert(out, api_version);
  if (!gang) return text_of(out);
  if (!object) metadata["generation"] = gang->generation;
  if (gang->edits) {
    Json edits = json_of(gang->edits->text);
    for (const char* key : {"labels", "annotations"}) {
      if (edits["metadata"][key].is_object()) metadata[key].update(edits["metadata"][key]);
    }
    if (at(edits, "spec.active").is_boolean()) out["spec"]["active"] = edits["spec"]["active"];
    out["status"] = edits["status"];
  }
  add_server_status(*gang, form, out);
  return text_of(out);
}

void drop_server_status(const live::GangPtr& gang, Json& workload) {
  if (!at(workload, "status").is_object()) return;
  Json& status = workload["status"];
  const std::vector<Json> ours = gang ? conditions_of(*gang) : std::vector<Json>();
  status.erase("admission");
  drop_conditions(status, [&](const Json& each) {
    return is_of_admission(each) || std::find(ours.begin(), ours.end(), each) != ours.end();
  });
  if (gang && at(status, "unhealthyNodes").is_array()) {
    std::erase_if(status["unhealthyNodes"].get_ref<Json::array_t&>(), [&](const Json& node) {
      return std::any_of(gang->broken.begin(), gang->broken.end(), [&](const auto& each) {
        return each.lost && each.cause != core::BrokenHost::Cause::kListed &&
               each.host.view() == text_at(node, "name");
      });
    });
    if (status["unhealthyNodes"].empty()) status.erase("unhealthyNodes");
  }
  if (gang && gang->requeues > 0) status.erase("requeueState");
  if (status.empty()) workload.erase("status");
}

}  // namespace tessera::api
