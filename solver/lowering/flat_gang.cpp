// SPDX-License-Identifier: Apache-2.0
#include "solver/lowering/flat_gang.h"

#include "solver/counting/request.h"
#include "solver/search/refuse.h"
#include "solver/search/units.h"

namespace tessera::solver {
namespace {

GangGroup& add_child(Gang& tree, std::uint32_t parent, const std::string& name) {
  GangGroup& group = tree.groups.emplace_back();
  group.name = name;
  group.parent = parent;
  group.end = tree.groups[parent].end = tree.groups[0].end =
      static_cast<std::uint32_t>(tree.groups.size());
  ++tree.groups[parent].min_children;
  return group;
}

GangGroup& add_pod_set(Gang& tree, std::uint32_t parent, std::size_t pod_set, std::int64_t count) {
  GangGroup& group = add_child(tree, parent, tree.pod_sets[pod_set].name);
  group.pods_begin = static_cast<std::uint32_t>(pod_set);
  group.pods_end = group.pods_begin + 1;
  group.min_pods = tree.pod_sets[pod_set].count = count;
  return group;
}

}  // namespace

bool needs_tree(const Gang& gang, std::span<const std::int64_t> counts,
                const SearchOptions& options) {
  for (std::size_t i = 0; i < counts.size(); ++i) {
    const TopologyRequest& request = gang.pod_sets[i].topology;
    if (request.balance && counts[i] > 0) return true;
    if (options.slice_remainder != SliceRemainder::kSmallerLast || request.layers.empty()) continue;
    if (request.layers[0].size > 0 && counts[i] % request.layers[0].size != 0) return true;
  }
  return false;
}

std::variant<Gang, Refusal> tree_of_flat(const Gang& gang, std::span<const std::int64_t> counts,
                                         std::span<const PodSetTarget> targets,
                                         const SearchOptions& options) {
  Gang tree{gang.pod_sets, {GangGroup{}}};
  tree.groups[0].end = 1;
  for (PodSet& pod_set : tree.pod_sets) pod_set.count = 0;
  for (const SearchUnit& unit : units_of(gang, counts, targets, options)) {
    const TopologyRequest& request = gang.pod_sets[unit.workers].topology;
    const topology::TopologySpec& topology = targets[unit.workers].view->tree().topology();
    auto resolved = resolve(request, topology);
    if (!unit.well_formed) resolved = refuse(Obstacle::kGroupShape);
    if (auto* refusal = std::get_if<Refusal>(&resolved)) {
      refusal->pod_set = static_cast<std::uint32_t>(unit.first);
      return std::move(*refusal);
    }
    const auto outer = static_cast<std::uint32_t>(tree.groups.size());
    if (unit.leader) {
      add_child(tree, 0, gang.pod_sets[unit.workers].unit);
      add_pod_set(tree, outer, *unit.leader, counts[*unit.leader]);
      tree.pod_sets[*unit.leader].topology = {};  // it goes by the request of its workers
    }
    GangGroup& workers =
        add_pod_set(tree, unit.leader ? outer : 0, unit.workers, counts[unit.workers]);
    workers.topology.topology = topology.name;
    workers.balance = request.balance;
    tree.groups[outer].topology = {topology.name, request.required, request.preferred};
  }
  return tree;
}

}  // namespace tessera::solver
