// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/job.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>

#include "config/duration.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/workload_kind.h"
#include "ingest/fields/conditions.h"
#include "ingest/fields/timestamp.h"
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
bool is_managed_elsewhere(reader::Value spec, const ingest::KindControl& control) {
  const std::string_view name = (spec["managedBy"] ? spec : spec["runPolicy"])["managedBy"].text();
  return !name.empty() &&
         std::count(control.controllers.begin(), control.controllers.end(), name) == 0;
}

Json::json_pointer suspend_pointer(const Job& job) {
  Json::json_pointer pointer;
  for (const std::string_view key :
       ingest::find_workload_kind(job.resource.group, job.resource.kind)->suspend)
    pointer /= std::string(key);
  return pointer;
}

Request job_patch(const Job& job, const Json& patch, const char* type,
                  const std::string& part = {}) {
  return {"patch", job.resource.name() + part,
          job.resource.path(job.name.namespace_name, job.name.name) + part, api::text_of(patch),
          type};
}

std::optional<std::int64_t> signed_duration(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative ? 1 : 0);
  if (!config::is_go_duration(text)) return std::nullopt;
  return config::go_duration(text) * (is_negative ? -1 : 1);
}

const char* scheduled_condition(const Resource& pod_groups) {
  return pod_groups.version == "v1alpha2" ? "PodGroupScheduled" : "PodGroupInitiallyScheduled";
}

}  // namespace

Job job_of(const Resource& resource, const Name& name, reader::Value object,
           const std::string& scheduler_name, KueueState kueue) {
  const reader::Value metadata = object["metadata"], spec = object["spec"];
  const ingest::WorkloadKind* kind = ingest::find_workload_kind(resource.group, resource.kind);
  Job job{resource, name, std::string(metadata["uid"].text()),
          std::string(metadata["resourceVersion"].text())};
  const ingest::KindControl& control = ingest::control_of(resource.api_version(), resource.kind);
  job.control = &control;
  job.owner_uid = metadata["ownerReferences"].first()["uid"].text();
  if (kind != nullptr && !kind->suspend.empty()) {
    job.suspended = kind->is_suspended(object);
    job.suspendable =
        job.suspended || control.can_suspend == nullptr || control.can_suspend(object);
  }
  job.terminating = !metadata["deletionTimestamp"].text().empty();
  job.queued = job.suspendable && kueue == KueueState::kReplaced &&
               !is_managed_elsewhere(spec, control) &&
               !metadata["labels"][ingest::kQueueLabel].text().empty();
  job.managed = !job.suspended ? names_tessera(spec, scheduler_name)
                               : metadata["annotations"][kSuspendedAnnotation] || job.queued;
  job.of_predecessor = kueue == KueueState::kReplaced && is_started_by_kueue(spec);
  if (job.of_predecessor && !job.suspended) job.managed = true;
  if (kueue == KueueState::kRuns && is_handled_by_kueue(spec))
    job.managed = job.suspendable = false;
  if (is_managed_elsewhere(spec, control)) job.managed = false;
  job.is_scheduled = ingest::condition_is_true(object["status"], scheduled_condition(resource));
  if (control.completions != nullptr) job.completions = control.completions(object);
  if (control.spare_failures != nullptr) job.spare_failures = control.spare_failures(object);
  if (control.backoff != nullptr) job.backoff = control.backoff(object);
  job.max_exec_time =
      core::limit_of_seconds(topology::parse_integer(metadata["labels"][kMaxExecTimeLabel].text()));
  job.request_parameters = request_parameters_in(metadata);
  if (job.is_kai_group()) job.staleness = signed_duration(spec["stalenessGracePeriod"].text());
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

Request scheduled_request(const Job& group, std::int64_t wall_time) {
  Json patch{{"metadata", {{"resourceVersion", group.version}}}};
  patch["status"]["conditions"][0] = {{"type", scheduled_condition(group.resource)},
                                      {"status", "True"},
                                      {"reason", "Scheduled"},
                                      {"message", "Tessera has bound the pods of the group"},
                                      {"lastTransitionTime", ingest::timestamp_text(wall_time)}};
  Request request = job_patch(group, patch, "application/strategic-merge-patch+json", "/status");
  request.lane = Lane::kBackground;
  return request;
}

Result<std::optional<Request>> resume_request(const Job& job, const core::Workload& workload,
                                              const std::string& scheduler_name) try {
  const Json before = api::json_of(job.text);
  Json after = before;
  const ingest::ResumeStep step = job.control->gate(after, {workload, scheduler_name});
  if (step == ingest::ResumeStep::kWait) return std::nullopt;
  if (step == ingest::ResumeStep::kWriteStatus)
    return job_patch(
        job, {{"metadata", {{"resourceVersion", job.version}}}, {"status", after["status"]}},
        kMergePatch, "/status");
  if (step == ingest::ResumeStep::kResume) {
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
