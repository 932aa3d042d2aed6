// SPDX-License-Identifier: Apache-2.0
// NodeSamples: one made-up node for each sort of node. Nodes are of one sort if they have the same
// label keys and are all usable or all not.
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
  /// A node came (1) or went (-1). True if it is the first or was the last of its sort.
  bool count(const topology::NodeRecord& node, int sign);
  /// Without names and amounts, in no order.
  std::vector<topology::NodeRecord> nodes() const;

 private:
  struct Sort {
    std::int64_t nodes = 0;
    topology::NodeRecord sample;
  };
  std::map<std::pair<bool, std::vector<std::uint32_t>>, Sort> sorts_;  // by usable, ids of keys
};

}  // namespace tessera::live
