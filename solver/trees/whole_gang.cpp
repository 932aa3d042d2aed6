// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/whole_gang.h"

#include <algorithm>

#include "solver/packing/tree_state.h"
#include "solver/trees/group_room.h"

namespace tessera::solver {
namespace {

std::int64_t children_of(const TreeProblem& problem, std::uint32_t group) {
  std::int64_t children = 0;
  for (std::uint32_t c = group + 1; c < problem.groups[group].end; c = problem.groups[c].end)
    children += problem.groups[c].short_of_pods ? 0 : 1;
  return children;
}

/// This spares other gangs the cost of their shapes.
bool may_start_small(const TreeProblem& problem) {
  bool lacks_child = false;
  for (std::uint32_t g = 0; g < problem.groups.size(); ++g) {
    const TreeGroup& each = problem.groups[g];
    const bool counts_pods_of_children = each.end > g + 1 && each.min_pods > 0;
    if (counts_pods_of_children) return false;
    lacks_child = lacks_child || each.min_children < children_of(problem, g);
  }
  return lacks_child ||
         std::ranges::any_of(problem.pods, [](const TreePods& each) { return each.more > 0; });
}

void keep_first(std::int64_t pods, std::vector<HostPods>& hosts) {
  for (HostPods& each : hosts) {
    each.pods = std::min(each.pods, pods);
    pods -= each.pods;
  }
  std::erase_if(hosts, [](const HostPods& each) { return each.pods == 0; });
}

}  // namespace

std::optional<TreeProblem> as_whole_gang(const TreeProblem& problem) {
  if (!may_start_small(problem)) return std::nullopt;
  const TreeShapes shapes = shapes_of(problem);
  TreeProblem whole = problem;
  bool has_choice = false;
  for (std::uint32_t g = 0; g < whole.groups.size(); ++g) {
    TreeGroup& each = whole.groups[g];
    has_choice = has_choice || ((each.required || each.preferred) && shapes[g].has_optional_pods());
    each.min_children = children_of(problem, g);
  }
  if (!has_choice) return std::nullopt;
  std::vector<std::int64_t> quota(std::from_range, problem.quota_to_grow());
  for (const TreePods& each : whole.pods) {
    if (take_quota(whole.classes[each.pod_class].quota, each.must, quota) < each.must)
      return std::nullopt;
  }
  for (TreePods& each : whole.pods) {
    const std::int64_t more = std::exchange(each.more, 0);
    each.must += take_quota(whole.classes[each.pod_class].quota, more, quota);
  }
  return whole;
}

std::vector<std::vector<HostPods>> minimum_of(const TreeProblem& problem,
                                              std::vector<std::vector<HostPods>> whole) {
  const TreeShapes shapes = shapes_of(problem);
  std::vector<bool> is_needed(shapes.size());
  is_needed[0] = true;
  for (std::uint32_t g = 0; g < shapes.size(); ++g) {
    const GroupShape& shape = shapes[g];
    std::int64_t lacking = problem.groups[g].min_pods;
    for (std::uint32_t leaf = shape.first_leaf; leaf < shape.own_end; ++leaf)
      lacking -= problem.pods[leaf].must;
    for (std::uint32_t leaf = shape.first_leaf; leaf < shape.own_end; ++leaf) {
      const std::int64_t must = problem.pods[leaf].must;
      const std::int64_t more =
          std::min(std::max<std::int64_t>(lacking, 0), pods_in(whole[leaf]) - must);
      lacking -= more;
      keep_first(is_needed[g] ? must + more : 0, whole[leaf]);
    }
    for (std::int64_t i = 0; is_needed[g] && i < shape.lacking; ++i)
      is_needed[shape.open[static_cast<std::size_t>(i)]] = true;
  }
  return whole;
}

}  // namespace tessera::solver
