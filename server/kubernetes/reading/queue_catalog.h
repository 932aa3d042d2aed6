// SPDX-License-Identifier: Apache-2.0
// QueueCatalog: the queues and flavors of the scheduler, for pods that run without a valid
// admission. Mirror owns it.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "actors/queues/definitions.h"
#include "model/broken_hosts.h"
#include "model/document/value.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::kubernetes {

class QueueCatalog {
 public:
  /// Returns true if a queue or a flavor has come or gone.
  bool set(std::shared_ptr<const core::Inventory> inventory);

  /// What the scheduler's definitions do not say of a ClusterQueue.
  struct QueueObject {
    core::Origin origin;
    std::vector<std::string> unsupported;  // See unsupported_features().
  };
  /// Takes any definition. An absent value removes it.
  void put(const Resource& resource, const std::string& name, reader::Value object);
  /// Returns null if there is no such ClusterQueue.
  const QueueObject* object_of(const std::string& cluster_queue) const;
  /// Returns the levels of the assignment's Topology if that ends above the host, and else none.
  std::vector<std::string> levels_above_host(const core::PodSetAssignment& held) const;
  /// Returns null if there is no such queue.
  const core::PlanQueue* find(const std::string& cluster_queue) const;
  const core::Ledger& unused_quota() const { return definitions().ledger; }

  /// Returns true if workloads of the namespace can enter that ClusterQueue or KAI Queue.
  bool may_use(const std::string& namespace_name, const std::string& cluster_queue) const;
  /// Takes the kinds of definitions that cannot be listed. Returns true if they have changed.
  bool set_unlisted(const std::set<std::string>& kinds) {
    return std::exchange(unlisted_, kinds) != kinds;
  }
  /// Returns true if may_use() could depend on an object that cannot be listed.
  bool is_uncertain(const std::string& cluster_queue) const;
  /// Replaces a queue or flavor that is missing by the one that the workload and its nodes lead to
  /// today. Returns true if it has changed anything.
  bool complete(const core::Workload& workload, const core::NodeOfHost& node_of,
                core::Admission& admission) const;
  /// Returns the node labels and the tolerations of the flavors of an assignment.
  topology::NodeFilter filter_of(const core::PodSetAssignment& held) const;
  /// Returns true if the pod or any flavor tolerates the taint.
  bool tolerates(const topology::Taint& taint, const topology::NodeFilter& pod) const;
  /// Returns the number of racks that the admission uses.
  std::int64_t racks_of(const core::Admission& admission, const core::NodeOfHost& node_of) const;
  /// The flavors cannot be listed. Until one is known, admissions keep the flavors that they name.
  void expect_flavors() { expects_flavors_ = true; }
  bool awaits_flavors() const { return expects_flavors_ && !inventory_->has_flavors; }

 private:
  const core::Definitions& definitions() const;
  const core::Flavor* flavor(topology::Symbol name) const;
  bool complete(const core::PlanQueue& queue, const topology::NodeRecord& node,
                core::PodSetAssignment& held) const;

  std::shared_ptr<const core::Inventory> inventory_ = std::make_shared<core::Inventory>();
  mutable std::optional<core::Definitions> definitions_;  // They are built on first use.
  std::map<std::string, QueueObject> objects_;
  std::map<std::string, std::vector<std::string>> levels_above_host_;  // by Topology
  std::set<std::string> unlisted_;
  bool expects_flavors_ = false;
};

}  // namespace tessera::kubernetes
