// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/packing.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <unordered_map>

#include "actors/engine/offline_scheduler.h"
#include "app/simulate/figure_text.h"
#include "output/json/json_text.h"
#include "output/text/topology_census.h"

namespace tessera::app {
namespace {

using RacksByWorkload = std::unordered_map<std::string, std::set<std::int32_t>>;

RacksByWorkload held_racks(const core::ClusterView& cluster, const Room& room) {
  RacksByWorkload out;
  for (const core::Holding& held : cluster.holdings()) {
    auto& racks = out[cluster.workload(held.workload).key()];
    for (const topology::NodeId node : cluster.capacity().cells().nodes(held.cell))
      racks.insert(room.rack_of_node[index(node)]);
  }
  return out;
}

std::int64_t count_racks(const std::set<std::int32_t>& racks) {
  return std::ssize(racks) - (racks.contains(-1) ? 1 : 0);
}

/// Asks for the pods that it was given, and for nothing that orders or holds back a queue.
void ask_again(core::Workload& workload) {
  if (workload.status.admission && !workload.gang.is_tree()) {
    for (const core::PodSetAssignment& given : workload.status.admission->pod_sets) {
      for (solver::PodSet& pods : workload.gang.pod_sets) {
        if (pods.name != given.name) continue;
        pods.count = given.count;
        pods.min_count.reset();
      }
    }
  }
  workload.status = {};
  workload.active = true;
  workload.held_by.clear();
  workload.admission_gated_by.clear();
  workload.base_gang.clear();
}

std::int64_t placed_in(const Packing& side) {
  return std::count_if(side.racks.begin(), side.racks.end(),
                       [](const auto& racks) { return racks.has_value(); });
}

}  // namespace

Room room_of(const core::ClusterView& cluster) {
  Room out;
  out.rack_of_node.assign(cluster.nodes().size(), -1);
  std::int32_t racks = 0;
  for (const output::Census& census :
       output::take_census(cluster, output::own_shape(cluster.nodes()))) {
    for (const output::Domain& rack : census.levels[census.rack_level].domains) {
      std::int64_t whole = 0;
      bool in_use = false;
      for (const std::size_t position : rack.hosts) {
        const output::Host& host = census.hosts[position];
        std::int32_t& known = out.rack_of_node[index(host.node)];
        if (known >= 0) continue;
        known = racks;
        if (!host.in_tree) continue;
        out.gpus += host.devices;
        out.free_gpus += host.free;
        if (host.room > 0) ++whole;
        if (host.free < host.devices) out.stranded_gpus += host.free;
        in_use = in_use || host.free < host.devices;
      }
      out.startable16 += whole / output::kSegments[0];
      out.racks_in_use += in_use ? 1 : 0;
      ++racks;
    }
  }
  return out;
}

Observed observe_packing(const core::Inventory& inventory, const core::ClusterView& cluster) {
  Observed out{{}, {"observed", room_of(cluster)}};
  const Room& room = out.packing.room;
  RacksByWorkload racks = held_racks(cluster, room);
  std::unordered_map<std::string_view, std::int32_t> rack_by_name;
  for (std::size_t i = 0; i < inventory.nodes.size(); ++i)
    rack_by_name[inventory.nodes[i].name.view()] = room.rack_of_node[i];
  for (const core::PodRecord& pod : inventory.pods) {
    const auto rack = rack_by_name.find(pod.node.view());
    if (rack != rack_by_name.end()) racks[pod.workload].insert(rack->second);
  }
  std::multimap<std::int64_t, std::string> by_time;
  for (const core::Workload& each : inventory.workloads) {
    if (each.status.finished) continue;
    if (!racks.contains(each.key())) {
      out.without_nodes += each.status.admission ? 1 : 0;
      continue;
    }
    by_time.emplace(each.status.admitted_at != INT64_MIN ? each.status.admitted_at : each.created,
                    each.key());
  }
  for (const auto& [time, key] : by_time) {
    out.workloads.push_back(key);
    out.packing.racks.emplace_back(count_racks(racks[key]));
  }
  return out;
}

Packing pack_again(core::Inventory inventory, const std::vector<std::string>& workloads,
                   core::EngineOptions options) {
  std::unordered_map<std::string, std::size_t> positions;
  for (const std::string& key : workloads) positions[key] = SIZE_MAX;
  for (std::size_t i = 0; i < inventory.workloads.size(); ++i) {
    const auto found = positions.find(inventory.workloads[i].key());
    if (found == positions.end()) continue;
    found->second = i;
    ask_again(inventory.workloads[i]);
  }
  std::erase_if(inventory.pods.pointers(),
                [&](const core::PodPtr& pod) { return positions.contains(pod->workload); });
  for (core::LocalQueueRecord& queue : inventory.local_queues) queue.stop = core::StopPolicy::kNone;
  for (core::ClusterQueueRecord& queue : inventory.cluster_queues)
    queue.stop = core::StopPolicy::kNone;
  options.ignore_quota = true;
  Packing out{options.profile.name, {}};
  core::OfflineScheduler engine(std::move(inventory), options);
  for (const std::string& key : workloads) {
    if (positions[key] != SIZE_MAX) engine.run({positions[key]});
  }
  out.room = room_of(engine);
  RacksByWorkload racks = held_racks(engine, out.room);
  for (const std::string& key : workloads)
    out.racks.push_back(racks.contains(key) ? std::optional(count_racks(racks[key]))
                                            : std::nullopt);
  return out;
}

output::Report packing_report(const Observed& observed, const std::vector<Packing>& others) {
  using Tree = nlohmann::ordered_json;
  constexpr auto kRight = output::Table::Align::kRight;
  std::vector<const Packing*> sides{&observed.packing};
  for (const Packing& each : others) sides.push_back(&each);
  Tree json{{"apiVersion", "tessera.dev/v1alpha1"},
            {"kind", "Comparison"},
            {"sides", Tree::array()},
            {"workloads", Tree::array()}};
  output::Table sums({{"SIDE"},
                      {"PLACED", kRight},
                      {"RACKS IN USE", kRight},
                      {"STARTABLE 16", kRight},
                      {"STRANDED GPUS", kRight}});
  std::vector<output::Table::Column> columns{{"WORKLOAD"}};
  for (const Packing* side : sides) {
    const Room& room = side->room;
    json["sides"].push_back({{"name", side->name},
                             {"placed", placed_in(*side)},
                             {"racksInUse", room.racks_in_use},
                             {"startable16", room.startable16},
                             {"strandedGpus", room.stranded_gpus}});
    sums.add({side->name, with_commas(placed_in(*side)), with_commas(room.racks_in_use),
              with_commas(room.startable16), with_commas(room.stranded_gpus)});
    columns.push_back({"RACKS " + side->name, kRight});
  }
  output::Table differing(columns);
  for (std::size_t i = 0; i < observed.workloads.size(); ++i) {
    Tree racks;
    std::vector<std::string> cells{observed.workloads[i]};
    bool differs = false;
    for (const Packing* side : sides) {
      const std::optional<std::int64_t>& count = side->racks[i];
      racks[side->name] = count ? Tree(*count) : Tree();
      cells.push_back(count ? with_commas(*count) : "not placed");
      differs = differs || count != observed.packing.racks[i];
    }
    json["workloads"].push_back({{"workload", observed.workloads[i]}, {"racks", std::move(racks)}});
    if (differs) differing.add(std::move(cells));
  }
  output::Report out{"Comparison", {sums}, {}, output::json_text(json)};
  if (differing.rows() > 0) out.parts.insert(out.parts.end(), {std::string(), differing});
  return out;
}

}  // namespace tessera::app
