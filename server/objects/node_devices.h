// SPDX-License-Identifier: Apache-2.0
// NodeDevices: the ResourceSlices of a server, by node.
//
// A cluster has some slices for each node, so they are no definitions: a change of one touches only
// its node. Each object has one owner.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/settings.h"
#include "ingest/objects/read_context.h"

namespace tessera::live {

using NodePtr = std::shared_ptr<const topology::NodeRecord>;

class NodeDevices {
 public:
  /// Adds, replaces or removes the slice of that name. Returns the nodes that it bears on.
  std::vector<topology::Symbol> set(const std::string& name,
                                    std::optional<ingest::SliceObject> slice);

  std::vector<ingest::SliceObject> slices_of(std::string_view node) const;
  /// The node with its devices. `bare` is its record as it was read; null: it is gone.
  NodePtr equip(topology::Symbol name, NodePtr bare, const config::Settings& settings);

  /// By name, the records as they were read of the nodes that equip() has changed.
  const std::map<std::string, NodePtr, std::less<>>& bare() const { return bare_; }

 private:
  std::map<std::string, std::string> node_of_;  // by slice
  std::map<std::string, std::map<std::string, ingest::SliceObject>, std::less<>>
      slices_;  // by node
  std::map<std::string, NodePtr, std::less<>> bare_;
};

}  // namespace tessera::live
