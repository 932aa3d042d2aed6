// SPDX-License-Identifier: Apache-2.0
// What `tune` prints of a race, and the configuration that it writes. Pure functions.
#pragma once

#include <cstdint>
#include <string>

#include "app/simulate/tune/race.h"
#include "config/settings.h"
#include "output/html/report.h"

namespace tessera::app {

/// What a race ran on, and what it took.
struct RaceRecord {
  std::string trace_hash, command, version;
  std::uint64_t seed = 1;
  std::int64_t simulated = 0, reused = 0;
  std::int64_t wall_nanoseconds = 0;
  std::string written = {};                  // the file with the recommended profile
  std::int64_t gangs = 0, gangs_needed = 0;  // The second is set only without a recommendation.

  bool is_too_short() const { return gangs_needed > gangs; }
};

output::Report race_report(const RacePlan& plan, const RaceResult& result,
                           const RaceRecord& record);

/// Of a shard, which only simulates.
output::Report shard_report(const RaceRecord& record, bool interrupted);

/// The settings, with the best candidate as the profile `tuned`.
std::string tuned_configuration(config::Settings settings, const RacePlan& plan,
                                const RaceResult& result, const RaceRecord& record);

}  // namespace tessera::app
