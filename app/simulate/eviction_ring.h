// SPDX-License-Identifier: Apache-2.0
// EvictionRing: finds the gangs of a simulation that preempt each other without making progress.
//
// Kueue's rules allow such rings. The simulation owns this object.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "model/gang_id.h"
#include "model/workload.h"

namespace tessera::core {

class EvictionRing {
 public:
  /// Called when a gang arrives, finishes or saves work.
  void note_progress() {
    victims_.clear();
    members_.clear();
    look_again();
  }
  /// Called after an event that may have ended the ring. Its members stay known.
  void look_again() {
    for (auto& [gang, victim] : victims_) victim.recent = 0;
    most_evictions_ = 0;
  }
  void note_preemption(GangId victim, const std::shared_ptr<const Workload>& workload,
                       GangId preemptor, const std::shared_ptr<const Workload>& of_preemptor) {
    Victim& entry = victims_[victim];
    if (++entry.evictions >= kEvictionsOfMember)
      members_.insert({{victim, workload}, {preemptor, of_preemptor}});
    most_evictions_ = std::max(most_evictions_, ++entry.recent);
  }

  /// Returns true if some gang has been preempted many times since the last progress.
  bool is_found() const { return most_evictions_ >= kEvictionsOfRing; }
  bool has_victim(GangId gang) const {
    const auto found = victims_.find(gang);
    return found != victims_.end() && found->second.evictions >= kEvictionsOfMember;
  }
  std::vector<std::shared_ptr<const Workload>> members() const {
    std::vector<std::shared_ptr<const Workload>> all;
    for (const auto& [gang, workload] : members_) all.push_back(workload);
    return all;
  }

 private:
  static constexpr int kEvictionsOfRing = 32, kEvictionsOfMember = 8;
  struct Victim {
    std::int64_t evictions = 0, recent = 0;
  };
  std::map<GangId, Victim> victims_;
  std::map<GangId, std::shared_ptr<const Workload>> members_;  // victims and their preemptors
  std::int64_t most_evictions_ = 0;
};

}  // namespace tessera::core
