// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/failures/jobset_restarts.h"

#include <re2/re2.h>

#include <algorithm>

namespace tessera::ingest {
namespace {

using reader::Value;

/// This is the condition Failed of a Job. The message is empty if it names the pod.
struct JobFailure {
  std::string_view reason, message;
};

/// Returns the ways in which the eviction can fail a Job with this spec.
std::vector<JobFailure> failures_of(Value spec) {
  for (Value rule = spec["podFailurePolicy"]["rules"].first(); rule; rule = rule.next()) {
    for (Value each = rule["onPodConditions"].first(); each; each = each.next()) {
      if (each["type"].text() != "DisruptionTarget") continue;
      if (rule["action"].text() == "Ignore") return {};
      if (rule["action"].text() == "FailJob") return {{"PodFailurePolicy", ""}};
    }
  }
  std::vector<JobFailure> all{
      {"BackoffLimitExceeded", "Job has reached the specified backoff limit"}};
  if (spec["backoffLimitPerIndex"])
    all.insert(all.end(), {{"FailedIndexes", ""}, {"MaxFailedIndexesExceeded", ""}});
  return all;
}

/// An empty list allows any text.
bool allows(Value list, const auto& test) {
  for (Value each = list.first(); each; each = each.next()) {
    if (test(each.text())) return true;
  }
  return list.size() == 0;
}

std::int64_t restarts_left(Value jobset) {
  const auto count = [](Value number) {
    return std::clamp<std::int64_t>(number.integer().value_or(0), 0, INT32_MAX);
  };
  const Value status = jobset["status"];
  std::int64_t all = count(status["restarts"]), counted = count(status["restartsCountTowardsMax"]);
  for (Value job = status["replicatedJobsStatus"].first(); job; job = job.next()) {
    for (Value each = job["jobRestarts"].first(); each; each = each.next()) all += count(each);
    for (Value each = job["jobRestartsCountTowardsMax"].first(); each; each = each.next())
      counted += count(each);
  }
  // Every other restart uses up an attempt too.
  counted += std::max<std::int64_t>(0, count(status["currentInPlaceRestartAttempt"]) - all);
  return std::max<std::int64_t>(0, count(jobset["spec"]["failurePolicy"]["maxRestarts"]) - counted);
}

/// The first rule that matches decides. If that is open, the worse outcome counts.
std::int64_t survived(Value jobset, std::string_view job, const JobFailure& failure) {
  std::int64_t least = INT64_MAX;
  for (Value rule = jobset["spec"]["failurePolicy"]["rules"].first(); rule; rule = rule.next()) {
    const Value patterns = rule["onJobFailureMessagePatterns"];
    const auto may_match = [&](std::string_view pattern) {
      return failure.message.empty() ||
             RE2::PartialMatch(std::string(failure.message), RE2(std::string(pattern), RE2::Quiet));
    };
    if (!allows(rule["onJobFailureReasons"], std::bind_front(std::equal_to(), failure.reason)) ||
        !allows(rule["targetReplicatedJobs"], std::bind_front(std::equal_to(), job)) ||
        !allows(patterns, may_match))
      continue;
    const std::string_view action = rule["action"].text();
    if (!action.ends_with("AndIgnoreMaxRestarts"))
      least = std::min(least, action.starts_with("Restart") ? restarts_left(jobset) : 0);
    if (patterns.size() == 0 || !failure.message.empty()) return least;
  }
  return std::min(least, restarts_left(jobset));
}

}  // namespace

std::int64_t spare_restarts_of(Value jobset) {
  std::int64_t least = INT64_MAX;
  for (Value job = jobset["spec"]["replicatedJobs"].first(); job; job = job.next()) {
    for (const JobFailure& each : failures_of(job["template"]["spec"]))
      least = std::min(least, survived(jobset, job["name"].text(), each));
  }
  return least;
}

}  // namespace tessera::ingest
