// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/job.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/workload_kind.h"
#include "ingest/fields/conditions.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/job_parts.h"
#include "server/api/api_json.h"
#include "server/kubernetes/reading/pod.h"
#include "server/objects/object.h"
#include "topology/nodes/integer.h"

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

Completions completions_of(reader::Value spec, reader::Value status) {
  const std::int64_t parallelism = spec["parallelism"].integer().value_or(1);
  const std::int64_t all = spec["completions"].integer().value_or(parallelism);
  Completions out{all - status["succeeded"].integer().value_or(0),
                  std::string(status["failedIndexes"].text()),
                  spec["completionMode"].text() == "Indexed", all > parallelism};
  for (const auto& [first, last] : ranges_in(out.indexes)) out.left -= last - first + 1;
  out.succeeded = std::min(parallelism, status["succeeded"].integer().value_or(0));
  out.indexes.append(",").append(status["completedIndexes"].text());
  if (out.left >= std::min(all, parallelism)) out.left = INT64_MAX;
  // It gets its final condition only when its last pod is gone, which a dead node can delay.
  if (out.left < 0 || ingest::condition_is_true(status, "FailureTarget") ||
      ingest::condition_is_true(status, "SuccessCriteriaMet"))
    out.left = 0;
  return out;
}

/// An evicted pod that never had a node has the condition DisruptionTarget, and no exit code.
std::int64_t spare_failures_of(reader::Value spec, reader::Value status) {
  for (reader::Value rule = spec["podFailurePolicy"]["rules"].first(); rule; rule = rule.next()) {
    for (reader::Value each = rule["onPodConditions"].first(); each; each = each.next()) {
      if (each["type"].text() == "DisruptionTarget" && rule["action"].text() != "Count")
        return rule["action"].text() == "Ignore" ? INT64_MAX : 0;
    }
  }
  constexpr std::int64_t kUsualLimit = 6;
  const std::int64_t limit = std::min(spec["backoffLimit"].integer().value_or(kUsualLimit),
                                      spec["backoffLimitPerIndex"].integer().value_or(INT32_MAX));
  return limit - status["failed"].integer().value_or(0) -
         status["uncountedTerminatedPods"]["failed"].size();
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
  job.queued = job.suspendable && resumes_queued && !is_managed_elsewhere(spec) &&
               !metadata["labels"][ingest::kQueueLabel].text().empty();
  job.managed = !job.suspended ? names_tessera(spec, scheduler_name)
                               : metadata["annotations"][kSuspendedAnnotation] || job.queued;
  if (is_managed_elsewhere(spec)) job.managed = false;
  if (resource.is("batch", "Job")) {
    job.completions = completions_of(spec, object["status"]);
    job.spare_failures = spare_failures_of(spec, object["status"]);
  }
  job.max_exec_time =
      core::limit_of_seconds(topology::parse_integer(metadata["labels"][kMaxExecTimeLabel].text()));
  if (job.suspended && job.managed) live::append_json(object, job.text);
  return job;
}

std::vector<std::pair<std::int64_t, std::int64_t>> ranges_in(std::string_view text) {
  std::vector<std::pair<std::int64_t, std::int64_t>> ranges;
  while (!text.empty()) {
    const std::string_view range = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), range.size() + 1));
    const auto first = topology::parse_integer(range.substr(0, range.find('-'))),
               last = topology::parse_integer(range.substr(range.find('-') + 1));
    if (first && last && *first <= *last && *last <= INT32_MAX) ranges.emplace_back(*first, *last);
  }
  return ranges;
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
