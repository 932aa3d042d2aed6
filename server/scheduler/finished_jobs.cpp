// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/finished_jobs.h"

#include <algorithm>
#include <utility>

#include "ingest/fields/object_header.h"

namespace tessera::server {
namespace {

/// In a RayJob, the field says when its cluster is shut down, and the object stays.
std::optional<std::int64_t> seconds_to_live(const live::Object& job) {
  constexpr std::string_view kField = "ttlSecondsAfterFinished";
  const std::string text = job.text();
  std::optional<std::int64_t> seconds;
  if (job.kind->group == "ray.io" || !text.contains(kField)) return seconds;
  (void)live::for_each_value(text, [&](const reader::Object& each) {
    const reader::Value spec = each.root["spec"];
    seconds = (spec[kField] ? spec : spec["runPolicy"])[kField].integer();
  });
  return seconds >= 0 ? seconds : std::nullopt;
}

std::optional<FinishedJobs::Job> finished_job(live::ObjectStore& objects, const std::string& key) {
  FinishedJobs::Job job{objects.find(key)};
  if (!job.object || job.object->kind->is_pod()) return std::nullopt;
  std::vector<std::string> gangs = objects.gangs().of_source(key);
  for (const live::ObjectPtr& stored : objects.workloads_of(*job.object))
    gangs.push_back(stored->namespace_name + "/" + stored->name);
  if (gangs.empty()) return std::nullopt;
  for (const std::string& each : gangs) {
    const live::GangPtr gang = objects.gangs().find(each);
    if (!gang || !gang->finished()) return std::nullopt;
    job.finished_at = std::max(job.finished_at, gang->since);
    job.gang_bytes += live::bytes_of(*gang->workload);
  }
  if (const std::optional<std::int64_t> seconds = seconds_to_live(*job.object))
    job.expires_at = topology::saturating_add(job.finished_at, core::limit_of_seconds(seconds));
  return job;
}

}  // namespace

std::string job_key(const core::Workload& gang) {
  const core::Origin& origin = gang.origin;
  const live::ApiKind* kind =
      live::find_api_kind(ingest::split_api_version(origin.api_version).group, origin.kind);
  return kind == nullptr || kind->is_workload() ? "" : kind->key(gang.namespace_name, origin.name);
}

void FinishedJobs::note_gang(const core::Workload& gang) {
  std::string key = job_key(gang);
  take(key);
  if (!key.empty()) noted_.insert(std::move(key));
}

void FinishedJobs::note_object(const std::string& key) {
  if (take(key)) noted_.insert(key);
}

void FinishedJobs::review(live::ObjectStore& objects) {
  for (const std::string& key : std::exchange(noted_, {})) {
    std::optional<Job> job = finished_job(objects, key);
    if (!job) continue;
    by_age_.emplace(job->finished_at, key);
    if (job->expires_at != INT64_MAX) by_expiry_.emplace(job->expires_at, key);
    jobs_.emplace(key, *std::move(job));
  }
}

std::optional<FinishedJobs::Job> FinishedJobs::take_expired(std::int64_t now, std::int64_t retain) {
  if (!by_expiry_.empty() && by_expiry_.begin()->first <= now)
    return take(by_expiry_.begin()->second);
  const bool is_too_old = retain > 0 && !by_age_.empty() && by_age_.begin()->first <= now - retain;
  return is_too_old ? take_oldest() : std::nullopt;
}

std::optional<FinishedJobs::Job> FinishedJobs::take_oldest() {
  return by_age_.empty() ? std::nullopt : take(by_age_.begin()->second);
}

std::optional<FinishedJobs::Job> FinishedJobs::take(const std::string& key) {
  auto known = jobs_.extract(key);
  if (!known) return std::nullopt;
  by_age_.erase({known.mapped().finished_at, known.key()});
  by_expiry_.erase({known.mapped().expires_at, known.key()});
  return std::move(known.mapped());
}

}  // namespace tessera::server
