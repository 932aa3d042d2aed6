// SPDX-License-Identifier: Apache-2.0
#include "solver/gang/needed_levels.h"

#include "topology/nodes/locks.h"

namespace tessera::solver {
namespace {

LevelMask mask_of(const topology::TopologySpec& topology, std::optional<Symbol> name) {
  const std::optional<int> level = name ? topology.find_level(name->view()) : std::nullopt;
  return level && *level + 1 < std::ssize(topology.levels) ? LevelMask{1} << *level : 0;
}

}  // namespace

LevelMask needed_levels(const topology::TopologySpec& topology, const PodSet& pods) {
  if (!topology.derived) return 0;
  const TopologyRequest& asked = pods.topology;
  LevelMask levels = mask_of(topology, asked.required) | mask_of(topology, asked.balance);
  for (const SliceLayer& layer : asked.layers) levels |= mask_of(topology, layer.level);
  // A ComputeDomain that is larger than a rack only prefers one, but each pod needs NVLink.
  if (asked.preferred && pods.request.get(topology::channel_lock()) > 0)
    levels |= mask_of(topology, asked.preferred);
  return levels;
}

LevelMask needed_levels(const topology::TopologySpec& topology, const GangGroup& group) {
  if (!topology.derived) return 0;
  LevelMask levels = 0;
  for (const auto& name : {group.topology.required, group.exclusive.level, group.spread.level,
                           group.balance, group.max_domains.level})
    levels |= mask_of(topology, name);
  return levels;
}

}  // namespace tessera::solver
