// SPDX-License-Identifier: Apache-2.0
// CapacityChanges: what some updates of nodes and pods have changed together. ClusterCache collects
// them, and actors/planner/wakeups.h finds the waiting gangs that they could help.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "topology/nodes/node_record.h"

namespace tessera::core {

struct CapacityChanges {
  struct Node {
    topology::Amounts freed;  // An amount is negative if less is free than before.
    std::optional<topology::NodeRecord> before;  // It is set if the node has a new record.
  };
  std::map<topology::NodeId, Node> nodes;
  /// More has changed than `nodes` says, such as the shape of a tree or an exclusive domain.
  bool is_incomplete = false;
  bool quota = false;  // Pods that count by themselves use other quota than before.
  /// Since the updates before these, an admission has left its queue borrowing.
  bool has_new_borrower = false;
  std::set<std::string> sibling_namespaces;  // A pod that may be a sibling has come or gone there.
};

}  // namespace tessera::core
