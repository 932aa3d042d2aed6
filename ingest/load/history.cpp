// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/history.h"

#include <algorithm>

#include "ingest/fields/conditions.h"
#include "ingest/fields/timestamp.h"
#include "ingest/load/loaded.h"

namespace tessera::ingest {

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
  constexpr std::int64_t kNano = 1'000'000'000, kYear2070 = 3'155'760'000 * kNano;
  const auto time = [&](reader::Value text) {
    const std::optional<std::int64_t> read = parse_timestamp(text.text());
    return read >= 0 && read < kYear2070 ? read : std::nullopt;
  };
  const reader::Value status = workload["status"];
  const auto since = [&](const char* type) {
    return condition_is_true(status, type)
               ? time(find_condition(status, type)["lastTransitionTime"])
               : std::nullopt;
  };
  PastTimes times{time(workload["metadata"]["creationTimestamp"]),
                  since("QuotaReserved"),
                  since("Finished"),
                  {}};
  if (!times.started) times.started = since("Admitted");
  if (times.started) times.started = std::max(times.started, times.arrived);
  if (const auto seconds = workload["spec"]["maximumExecutionTimeSeconds"].integer();
      seconds > 0 && seconds <= INT32_MAX)
    times.limit = *seconds * kNano;
  return times;
}

}  // namespace tessera::ingest
