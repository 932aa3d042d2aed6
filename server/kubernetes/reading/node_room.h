// SPDX-License-Identifier: Apache-2.0
// NodeRoom: the nodes of a cluster, and what pods use of each. It has one owner.
#pragma once

#include <algorithm>
#include <functional>
#include <set>
#include <unordered_map>

#include "actors/slots/gang_view.h"
#include "config/settings.h"
#include "ingest/devices/device_index.h"
#include "ingest/objects/read_context.h"
#include "model/document/value.h"

namespace tessera::kubernetes {

topology::NodeRecord node_record_of(const std::string& name, reader::Value node);

class NodeRoom {
 public:
  /// Returns true if anything that matters to a pod has changed.
  bool put(topology::NodeRecord record);
  void erase(const std::string& name);
  /// Takes the arguments of ingest::update_index(). Returns the hostnames of the nodes whose labels
  /// it changes, of those that find() has shown.
  std::vector<topology::Symbol> put_devices(std::string_view kind,
                                            const std::string& namespace_name,
                                            const std::string& name, ingest::ReadContext read);
  /// Makes nodes offer the device sets in the request. `gangs` is 1 when a gang begins to ask for
  /// them, -1 when it stops, and 0 for a pod.
  void note_request(const topology::Amounts& request, int gangs);
  const ingest::DeviceIndex& devices() const { return devices_; }
  /// The settings say which resource the devices of each driver are.
  void configure(std::shared_ptr<const config::Settings> settings);

  /// The node need not be known, and an empty name is ignored. `leaves` is true for a pod that
  /// should soon be gone.
  void add(const std::string& name, const topology::Amounts& request, bool leaves = false);
  void subtract(const std::string& name, const topology::Amounts& request, bool leaves = false);

  /// Returns null if the node does not exist.
  const topology::NodeRecord* find(const std::string& name) const;
  /// Returns the node without the devices of its ResourceSlices.
  const topology::NodeRecord* find_bare(const std::string& name) const;
  bool is_ready(const std::string& name) const {
    return find(name) != nullptr && find(name)->ready;
  }
  /// It exists, is ready and is not cordoned.
  bool usable(const std::string& name) const {
    return find(name) != nullptr && find(name)->usable();
  }
  /// Returns null unless a node has or had such a taint.
  const topology::Taint* taint_with_key(topology::Symbol key) const {
    return taints_.contains(key) ? &taints_.at(key) : nullptr;
  }
  /// Returns true if some node has the resource without ResourceSlices, as from a device plugin.
  bool has_own(topology::Symbol resource) const { return offering_.contains(resource); }
  /// This number changes whenever an answer of has_own() does.
  std::uint64_t resource_changes() const { return resource_changes_; }
  bool most_are_unready() const { return ready_lead_ < 0; }
  /// It looks at neither cordons nor taints. `besides` counts as used too. `uses_slices` is false
  /// for a pod that kube-scheduler will not see, because only kube-scheduler allocates the devices
  /// of ResourceSlices.
  core::NodeSpace room_for(const std::string& name, const topology::Amounts& request,
                           const topology::Amounts& besides = {}, bool uses_slices = true) const;

  void for_each(const std::function<void(const topology::NodeRecord&)>& visit) const {
    for (const auto& [name, node] : nodes_) {
      if (node.bare) visit(equipped(node));
    }
  }
  bool any_of(const std::function<bool(const topology::NodeRecord&)>& test) const {
    return std::ranges::any_of(
        nodes_, [&](const auto& each) { return each.second.bare && test(equipped(each.second)); });
  }

  /// Returns the name of the node with that hostname, or the hostname if there is none.
  std::string of_host(topology::Symbol host) const;
  core::NodeOfHost by_host() const {
    return [this](topology::Symbol host) {
      return by_host_.contains(host) ? find(of_host(host)) : nullptr;
    };
  }

 private:
  struct Node {
    std::shared_ptr<const topology::NodeRecord> bare;
    /// This has the devices of ResourceSlices too. It is null until it is first needed.
    mutable std::shared_ptr<const topology::NodeRecord> record;
    topology::Amounts used, leaving;
  };

  const topology::NodeRecord& equipped(const Node& node) const;
  std::vector<topology::Symbol> settle_devices();
  void count_resources(const topology::NodeRecord& node, int sign);

  std::unordered_map<std::string, Node> nodes_;
  std::unordered_map<topology::Symbol, std::set<std::string>> by_host_;
  std::unordered_map<topology::Symbol, topology::Taint> taints_;
  std::unordered_map<topology::Symbol, std::int64_t> offering_;   // These are numbers of nodes.
  std::unordered_map<topology::Symbol, std::int64_t> requested_;  // These are numbers of gangs.
  std::uint64_t resource_changes_ = 0;
  std::int64_t ready_lead_ = 0;  // This many more nodes are ready than are not.
  ingest::DeviceIndex devices_;
  std::shared_ptr<const config::Settings> settings_;
};

}  // namespace tessera::kubernetes
