// SPDX-License-Identifier: Apache-2.0
// GroupsByPodSets: finds the group of a gang tree that has exactly some pod sets.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "solver/gang/gang.h"

namespace tessera::core {

class GroupsByPodSets {
 public:
  struct Found {
    std::size_t first = 0;  // This is the position of the first of the pod sets.
    std::optional<std::size_t> group = {};
  };

  explicit GroupsByPodSets(const solver::Gang& gang) {
    for (const solver::PodSet& each : gang.pod_sets)
      positions_.emplace(each.name, positions_.size());
    for (std::size_t g = 0; g < gang.groups.size(); ++g) {
      const solver::GangGroup& group = gang.groups[g];
      groups_[{group.pods_begin, gang.groups[group.end - 1].pods_end}] = g;
    }
  }

  /// Returns nothing unless the gang has all these pod sets, and no other one between them.
  std::optional<Found> find(const std::vector<std::string>& pod_sets) const {
    std::size_t begin = SIZE_MAX, end = 0;
    for (const std::string& name : pod_sets) {
      const auto at = positions_.find(name);
      if (at == positions_.end()) return std::nullopt;
      begin = std::min(begin, at->second);
      end = std::max(end, at->second + 1);
    }
    if (begin + pod_sets.size() != end) return std::nullopt;
    const auto group = groups_.find({begin, end});
    return group == groups_.end() ? Found{begin} : Found{begin, group->second};
  }

 private:
  std::map<std::string, std::size_t> positions_;
  std::map<std::pair<std::size_t, std::size_t>, std::size_t> groups_;  // by their pod sets
};

}  // namespace tessera::core
