// SPDX-License-Identifier: Apache-2.0
// Contest: a cluster of racks with queues that preempt, and an engine on which gangs compete for
// it.
#pragma once

#include <string>
#include <vector>

#include "actors/engine/local_engine.h"
#include "bench/world.h"

namespace tessera::bench {

using topology::Symbol;

inline core::Inventory contested_inventory(std::uint32_t nodes, int more_resources,
                                           std::uint32_t queues) {
  core::Inventory inventory;
  inventory.nodes = Cluster({WorldSpec::Shape::kNvl, nodes, 0}).nodes;
  inventory.topologies.push_back(topology_of_worlds());
  core::FlavorRecord& flavor = inventory.flavors.emplace_back();
  flavor.name = "gb200";
  flavor.topology = topology_of_worlds().name;
  inventory.namespaces.push_back({"ns", {}});
  core::ResourceGroup group{{topology::gpu_resource()}, {{flavor.name, {}}}};
  for (int i = 0; i < more_resources; ++i)
    group.covered.emplace_back("example.com/r" + std::to_string(i));
  for (const Symbol resource : group.covered) {
    group.flavors[0].resources.push_back({resource, 4 * std::int64_t{nodes} / queues, {}, {}});
    for (topology::NodeRecord& node : inventory.nodes) node.allocatable.set(resource, 4);
  }
  for (std::uint32_t i = 0; i < queues; ++i) {
    core::ClusterQueueRecord& queue = inventory.cluster_queues.emplace_back();
    queue.name = "q" + std::to_string(10'000 + i);
    queue.cohort = queues > 1 ? "all" : "";
    queue.namespace_selector = topology::LabelSelector{};
    queue.groups = {group};
    queue.preemption.within_queue = core::PreemptionPolicy::Whom::kLowerPriority;
    inventory.local_queues.push_back({"ns", queue.name, queue.name, core::StopPolicy::kNone});
  }
  inventory.has_queues = inventory.has_flavors = true;
  return inventory;
}

class Contest {
 public:
  Contest(core::Inventory inventory, const core::EngineOptions& options)
      : inventory_(std::make_shared<const core::Inventory>(std::move(inventory))),
        engine_(std::make_shared<const core::Definitions>(inventory_), options,
                {.inputs = SIZE_MAX, .batch = SIZE_MAX}) {}

  std::shared_ptr<core::Workload> gang(std::int64_t pods, std::int64_t priority,
                                       std::size_t queue = 0) {
    auto workload = std::make_shared<core::Workload>();
    workload->namespace_name = "ns";
    workload->created = ++made_;
    workload->uid = workload->name = "gang-" + std::to_string(made_);
    workload->queue = inventory_->cluster_queues[queue].name;
    workload->priority = priority;
    solver::PodSet& set = workload->gang.pod_sets.emplace_back();
    set.name = "main";
    set.count = pods;
    set.topology.preferred = Symbol("rack");
    for (const Symbol resource : inventory_->cluster_queues[queue].groups[0].covered)
      set.request.set(resource, 4);
    workload->quota_requests = {set.request};
    return workload;
  }

  /// The gang as one that holds consecutive trays from `first` on.
  core::Input running(const std::shared_ptr<core::Workload>& workload, std::uint32_t first,
                      std::int64_t since) const {
    const topology::Amounts& request = workload->quota_requests[0];
    const std::int64_t pods = workload->total_pods();
    core::PodSetAssignment held{"main", pods, {}, request.times(pods), {topology::hostname_label()},
                                {}};
    for (const topology::Amount& amount : request)
      held.flavors.set(amount.resource, Symbol("gb200"));
    for (std::uint32_t n = 0; n < pods; ++n)
      held.domains.add(std::span(&inventory_->nodes[first + n].name, 1), 1);
    workload->status.admission = core::Admission{workload->queue, {std::move(held)}};
    workload->status.admitted_at = since;
    return core::Submit{workload, core::kNoGang, true};
  }

  std::vector<std::shared_ptr<const core::CycleRecord>> run(std::vector<core::Input> inputs) {
    engine_.submit(std::move(inputs));
    return engine_.settle();
  }

 private:
  std::shared_ptr<const core::Inventory> inventory_;
  core::LocalEngine engine_;
  std::int64_t made_ = 0;
};

}  // namespace tessera::bench
