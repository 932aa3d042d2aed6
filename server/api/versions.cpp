// SPDX-License-Identifier: Apache-2.0
#include "server/api/versions.h"

#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "ingest/annotations/topology_assignment.h"
#include "output/json/assignment_json.h"
#include "output/json/placed_assignment.h"

namespace tessera::api {
namespace {

/// A field that has another name from `since` on. The names of the versions sort by age.
struct Renamed {
  std::string_view kind, since;
  const char *part, *before, *after;
};
constexpr Renamed kRenamed[] = {
    {"ClusterQueue", "v1beta2", "spec", "cohort", "cohortName"},
    {"Cohort", "v1beta1", "spec", "parent", "parentName"},
    {"LocalQueue", "v1beta2", "status", "flavorUsage", "flavorsUsage"},
    {"Workload", "v1beta2", "status", "accumulatedPastExexcutionTimeSeconds",
     "accumulatedPastExecutionTimeSeconds"}};

void rename_field(Json& map, const char* from, const char* to) {
  if (!map.contains(from) || map.contains(to)) return;
  Json value = std::move(map[from]);
  map.erase(from);
  map[to] = std::move(value);
}

/// The forms that v1beta1 had deprecated are gone in v1beta2.
void upgrade_cluster_queue(Json& spec) {
  for (const char* key : {"whenCanBorrow", "whenCanPreempt"}) {
    const std::string policy = text_at(at(spec, "flavorFungibility"), key);
    if (policy == "Borrow" || policy == "Preempt") spec["flavorFungibility"][key] = "MayStopSearch";
  }
  if (!at(spec, "admissionChecks").is_array() || spec.contains("admissionChecksStrategy")) return;
  Json rules = Json::array();
  for (const Json& name : spec["admissionChecks"]) rules.push_back(Json{{"name", name}});
  spec.erase("admissionChecks");
  if (!rules.empty()) spec["admissionChecksStrategy"]["admissionChecks"] = std::move(rules);
}

void convert_priority_class(Json& spec, bool up) {
  const std::string name = text_at(spec, up ? "priorityClassName" : "priorityClassRef.name");
  if (name.empty()) return;
  const bool of_pods = text_at(spec, "priorityClassRef.kind") == "PriorityClass" ||
                       text_at(spec, "priorityClassSource") == "scheduling.k8s.io/priorityclass";
  const std::string group = of_pods ? "scheduling.k8s.io" : "kueue.x-k8s.io";
  for (const char* key : {"priorityClassName", "priorityClassSource", "priorityClassRef"})
    spec.erase(key);
  if (up) {
    spec["priorityClassRef"] = {{"group", group},
                                {"kind", of_pods ? "PriorityClass" : "WorkloadPriorityClass"},
                                {"name", name}};
  } else {
    spec["priorityClassName"] = name;
    spec["priorityClassSource"] = group + (of_pods ? "/priorityclass" : "/workloadpriorityclass");
  }
}

/// An assignment that cannot be read stays as it is.
void convert_assignment(Json& assignment, bool up) {
  (void)live::for_each_value(text_of(assignment), [&](const reader::Object& each) {
    core::PodSetAssignment read;
    Result<core::DomainList> domains = ingest::decode_assignment(each.root, read.levels);
    if (!domains) return;
    read.domains = *std::move(domains);
    assignment = output::assignment_json(
        output::assignment_of(read),
        up ? output::AssignmentVersion::kV1Beta2 : output::AssignmentVersion::kV1Beta1);
  });
}

}  // namespace

bool needs_conversion(const live::Object& object, std::string_view api_version) {
  return !api_version.empty() && api_version != object.api_version &&
         object.kind->group == "kueue.x-k8s.io";
}

void convert(Json& object, std::string_view api_version) {
  const std::string kind = text_at(object, "kind");
  const std::string_view version = api_version.substr(api_version.find('/') + 1);
  const bool up = version == "v1beta2";
  object["apiVersion"] = api_version;
  for (const Renamed& each : kRenamed) {
    if (each.kind != kind || !at(object, each.part).is_object()) continue;
    const bool is_new = version >= each.since;
    rename_field(object[each.part], is_new ? each.before : each.after,
                 is_new ? each.after : each.before);
  }
  if (!at(object, "spec").is_object()) return;
  if (kind == "ClusterQueue" && up) upgrade_cluster_queue(object["spec"]);
  if (kind == "AdmissionCheck" && up) object["spec"].erase("retryDelayMinutes");
  if (kind != "Workload") return;
  convert_priority_class(object["spec"], up);
  if (!at(object, "status.admission.podSetAssignments").is_array()) return;
  for (Json& pod_set : object["status"]["admission"]["podSetAssignments"]) {
    if (at(pod_set, "topologyAssignment").is_object())
      convert_assignment(pod_set["topologyAssignment"], up);
  }
}

}  // namespace tessera::api
