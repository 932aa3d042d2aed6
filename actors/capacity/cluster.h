// SPDX-License-Identifier: Apache-2.0
// Cluster: the domain trees, cells and views of all topology flavors over one list of nodes.
//
// Built once for each list of nodes (the nodes as read; the same nodes, all healthy) and shared by
// all plans over that list. A live cluster follows its nodes in place (update_node()); others never
// change. Flavors with the same topology and node labels share a tree. Views cache the verdicts of
// filters: one thread at a time. Does not hold use: see ClusterUsage.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "actors/capacity/flavor.h"
#include "actors/capacity/nodes_by_label.h"
#include "actors/capacity/tree_hosts.h"
#include "config/profile.h"
#include "solver/index/index.h"
#include "solver/search/place.h"

namespace tessera::core {

class Cluster {
 public:
  /// `nodes` outlive the cluster. They are sorted by name, but for those of add_node(). `coming`:
  /// how many add_node() may add.
  Cluster(std::span<const topology::NodeRecord> nodes, std::span<const Flavor> flavors,
          const config::Profile& profile, topology::TreeUse use = topology::TreeUse::kOnce,
          std::uint32_t coming = 0);

  std::span<const topology::NodeRecord> nodes() const { return nodes_; }
  std::optional<topology::NodeId> find_node(std::string_view name) const;
  /// The same for one who books nothing by the answer: see may_add().
  std::optional<topology::NodeId> number_of(std::string_view name) const;

  /// Null for flavors without topology. `open`: the view with unlabelled nodes as leaves; if the
  /// flavor has no such view, the plain view.
  const solver::FlavorView* view(FlavorId flavor, bool open) const;
  /// Returns `open` for a pod set of a flat gang.
  bool is_open_to(FlavorId flavor, const solver::PodSet& pods) const;
  const solver::FlavorView* view_for(FlavorId flavor, const solver::PodSet& pods) const {
    return view(flavor, is_open_to(flavor, pods));
  }
  /// True if the open tree of the flavor has leaves that the plain tree lacks.
  bool has_open(FlavorId flavor) const { return open_views_[index(flavor)] != nullptr; }

  /// In a live cluster some holes name a node that is yet to come, which nodes() lacks.
  const std::shared_ptr<const topology::CellMap>& cells() const { return cells_; }
  /// Leaves above the host see all bookings on their nodes, also those of other flavors.
  bool shares_leaves_above_host() const { return shares_leaves_above_host_; }
  /// True if some such leaf may hold the node of a host of another flavor.
  bool mixes_leaves() const { return mixes_leaves_; }
  /// Nodes by what assignments say of them, whatever their flavor: see NodesByLabel.
  std::optional<topology::NodeId> find_host(topology::Symbol hostname) const;
  std::span<const topology::NodeId> nodes_at(std::span<const topology::Symbol> labels,
                                             std::span<const topology::Symbol> values) const;
  /// The nodes as gang trees see them.
  TreeHosts& tree_hosts() const;
  /// The capacity while nothing runs. Use is booked on copies of it.
  const topology::Capacity& empty() const { return *empty_; }

  /// Follows a node whose record has changed already; the record was `before`. `capacity` and
  /// `index` belong to the books on this cluster and follow too. Other copies of either are invalid
  /// afterwards. False: the cluster and all books on it must be built anew. `moves`: a label
  /// has changed for which is_placing_label() holds.
  bool update_node(topology::NodeId node, const topology::NodeRecord& before, bool moves,
                   topology::Capacity& capacity, solver::Index& index);
  /// Returns true if the node has left a tree, so that any update may give it another leaf.
  bool has_left_a_tree(topology::NodeId node) const;
  /// Lets another copy follow an update_node() after which the node has the same leaves.
  void update_copy(topology::NodeId node, const topology::NodeRecord& before,
                   topology::Capacity& capacity, solver::Index& index) const;
  /// True if update_node() can follow the node to this record, which has the same labels, and back.
  bool may_change(topology::NodeId node, const topology::NodeRecord& to) const;
  /// A deleted node keeps its number and its cells, as a node that is not ready. Gang trees do not
  /// see it.
  void set_deleted(topology::NodeId node, bool deleted);
  /// True if add_node() can take this new node: a number is left, and no answer so far would have
  /// been another with it. So nothing that is booked belongs on it.
  bool may_add(const topology::NodeRecord& node) const;
  /// `nodes`: those so far, at the same address, and the new one. Else as update_node().
  bool add_node(std::span<const topology::NodeRecord> nodes, topology::Capacity& capacity,
                solver::Index& index);

 private:
  NodesByLabel& by_label() const;
  void note_asked(std::string_view name) const;

  struct Tree {
    std::unique_ptr<topology::DomainTree> tree;
    std::vector<solver::FlavorView*> views;
    bool has_open = false;  // another tree also holds the unlabelled nodes
  };

  std::span<const topology::NodeRecord> nodes_;
  std::size_t sorted_ = 0;                                         // of nodes_
  std::map<std::string, topology::NodeId, std::less<>> unsorted_;  // the others, by name
  std::set<std::uint32_t> deleted_;
  std::vector<Tree> trees_;
  std::shared_ptr<const topology::CellMap> cells_;
  std::vector<std::unique_ptr<solver::FlavorView>> views_, open_views_;  // by FlavorId
  std::unique_ptr<topology::Capacity> empty_;
  bool shares_leaves_above_host_ = true, mixes_leaves_ = false;
  mutable std::size_t coming_ = 0;                    // nodes that may still be added
  mutable std::set<std::string, std::less<>> asked_;  // names that may_add() refuses
  // Made on first use.
  mutable std::unique_ptr<NodesByLabel> by_label_;
  mutable std::unique_ptr<TreeHosts> tree_hosts_;
};

/// The nodes as if nothing were broken: ready, schedulable, without the taints that Kubernetes sets
/// for conditions, and with all devices of their capacity.
std::vector<topology::NodeRecord> healthy_nodes(std::span<const topology::NodeRecord> nodes);
/// The same for one node.
topology::NodeRecord healthy_node(const topology::NodeRecord& node);
bool is_healthy(const topology::NodeRecord& node);

}  // namespace tessera::core
