// SPDX-License-Identifier: Apache-2.0
// WaitingReason: why one gang waits, as its Gang says it. One owner: the gang's actor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/kubernetes/acting/calls.h"
#include "server/kubernetes/acting/summaries.h"
#include "server/kubernetes/reading/gang_record.h"

namespace tessera::kubernetes {

class WaitingReason {
 public:
  /// Nothing: the numbers are about to come, and `calls` wakes its actor then. They are asked for
  /// again when they get old.
  std::optional<GangStatus> status(const core::WorkloadState& gang, Summaries& summaries,
                                   Calls& calls, const std::string& anti_affinity = {});

 private:
  void take(const server::Summary& summary, std::int64_t now);

  // What the numbers were asked for.
  core::Reason reason_ = core::Reason::kNone;
  std::int64_t generation_ = 0, since_ = 0;

  std::optional<server::Summary> numbers_;
  std::int64_t first_asked_ = 0, asked_ = 0, taken_ = 0;  // steady times
};

}  // namespace tessera::kubernetes
