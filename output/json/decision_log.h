// SPDX-License-Identifier: Apache-2.0
// Admissions, evictions and ends as JSON lines: what `simulate --decisions` writes.
//
// Pure functions; the caller numbers and writes.
#pragma once

#include <cstdint>
#include <string>

#include "model/workload.h"

namespace tessera::output {

struct LoggedDecision {
  std::int64_t time = 0;                       // nanoseconds
  std::uint64_t seq = 0;                       // number of the line, from 1
  std::uint64_t gang = 0;                      // tells gangs of the same name apart
  std::string workload;                        // "ns/name"
  const core::Admission* admission = nullptr;  // null: the gang was evicted or finished
  bool evicted = false;                        // false and no admission: finished
  bool grows = false;     // the admission is what a gang tree gets besides: "grows": true
  bool replaced = false;  // the admission is all that the gang holds after a replacement
  bool released = false;  // the grace period of a preempted gang is over
  bool shrunk = false;    // the admission is what a preemptor has taken from the gang
  // Of an eviction.
  std::string by = {}, reason = {};
  double lost_seconds = 0;
};

/// {"time": seconds, "seq", "gang", "workload", "event":
/// "Admitted"|"Replaced"|"Shrunk"|"Evicted"|"Released"|"Finished", "assignment": {podSet:
/// topologyAssignment in v1beta2}}, with the end of the line. Pod sets without a topology have no
/// assignment.
std::string decision_line(const LoggedDecision& decision);

/// "12", "0.25": seconds, exact.
std::string seconds_text(std::int64_t nanoseconds);

}  // namespace tessera::output
