// SPDX-License-Identifier: Apache-2.0
#include "solver/lowering/uniform_tree.h"

#include <algorithm>
#include <utility>

#include "topology/nodes/locks.h"

namespace tessera::solver {
namespace {

bool asks_for_more(const GangGroup& group) {
  return group.topology.preferred || group.exclusive.level || group.spread.level || group.balance ||
         group.max_domains.level || !group.running.empty();
}

/// The pod set of a group that is all of it and of which every pod must run; nothing: there is
/// none.
std::optional<std::uint32_t> only_pods(const Gang& gang, std::uint32_t group) {
  const GangGroup& each = gang.groups[group];
  if (each.end != group + 1 || each.pods_end != each.pods_begin + 1) return std::nullopt;
  const PodSet& pod_set = gang.pod_sets[each.pods_begin];
  const bool whole = pod_set.count > 0 && each.min_pods == pod_set.count;
  return whole && pod_set.topology.layers.empty() ? std::optional(each.pods_begin) : std::nullopt;
}

/// A placement of the pod sets puts equal pods in equal places.
bool alike(const PodSet& a, const PodSet& b) {
  return a.count == b.count && a.request == b.request && a.filter == b.filter;
}

/// Pods that each claim the channel take one node each, so they differ little from equal pods of
/// the largest size. Placed together they take fewer domains than leaf by leaf.
std::optional<UniformTree> one_on_each_node(const Gang& gang) {
  GangGroup root = gang.groups[0];
  UniformTree out;
  PodSet pods;
  pods.topology.preferred = std::exchange(root.topology.preferred, std::nullopt);
  if (asks_for_more(root) || root.topology.required || root.pods_end != root.pods_begin ||
      gang.pod_sets.empty() || root.min_children + 1 != std::ssize(gang.groups))
    return std::nullopt;
  pods.filter = gang.pod_sets[0].filter;
  for (std::uint32_t g = 1; g < gang.groups.size(); ++g) {
    const auto own = only_pods(gang, g);
    if (!own || asks_for_more(gang.groups[g]) || gang.groups[g].topology.required)
      return std::nullopt;
    const PodSet& each = gang.pod_sets[*own];
    if (each.request.get(topology::channel_lock()) == 0 || each.filter != pods.filter)
      return std::nullopt;
    pods.count += each.count;
    pods.request.raise_to(each.request);
    out.members.push_back(*own);
  }
  out.flat.pod_sets.push_back(std::move(pods));
  out.exact = false;
  return out;
}

}  // namespace

std::optional<UniformTree> uniform_tree(const Gang& gang) {
  if (gang.is_tree() && gang.groups[0].topology.preferred) return one_on_each_node(gang);
  if (!gang.is_tree() || asks_for_more(gang.groups[0])) return std::nullopt;
  UniformTree out;
  PodSet pods;
  pods.topology.required = gang.groups[0].topology.required;
  if (const auto root = only_pods(gang, 0)) {
    if (!pods.topology.required) return std::nullopt;  // unlabelled nodes come last
    out.members.push_back(*root);
  } else {
    const GangGroup& root_group = gang.groups[0];
    if (root_group.pods_end != root_group.pods_begin || gang.groups.size() < 2) return std::nullopt;
    const GroupTopology& first = gang.groups[1].topology;
    const bool one_topology =
        !root_group.topology.required || root_group.topology.topology == first.topology;
    if (!first.required || !one_topology) return std::nullopt;
    std::int64_t children = 0;
    for (std::uint32_t g = 1; g < gang.groups.size(); ++g, ++children) {
      const auto own = only_pods(gang, g);
      if (!own || asks_for_more(gang.groups[g]) || gang.groups[g].topology != first) {
        return std::nullopt;
      }
      if (!out.members.empty() && !alike(gang.pod_sets[*own], gang.pod_sets[out.members.front()])) {
        return std::nullopt;
      }
      out.members.push_back(*own);
    }
    if (root_group.min_children != children || root_group.min_pods > 0) return std::nullopt;
    pods.topology.layers = {{*first.required, gang.pod_sets[out.members.front()].count}};
  }
  const PodSet& first = gang.pod_sets[out.members.front()];
  pods.count = first.count * static_cast<std::int64_t>(out.members.size());
  pods.request = first.request;
  pods.filter = first.filter;
  out.flat.pod_sets.push_back(std::move(pods));
  return out;
}

std::vector<PodSetPlacement> deal_uniform(const UniformTree& tree, const Gang& gang,
                                          const PodSetPlacement& placed) {
  std::vector<PodSetPlacement> out(gang.pod_sets.size());
  std::size_t member = 0;
  std::int64_t wanted = gang.pod_sets[tree.members.front()].count;
  for (const std::uint32_t each : tree.members)
    out[each].reserve(placed.size() / tree.members.size() + 1);
  // The leaves come in path order and each domain holds whole slices, so each run of `count` pods
  // lies in one domain.
  for (const LeafPods& leaf : placed) {
    for (std::int64_t left = leaf.pods; left > 0;) {
      const std::int64_t some = std::min(left, wanted);
      out[tree.members[member]].emplace_back(leaf).pods = some;
      left -= some;
      wanted -= some;
      if (wanted == 0 && ++member < tree.members.size()) {
        wanted = gang.pod_sets[tree.members[member]].count;
      }
    }
  }
  return out;
}

}  // namespace tessera::solver
