// SPDX-License-Identifier: Apache-2.0
// Census: the domains of a topology with all their hosts, usable or not, and the pods that they
// could take now.
//
// Counts what `topology show` and `rackmap` print. Pure functions over the engine's present state.
// In a topology that ends above the host, a host has no room of its own: the room of its leaf is
// dealt to the leaf's hosts in node order.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "actors/explain/cluster_view.h"

namespace tessera::output {

/// What one pod asks. Whether a host is free depends on it.
struct Shape {
  topology::Amounts request;    // without the pod slot
  topology::NodeFilter filter;  // used if `filtered`; else taints and labels do not count
  bool filtered = false;
  /// Each host counts as itself: the pod asks for all GPUs that its host was built with, and
  /// `request` is what that is where all hosts are alike. Without GPUs anywhere: `request`.
  bool own = false;
};

/// All GPUs of a host, whatever their number. If no node has GPUs: one pod that asks for nothing.
Shape own_shape(std::span<const topology::NodeRecord> nodes);

/// "nvidia.com/gpu=4", "pods=1", "all nvidia.com/gpu of a host"
std::string shape_text(const Shape& shape);

struct Host {
  topology::NodeId node;
  bool in_tree = false;
  std::int64_t devices = 0, free = 0;  // of Census::device
  std::int64_t room = 0;               // pods of the shape that fit now
  std::int64_t draining = 0;           // The host is cordoned, and pods still use so many devices.

  std::int64_t used() const { return in_tree ? devices - free : draining; }
};

/// Segments of 16, 8, 4 and 1 hosts that can start (each host taking one pod of the shape).
inline constexpr std::array<std::int64_t, 4> kSegments = {16, 8, 4, 1};

struct Domain {
  std::vector<topology::Symbol> path;  // values, coarsest first
  std::string name;                    // as people see it
  std::string short_name = {};         // Tables and the page show this.
  std::vector<std::size_t> hosts;      // positions in Census::hosts, by host name
  /// `devices` has those of the usable hosts, and those that are in use on cordoned hosts.
  std::int64_t usable = 0, devices = 0, free = 0, whole = 0;
  std::array<std::int64_t, 4> starts = {};
};

struct CensusLevel {
  std::string name, label;
  std::vector<Domain> domains;  // in path order
};

/// One topology over the nodes of one set of labels.
struct Census {
  topology::TopologySpec topology;
  std::vector<std::string> flavors;  // that share it
  topology::Symbol device;           // nvidia.com/gpu, or pods where no node has GPUs
  std::vector<Host> hosts;  // nodes with the flavors' labels, by host name but for add_host()
  /// For each node, this has its position in `hosts`, or SIZE_MAX.
  std::vector<std::size_t> host_of;
  /// Coarsest first, host level left out; one level "cluster" where hosts are the only level.
  std::vector<CensusLevel> levels;
  std::size_t rack_level = 0;        // This is a position in `levels`.
  std::vector<std::size_t> outside;  // hosts that lack the label of a level
};

/// By topology name, then by flavor.
std::vector<Census> take_census(const core::ClusterView& cluster, const Shape& shape);

/// Adds the next node of the cluster, as a host without room. It goes to the end of Census::hosts.
void add_host(const core::ClusterView& cluster, const Shape& shape, topology::NodeId node,
              Census& census);
/// Returns true if the two records of a node give it the same name and domains in the census.
bool keeps_place(const core::ClusterView& cluster, const Census& census,
                 const topology::NodeRecord& before, const topology::NodeRecord& after);

/// Counts again. The cluster has the flavors, nodes and labels with which the census was taken.
void recount(const core::ClusterView& cluster, const Shape& shape, Census& census);
/// Does the same for the hosts of some cells. No other host and no Census::device has changed.
void recount(const core::ClusterView& cluster, const Shape& shape,
             std::span<const topology::CellId> cells, Census& census);

/// Who has a host, and why it takes no pods.
struct HostUse {
  enum class Health : std::uint8_t { kHealthy, kDegraded, kCordoned, kDown };
  enum class Hold : std::uint8_t { kNone, kReserved, kSpare, kExclusive };
  static constexpr std::size_t kNobody = SIZE_MAX;

  Health health = Health::kHealthy;
  Hold hold = Hold::kNone;
  std::size_t workload = kNobody;         // one that holds it, as Decision::workload
  std::vector<std::size_t> sharers = {};  // If several workloads hold it, these are all of them.
  /// This is the queue of that workload. It names the LocalQueue if those compete by past use.
  topology::Symbol queue = {};
};
/// By topology::NodeId.
std::vector<HostUse> host_uses(const core::ClusterView& cluster);

}  // namespace tessera::output
