// SPDX-License-Identifier: Apache-2.0
// Job and CronJob of batch/v1: one role "main".
#include "ingest/kinds/batch_job.h"

#include <nlohmann/json.hpp>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/conditions.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/job_parts.h"
#include "topology/nodes/integer.h"

namespace tessera::ingest {
namespace {

/// Partial admission. The message says "between 0", as Kueue's does, though 0 is refused.
void read_min_parallelism(Reading& in, solver::PodSet& pods) {
  const Cursor asked = in.annotation(annotation::kMinParallelism);
  if (!asked) return;
  const std::optional<std::int64_t> minimum = topology::parse_integer(asked.scalar());
  if (!minimum) {
    asked.invalid("must be an integer");
  } else if (*minimum < 1 || *minimum >= pods.count) {
    asked.invalid("should be between 0 and " + std::to_string(pods.count - 1));
  } else {
    pods.min_count = minimum;
  }
  if (is_elastic(*in.header))
    asked.invalid("partial admission and elastic job cannot be used together");
}

void check_completions(Reading& in, const Cursor& spec, const JobSize& size) {
  const Cursor asked = in.annotation(annotation::kCompletionsEqual);
  if (!asked) return;
  const std::optional<bool> wanted = parse_go_bool(asked.scalar());
  if (!wanted) asked.invalid("must be a boolean value");
  if (wanted != true) return;
  if (!size.indexed) asked.invalid("should not be enabled for NonIndexed jobs");
  if (size.completions.value_or(1) == size.parallelism) return;
  spec["completions"].refuse("Invalid value: should be equal to parallelism when " +
                             std::string(annotation::kCompletionsEqual) + " annotation is true");
}

void check_elastic_job(const Cursor& metadata) {
  if (const Cursor level = metadata.annotation(annotation::kRequired))
    level.refuse("Forbidden: required topology is not supported with elastic jobs");
  if (const Cursor level = metadata.annotation(annotation::kPreferred))
    level.refuse("Forbidden: preferred topology is not supported with elastic jobs");
}

/// Older versions of KAI made a group for each pod. Such a pod keeps it. Returns the other pods.
PodList keep_groups_of_pods(Reading& in) {
  PodList rest;
  for (const PodObject* pod : in.pods) {
    const std::string name = in.kai_name(pod->header.name);
    if (in.kai_group(name) == nullptr) {
      rest.push_back(pod);
    } else {
      add_gang_of_pods(in, PodList{pod}, 1, pod->header.name).kai.name = name;
    }
  }
  return rest;
}

void read_job_spec(Reading& in, const Cursor& spec) {
  const PodList pods = in.kai() ? keep_groups_of_pods(in) : in.pods;
  if (pods.empty() && !in.pods.empty()) return;
  const JobSize size = read_job_size(in, spec, false);
  const TemplateParts parts = template_parts(in, spec.map("template"));
  GangShape shape;
  PodRole& role = add_role(in, shape, "main", size.pods(), parts);
  set_index(role, kCompletionIndexLabel);
  if (!size.indexed) role.pods.index.reset();
  read_min_parallelism(in, role.pods);
  check_completions(in, spec, size);
  if (is_elastic(*in.header) && !in.input.settings.elastic_topology)
    check_elastic_job(parts.metadata);
  if (spec.value["schedulingPolicy"].size() > 0)  // a draft of `scheduling` that was not released
    in.not_honoured.push_back(spec["schedulingPolicy"].path);
  GroupDraft& all = make_root_leaf(shape);
  if (in.kai()) {
    // To KAI a Job is no gang. That holds only where KAI is said to schedule.
    if (in.input.settings.kai_cluster() || in.meant_for_kai) all.min_pods = 1;
    const Cursor asked = in.annotation(kBatchMinMember);
    const std::size_t faults = in.findings.invalid.size();
    if (const auto least = asked.number(0))
      all.min_pods = checked_minimum(asked, *least, all.count);
    // KAI runs the Job of a CronJob whatever this annotation says.
    if (in.handed == Handoff::kAsDefaults) in.only_warn(faults);
  }
  const Cursor scheduling = spec.map("scheduling"),
               gang = scheduling.map("schedulingPolicy").map("gang");
  if (scheduling) in.native_groups.push_back({scheduling, {}});
  if (gang) {
    const std::int64_t least = gang["minCount"].number(1).value_or(all.count);
    all.min_pods = std::max(checked_minimum(gang["minCount"], least, all.count),
                            role.pods.min_count.value_or(0));
  }
  if (const Cursor basic = scheduling["schedulingPolicy"]["basic"]; basic && all.min_pods > 1)
    in.not_honoured.push_back(basic.path + " (the pods start together)");
  shape.describe = [](const core::Origin& origin, ExpectedPod& pod) {
    pod.labels["batch.kubernetes.io/job-name"] = origin.name;
  };
  in.add_gang(finish_shape(in, std::move(shape)), pods);
}

/// Its Jobs are the workloads. Without any, a request means the Job that it will make.
void read_cron_job(Reading& in) {
  if (!in.children("Job").empty()) return in.hand_off(Handoff::kAsDefaults);
  if (in.header->role == Role::kState) return;
  const Cursor job = in.root.map("spec").map("jobTemplate");
  in.overlay_inner(job.map("metadata"));
  read_job_spec(in, job.map("spec"));
}

JobProgress job_progress(reader::Value status) {
  return {.finished = condition_is_true(status, "Complete") || condition_is_true(status, "Failed"),
          .active = status["active"].integer() > 0,
          .failed = condition_is_true(status, "Failed")};
}

std::string_view job_of_labels(const ObjectHeader& below) {
  const std::string_view name = below.label("batch.kubernetes.io/job-name");
  return name.empty() ? below.label("job-name") : name;  // before Kubernetes 1.27
}

std::string job_pod_name(const core::Origin& origin, const solver::PodSet&, std::int64_t rank) {
  return origin.name + "-" + std::to_string(rank);
}

Completions completions_of(reader::Value job) {
  const reader::Value spec = job["spec"], status = job["status"];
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
  if (out.left < 0 || condition_is_true(status, "FailureTarget") ||
      condition_is_true(status, "SuccessCriteriaMet"))
    out.left = 0;
  return out;
}

/// An evicted pod that never had a node has the condition DisruptionTarget, and no exit code.
std::int64_t spare_failures_of(reader::Value job) {
  const reader::Value spec = job["spec"], status = job["status"];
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

/// The controller waits 10 seconds, doubled for each further failure since the last success, and at
/// most 10 minutes. It also counts the failures that a podFailurePolicy hides from the status.
std::int64_t backoff_of(reader::Value job) {
  constexpr std::int64_t kFirst = 10'000'000'000, kLongest = 60 * kFirst, kMostDoublings = 6;
  const reader::Value status = job["status"];
  for (const char* end : {"FailureTarget", "Failed", "SuccessCriteriaMet", "Complete"}) {
    if (condition_is_true(status, end)) return 0;
  }
  for (reader::Value rule = job["spec"]["podFailurePolicy"]["rules"].first(); rule;
       rule = rule.next()) {
    if (rule["action"].text() == "Ignore") return kLongest;
  }
  const std::int64_t failures =
      std::min<std::int64_t>(status["failed"].integer().value_or(0), INT32_MAX) +
      status["uncountedTerminatedPods"]["failed"].size();
  return failures <= 0 ? 0 : std::min(kLongest, kFirst << std::min(failures - 1, kMostDoublings));
}

/// The template of a Job that has a start time cannot change.
ResumeStep gate_job(nlohmann::json& job, const Gating& how) {
  const nlohmann::json before = job["spec"];
  gate_templates(job, how);
  if (job["spec"] == before || !job.contains("status") || !job["status"].contains("startTime"))
    return ResumeStep::kResume;
  job["status"] = {{"startTime", nullptr}};
  return ResumeStep::kWriteStatus;
}

}  // namespace

JobSize read_job_size(Reading& in, const Cursor& spec, bool indexed) {
  JobSize size{spec.count("parallelism").value_or(1), spec.count("completions"), indexed};
  const std::string mode = spec.text("completionMode");
  if (mode.empty()) return size;
  size.indexed = mode == "Indexed";
  if (!size.indexed && mode != "NonIndexed") {
    in.context.errors.push_back(spec["completionMode"].fault(
        ingest::in_quotes(mode) + " is unknown (right: NonIndexed, Indexed)"));
  }
  return size;
}

void register_batch_job(WorkloadKinds& kinds) {
  kinds.push_back({.group = "batch",
                   .kind = "Job",
                   .versions = {"v1"},
                   .fields = "@object spec{@jobSpec} status{@jobStatus}",
                   .read = [](Reading& in) { read_job_spec(in, in.root.map("spec")); },
                   .index_label = kCompletionIndexLabel,
                   .progress = job_progress,
                   .named_by = job_of_labels,
                   .pod_name = job_pod_name,
                   .suspend = {"spec", "suspend"},
                   .limit = active_deadline,
                   .elastic = true,
                   .building_block = true,
                   .control = {.controllers = {"kubernetes.io/job-controller"},
                               .gate = gate_job,
                               .completions = completions_of,
                               .spare_failures = spare_failures_of,
                               .backoff = backoff_of,
                               .rank_label = kCompletionIndexLabel,
                               .makes_only_pods = true,
                               .makes_all_pods_at_once = true}});
  kinds.push_back(
      {.group = "batch",
       .kind = "CronJob",
       .versions = {"v1"},
       .fields = R"(@object status spec{
        concurrencyPolicy failedJobsHistoryLimit jobTemplate{metadata{@metadata} spec{@jobSpec}}
        schedule startingDeadlineSeconds successfulJobsHistoryLimit suspend timeZone})",
       .owns = Owns::kWorkloads,
       .read = read_cron_job,
       .pod_name = job_pod_name,
       .limit = [](reader::Value spec) { return active_deadline(spec["jobTemplate"]["spec"]); },
       .building_block = true});
}

}  // namespace tessera::ingest
