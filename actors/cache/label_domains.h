// SPDX-License-Identifier: Apache-2.0
// LabelDomains: the nodes of each value of a node label, whether or not the label is a level.
//
// ClusterCache owns it. Each answer is kept until a node changes in a way that concerns it.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "topology/nodes/node_record.h"

namespace tessera::core {

class LabelDomains {
 public:
  using Nodes = std::span<const topology::NodeRecord>;
  using ByDomain = std::unordered_map<topology::Symbol, std::vector<topology::NodeId>>;

  /// A change of labels gives a new result, and leaves the earlier ones as they were.
  const std::shared_ptr<const ByDomain>& of(topology::Symbol label, Nodes nodes);
  /// Returns the domains with a node that passes `test`. Equal keys stand for equal tests.
  const std::vector<topology::Symbol>& passing(topology::Symbol label, Nodes nodes,
                                               const std::string& key,
                                               const std::function<bool(topology::NodeId)>& test);
  void forget_tests() { passing_.clear(); }
  void forget_labels() { *this = {}; }

 private:
  std::unordered_map<topology::Symbol, std::shared_ptr<const ByDomain>> by_label_;
  std::unordered_map<std::string, std::vector<topology::Symbol>> passing_;
};

}  // namespace tessera::core
