// SPDX-License-Identifier: Apache-2.0
// What happened to a job on a real cluster, as the times of a line of a trace.
//
// Used by the loader for Kueue's Workloads, for batch Jobs and for the jobs of sacct. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "model/document/value.h"
#include "model/inventory.h"

namespace tessera::ingest {

/// Nanoseconds; all but the limit since the epoch.
struct PastTimes {
  std::optional<std::int64_t> arrived, started, ended, limit;

  /// Why the job is left out of the trace; else null.
  const char* unusable() const;
  /// A job that has not ended runs until its limit, or for ever.
  std::int64_t run() const;
};

/// From its creation time and its conditions.
PastTimes times_of_workload(reader::Value workload);
/// Reads the creation, the start and the end of a batch Job.
PastTimes times_of_job(reader::Value job);

/// Moves the times of the state to the clock of a trace, whose time 0 is the date `origin`. They
/// move further back if a workload would otherwise begin after the first arrival.
void move_to_trace_clock(std::int64_t origin, std::int64_t first_arrival, core::Inventory& state);

}  // namespace tessera::ingest
