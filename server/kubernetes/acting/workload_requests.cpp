// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/workload_requests.h"

#include <nlohmann/json.hpp>

#include "ingest/fields/timestamp.h"
#include "ingest/workloads/workload_admission.h"
#include "output/json/assignment_json.h"
#include "output/json/placed_assignment.h"
#include "output/json/pod_set_json.h"
#include "server/api/api_json.h"
#include "server/objects/canonical_text.h"

namespace tessera::kubernetes {
namespace {

using api::Json;

/// A server-side apply erases the fields of its manager that it omits. So each write repeats all
/// that Kueue's own scheduler would repeat.
class StatusPatch {
 public:
  StatusPatch(const KueueWorkload& workload, std::int64_t now)
      : workload_(workload), time_(ingest::timestamp_text(now)) {
    static const std::set<std::string> kOwnConditions = {
        "QuotaReserved", "Admitted",           "Evicted",
        "Preempted",     "Requeued",           "Finished",
        "PodsReady",     "DeactivationTarget", "BlockedOnPreemptionGates"};
    status_.update(json_of_members(workload.trimmed.body.status).value("status", Json::object()));
    status_.erase("reclaimablePods");
    status_.erase("resourceRequests");
    Json own = Json::array();
    for (const Json& each : api::at(status_, "conditions")) {
      if (kOwnConditions.contains(api::text_at(each, "type"))) own.push_back(each);
    }
    status_["conditions"] = std::move(own);
  }

  Json& status() { return status_; }
  const std::string& time() const { return time_; }

  void set(const char* type, bool holds, const std::string& reason, const std::string& message) {
    constexpr std::size_t kLongestMessage = 4096;
    Json* own = find(type);
    if (own == nullptr) own = &status_["conditions"].emplace_back();
    *own = {{"type", type},
            {"status", holds ? "True" : "False"},
            {"reason", reason},
            {"message", message.substr(0, kLongestMessage)},
            {"lastTransitionTime", time_},
            {"observedGeneration", workload_.generation}};
  }

  /// Makes the condition false if it is true.
  void end(const char* type, const std::string& reason) {
    if (const Json* own = find(type); own != nullptr && api::text_at(*own, "status") == "True")
      set(type, false, reason, "Previously: " + api::text_at(*own, "message"));
  }

  /// Under another manager, the admission would stay when Kueue takes it back.
  Request request() const {
    const auto& [namespace_name, name] = workload_.name;
    const Resource& resource = workload_.resource;
    const Json body{
        {"apiVersion", resource.api_version()},
        {"kind", resource.kind},
        {"metadata",
         {{"namespace", namespace_name}, {"name", name}, {"resourceVersion", workload_.version}}},
        {"status", status_}};
    return {"patch", resource.name() + "/status",
            resource.path(namespace_name, name) + "/status?fieldManager=kueue-admission&force=true",
            api::text_of(body), "application/apply-patch+yaml"};
  }

 private:
  Json* find(const char* type) {
    for (Json& each : status_["conditions"]) {
      if (api::text_at(each, "type") == type) return &each;
    }
    return nullptr;
  }

