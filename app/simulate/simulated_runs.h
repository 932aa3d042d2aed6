// SPDX-License-Identifier: Apache-2.0
// SimulatedRuns: the handovers between the gangs of a simulation, which the server would keep.
//
// Gangs are named by their position in the trace. Times are nanoseconds.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "actors/gangs/handovers.h"

namespace tessera::core {

class SimulatedRuns {
 public:
  using Successors = std::map<std::size_t, std::shared_ptr<const Workload>>;

  explicit SimulatedRuns(const config::Profile& profile) : profile_(profile) {}

  void arrive(std::size_t position, const std::shared_ptr<const Workload>& workload);
  void admit(std::size_t position);
  void finish(std::size_t position, std::int64_t admitted_at, std::int64_t now);
  /// Returns the gangs that take a handover, as the engine must now know them. `queued_since`
  /// returns nothing for a gang that does not wait.
  Successors hand_over(std::int64_t now,
                       const std::function<std::optional<std::int64_t>(std::size_t)>& queued_since);

 private:
  struct Member {
    std::shared_ptr<const Workload> workload;
    bool is_successor = false;
  };

  const config::Profile& profile_;
  Handovers handovers_;
  std::map<std::size_t, Member> protected_;  // These have arrived, and not finished.
  bool has_news_ = false;
};

}  // namespace tessera::core
