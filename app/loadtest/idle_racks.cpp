// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/idle_racks.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <mutex>

#include "app/simulate/generated_trace.h"
#include "server/objects/object.h"
#include "server/objects/workload_store.h"
#include "topology/nodes/integer.h"

namespace tessera::app {
namespace {

/// Twice what the gangs need in the mean, and enough for the largest.
std::int64_t racks_for(const Mix& mix, const ingest::RowCluster& cluster, double at_once) {
  double weights = 0, gpus = 0, largest = 0;
  for (const GangClass& each : mix.classes) {
    const auto size = static_cast<double>(cluster.gang_of(each.row).gpus());
    weights += each.weight;
    gpus += each.weight * size;
    largest = std::max(largest, size);
  }
  const auto of_rack = static_cast<double>(cluster.slice_trays() * cluster.tray_gpus);
  return std::llround(std::ceil((2 * at_once * gpus / weights + largest) / of_rack));
}

ingest::RowCluster cluster_like(const core::Inventory& server, const std::string& run) {
  const ingest::RowCluster real(server);
  ingest::RowCluster cluster;
  cluster.topology = real.topology;
  cluster.rack_label = real.rack_label;
  if (real.topology.levels.empty()) {
    cluster.rack_label = "nvidia.com/gpu.clique";
    cluster.topology.name = "default";
    for (const char* label : {"topology.kubernetes.io/zone", "nvidia.com/gpu.clique"})
      cluster.topology.levels.push_back({topology::Symbol(label), {}, {}});
  }
  cluster.resource = std::string(kTestResources) + "gpu";
  cluster.namespace_name = "loadtest-" + run;
  cluster.mark = {std::string(live::kLoadTestLabel), run};
  cluster.tolerated = {cluster.mark.first};
  if (server.has_queues) cluster.queues = {{cluster.namespace_name, cluster.namespace_name}};
  return cluster;
}

class RackObjects {
 public:
  RackObjects(ingest::RowCluster cluster, const Mix& mix, const IdleRacks& plan)
      : cluster_(std::move(cluster)), hold_(plan.hold), next_row_(gang_source(mix, plan.seed)) {}

  std::string node_name(std::int64_t number) const {
    return name() + "-n" + std::to_string(number);
  }

  std::int64_t rack_of(std::string_view host) const {
    return topology::parse_digits(host.substr(host.rfind('n') + 1)).value_or(0) /
           cluster_.rack_trays;
  }

  std::string node_line(std::int64_t number) const {
    constexpr std::int64_t kRacksInBlock = 8;
    const std::int64_t rack = number / cluster_.rack_trays;
    std::string labels = R"(,"kubernetes.io/hostname":")" + node_name(number) + "\"";
    std::string value = name() + "-b" + std::to_string(rack / kRacksInBlock);
    for (const topology::TopologyLevel& level : cluster_.topology.levels) {
      if (level.label.view() == cluster_.rack_label) value = name() + "-r" + std::to_string(rack);
      if (level.label != topology::hostname_label())
        labels += "," + live::json_string(level.label.view()) + ":\"" + value + "\"";
    }
    return R"({"apiVersion":"v1","kind":"Node",)" + metadata_text(node_name(number), labels) +
           R"(,"spec":{"taints":[{"key":")" + cluster_.mark.first +
           R"(","effect":"NoSchedule"}]},"status":{"allocatable":{"pods":"110",")" +
           cluster_.resource + "\":\"" + std::to_string(cluster_.tray_gpus) +
           R"("},"conditions":[{"type":"Ready","status":"True"}]}})"
           "\n";
  }

  /// The first flavor or queue would change how the server places real gangs.
  std::vector<std::string> definitions(const core::Inventory& server) const {
    std::vector<std::string> out;
    const auto add = [&](const char* kind, const std::string& spec) {
      out.push_back(std::string(R"({"apiVersion":"kueue.x-k8s.io/v1beta2","kind":")") + kind +
                    "\"," + metadata_text(name()) + R"(,"spec":{)" + spec + "}}\n");
    };
    if (server.has_flavors)
      add("ResourceFlavor", R"("nodeLabels":{")" + cluster_.mark.first + "\":\"" +
                                cluster_.mark.second + R"("},"topologyName":)" +
                                live::json_string(cluster_.topology.name));
    if (!server.has_queues) return out;
    add("ClusterQueue",
        R"("namespaceSelector":{},"resourceGroups":[{"coveredResources":[")" + cluster_.resource +
            R"("],"flavors":[{"name":")" + (server.has_flavors ? name() : "default") +
            R"(","resources":[{"name":")" + cluster_.resource + R"(","nominalQuota":)" +
            std::to_string(cluster_.usable_gpus) + "}]}]}]");
    add("LocalQueue", R"("clusterQueue":")" + name() + "\"");
    return out;
  }

  TestInput::Submission submission(std::int64_t number) {
    const ingest::TraceRow row = draw();
    const ingest::RowGang gang = cluster_.gang_of(row);
    const bool has_several_nodes = gang.gpus() > cluster_.tray_gpus;
    return {cluster_.job_text(row, number) + "\n",
            {.gpus = gang.gpus(),
             .gpus_of_pod = {gang.gpus_per_pod},
             .fewest_racks = has_several_nodes ? cluster_.fewest_racks(gang) : 0,
             .run = hold_}};
  }

 private:
  const std::string& name() const { return cluster_.namespace_name; }

  std::string metadata_text(const std::string& own_name,
                            const std::string& more_labels = "") const {
    return R"("metadata":{"name":")" + own_name + R"(","namespace":")" + name() +
           R"(","labels":{")" + cluster_.mark.first + "\":\"" + cluster_.mark.second + "\"" +
           more_labels + "}}";
  }

  ingest::TraceRow draw() {
    const std::lock_guard lock(drawing_);
    return next_row_();
  }

  const ingest::RowCluster cluster_;
  const std::int64_t hold_;
  std::function<ingest::TraceRow()> next_row_;
  std::mutex drawing_;
};

}  // namespace

TestInput idle_racks(const core::Inventory& server, const std::string& run, Mix mix,
                     const IdleRacks& plan) {
  ingest::RowCluster cluster = cluster_like(server, run);
  const std::int64_t racks = plan.racks > 0 ? plan.racks : racks_for(mix, cluster, plan.at_once);
  if (racks > kMostTestRacks)
    throw CommandError(Exit::kUsage, "the load needs " + std::to_string(racks) +
                                         " racks, and at most " + std::to_string(kMostTestRacks) +
                                         " are added: lower --rate or --hold");
  cluster.racks.assign(static_cast<std::size_t>(racks), cluster.rack_trays);
  cluster.usable_gpus = racks * cluster.rack_trays * cluster.tray_gpus;
  for (GangClass& each : mix.classes) each.row.queue = each.row.priority = "";
  const Result<Mix> fitted = fit_mix(std::move(mix), cluster);
  if (!fitted) throw CommandError(Exit::kInvalid, fitted.error().text());
  const auto objects = std::make_shared<RackObjects>(cluster, *fitted, plan);
  return {.run = run,
          .name = cluster.namespace_name,
          .nodes = racks * cluster.rack_trays,
          .gpus = cluster.usable_gpus,
          .definitions = objects->definitions(server),
          .gang_kind = {"batch", "v1", "Job", "jobs", true},
          .node_name = std::bind_front(&RackObjects::node_name, objects),
          .node_line = [objects](std::int64_t node, bool) { return objects->node_line(node); },
          .rack_of = std::bind_front(&RackObjects::rack_of, objects),
          .submission = std::bind_front(&RackObjects::submission, objects)};
}

}  // namespace tessera::app
