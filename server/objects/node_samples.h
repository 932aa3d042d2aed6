// SPDX-License-Identifier: Apache-2.0
// NodeSamples: one made-up node for each sort of node. Nodes are of one sort if they have the same
// label keys and are all usable or all not. A derived topology also depends on which NVLink domain
// is under which switches, so it gets a node for each such place.
//
// Most definitions settle on these few as on all nodes. One owner: ClusterObjects.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "topology/nodes/node_record.h"

namespace tessera::live {

class NodeSamples {
 public:
  /// By place: with the values of topology::nesting_keys().
  enum class By : std::uint8_t { kSort, kPlace };

  /// A node came (1) or went (-1). True if that changes nodes(by).
  bool count(const topology::NodeRecord& node, int sign, By by);
  /// Without names and amounts, in no order.
  std::vector<topology::NodeRecord> nodes(By by) const;

 private:
  struct ByIds {
    bool operator()(const std::vector<topology::Symbol>& a,
                    const std::vector<topology::Symbol>& b) const;
  };
  struct Sort {
    topology::NodeRecord sample;
    std::vector<topology::Symbol> nesting_keys;
    std::map<std::vector<topology::Symbol>, std::int64_t, ByIds> places;  // nodes by their values
  };
  std::map<std::pair<bool, std::vector<std::uint32_t>>, Sort> sorts_;  // by usable, ids of keys
};

}  // namespace tessera::live
