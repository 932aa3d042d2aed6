// SPDX-License-Identifier: Apache-2.0
// JobSet: a role for each replicated job. Under KAI's rules, and where jobs own their domains, a
// leaf for each child job.
#include "ingest/kinds/jobset.h"

#include <algorithm>
#include <set>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/foreign_requests.h"
#include "ingest/drafts/native_groups.h"
#include "ingest/fields/conditions.h"
#include "ingest/fields/field_text.h"
#include "ingest/fields/fields.h"
#include "ingest/kinds/failures/jobset_restarts.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr const char* kJobSetLabel = "jobset.sigs.k8s.io/jobset-name";
constexpr const char* kReplicatedJobLabel = "jobset.sigs.k8s.io/replicatedjob-name";

constexpr std::string_view kJobSetFields = R"(@object
    *spec{
      activeDeadlineSeconds -coordinator{jobIndex podIndex replicatedJob}
      failurePolicy{
        maxRestarts -restartPolicy -restartStrategy
        rules[action -name onJobFailureMessagePatterns onJobFailureReasons targetReplicatedJobs]}
      managedBy -network{enableDNSHostnames publishNotReadyAddresses subdomain}
      replicatedJobs[
        dependsOn[name status] -groupName name replicas
        template{+metadata{@metadata} +spec{@jobSpec}}
        -network{enableDNSHostnames publishNotReadyAddresses subdomain}]
      scheduling{
        @nativeTerms replicatedJobs[job{@nativeTerms} targetReplicatedJobs @nativeTerms]}
      startupPolicy{startupPolicyOrder} -successPolicy{operator targetReplicatedJobs}
      suspend -ttlSecondsAfterFinished
      volumeClaimPolicies[
        -retentionPolicy{whenDeleted}
        -templates[apiVersion kind metadata{@metadata} spec{@claimSpec} status]]}
    status{
      @conditions currentInPlaceRestartAttempt executionAttempts previousInPlaceRestartAttempt
      replicatedJobsStatus[
        active complete failed jobRestarts jobRestartsCountTowardsMax name ready succeeded
        suspended]
      restarts restartsCountTowardsMax startTime terminalState})";

void add_child_jobs(Reading& in, const ReplicatedJob& job, PodRole& role, GroupDraft& group) {
  const Cursor own = job.metadata.annotation(annotation::kJobSetExclusive);
  const auto exclusive = level_at(in, own ? own : in.annotation(annotation::kJobSetExclusive));
  const SharedTopology native = native_level(in, job.scheduling);
  note_native_terms(in, job.scheduling);
  if (!in.kai() && !exclusive && !native) return;
  constexpr const char* kBySelector = "alpha.jobset.sigs.k8s.io/node-selector";
  if (exclusive && (job.metadata.annotation(kBySelector) || in.annotation(kBySelector)))
    in.not_honoured.push_back(std::string("annotation ") + kBySelector);
  std::int64_t least = job.size.pods();
  if (in.kai()) {
    const Cursor asked = job.metadata.annotation(kBatchMinMember);
    least = checked_minimum(asked, asked.number(1).value_or(least), least);
  }
  if (const Cursor gang = job.scheduling.map("schedulingPolicy").map("gang")) {
    const std::int64_t asked = gang["minCount"].number(1).value_or(job.size.pods());
    least = std::max(least, checked_minimum(gang["minCount"], asked, job.size.pods()));
  }
  const SharedTopology levels = kai_constraint(in, job.metadata);
  if (job.size.pods() == 0)
    group.min_pods = group.count = job.replicas;  // a leaf each all the same
  cut_leaf(group, std::max<std::int64_t>(1, job.size.pods()), group.name + "-replica-",
           job.at["replicas"]);
  role.needs = PodRole::Needs::kSubIndex;
  role.pods.index = role.kueue.index;
  for (GroupDraft& child : group.children) {
    child.min_pods = least;
    child.count = job.size.pods();
    child.topology = levels;
    if (exclusive) child.exclusive = {exclusive, solver::ExclusiveScope::kAllNamespaces};
    require_level(child, native, {});
  }
}

/// Segments are read from the pod template and from the set, but not from between them.
void note_kai_requests(Reading& in, const ReplicatedJob& job) {
  for (std::string& phrase : kai_requests(job.metadata.value)) {
    const std::string key = phrase.substr(phrase.find(' ') + 1);
    if (!in.kai() || !key.starts_with("kai.scheduler/segment-")) {
      in.not_honoured.push_back(std::move(phrase));
      continue;
    }
    job.metadata["annotations"][key].warn(
        "has no effect here: it is read from the pod template (write it at " +
        member(job.pods.metadata.path + ".annotations", key) + ")");
  }
}

