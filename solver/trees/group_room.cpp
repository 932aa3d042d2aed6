// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/group_room.h"

#include <algorithm>

#include "solver/packing/private_room.h"
#include "solver/trees/tree_bounds.h"

namespace tessera::solver {

std::int64_t take_quota(const Need& one, std::int64_t pods, std::vector<std::int64_t>& quota) {
  if (quota.empty()) return pods;
  pods = std::min(pods, PrivateRoom::pods_that_fit(quota, one));
  for (const Need::Part& part : one.parts) quota[part.row] -= part.value * pods;
  return pods;
}

GroupRoom::GroupRoom(const TreeProblem& problem, const TreeShapes& shapes, std::uint32_t group,
                     DomainCounts& counts,
                     const std::function<std::int64_t(std::uint32_t)>& pods_of)
    : problem_(problem), counts_(counts) {
  std::vector<std::int64_t> quota(std::from_range, problem.quota_to_grow());
  for (std::uint32_t leaf = shapes[group].first_leaf; leaf < shapes[group].leaf_end;
       ++leaf, ++reads_) {
    const TreePods& own = problem.pods[leaf];
    const std::int64_t count = pods_of(leaf);
    if (count == 0) continue;
    TreeLevel level;
    for (std::uint32_t g = own.group; g != group; g = problem.groups[g].parent)
      level = std::max(level, problem.groups[g].required);
    Pods& pods = classes_[own.pod_class];
    pods.parts[level ? Part{level, count, count > own.must} : Part{}] += level ? 1 : count;
    pods.count += count;
    pods.affordable += take_quota(problem.class_of(leaf).quota, count, quota);
  }
}

std::int64_t GroupRoom::of_parts(std::uint32_t pod_class, const Part& part, std::int64_t number,
                                 Scope domain) {
  const std::int64_t room = counts_.fits(pod_class, domain);
  const bool binds = part.level.runs == domain.level.runs && part.level.level >= domain.level.level;
  if (!binds || room == 0 || (part.is_divisible && number > 1))
    return std::min(room, number * part.size);
  const topology::DomainRange inside = domains_of(problem_, domain, part.level.level);
  reads_ += inside.size();
  if (!part.is_divisible)
    return part.size *
           std::min(number, counts_.groups_in(pod_class, part.size, part.level, inside));
  std::int64_t most = 0;
  for (std::uint32_t d = inside.begin; d < inside.end; ++d)
    most = std::max(most, counts_.fits(pod_class, {part.level, d}));
  return std::min(most, part.size);
}

std::int64_t GroupRoom::of_class(std::uint32_t pod_class, Scope domain) {
  std::int64_t pods = 0;
  for (const auto& [part, number] : classes_.at(pod_class).parts) {
    ++reads_;
    pods += of_parts(pod_class, part, number, domain);
  }
  return std::min(pods, counts_.fits(pod_class, domain));
}

std::uint32_t GroupRoom::main_class() const {
  return std::ranges::max_element(classes_, {}, [](const auto& each) { return each.second.count; })
      ->first;
}

/// Each class takes a share of the domain, and leaves the rest to the next.
GroupRoom::Share GroupRoom::of_all(Scope domain) {
  constexpr std::int64_t kWhole = TreeBounds::kWhole;
  Share all;
  for (const auto& [pod_class, own] : classes_) {
    const std::int64_t room = std::min<std::int64_t>(counts_.fits(pod_class, domain), INT32_MAX);
    const std::int64_t left =
        (room * std::max<std::int64_t>(0, kWhole - all.load) + kWhole / 2) / kWhole;
    const std::int64_t pods = std::min({left, own.affordable, of_class(pod_class, domain)});
    all.pods += pods;
    all.load += pods == 0 ? 0 : pods * kWhole / room;
  }
  return all;
}

}  // namespace tessera::solver
