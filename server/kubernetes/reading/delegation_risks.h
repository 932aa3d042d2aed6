// SPDX-License-Identifier: Apache-2.0
// What would go wrong if a ClusterQueue were delegated (docs/guide/migration.md). These functions
// are pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "model/document/value.h"
#include "model/inventory.h"

namespace tessera::kubernetes {

/// Returns a sentence for each field of a ClusterQueue that only Kueue's own scheduler honors.
std::vector<std::string> unsupported_features(reader::Value cluster_queue);

class DelegationRisks {
 public:
  /// `definitions` outlives this.
  explicit DelegationRisks(const core::Inventory& definitions) : definitions_(definitions) {}

  void add_node(const topology::NodeRecord& node);
  /// Returns sentences about MultiKueue, and about the queues that another scheduler decides for
  /// and that share a cohort or nodes with this one.
  std::vector<std::string> of(const core::ClusterQueueRecord& queue,
                              const std::string& scheduler_name) const;

 private:
  std::string root_of(std::string cohort) const;
  bool share_nodes(const core::ClusterQueueRecord& a, const core::ClusterQueueRecord& b) const;

  const core::Inventory& definitions_;
  std::set<std::set<std::string_view>> overlaps_;  // Each has all flavors that match some node.
};

}  // namespace tessera::kubernetes
