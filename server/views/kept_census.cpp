// SPDX-License-Identifier: Apache-2.0
#include "server/views/kept_census.h"

#include <algorithm>

namespace tessera::server {

void KeptCensus::note(topology::NodeId id, const topology::NodeRecord& node) {
  if (index(id) >= nodes_) return;
  const topology::NodeRecord& old = engine_.nodes()[index(id)];
  const auto keeps_place = [&](const output::Census& each) {
    return output::keeps_place(engine_, each, old, node);
  };
  if (!std::all_of(censuses_.begin(), censuses_.end(), keeps_place)) censuses_.clear();
  const auto cells = engine_.capacity().cells().cells_of_node(id);
  changed_.insert(cells.begin(), cells.end());
  // Whether any node has GPUs decides what is counted, and no cell leads to a host outside a tree.
  const topology::Symbol gpu = topology::gpu_resource();
  const bool keeps_gpus = old.allocatable.get(gpu) > 0 && node.allocatable.get(gpu) > 0;
  const bool is_in_trees = std::all_of(censuses_.begin(), censuses_.end(), [&](const auto& each) {
    const std::size_t host = each.host_of[index(id)];
    return host == SIZE_MAX || each.hosts[host].in_tree;
  });
  const bool is_resized = old.allocatable != node.allocatable || old.capacity != node.capacity;
  if (is_resized && !(keeps_gpus && is_in_trees)) version_.reset();
}

void KeptCensus::add_joined_nodes() {
  const topology::Symbol gpu = topology::gpu_resource();
  for (; nodes_ < engine_.nodes().size(); ++nodes_) {
    const topology::NodeId id{static_cast<std::uint32_t>(nodes_)};
    const auto cells = engine_.capacity().cells().cells_of_node(id);
    changed_.insert(cells.begin(), cells.end());
    const output::Shape own = output::own_shape(engine_.nodes().subspan(nodes_, 1));
    const bool is_usual = shape_.own && (shape_.request.empty() || shape_.request == own.request);
    for (output::Census& each : censuses_) {
      if (own.own && !(is_usual && each.device == gpu)) version_.reset();
      output::add_host(engine_, shape_, id, each);
    }
  }
}

void KeptCensus::count() {
  if (std::exchange(rebuilds_, engine_.rebuilds()) != engine_.rebuilds()) censuses_.clear();
  if (censuses_.empty()) {
    version_.reset();
    nodes_ = engine_.nodes().size();
  }
  add_joined_nodes();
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