bool starts_in_turn(const Cursor& spec, const std::vector<ReplicatedJob>& jobs) {
  return spec.value["startupPolicy"]["startupPolicyOrder"].text() == "InOrder" ||
         std::ranges::any_of(jobs,
                             [](const auto& job) { return job.at.value["dependsOn"].size() > 0; });
}

/// The controller makes one group for the set, or for each replicated job if they start in turn.
/// `replicatedJobs` names other groups.
void read_scheduling(Reading& in, const Cursor& spec, std::vector<ReplicatedJob>& jobs) {
  constexpr auto kSource = NativeGroup::Source::kFieldOfSet;
  const Cursor scheduling = spec.map("scheduling");
  if (!scheduling) return;
  const std::vector<Cursor> entries = scheduling.list("replicatedJobs");
  if (entries.empty() && starts_in_turn(spec, jobs)) {
    for (std::size_t i = 0; i < jobs.size(); ++i)
      in.native_groups.push_back({scheduling, {i}, kSource});
  } else if (entries.empty() || scheduling["schedulingConstraints"]) {
    in.native_groups.push_back({scheduling, {}, kSource});
  }
  for (const Cursor& entry : entries) {
    NativeGroup group{entry, {}, kSource};
    const Cursor targets = entry["targetReplicatedJobs"];
    for (reader::Value name = targets.value.first(); name; name = name.next()) {
      const auto job = std::find_if(jobs.begin(), jobs.end(), [&](const ReplicatedJob& each) {
        return each.name == lower_case(name.text());
      });
      if (job == jobs.end()) return in.at(name, targets.path).invalid("names no replicated job");
      group.roles.insert(static_cast<std::size_t>(job - jobs.begin()));
      if (entry["job"]) job->scheduling = entry.map("job");
    }
    if (group.roles.empty()) return targets.refuse("Required value: name a replicated job");
    in.native_groups.push_back(std::move(group));
  }
}

/// Older versions of KAI made flat groups: one for the set, or one for each replicated job.
bool keeps_flat_groups(Reading& in, const std::vector<ReplicatedJob>& jobs) {
  const auto is_old = [&](const std::string& name) {
    const PodGroupObject* group = in.kai_group(name);
    return group != nullptr && group->workload.gang.groups.size() == 1;
  };
  const bool each = std::any_of(jobs.begin(), jobs.end(), [&](const ReplicatedJob& job) {
    return is_old(in.kai_name() + "-" + job.name);
  });
  if (!each && !is_old(in.kai_name())) return false;
  const std::int64_t least = in.annotation(kBatchMinMember).number(1).value_or(1);
  for (const auto& [job, pods] : in.pods_by(each ? kReplicatedJobLabel : ""))
    add_gang_of_pods(in, pods, least, job);
  return true;
}

void read_jobset(Reading& in) {
  const std::vector<ReplicatedJob> jobs = read_replicated_jobs(in, in.root.map("spec"));
  if (in.kai() && keeps_flat_groups(in, jobs)) return;
  GangShape shape = jobset_shape(in, jobs);
  check_pod_set_groups(in, shape);
  in.add_gang(finish_shape(in, std::move(shape)), in.pods);
}

JobProgress jobset_progress(reader::Value status) {
  JobProgress progress;
  progress.finished =
      condition_is_true(status, "Completed") || condition_is_true(status, "Complete") ||
      condition_is_true(status, "Failed") || !status["terminalState"].text().empty();
  progress.failed =
      condition_is_true(status, "Failed") || status["terminalState"].text() == "Failed";
  for (reader::Value v = status["replicatedJobsStatus"].first(); v; v = v.next()) {
    progress.active = progress.active || v["active"].integer() > 0;
  }
  return progress;
}

/// Returns nothing unless all its Jobs have one.
std::optional<std::int64_t> longest_deadline(reader::Value spec) {
  std::optional<std::int64_t> longest;
  for (reader::Value job = spec["replicatedJobs"].first(); job; job = job.next()) {
    const std::optional<std::int64_t> own = active_deadline(job["template"]["spec"]);
    if (own.value_or(0) <= 0) return std::nullopt;
    longest = std::max(longest, own);
  }
  return longest;
}

std::optional<std::int64_t> jobset_limit(reader::Value spec) {
  const std::optional<std::int64_t> own = active_deadline(spec), of_jobs = longest_deadline(spec);
  return own > 0 ? std::min(*own, of_jobs.value_or(*own)) : of_jobs;
}

}  // namespace

