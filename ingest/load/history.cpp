// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/history.h"

#include <algorithm>

#include "ingest/fields/conditions.h"
#include "ingest/fields/timestamp.h"
#include "ingest/load/loaded.h"

namespace tessera::ingest {
namespace {

std::optional<std::int64_t> past_time(reader::Value text) {
  constexpr std::int64_t kYear2070 = 3'155'760'000'000'000'000;
  const std::optional<std::int64_t> read = parse_timestamp(text.text());
  return read >= 0 && read < kYear2070 ? read : std::nullopt;
}

/// Returns the time of the first of these conditions that is true and has one.
std::optional<std::int64_t> true_since(reader::Value status,
                                       std::initializer_list<const char*> types) {
  for (const char* type : types) {
    const auto time = past_time(find_condition(status, type)["lastTransitionTime"]);
    if (time && condition_is_true(status, type)) return time;
  }
  return std::nullopt;
}

PastTimes times_from(reader::Value object, const char* limit, std::optional<std::int64_t> started) {
  PastTimes times{past_time(object["metadata"]["creationTimestamp"]), {}, {}, {}};
  if (started) times.started = std::max(started, times.arrived);
  if (const auto seconds = object["spec"][limit].integer(); seconds > 0 && seconds <= INT32_MAX)
    times.limit = *seconds * 1'000'000'000;
  return times;
}

}  // namespace

const char* PastTimes::unusable() const {
  if (!arrived) return "without a time of arrival";
  if (started) return nullptr;
  return ended ? "ended without a start" : limit ? nullptr : "still waiting, without a time limit";
}

std::int64_t PastTimes::run() const {
  return started && ended ? std::max<std::int64_t>(*ended - *started, 0)
                          : limit.value_or(kRunsForEver);
}

PastTimes times_of_workload(reader::Value workload) {
  const reader::Value status = workload["status"];
  PastTimes times = times_from(workload, "maximumExecutionTimeSeconds",
                               true_since(status, {"QuotaReserved", "Admitted"}));
  times.ended = true_since(status, {"Finished"});
  return times;
}

PastTimes times_of_job(reader::Value job) {
  const reader::Value status = job["status"];
  PastTimes times = times_from(job, "activeDeadlineSeconds", past_time(status["startTime"]));
  times.ended = past_time(status["completionTime"]);
  if (!times.ended) times.ended = true_since(status, {"Complete", "Failed", "Suspended"});
  if (!times.started && condition_is_true(status, "Suspended")) times.ended.reset();
  return times;
}

void move_to_trace_clock(std::int64_t origin, std::int64_t first_arrival, core::Inventory& state) {
  std::int64_t latest = 0;
  for (const core::Workload& each : state.workloads) {
    if (!each.status.finished) latest = std::max({latest, each.made, each.status.admitted_at});
  }
  const std::int64_t shift = std::max(origin, latest - first_arrival);
  const auto move_back = [&](std::int64_t& time) {
    if (time >= 0 && time != INT64_MAX) time -= shift;
  };
  for (core::Workload& each : state.workloads) {
    core::WorkloadStatus& status = each.status;
    for (std::int64_t* time : {&each.created, &each.made, &status.admitted_at, &status.requeue_at})
      move_back(*time);
  }
}

}  // namespace tessera::ingest
