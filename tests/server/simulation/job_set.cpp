// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/job_set.h"

namespace tessera::simulation {
namespace {

Json initializer_role(std::int64_t number) {
  Json role{{"name", JobSet::kInitializer + std::to_string(number)}, {"replicas", 1}};
  role["template"]["spec"] = job_manifest({JobSet::kInitializer})["spec"];
  Json& pod = role["template"]["spec"]["template"];
  pod["metadata"].erase("annotations");
  pod["spec"]["containers"][0]["resources"] = {{"requests", {{"cpu", "1"}}}};
  return role;
}

Json job_set_manifest(const JobSet::Shape& shape) {
  Json set{{"metadata", shape.job["metadata"]}}, workers{{"name", "worker"}, {"replicas", 1}};
  Json& job = workers["template"]["spec"] = shape.job["spec"];
  if (shape.restart == JobSet::Restart::kFailedJob) {
    const std::int64_t slice =
        number(job, {"template", "metadata", "annotations", kSliceAnnotation});
    workers["replicas"] = size_of(shape.job) / slice;
    job["parallelism"] = job["completions"] = slice;
  }
  for (std::int64_t i = 0; i < shape.initializers; ++i) {
    const Json& role = set["spec"]["replicatedJobs"].emplace_back(initializer_role(i));
    workers["dependsOn"].push_back({{"name", role["name"]}, {"status", "Complete"}});
  }
  set["spec"]["replicatedJobs"].push_back(workers);
  set["spec"]["failurePolicy"]["maxRestarts"] = 1000;
  for (Json& role : set["spec"]["replicatedJobs"]) {
    role["template"]["spec"].erase("suspend");
    role["template"]["spec"]["backoffLimit"] = 0;
  }
  return set;
}

}  // namespace

JobSet::JobSet(EventLoop& loop, FakeApiServer& server, Workloads& workloads, const Shape& shape)
    : loop_(loop),
      server_(server),
      workloads_(workloads),
      name_(name_of(shape.job)),
      restart_(shape.restart) {
  server.observe([this](const std::string& resource, const Json& before, const Json&) {
    const bool is_own = resource == "pods" ? jobs_.contains(owner_of(before))
                                           : resource == "jobs" && jobs_.contains(name_of(before));
    if (is_own || resource == "jobsets") queue();
  });
  server.put("jobsets", job_set_manifest(shape));
}

void JobSet::queue() {
  if (std::exchange(is_queued_, true)) return;
  loop_.after(loop_.between(0, 500 * kMillisecond), [this] {
    is_queued_ = false;
    sync();
  });
}

void JobSet::sync() {
  const Json set = server_.get("jobsets", name_);
  const bool is_stopped = set.is_null() || field(set, {"spec", "suspend"}) == true;
  if (is_stopped) end_jobs();
  for (const std::string& job : jobs_) sync_job(job);
  if (is_stopped) return;
  const auto has_completed = [&](const Json& role) {
    const Json& job = server_.get("jobs", name_ + "-" + text(role, {"name"}) + "-0");
    return is_complete(job) && !is_terminating(job);
  };
  for (const Json& role : set["spec"]["replicatedJobs"]) {
    const Json& awaited = field(role, {"dependsOn"});
    if (!std::all_of(awaited.begin(), awaited.end(), has_completed)) continue;
    for (std::int64_t i = 0; i < number(role, {"replicas"}); ++i) create_job(role, i);
  }
}

void JobSet::sync_job(const std::string& name) {
  const Json job = server_.get("jobs", name);
  if (job.is_null()) return;
  std::int64_t live = 0, succeeded = 0, unfinished = 0;
  for (const std::string& each : pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    live += is_live(pod) ? 1 : 0;
    succeeded += text(pod, {"status", "phase"}) == "Succeeded" ? 1 : 0;
    unfinished += has_ended(pod) ? 0 : 1;
    if (app_of(pod) == kInitializer && is_ready(pod))
      loop_.after(5 * kSecond, [=, this] { workloads_.finish_pod(each); });
  }
  const auto set_condition = [&](const char* type) {
    server_.patch(
        "jobs", name,
        {{"status", {{"conditions", Json::array({{{"type", type}, {"status", "True"}}})}}}});
  };
  if (is_terminating(job)) {
    for (const std::string& pod : pods_of(name)) server_.delete_pod(pod);
    if (pods_of(name).empty()) server_.erase("jobs", name);
  } else if (succeeded == size_of(job)) {
    set_condition("Complete");
  } else if (live + succeeded < size_of(job)) {
    set_condition(unfinished > 0 ? "FailureTarget" : "Failed");
    for (const std::string& pod : pods_of(name)) {
      if (is_live(server_.get("pods", pod))) server_.delete_pod(pod);
    }
    if (unfinished == 0) end_jobs(restart_ == Restart::kFailedJob ? name : "");
  }
}

void JobSet::create_job(const Json& role, std::int64_t index) {
  const std::string name = name_ + "-" + text(role, {"name"}) + "-" + std::to_string(index);
  if (!server_.get("jobs", name).is_null()) return;
  jobs_.insert(name);
  workloads_.stop_controller(name);
  const Json labels{{"jobset.sigs.k8s.io/jobset-name", name_},
                    {"jobset.sigs.k8s.io/replicatedjob-name", role["name"]},
                    {"jobset.sigs.k8s.io/job-index", std::to_string(index)}};
  Json job = role["template"];
  job["metadata"] = {{"name", name},
                     {"labels", labels},
                     {"ownerReferences", reference_to(server_.get("jobsets", name_))}};
  job["spec"]["template"]["metadata"]["labels"].update(labels);
  server_.put("jobs", job);
  for (std::int64_t rank = 0; rank < size_of(job); ++rank)
    workloads_.create_pod(server_.get("jobs", name), rank);
}

void JobSet::end_jobs(const std::string& only) {
  for (const std::string& name : jobs_) {
    if ((only.empty() || name == only) && !is_terminating(server_.get("jobs", name)))
      server_.patch("jobs", name,
                    {{"metadata", {{"deletionTimestamp", timestamp(loop_.wall_time())}}}});
  }
}

std::vector<std::string> JobSet::pods_of(const std::string& job) {
  std::vector<std::string> names;
  for (const auto& [name, pod] : server_.all("pods")) {
    if (owner_of(pod) == job) names.push_back(name);
  }
  return names;
}

}  // namespace tessera::simulation
