// SPDX-License-Identifier: Apache-2.0
#include "actors/capacity/cluster.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "solver/index/node_update.h"
#include "topology/nodes/planned_taint.h"

namespace tessera::core {
namespace {

using topology::DomainTree;
using topology::NodeRecord;

/// What a tree is made from: topology and flavor labels.
using TreeKey = std::tuple<std::string, bool, std::vector<std::pair<std::string, std::string>>>;

TreeKey tree_key(const Flavor& flavor) {
  std::vector<std::pair<std::string, std::string>> labels;
  for (const auto& [key, value] : flavor.record.node_labels) {
    labels.emplace_back(key.str(), value.str());
  }
  std::sort(labels.begin(), labels.end());
  return {flavor.topology->name, flavor.topology->derived, std::move(labels)};
}

bool needs_open_tree(const DomainTree& tree) {
  return tree.topology().unlabelled != topology::UnlabelledNodes::kExclude &&
         std::any_of(tree.left_out().begin(), tree.left_out().end(), [](const auto& node) {
           return node.cause == topology::LeftOut::kMissingLevel;
         });
}

bool belongs_in_open_tree(const DomainTree& tree, const NodeRecord& node) {
  return tree.topology().first_missing(node) >= 0 && tree.topology().allows_unlabelled(node.labels);
}

/// Which trees serve a flavor, as positions in the list of trees. `open` is -1 if the flavor has no
/// open tree of its own.
struct FlavorTrees {
  int plain = -1, open = -1;
};

/// A device is an extended resource. Kubernetes reserves no devices for the system, so on a healthy
/// node allocatable equals capacity.
bool is_device(Symbol resource) { return resource.view().find('/') != std::string_view::npos; }

/// Taints that the node controller sets from conditions, and removes when the condition ends.
/// A plan of Slurm passes in the same way.
bool is_condition_taint(const topology::Taint& taint) {
  constexpr std::string_view kPrefix = "node.kubernetes.io/";
  constexpr std::string_view kConditions[] = {
      "not-ready",     "unreachable",  "unschedulable",       "memory-pressure",
      "disk-pressure", "pid-pressure", "network-unavailable", "out-of-service"};
  if (topology::is_plan(taint)) return true;
  const std::string_view key = taint.key.view();
  if (key.substr(0, kPrefix.size()) != kPrefix) return false;
  return std::find(std::begin(kConditions), std::end(kConditions), key.substr(kPrefix.size())) !=
         std::end(kConditions);
}

bool has_same_place(const NodeRecord& a, const NodeRecord& b) {
  return a.labels == b.labels && a.taints == b.taints && a.ready == b.ready &&
         a.usable() == b.usable();
}

std::size_t count_sorted(std::span<const NodeRecord> nodes) {
  const auto before = [](const auto& a, const auto& b) { return a.name.view() < b.name.view(); };
  return static_cast<std::size_t>(std::is_sorted_until(nodes.begin(), nodes.end(), before) -
                                  nodes.begin());
}

}  // namespace

Cluster::Cluster(std::span<const NodeRecord> nodes, std::span<const Flavor> flavors,
                 const config::Profile& profile, topology::TreeUse use, std::uint32_t coming)
    : nodes_(nodes),
      sorted_(count_sorted(nodes)),
      views_(flavors.size()),
      open_views_(flavors.size()),
      coming_(coming) {
  for (auto node = static_cast<std::uint32_t>(sorted_); node < nodes.size(); ++node)
    unsorted_.emplace(nodes[node].name.str(), topology::NodeId{node});
  std::map<TreeKey, FlavorTrees> shared;
  std::vector<FlavorTrees> of_flavor(flavors.size());
  for (std::size_t f = 0; f < flavors.size(); ++f) {
    if (!flavors[f].topology) continue;
    const auto [at, added] = shared.try_emplace(tree_key(flavors[f]));
    if (added) {
      const auto add_tree = [&](bool open) {
        trees_.push_back({std::make_unique<DomainTree>(*flavors[f].topology, nodes,
                                                       flavors[f].record.node_labels, open, use),
                          {},
                          open});
        return static_cast<int>(trees_.size()) - 1;
      };
      at->second.plain = add_tree(false);
      if (needs_open_tree(*trees_.back().tree)) {
        trees_.back().has_open = true;
        at->second.open = add_tree(true);
      }
    }
    of_flavor[f] = at->second;
  }

  // One entry for each flavor and tree. The policy says whether flavors over one tree share cells.
  std::vector<const DomainTree*> trees;
  std::vector<std::size_t> numbers;
  std::vector<std::uint32_t> scopes;
  const auto add_scope = [&](std::size_t flavor, int tree) {
    numbers.push_back(static_cast<std::size_t>(tree));
    trees.push_back(trees_[numbers.back()].tree.get());
    scopes.push_back(static_cast<std::uint32_t>(flavor));
  };
  for (std::size_t f = 0; f < flavors.size(); ++f) {
    if (of_flavor[f].plain >= 0) add_scope(f, of_flavor[f].plain);
    if (of_flavor[f].open >= 0) add_scope(f, of_flavor[f].open);
  }
  const topology::CellPolicy policy{.overlapping_flavors = profile.overlapping_flavors,
                                    .own_usage_above_host = !profile.shared_leaves_above_host};
  cells_ = std::make_shared<topology::CellMap>(
      trees, scopes, static_cast<std::uint32_t>(nodes.size()), policy, coming);
  std::size_t entry = 0;
  const auto make_view = [&](std::size_t flavor) {
    const std::size_t at = entry++;
    auto view = std::make_unique<solver::FlavorView>(*trees[at], cells_->cells_of_tree(at), nodes,
                                                     flavors[flavor].record.tolerations,
                                                     profile.tolerated_cordons);
    trees_[numbers[at]].views.push_back(view.get());
    return view;
  };
  for (std::size_t f = 0; f < flavors.size(); ++f) {
    if (of_flavor[f].plain >= 0) views_[f] = make_view(f);
    if (of_flavor[f].open >= 0) open_views_[f] = make_view(f);
  }
  empty_ = std::make_unique<topology::Capacity>(cells_, nodes);
  shares_leaves_above_host_ = profile.shared_leaves_above_host;
  const auto of_hosts = [](const Tree& each) { return each.tree->topology().host_level(); };
  const auto with_hosts = std::count_if(trees_.begin(), trees_.end(), of_hosts);
  mixes_leaves_ = shares_leaves_above_host_ && with_hosts > 0 && with_hosts < std::ssize(trees_);
}

NodesByLabel& Cluster::by_label() const {
  if (!by_label_) by_label_ = std::make_unique<NodesByLabel>(nodes_);
  return *by_label_;
}

std::optional<topology::NodeId> Cluster::find_host(Symbol hostname) const {
  note_asked(hostname.view());
  return by_label().host(hostname);
}

std::span<const topology::NodeId> Cluster::nodes_at(std::span<const Symbol> labels,
                                                    std::span<const Symbol> values) const {
  if (coming_ > 0) coming_ = 0;  // any new node may be among them
  return by_label().at(labels, values);
}

void Cluster::note_asked(std::string_view name) const {
  constexpr std::size_t kMostAsked = 4096;
  if (coming_ > 0 && asked_.emplace(name).second && asked_.size() > kMostAsked) coming_ = 0;
}

TreeHosts& Cluster::tree_hosts() const {
  if (!tree_hosts_) tree_hosts_ = std::make_unique<TreeHosts>(nodes_, *cells_, deleted_);
  return *tree_hosts_;
}

std::optional<topology::NodeId> Cluster::number_of(std::string_view name) const {
  const auto rest = nodes_.begin() + static_cast<std::ptrdiff_t>(sorted_);
  const auto at = std::partition_point(
      nodes_.begin(), rest, [&](const NodeRecord& node) { return node.name.view() < name; });
  if (at != rest && at->name.view() == name)
    return topology::NodeId{static_cast<std::uint32_t>(at - nodes_.begin())};
  const auto added = unsorted_.find(name);
  return added == unsorted_.end() ? std::nullopt : std::optional(added->second);
}

std::optional<topology::NodeId> Cluster::find_node(std::string_view name) const {
  const auto found = number_of(name);
  if (!found) note_asked(name);
  return found;
}

const solver::FlavorView* Cluster::view(FlavorId flavor, bool open) const {
  if (open && open_views_[index(flavor)]) return open_views_[index(flavor)].get();
  return views_[index(flavor)].get();
}

bool Cluster::is_open_to(FlavorId flavor, const solver::PodSet& pods) const {
  const solver::FlavorView* own = view(flavor, false);
  return own != nullptr && solver::uses_open_tree(own->tree().topology(), pods);
}

bool Cluster::update_node(topology::NodeId node, const NodeRecord& before, bool moves,
                          topology::Capacity& capacity, solver::Index& index) {
  const NodeRecord& now = nodes_[topology::index(node)];
  if (!capacity.resize_node(node, before.allocatable, now.allocatable)) return false;
  empty_->resize_node(node, before.allocatable, now.allocatable);
  if (tree_hosts_) tree_hosts_->forget_promises();
  const auto build = [](const NodeRecord& of) {
    return std::tie(of.allocatable, of.capacity, of.labels);
  };
  if (tree_hosts_ && build(before) != build(now)) tree_hosts_->forget_rooms();
  if (!moves && has_same_place(before, now)) return true;
  by_label_.reset();
  if (moves) tree_hosts_.reset();
  if (tree_hosts_) tree_hosts_->forget_barred();
  for (Tree& each : trees_) {
    // No filter is tested on a leaf above the host.
    if (!moves && before.usable() == now.usable() && !each.tree->topology().host_level()) continue;
    if (!each.has_open && belongs_in_open_tree(*each.tree, now)) return false;
    if (!solver::update_node(node, *each.tree, each.views, capacity, &index)) return false;
  }
  return true;
}

bool Cluster::has_left_a_tree(topology::NodeId node) const {
  for (const topology::CellId cell : cells_->cells_of_node(node)) {
    for (const Tree& each : trees_) {
      const std::uint32_t leaf = each.views.front()->leaf_of(cell);
      if (leaf != UINT32_MAX && each.tree->nodes(topology::LeafId{leaf}).empty()) return true;
    }
  }
  return false;
}

void Cluster::update_copy(topology::NodeId node, const NodeRecord& before,
                          topology::Capacity& capacity, solver::Index& index) const {
  const NodeRecord& now = nodes_[topology::index(node)];
  capacity.resize_node(node, before.allocatable, now.allocatable);
  if (has_same_place(before, now)) return;
  for (const topology::CellId cell : cells_->cells_of_node(node)) {
    for (const Tree& each : trees_) {
      for (const solver::FlavorView* view : each.views) {
        if (const std::uint32_t leaf = view->leaf_of(cell); leaf != UINT32_MAX && each.tree->live())
          index.leaf_changed(*view, topology::LeafId{leaf}, capacity);
      }
    }
  }
}

bool Cluster::may_change(topology::NodeId node, const NodeRecord& to) const {
  const auto has_row = [&](const auto& amount) { return empty_->row(amount.resource) >= 0; };
  const auto follows = [&](const Tree& each) {
    if (!each.tree->live() || (!each.has_open && belongs_in_open_tree(*each.tree, to)))
      return false;
    std::vector<Symbol> path;
    if (!each.tree->path_of(to, path)) return true;
    const std::optional<topology::LeafId> leaf = each.tree->find_host(path.back());
    return leaf && each.tree->nodes(*leaf).size() == 1 && each.tree->nodes(*leaf).front() == node;
  };
  return std::all_of(to.allocatable.begin(), to.allocatable.end(), has_row) &&
         std::all_of(trees_.begin(), trees_.end(), follows);
}

void Cluster::set_deleted(topology::NodeId node, bool deleted) {
  if (deleted) {
    deleted_.insert(topology::index(node));
  } else {
    deleted_.erase(topology::index(node));
  }
  tree_hosts_.reset();
}

bool Cluster::may_add(const NodeRecord& node) const {
  const Symbol hostname = node.labels.find(topology::hostname_label()).value_or(node.name);
  const auto is_taken = [&](const Tree& each) {
    return !each.tree->live() || each.tree->find_host(hostname);
  };
  return coming_ > 0 && !asked_.contains(node.name.view()) && !asked_.contains(hostname.view()) &&
         std::none_of(trees_.begin(), trees_.end(), is_taken);
}

bool Cluster::add_node(std::span<const NodeRecord> nodes, topology::Capacity& capacity,
                       solver::Index& index) {
  const topology::NodeId node{static_cast<std::uint32_t>(nodes_.size())};
  --coming_;
  unsorted_.emplace(nodes.back().name.str(), node);
  nodes_ = nodes;
  for (const Tree& each : trees_) {
    for (solver::FlavorView* view : each.views) view->extend(nodes);
  }
  tree_hosts_.reset();
  by_label_.reset();
  return update_node(node, {}, true, capacity, index);
}

NodeRecord healthy_node(const NodeRecord& node) {
  NodeRecord healthy = node;
  healthy.ready = true;
  healthy.unschedulable = false;
  healthy.taints.erase(
      std::remove_if(healthy.taints.begin(), healthy.taints.end(), is_condition_taint),
      healthy.taints.end());
  for (const topology::Amount& amount : node.capacity) {
    if (is_device(amount.resource) && healthy.allocatable.get(amount.resource) < amount.value) {
      healthy.allocatable.set(amount.resource, amount.value);
    }
  }
  return healthy;
}

bool is_healthy(const NodeRecord& node) {
  return node.usable() &&
         std::none_of(node.taints.begin(), node.taints.end(), is_condition_taint) &&
         std::none_of(node.capacity.begin(), node.capacity.end(), [&](const auto& amount) {
           return is_device(amount.resource) &&
                  node.allocatable.get(amount.resource) < amount.value;
         });
}

std::vector<NodeRecord> healthy_nodes(std::span<const NodeRecord> nodes) {
  std::vector<NodeRecord> healthy;
  healthy.reserve(nodes.size());
  for (const NodeRecord& node : nodes) healthy.push_back(healthy_node(node));
  return healthy;
}

}  // namespace tessera::core
