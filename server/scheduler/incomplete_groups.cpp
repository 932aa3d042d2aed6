// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/incomplete_groups.h"

#include <algorithm>
#include <numeric>
#include <vector>

namespace tessera::server {
namespace {

/// No set of fewer pods satisfies that group.
std::int64_t least_pods(const solver::Gang& gang, std::size_t group) {
  const auto& own = gang.groups[group];
  std::vector<std::int64_t> children;
  for (std::size_t child = group + 1; child < own.end; child = gang.groups[child].end)
    children.push_back(least_pods(gang, child));
  std::sort(children.begin(), children.end());
  children.resize(static_cast<std::size_t>(
      std::clamp<std::int64_t>(own.min_children, 0, std::ssize(children))));
  return std::max(own.min_pods, std::accumulate(children.begin(), children.end(), std::int64_t{0}));
}

}  // namespace

bool IncompleteGroups::add_pod(const live::WorkloadStore& gangs, const std::string& namespace_name,
                               const std::string& pod_group) {
  constexpr std::int64_t kManyPods = 64;
  const std::string source =
      live::find_api_kind("scheduling.run.ai", "PodGroup")->key(namespace_name, pod_group);
  const std::vector<std::string> keys = gangs.of_source(source);
  const live::GangPtr gang = keys.size() == 1 ? gangs.find(keys[0]) : nullptr;
  if (!gang || !gang->waits() || gang->workload->gang.groups.empty()) return false;
  const std::int64_t pods = gang->workload->total_pods() + ++unread_[source];
  return pods >= kManyPods && pods < least_pods(gang->workload->gang, 0);
}

}  // namespace tessera::server
