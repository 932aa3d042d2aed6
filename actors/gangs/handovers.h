// SPDX-License-Identifier: Apache-2.0
// Handovers: the last handover of each run, and the rules by which a waiting gang takes one
// (docs/guide/long-jobs.md).
//
// The server and the simulation each own one, and pass the outcome to the engine in the status of
// the gang. It reads no clock. Times are nanoseconds.
#pragma once

#include <map>
#include <span>

#include "config/profile.h"
#include "model/handover.h"
#include "model/workload.h"

namespace tessera::core {

/// Returns true if such a gang leaves and takes handovers.
bool uses_handovers(const Workload& workload, const config::Profile& profile);
/// The result begins with the namespace, so no name can reach the run of another namespace. The
/// rest is a hash, which bounds its length.
std::string run_of(const Workload& workload);
/// A Job's controller counts the limit from a time that is rounded down to seconds.
bool has_reached_limit(std::int64_t limit, std::int64_t admitted_at, std::int64_t now);

/// A waiting gang for which uses_handovers() holds.
struct ProtectedWaiter {
  const Workload* workload = nullptr;
  std::int64_t since = 0;  // It has waited since this time.
  bool in_repair = false;
  PredecessorPtr offered = {};  // Handovers::offer() sets this if the run has a handover.
};

class Handovers {
 public:
  static constexpr std::size_t kMost = 256;

  /// Returns the new handover of the gang's run.
  Handover leave(const Workload& workload, std::int64_t now);
  /// Restores a handover, unless the run has a later one. The oldest ones make room.
  void put(const Handover& handover);
  bool has_untaken(const Workload& workload) const;
  /// `waiting` has all such gangs. Returns the handovers that they have taken.
  std::vector<Handover> offer(std::span<ProtectedWaiter> waiting, const config::Profile& profile,
                              std::int64_t now);
  std::vector<Handover> all() const;

 private:
  std::map<std::string, Handover> by_run_;
};

}  // namespace tessera::core
