// SPDX-License-Identifier: Apache-2.0
// Running: a live engine on a small cluster, for the tests of what changes while it runs.
#pragma once

#include <algorithm>

#include "actors/engine/local_engine.h"
#include "tests/support/cluster_builder.h"

namespace tessera::core {

using test::ClusterBuilder;
using topology::NodeRecord;

inline const Symbol kGpu("nvidia.com/gpu");

/// A running engine, and a plain record of all its inputs.
class Running {
 public:
  explicit Running(Inventory inventory, EngineOptions options = {})
      : nodes_(inventory.nodes),
        pods_(inventory.pods.begin(), inventory.pods.end()),
        definitions_(std::make_shared<Inventory>(std::move(inventory))) {
    CycleLimits limits;
    options.live = true;
    engine_ = std::make_unique<LocalEngine>(std::make_shared<const Definitions>(definitions_),
                                            options, limits);
  }

  void submit(const Workload& workload) {
    tell(Submit{std::make_shared<const Workload>(workload)});
  }
  void tell(Input input) {
    std::vector<Input> instant;
    instant.push_back(std::move(input));
    engine_->submit(std::move(instant));
    for (const auto& record : engine_->settle()) {
      for (const Submitted& each : record->submitted()) gangs_.push_back(each.gang);
    }
  }
  void update(const NodeRecord& record) {
    const auto same = std::find_if(nodes_.begin(), nodes_.end(),
                                   [&](const NodeRecord& n) { return n.name == record.name; });
    same == nodes_.end() ? nodes_.push_back(record) : void(*same = record);
    tell(NodeUpdate{record});
  }
  void delete_node(Symbol name) {
    nodes_.erase(std::find_if(nodes_.begin(), nodes_.end(),
                              [&](const NodeRecord& n) { return n.name == name; }));
    tell(NodeDelete{name});
  }
  void update(const PodRecord& record) {
    delete_pod_record(record.name);
    pods_.push_back(record);
    tell(PodUpdate{record});
  }
  void delete_pod(std::string name) {
    delete_pod_record(name);
    tell(PodDelete{"ns", std::move(name)});
  }
  void redefine(Inventory inventory) {
    definitions_ = std::make_shared<Inventory>(std::move(inventory));
    tell(Redefine{definitions_});
  }

  LocalEngine& engine() { return *engine_; }
  std::vector<NodeRecord>& nodes() { return nodes_; }
  const std::vector<PodRecord>& pods() const { return pods_; }
  const Inventory& definitions() const { return *definitions_; }
  const std::unordered_map<GangId, Admitted>& live() { return engine_->planner().worlds().live(); }
  /// All that were submitted.
  const std::vector<GangId>& gangs() const { return gangs_; }

  /// An engine that is started now.
  Inventory as_read() {
    Inventory inventory = *definitions_;
    inventory.nodes = nodes_;
    std::sort(inventory.nodes.begin(), inventory.nodes.end(),
              [](const auto& a, const auto& b) { return a.name.view() < b.name.view(); });
    inventory.pods = {};
    for (const PodRecord& pod : pods_) inventory.pods.push_back(pod);
    inventory.workloads.clear();
    for (const auto& [number, admitted] : live()) {
      inventory.workloads.push_back(*admitted.workload);
      inventory.workloads.back().status.admission = *admitted.admission;
      inventory.workloads.back().status.admitted_at = 0;
    }
    return inventory;
  }

 private:
  void delete_pod_record(const std::string& name) {
    pods_.erase(std::remove_if(pods_.begin(), pods_.end(),
                               [&](const PodRecord& pod) { return pod.name == name; }),
                pods_.end());
  }

  std::vector<NodeRecord> nodes_;
  std::vector<PodRecord> pods_;
  std::shared_ptr<const Inventory> definitions_;
  std::unique_ptr<LocalEngine> engine_;
  std::vector<GangId> gangs_;
};

inline ClusterBuilder base(int nominal, bool spares = false) {
  ClusterBuilder builder;
  if (spares) builder.hold_spare(test::kRack);
  builder.hosts(
      "b1/r1/h1:4 b1/r1/h2:4 b1/r1/h3:4 b1/r2/h4:4 b1/r2/h5:4 b2/r3/h6:4 b2/r3/h7:2 b2/r4/h8:8");
  builder.flavor("f");
  builder.queue("q", {"f"}, nominal, "co");
  builder.queue("p", {"f"}, 6, "co");
  return builder;
}

inline Workload gang(const std::string& name, std::int64_t count, std::int64_t gpus) {
  ClusterBuilder builder;
  return builder.workload(name, {test::pods("main", count, gpus)});
}

}  // namespace tessera::core
