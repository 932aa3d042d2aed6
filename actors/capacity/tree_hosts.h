// SPDX-License-Identifier: Apache-2.0
// TreeHosts: the nodes of a cluster as the search of a gang tree sees them: hosts by number, sorted
// by each topology, with their cells, and where the pods of a filter may not go.
//
// Made by Cluster when a gang tree is first planned; valid until the labels, the taints or the
// health of a node change. A host is a node; its number is the NodeId. The first node of a leaf
// stands for the leaf. One thread at a time, since tables are made when they are first asked for.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "actors/capacity/flavor.h"
#include "solver/gang/flavor_view.h"
#include "topology/capacity.h"
#include "topology/domain_runs.h"

namespace tessera::core {

class TreeHosts {
 public:
  /// All outlive this. `deleted`: see Cluster::set_deleted().
  TreeHosts(std::span<const topology::NodeRecord> nodes, const topology::CellMap& cells,
            const std::set<std::uint32_t>& deleted)
      : nodes_(nodes), map_(&cells), deleted_(&deleted) {}

  bool is_deleted(topology::NodeId node) const { return deleted_->contains(topology::index(node)); }

  /// The hosts by their domains in a topology; kept by the topology's name.
  const topology::DomainRuns& runs(const topology::TopologySpec& topology);
  /// By host: its cell in the first of these views that has it, else any. Valid until the next
  /// call.
  std::span<const topology::CellId> cells(const std::vector<const solver::FlavorView*>& views);
  std::optional<topology::LeafId> leaf_of(const solver::FlavorView& view, std::uint32_t host) const;
  /// By host: true where pods with this filter may not go in this view.
  std::shared_ptr<const std::vector<bool>> barred(const solver::FlavorView& view,
                                                  const topology::NodeFilter& filter,
                                                  solver::LevelMask levels = 0);
  /// By level above the hosts, and by domain of runs(topology): the domain of the view's tree,
  /// which has that topology; UINT32_MAX: none of its hosts is in the tree.
  std::span<const std::vector<std::uint32_t>> domains(const topology::TopologySpec& topology,
                                                      const solver::FlavorView& view);
  /// A node has changed, but has kept its domains.
  void forget_barred() {
    barred_.clear();
    cells_.clear();
    domains_.clear();
  }
  /// True if a gang holds pods on the host, or another pod uses its GPUs. Pods of DaemonSets run
  /// everywhere, so other pods do not count. Any thread.
  bool in_use(std::uint32_t host, const topology::Capacity& capacity) const;

  struct Promise {
    const topology::TopologySpec* topology;
    Symbol level;
    std::vector<std::pair<Amounts, std::int64_t>> pods;  // of one unit: what each takes, how many
    std::shared_ptr<const std::vector<bool>> barred;     // domains with no other host do not count
    friend bool operator==(const Promise&, const Promise&) = default;
  };
  /// How many units the largest domain of the level takes when it is empty, without its spares; at
  /// least 1. Broken hosts count, so that a gang has the same parts on every day.
  std::int64_t promised(const Promise& asked);
  /// What a node offers has changed.
  void forget_promises() { promises_.clear(); }

  struct EmptyRoom {
    const Flavor& flavor;
    int level = 0;  // of the flavor's topology
    const solver::PodSet& pods;
    bool without_spares = false;
  };
  /// This maps a number of pods to how many domains take that many. The largest comes first.
  using Rooms = std::map<std::int64_t, std::int64_t, std::greater<>>;
  /// Returns what the domains take when they are empty and healthy.
  const Rooms& rooms(const EmptyRoom& asked);
  /// The resources or the labels of a node have changed.
  void forget_rooms() { rooms_.clear(); }

 private:
  struct Barred {
    const solver::FlavorView* view;
    std::shared_ptr<const solver::FilterClass> of;
    std::shared_ptr<const std::vector<bool>> hosts;
  };

  std::span<const topology::NodeRecord> nodes_;
  const topology::CellMap* map_;
  const std::set<std::uint32_t>* deleted_;
  std::map<std::vector<const solver::FlavorView*>, std::vector<topology::CellId>> cells_;
  std::vector<std::pair<Promise, std::int64_t>> promises_;
  /// The key is the flavor, the node filter, and the other numbers of the question.
  std::map<std::tuple<std::string, std::string, std::vector<std::int64_t>>, Rooms> rooms_;
  std::map<std::string, std::unique_ptr<topology::DomainRuns>> runs_;
  std::map<std::pair<std::string, const solver::FlavorView*>,
           std::vector<std::vector<std::uint32_t>>>
      domains_;
  static constexpr std::size_t kMostKept = 64;  // entries of each cache
  std::vector<Barred> barred_;                  // the latest last
};

}  // namespace tessera::core
