// SPDX-License-Identifier: Apache-2.0
// WaitRecord: what a scheduler has recorded about a workload. No explanation contradicts it.
#pragma once

#include <string>

#include "actors/explain/evidence.h"
#include "model/decision.h"

namespace tessera::output {

struct WaitRecord {
  std::string workload, origin;  // These are like "ml/job-a" and "job/a".
  core::Outcome outcome = core::Outcome::kWaits;
  std::string state = "waiting";  // It completes "job/a is".
  std::string reason = {}, message = {};
  std::string profile = "default";
  std::string cluster_queue = {}, pod_set = {};  // These are empty if they are not known.
  core::PredecessorPtr predecessor = {};

  /// Returns the message as a sentence about the workload.
  std::string sentence() const;
  /// Returns the closest of Kueue's reasons.
  std::string kueue_reason() const;
  /// Returns true if the evidence of that decision can stand beside the record.
  bool agrees_with(const core::Decision& decision) const;
};

}  // namespace tessera::output
