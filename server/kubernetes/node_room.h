// SPDX-License-Identifier: Apache-2.0
// NodeRoom: what each node offers, and what pods use of it. One owner.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <unordered_map>

#include "model/document/value.h"
#include "server/objects/node_devices.h"
#include "topology/nodes/amounts.h"

namespace tessera::kubernetes {

class NodeRoom {
 public:
  enum class Change : std::uint8_t { kNone, kLost, kOther };

  /// kLost: it takes no pods any more.
  Change put(const std::string& name, reader::Value node);
  void erase(const std::string& name);
  /// Takes a ResourceSlice. An absent value removes it.
  void put_slice(const std::string& name, reader::Value slice);
  /// The settings say which resource the devices of each driver are.
  void configure(std::shared_ptr<const config::Settings> settings) {
    settings_ = std::move(settings);
  }
  /// The node need not be known. An empty name is ignored.
  void add(const std::string& name, const topology::Amounts& request);
  void subtract(const std::string& name, const topology::Amounts& request);

  bool exists(const std::string& name) const;
  /// It exists, is ready and is not cordoned.
  bool usable(const std::string& name) const;
  /// `besides` counts as used too. `uses_slices` is false for a pod that kube-scheduler will not
  /// see,
  /// because only kube-scheduler allocates the devices of ResourceSlices.
  bool has_room(const std::string& name, const topology::Amounts& request,
                const topology::Amounts& besides = {}, bool uses_slices = true) const;
  /// The node with that value of the hostname label; `host` itself if there is none.
  const std::string& of_host(const std::string& host) const;

 private:
  struct Node {
    bool exists = false, usable = false;
    std::string host;
    topology::Amounts allocatable, used;
  };

  std::unordered_map<std::string, Node> nodes_;
  std::unordered_map<std::string, std::set<std::string>> by_host_;
  live::NodeDevices devices_;
  std::shared_ptr<const config::Settings> settings_;
};

}  // namespace tessera::kubernetes