  const KueueWorkload& workload_;
  std::string time_;
  Json status_ = Json::object();
};

std::vector<std::string> labels_of_host(const std::string& host,
                                        const std::vector<std::string>& levels,
                                        const Mirror& mirror) {
  const topology::NodeRecord* node = mirror.nodes().by_host()(topology::Symbol(host));
  std::vector<std::string> values;
  for (const std::string& level : levels) {
    const auto value = node == nullptr ? std::nullopt : node->labels.find(topology::Symbol(level));
    values.push_back(value.value_or(topology::Symbol()).str());
  }
  return values;
}

/// The scheduler always chooses hosts. Kueue expects the last level of the flavor's own topology.
output::Assignment in_kueues_levels(const core::PodSetAssignment& held, const Mirror& mirror) {
  output::Assignment out{mirror.queues().levels_above_host(held), {}};
  output::Assignment own = output::assignment_of(held);
  if (out.levels.empty()) return own;
  if (!held.names_hosts()) out.levels = own.levels;
  std::map<std::vector<std::string>, std::size_t> positions;
  for (const output::AssignedDomain& domain : own.domains) {
    std::vector<std::string> values = held.names_hosts()
                                          ? labels_of_host(domain.values.back(), out.levels, mirror)
                                          : domain.values;
    const auto [at, is_new] = positions.try_emplace(values, out.domains.size());
    if (is_new) out.domains.push_back({std::move(values)});
    out.domains[at->second].pods += domain.pods;
  }
  return out;
}

void set_domains(const KueueWorkload& workload, const core::PodSetAssignment& held,
                 const Mirror& mirror, Json& assignment) {
  if (held.domains.empty()) return;
  assignment["topologyAssignment"] = output::assignment_json(
      in_kueues_levels(held, mirror), workload.resource.version == "v1beta1"
                                          ? output::AssignmentVersion::kV1Beta1
                                          : output::AssignmentVersion::kV1Beta2);
  if (assignment.contains("delayedTopologyRequest")) assignment["delayedTopologyRequest"] = "Ready";
}

bool names_host(const core::Admission& admission, std::string_view host) {
  for (const core::PodSetAssignment& held : admission.pod_sets) {
    for (const auto domain : held.domains) {
      if (domain.values.back().view() == host) return true;
    }
  }
  return false;
}

void count_eviction(const std::string& reason, Json& status) {
  Json counts = Json::array();
  std::int64_t before = 0;
  for (const Json& each : api::at(status, "schedulingStats.evictions")) {
    if (api::text_at(each, "reason") != reason || !api::text_at(each, "underlyingCause").empty()) {
      counts.push_back(each);
    } else if (const Json& count = api::at(each, "count"); count.is_number_integer()) {
      before = count.get<std::int32_t>();
    }
  }
  counts.push_back({{"reason", reason}, {"underlyingCause", ""}, {"count", before + 1}});
  status["schedulingStats"] = {{"evictions", std::move(counts)}};
}

}  // namespace

std::shared_ptr<const core::Admission> admission_of(const KueueWorkload& workload) {
  if (!workload.holds) return nullptr;
  reader::Document document;
  live::read_shallow("{" + workload.trimmed.body.status.substr(1) + "}", document);
  ingest::ReadContext context;
  core::Workload unknown;
  return std::make_shared<core::Admission>(
      ingest::read_admission(context, {}, document.root()["status"]["admission"], {}, unknown));
}

Request reserve_request(const KueueWorkload& workload, const core::Admission& admission,
                        const Mirror& mirror, std::int64_t now) {
  StatusPatch patch(workload, now);
  Json assignments = Json::array();
  for (const core::PodSetAssignment& held : admission.pod_sets) {
    Json& out = assignments.emplace_back(Json{{"name", held.name}, {"count", held.count}});
    if (!held.flavors.empty()) out["flavors"] = output::flavors_json(held.flavors);
    if (!held.usage.empty()) out["resourceUsage"] = output::amounts_json(held.usage);
    set_domains(workload, held, mirror, out);
    if (held.delayed) out["delayedTopologyRequest"] = "Pending";
  }
  patch.status()["admission"] = {{"clusterQueue", admission.cluster_queue},
                                 {"podSetAssignments", std::move(assignments)}};
  patch.status().erase("unhealthyNodes");
  patch.set("QuotaReserved", true, "QuotaReserved",
            "Quota reserved in ClusterQueue " + admission.cluster_queue);
  for (const char* type : {"Evicted", "Preempted"}) patch.end(type, "QuotaReserved");
  return patch.request();
}

std::optional<Request> assign_request(const KueueWorkload& workload,
                                      const core::Admission& admission, const Mirror& mirror) {
  StatusPatch patch(workload, 0);
  Json& status = patch.status();
  const Json before = status;
  for (Json& each : status["admission"]["podSetAssignments"]) {
    for (const core::PodSetAssignment& held : admission.pod_sets) {
      if (api::text_at(each, "name") == held.name) set_domains(workload, held, mirror, each);
    }
  }
  // Another node may have failed since the replacement was planned.
  status.erase("unhealthyNodes");
  for (const Json& node : api::at(before, "unhealthyNodes")) {
    if (names_host(admission, api::text_at(node, "name"))) status["unhealthyNodes"].push_back(node);
  }
  return status == before ? std::nullopt : std::optional(patch.request());
}

Request evict_request(const KueueWorkload& workload, const WorkloadEviction& eviction,
                      std::int64_t now) {
  StatusPatch patch(workload, now);
  Json& status = patch.status();
  patch.set("Evicted", true, eviction.reason, eviction.message);
  if (!eviction.preemption.empty())
    patch.set("Preempted", true, eviction.preemption, eviction.message);
  status.erase("unhealthyNodes");
  count_eviction(eviction.reason, status);
  if (!api::at(status, "admissionChecks").is_array()) return patch.request();
  for (Json& check : status["admissionChecks"]) {
    if (!check.is_object() || api::text_at(check, "state") == "Pending") continue;
    check.erase("podSetUpdates");
    check.update({{"state", "Pending"},
                  {"message", "The workload was evicted, so the check begins again"},
                  {"lastTransitionTime", patch.time()}});
  }
  return patch.request();
}

Request finish_request(const KueueWorkload& slice, const KueueWorkload& successor,
                       std::int64_t now) {
  StatusPatch patch(slice, now);
  patch.set("Finished", true, "WorkloadSliceReplaced",
            "The workload slice " + successor.name.name + " has taken its pods over");
  return patch.request();
}

}  // namespace tessera::kubernetes
