// SPDX-License-Identifier: Apache-2.0
#include "actors/capacity/tree_hosts.h"

#include <algorithm>

#include "topology/closed_cells.h"
#include "topology/nodes/locks.h"

namespace tessera::core {

using topology::CellId;
using topology::NodeId;

namespace {

std::int64_t times_in(const Amounts& room, const Amounts& one) {
  std::int64_t most = INT32_MAX;
  for (const topology::Amount& amount : one) {
    if (amount.value > 0) most = std::min(most, room.get(amount.resource) / amount.value);
  }
  return most;
}

/// Returns what the node offers once its broken GPUs work again.
const Amounts& as_built(const topology::NodeRecord& node) {
  const Symbol gpu = topology::gpu_resource();
  return node.allocatable.get(gpu) < node.capacity.get(gpu) ? node.capacity : node.allocatable;
}

bool is_selected(const topology::NodeRecord& node, const TreeHosts::EmptyRoom& asked) {
  static const std::vector<topology::Toleration> kEveryTaint{
      {{}, topology::TolerationOperator::kExists, {}, {}, {}}};
  const auto has_label = [&](const auto& each) {
    return node.labels.find(each.first) == each.second;
  };
  return std::ranges::all_of(asked.flavor.record.node_labels, has_label) &&
         topology::test_node(node, asked.pods.filter, kEveryTaint).cause ==
             topology::FilterCause::kNone;
}

/// Each size of pods must fit host by host, and all of them by their sum.
std::int64_t units_in(std::span<const Amounts* const> hosts, const TreeHosts::Promise& asked) {
  Amounts room, unit;
  for (const Amounts* host : hosts) room.add(*host);
  std::int64_t most = INT32_MAX;
  for (const auto& [one, count] : asked.pods) {
    std::int64_t fit = 0;
    for (const Amounts* host : hosts) fit += times_in(*host, one);
    most = std::min(most, fit / count);
    unit.add(one.times(count));
  }
  return std::min(most, times_in(room, unit));
}

}  // namespace

std::optional<topology::LeafId> TreeHosts::leaf_of(const solver::FlavorView& view,
                                                   std::uint32_t host) const {
  for (const CellId cell : map_->cells_of_node(NodeId{host})) {
    if (const std::uint32_t leaf = view.leaf_of(cell); leaf != UINT32_MAX)
      return topology::LeafId{leaf};
  }
  return std::nullopt;
}

std::span<const CellId> TreeHosts::cells(const std::vector<const solver::FlavorView*>& views) {
  if (cells_.size() > kMostKept) cells_.clear();
  std::vector<CellId>& cells = cells_[views];
  for (auto host = static_cast<std::uint32_t>(cells.size()); host < nodes_.size(); ++host) {
    CellId& cell = cells.emplace_back();
    for (auto view = views.rbegin(); view != views.rend(); ++view) {
      if (const auto leaf = leaf_of(**view, host)) cell = (*view)->cells()[topology::index(*leaf)];
    }
  }
  return cells;
}

const topology::DomainRuns& TreeHosts::runs(const topology::TopologySpec& topology) {
  std::unique_ptr<topology::DomainRuns>& runs = runs_[topology.name];
  if (!runs) runs = std::make_unique<topology::DomainRuns>(topology, nodes_, *deleted_);
  return *runs;
}

std::span<const std::vector<std::uint32_t>> TreeHosts::domains(
    const topology::TopologySpec& topology, const solver::FlavorView& view) {
  const auto [at, added] = domains_.try_emplace({topology.name, &view});
  if (!added) return at->second;
  const topology::DomainRuns& hosts = runs(topology);
  const topology::DomainTree& tree = view.tree();
  for (int level = 0; level < tree.leaf_level(); ++level) {
    std::vector<std::uint32_t>& found = at->second.emplace_back();
    for (const topology::DomainRuns::Domain& domain : hosts.level(level)) {
      std::uint32_t leaf = UINT32_MAX;
      for (std::uint32_t k = domain.begin; k < domain.end && leaf == UINT32_MAX; ++k) {
        if (const auto own = leaf_of(view, hosts.order()[k])) leaf = topology::index(*own);
      }
      found.push_back(leaf == UINT32_MAX ? UINT32_MAX
                                         : topology::index(tree.ancestor(
                                               tree.domain_of(topology::LeafId{leaf}), level)));
    }
  }
  return at->second;
}

std::shared_ptr<const std::vector<bool>> TreeHosts::barred(const solver::FlavorView& view,
                                                           const topology::NodeFilter& filter,
                                                           solver::LevelMask levels) {
  const std::shared_ptr<const solver::FilterClass> of = view.filter_class(filter, levels);
  const auto known = std::find_if(barred_.begin(), barred_.end(), [&](const Barred& each) {
    return each.view == &view && each.of == of;
  });
  if (known != barred_.end()) return known->hosts;
  auto hosts = std::make_shared<std::vector<bool>>(nodes_.size(), true);
  const topology::DomainTree& tree = view.tree();
  for (std::uint32_t leaf = 0; leaf < tree.leaf_count(); ++leaf) {
    if (of->verdict[leaf] != 0) continue;
    (*hosts)[topology::index(tree.nodes(topology::LeafId{leaf}).front())] = false;
  }
  if (barred_.size() == kMostKept) barred_.erase(barred_.begin());
  barred_.push_back({&view, of, std::move(hosts)});
  return barred_.back().hosts;
}

bool TreeHosts::in_use(std::uint32_t host, const topology::Capacity& capacity) const {
  const Symbol gpu = topology::gpu_resource();
  const std::span<const CellId> own = map_->cells_of_node(NodeId{host});
  const bool has_host =
      std::any_of(own.begin(), own.end(), [&](CellId cell) { return map_->is_host(cell); });
  return std::any_of(own.begin(), own.end(), [&](CellId cell) {
    if (map_->is_host(cell) != has_host) return false;
    if (topology::has_bookings(capacity, cell)) return true;
    std::int64_t gpus = 0;
    for (const NodeId node : map_->nodes(cell))
      gpus = topology::saturating_add(gpus, nodes_[topology::index(node)].allocatable.get(gpu));
    return capacity.amount(topology::Basis::kEmpty, gpu, cell) < gpus;
  });
}

std::int64_t TreeHosts::promised(const Promise& asked) {
  for (const auto& [known, units] : promises_) {
    if (known == asked) return units;
  }
  const topology::DomainRuns& all = runs(*asked.topology);
  const int level = asked.topology->find_level(asked.level.view()).value();
  const auto spares =
      static_cast<std::size_t>(asked.topology->levels[static_cast<std::size_t>(level)].spares);
  std::int64_t most = 1;
  for (std::uint32_t d = 0; d < all.level(level).size(); ++d) {
    std::vector<const Amounts*> hosts;
    bool serves = false;
    for (const std::uint32_t host : all.hosts(level, d)) {
      const topology::NodeRecord& node = nodes_[host];
      serves = serves || !(*asked.barred)[host];
      const Amounts& built = as_built(node);
      if (times_in(built, asked.pods.back().first) > 0) hosts.push_back(&built);
    }
    if (serves && hosts.size() > spares)
      most = std::max(most, units_in(std::span(hosts).subspan(spares), asked));
  }
  if (promises_.size() == kMostKept) promises_.clear();
  return promises_.emplace_back(asked, most).second;
}

const TreeHosts::Rooms& TreeHosts::rooms(const EmptyRoom& asked) {
  constexpr std::size_t kMostRequests = 1024;
  const Amounts one = topology::without_locks(asked.pods.request);
  const bool is_alone = std::ranges::any_of(asked.pods.request, [](const topology::Amount& each) {
    return topology::is_lock(each.resource) && each.resource != topology::domain_lock();
  });
  std::vector<std::int64_t> numbers{asked.level, asked.without_spares, is_alone};
  for (const auto& [resource, amount] : one) numbers.insert(numbers.end(), {resource.id(), amount});
  if (rooms_.size() >= kMostRequests) rooms_.clear();
  const auto [at, is_new] =
      rooms_.try_emplace({asked.flavor.record.name, asked.pods.filter.key(), std::move(numbers)});
  if (!is_new) return at->second;
  const topology::TopologySpec& topology = asked.flavor.topology.value();
  const topology::DomainRuns& all = runs(topology);
  for (std::uint32_t d = 0; d < all.level(asked.level).size(); ++d) {
    std::int64_t pods = 0;
    std::map<std::pair<int, std::uint32_t>, std::int64_t> spares_left_out;
    const auto is_spare = [&](std::uint32_t host) {
      for (int level = asked.level; asked.without_spares && level < all.level_count(); ++level) {
        const std::int64_t spares = topology.levels[static_cast<std::size_t>(level)].spares;
        if (spares > 0 && spares_left_out[{level, all.domain_of(level, host)}]++ < spares)
          return true;
      }
      return false;
    };
    for (const std::uint32_t host : all.hosts(asked.level, d)) {
      const topology::NodeRecord& node = nodes_[host];
      const std::int64_t slots = is_alone ? 1 : node.allocatable.get(topology::pods_resource());
      const std::int64_t fit = std::min(slots, times_in(as_built(node), one));
      if (fit > 0 && is_selected(node, asked) && !is_spare(host)) pods += fit;
    }
    if (pods > 0) ++at->second[pods];
  }
  return at->second;
}

}  // namespace tessera::core