std::vector<ReplicatedJob> read_replicated_jobs(Reading& in, const Cursor& spec) {
  const std::size_t errors = in.context.error_count();
  std::vector<ReplicatedJob> jobs;
  std::set<std::string> names;
  for (const Cursor& at : spec.list("replicatedJobs")) {
    const std::string name =
        lower_case(read_required(in.context, *in.header, at.value, "name", at.path));
    if (!name.empty() && !names.insert(name).second) {
      in.context.errors.push_back(
          at["name"].fault(ingest::in_quotes(name) + " is the name of another replicated job"));
    }
    const Cursor job = at.map("template"), job_spec = job.map("spec");
    jobs.push_back({at, name, at.count("replicas").value_or(1), read_job_size(in, job_spec, true),
                    job.map("metadata"), template_parts(in, job_spec.map("template")),
                    job_spec.map("scheduling")});
  }
  if (jobs.empty() && in.context.error_count() == errors) {
    in.context.error(*in.header, spec.value, spec["replicatedJobs"].path, "is missing or empty");
  }
  read_scheduling(in, spec, jobs);
  return jobs;
}

GangShape jobset_shape(Reading& in, const std::vector<ReplicatedJob>& jobs) {
  GangShape shape;
  shape.role_label = kReplicatedJobLabel;
  shape.starts_in_turn = starts_in_turn(in.root["spec"], jobs);
  std::set<std::string> later;
  std::int64_t groups = 0;
  for (const ReplicatedJob& job : jobs) {
    const std::int64_t count = pod_count(in, job.at["replicas"], job.replicas, job.size.pods());
    PodRole& role = add_role(in, shape, job.name, count, job.pods, job.size.pods());
    set_index(role, kCompletionIndexLabel);
    role.kueue.index->sub_label = "jobset.sigs.k8s.io/job-index";
    role.kueue.index->sub_count = job.replicas;
    role.pods.index = job.size.indexed ? role.kueue.index : std::nullopt;
    note_kai_requests(in, job);
    warn_misplaced_annotations(in.context, *in.header, job.metadata.value, job.metadata.path,
                               job.pods.metadata.path, {&job.pods.metadata.value, 1});
    warn_misspelt_annotations(in.context, *in.header, job.metadata.value, job.metadata.path);
    warn_keys_of_the_job(in.context, *in.header, job.metadata.value, job.metadata.path);
    for (const Cursor& before : job.at.list("dependsOn")) {
      if (before.text("status") == "Complete" || later.contains(before.text("name")))
        later.insert(job.name);
    }
    if (job.replicas == 0 || groups > kMostGroupsOfObject) continue;
    GroupDraft& group = add_leaf(shape);
    group.later_phase =
        later.contains(job.name) && !in.header->annotations.contains(kBatchMinMember);
    add_child_jobs(in, job, role, group);
    groups += std::ssize(group.children);
  }
  if (const auto least = in.kai() ? in.annotation(kBatchMinMember).number(1) : std::nullopt) {
    shape.root.min_children = std::min(*least, std::ssize(shape.root.children));
  }
  shape.describe = [](const core::Origin& origin, ExpectedPod& pod) {
    pod.labels[kJobSetLabel] = origin.name;
  };
  return shape;
}

std::string jobset_pod_name(const core::Origin& origin, const solver::PodSet& pods,
                            std::int64_t rank) {
  const std::int64_t jobs = pods.index ? std::max<std::int64_t>(1, pods.index->sub_count) : 1;
  const std::int64_t each = std::max<std::int64_t>(1, pods.count / jobs);
  return origin.name + "-" + pods.name + "-" + std::to_string(rank / each) + "-" +
         std::to_string(rank % each);
}

void register_jobset(WorkloadKinds& kinds) {
  kinds.push_back({.group = "jobset.x-k8s.io",
                   .kind = "JobSet",
                   .versions = {"v1", "v1alpha2"},
                   .fields = kJobSetFields,
                   .read = read_jobset,
                   .progress = jobset_progress,
                   .named_by = [](const ObjectHeader& below) { return below.label(kJobSetLabel); },
                   .pod_name = jobset_pod_name,
                   .suspend = {"spec", "suspend"},
                   .limit = jobset_limit,
                   .status_keys = {"terminalState"},
                   .control = {.controllers = {"jobset.sigs.k8s.io/jobset-controller"},
                               .spare_failures = spare_restarts_of,
                               .claims_field = "volumeClaimPolicies",
                               .is_batch = true}});
}

}  // namespace tessera::ingest
