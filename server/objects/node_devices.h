// SPDX-License-Identifier: Apache-2.0
// NodeDevices: the ResourceSlices of a server by node, and its DeviceTaintRules.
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
  static bool takes(std::string_view kind) {
    return kind == "ResourceSlice" || kind == "DeviceTaintRule";
  }
  /// Adds or replaces the object of that kind and name, or removes it if `read` is empty. Returns
  /// the nodes that it affects.
  std::vector<topology::Symbol> set(std::string_view kind, const std::string& name,
                                    const ingest::ReadContext& read);
  /// Returns the drivers that have a slice.
  std::set<std::string, std::less<>> drivers() const;

  /// The node with its devices. `bare` is its record as it was read; null: it is gone.
  NodePtr equip(topology::Symbol name, NodePtr bare, const config::Settings& settings);

  /// By name, the records as they were read of the nodes that equip() has changed.
  const std::map<std::string, NodePtr, std::less<>>& bare() const { return bare_; }

 private:
  std::vector<topology::Symbol> set_rule(const std::string& name,
                                         const std::vector<ingest::TaintRuleObject>& read);
  std::vector<ingest::SliceObject> slices_of(std::string_view node) const;

  std::vector<std::string> rule_names_;  // These correspond to `rules_`.
  std::vector<ingest::TaintRuleObject> rules_;
  std::map<std::string, std::int64_t> slices_of_driver_;
  std::map<std::string, std::string> node_of_;  // by slice
  std::map<std::string, std::map<std::string, ingest::SliceObject>, std::less<>>
      slices_;  // by node
  std::map<std::string, NodePtr, std::less<>> bare_;
};

}  // namespace tessera::live
