// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/job.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/workload_kind.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/job_parts.h"
#include "server/api/api_json.h"
#include "server/kubernetes/pod.h"
#include "server/objects/object.h"

namespace tessera::kubernetes {
namespace {

using api::Json;

/// On a job that Tessera has suspended itself.
constexpr const char* kSuspendedAnnotation = "tessera.dev/suspended";
constexpr const char* kPatchManager = "tessera.dev/scheduler";

bool names_tessera(reader::Value value, const std::string& scheduler_name) {
  for (reader::Value each = value.first(); each; each = each.next()) {
    if (each.key() == "schedulerName"     ? each.text() == scheduler_name
        : each.key() == "schedulingGates" ? has_our_gate(each)
                                          : names_tessera(each, scheduler_name))
      return true;
  }
  return false;
}

/// Returns true if `managedBy` names a controller other than the kind's own, such as MultiKueue.
/// The pods of such a job run in another cluster.
bool is_managed_elsewhere(reader::Value spec) {
  constexpr std::array<std::string_view, 7> kLocalControllers = {
      "kubernetes.io/job-controller",
      "jobset.sigs.k8s.io/jobset-controller",
      "kubeflow.org/training-operator",
      "kubeflow.org/mpi-operator",
      "trainer.kubeflow.org/trainjob-controller",
      "ray.io/kuberay-operator",
      "workload.codeflare.dev/appwrapper-controller"};
  const std::string_view name = (spec["managedBy"] ? spec : spec["runPolicy"])["managedBy"].text();
  return !name.empty() && std::count(kLocalControllers.begin(), kLocalControllers.end(), name) == 0;
}

Json::json_pointer suspend_pointer(const Job& job) {
  Json::json_pointer pointer;
  for (const std::string_view key :
       ingest::find_workload_kind(job.resource.group, job.resource.kind)->suspend)
    pointer /= std::string(key);
  return pointer;
}

void add_gate(Json& pod_spec, const std::string& scheduler_name) {
  if (!pod_spec.is_object() && !pod_spec.is_null()) return;
  if (api::text_at(pod_spec, "schedulerName") == scheduler_name) return;
  const Json gate{{"name", ingest::kSchedulingGate}};
  Json& gates = pod_spec["schedulingGates"];
  if (!gates.is_array()) gates = Json::array();
  if (std::find(gates.begin(), gates.end(), gate) == gates.end()) gates.push_back(gate);
}

/// A pod spec is whatever has containers.
void gate_templates(Json& value, const std::string& scheduler_name) {
  if (value.is_object() && value.contains("containers")) return add_gate(value, scheduler_name);
  if (!value.is_structured()) return;
  for (Json& each : value) gate_templates(each, scheduler_name);
}

/// Its components cannot change. Its controller merges podSetInfos into their templates.
void gate_app_wrapper(const Job& job, Json& spec, const std::string& scheduler_name) {
  std::size_t number = 0;
  for (Json& component : spec["components"]) {
    for (std::size_t i = 0; i < api::at(component, "podSets").size(); ++i) {
      Json& info = component["podSetInfos"][i];
      info["labels"][ingest::kPodSetLabel] = job.name.name + "-" + std::to_string(number++);
      add_gate(info, scheduler_name);
    }
  }
}

void gate_spark(Json& spec, const std::string& scheduler_name) {
  for (const std::string role : {"driver", "executor"}) {
    if (api::text_at(spec[role], "schedulerName") == scheduler_name) continue;
    Json& pod_spec = spec[role]["template"]["spec"];
    if (!pod_spec.contains("containers"))
      pod_spec["containers"][0]["name"] = "spark-kubernetes-" + role;
    add_gate(pod_spec, scheduler_name);
  }
}

/// Its templates are those of its runtime, which it changes by patches.
void gate_train_job(const core::Workload& workload, Json& spec) {
  for (const Json& each : api::at(spec, "runtimePatches")) {
    if (api::text_at(each, "manager") == kPatchManager) return;
  }
  Json& patch = spec["runtimePatches"].emplace_back(Json{{"manager", kPatchManager}});
  std::set<std::string> jobs;
  for (const solver::PodSet& pod_set : workload.gang.pod_sets)
    jobs.insert(pod_set.name.substr(
        0, workload.gang.is_tree() ? pod_set.name.find("-replica-") : std::string::npos));
  for (const std::string& name : jobs) {
    Json& job = patch["trainingRuntimeSpec"]["template"]["spec"]["replicatedJobs"].emplace_back(
        Json{{"name", name}});
    add_gate(job["template"]["spec"]["template"]["spec"], kPatchManager);
  }
}

Request job_patch(const Job& job, const Json& patch, const char* type,
                  const std::string& part = {}) {
  return {"patch", job.resource.name() + part,
          job.resource.path(job.name.namespace_name, job.name.name) + part, api::text_of(patch),
          type};
}

}  // namespace

Job job_of(const Resource& resource, const Name& name, reader::Value object,
           const std::string& scheduler_name, bool resumes_queued) {
  const reader::Value metadata = object["metadata"], spec = object["spec"];
  const ingest::WorkloadKind* kind = ingest::find_workload_kind(resource.group, resource.kind);
  Job job{resource, name, std::string(metadata["uid"].text()),
          std::string(metadata["resourceVersion"].text())};
  job.suspendable = kind != nullptr && !kind->suspend.empty();
  job.suspended = job.suspendable && kind->is_suspended(object);
  job.terminating = !metadata["deletionTimestamp"].text().empty();
  job.managed = !job.suspended ? names_tessera(spec, scheduler_name)
                               : metadata["annotations"][kSuspendedAnnotation] ||
                                     (resumes_queued &&
                                      !metadata["labels"][ingest::kQueueLabel].text().empty());
  if (is_managed_elsewhere(spec)) job.managed = false;
  if (const auto completions = spec["completions"].integer();
      completions && resource.is("batch", "Job"))
    job.pods_left = *completions - object["status"]["succeeded"].integer().value_or(0);
  if (job.suspended && job.managed) live::append_json(object, job.text);
  return job;
}

Request suspend_request(const Job& job) {
  Json patch{
      {"metadata",
       {{"resourceVersion", job.version}, {"annotations", {{kSuspendedAnnotation, "true"}}}}}};
  patch[suspend_pointer(job)] = true;
  return job_patch(job, patch, kMergePatch);
}

Result<Request> resume_request(const Job& job, const core::Workload& workload,
                               const std::string& scheduler_name) try {
  const Json before = api::json_of(job.text);
  Json after = before;
  Json& spec = after["spec"];
  const std::string& kind = job.resource.kind;
  if (kind == "AppWrapper") {
    gate_app_wrapper(job, spec, scheduler_name);
  } else if (kind == "SparkApplication") {
    gate_spark(spec, scheduler_name);
  } else if (kind == "TrainJob") {
    gate_train_job(workload, spec);
  } else {
    gate_templates(spec, scheduler_name);
  }
  // The template of a Job that has a start time cannot change.
  if (after != before && kind == "Job" && !api::at(before, "status.startTime").is_null())
    return job_patch(
        job,
        {{"metadata", {{"resourceVersion", job.version}}}, {"status", {{"startTime", nullptr}}}},
        kMergePatch, "/status");
  // The patches of a TrainJob can change only while it stays suspended.
  if (after == before || kind != "TrainJob") {
    after[suspend_pointer(job)] = false;
    if (api::at(after, "metadata.annotations").is_object())
      after["metadata"]["annotations"].erase(kSuspendedAnnotation);
  }
  Json patch = Json::diff(before, after);
  patch.push_back(
      {{"op", "replace"}, {"path", "/metadata/resourceVersion"}, {"value", job.version}});
  return job_patch(job, patch, "application/json-patch+json");
} catch (const Json::exception& error) {
  return fail(ErrorCode::kInvalidInput, error.what());
}

}  // namespace tessera::kubernetes
