// SPDX-License-Identifier: Apache-2.0
#include "server/views/kept_census.h"

#include <algorithm>

namespace tessera::server {

void KeptCensus::note(const topology::NodeRecord& node) {
  const auto nodes = engine_.nodes();
  const auto old = std::partition_point(nodes.begin(), nodes.end(), [&](const auto& each) {
    return each.name.view() < node.name.view();
  });
  if (old == nodes.end() || !version_) return;
  const topology::NodeId id{static_cast<std::uint32_t>(old - nodes.begin())};
  const auto cells = engine_.capacity().cells().cells_of_node(id);
  changed_.insert(cells.begin(), cells.end());
  // Whether any node has GPUs decides what is counted, and no cell leads to a host outside a tree.
  const topology::Symbol gpu = topology::gpu_resource();
  const bool keeps_gpus = old->allocatable.get(gpu) > 0 && node.allocatable.get(gpu) > 0;
  const bool is_in_trees = std::all_of(censuses_.begin(), censuses_.end(), [&](const auto& each) {
    const std::size_t host = each.host_of[index(id)];
    return host == SIZE_MAX || each.hosts[host].in_tree;
  });
  const bool is_resized = old->allocatable != node.allocatable || old->capacity != node.capacity;
  if (is_resized && !(keeps_gpus && is_in_trees)) version_.reset();
}

void KeptCensus::count() {
  if (std::exchange(rebuilds_, engine_.rebuilds()) != engine_.rebuilds()) version_.reset();
  const auto booked = version_ ? engine_.capacity().changed_since(*version_) : std::nullopt;
  if (booked) {
    changed_.insert(booked->begin(), booked->end());
    const std::vector<topology::CellId> cells(changed_.begin(), changed_.end());
    for (output::Census& each : censuses_) output::recount(engine_, shape_, cells, each);
  } else {
    shape_ = output::own_shape(engine_.nodes());
    for (output::Census& each : censuses_) output::recount(engine_, shape_, each);
    if (censuses_.empty()) censuses_ = output::take_census(engine_, shape_);
  }
  changed_.clear();
  version_ = engine_.capacity().version();
}

}  // namespace tessera::server
