// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/topologies.h"

#include <algorithm>

#include "model/delegation.h"
#include "model/flavor_nodes.h"
#include "topology/derive.h"

namespace tessera::ingest {
namespace {

using topology::TopologySpec;

const TopologySpec* find(const std::vector<TopologySpec>& topologies, const std::string& name) {
  const auto found = std::find_if(topologies.begin(), topologies.end(),
                                  [&](const TopologySpec& one) { return one.name == name; });
  return found == topologies.end() ? nullptr : &*found;
}

bool same_levels(const TopologySpec& a, const TopologySpec& b) {
  return std::equal(a.levels.begin(), a.levels.end(), b.levels.begin(), b.levels.end(),
                    [](const auto& x, const auto& y) { return x.label == y.label; });
}

/// KAI places pods on nodes, whatever the last level of a topology is, and keeps nodes that lack
/// its labels for groups without a level.
void end_at_nodes(TopologySpec& kai) {
  if (!kai.host_level()) kai.levels.push_back({topology::hostname_label(), {}, {}});
  kai.unlabelled = topology::UnlabelledNodes::kKept;
}

/// A flavor names a topology without its API group. If Kueue and KAI both have a topology of that
/// name, Kueue's counts.
void add_kai_topologies(ReadContext& context) {
  for (TopologySpec& kai : context.kai_topologies) {
    const TopologySpec* kueue = find(context.inventory.topologies, kai.name);
    if (kueue == nullptr) {
      end_at_nodes(kai);
      context.inventory.topologies.push_back(std::move(kai));
    } else if (!same_levels(*kueue, kai)) {
      Error warning{ErrorCode::kConflict,
                    "kueue.x-k8s.io and kai.scheduler have different levels: Kueue's are used"};
      warning.where.object = "Topology " + kai.name;
      context.warnings.push_back(std::move(warning));
    }
  }
  context.kai_topologies.clear();
}

/// A Topology object cannot name spares: the configured topology of its name does.
void add_spares(const TopologySpec& configured, TopologySpec& read, ReadContext& context) {
  for (const topology::TopologyLevel& level : configured.levels) {
    if (level.spares == 0) continue;
    const auto warn = [&](const std::string& why) {
      Error warning{ErrorCode::kConflict,
                    "the spares of level " + level.label.str() + " in the configuration " + why};
      warning.where.object = "Topology " + read.name;
      context.warnings.push_back(std::move(warning));
    };
    const std::optional<int> at = read.find_level(level.label.view());
    if (!at) {
      warn("have no effect: the topology has no such level");
      continue;
    }
    read.levels[static_cast<std::size_t>(*at)].spares = level.spares;
    read.levels[static_cast<std::size_t>(*at)].spare_policy = level.spare_policy;
    if (level.spare_policy == topology::SparePolicy::kHold && !read.host_level())
      warn("are not held: the last level is not the host");
  }
}

void derive(ReadContext& context) {
  topology::DerivedTopology derived = topology::derive_topology(context.inventory.nodes);
  for (std::string& note : derived.notes) {
    context.warnings.push_back({ErrorCode::kInvalidInput, std::move(note)});
  }
  context.inventory.topologies.push_back(std::move(derived.spec));
  context.further_levels = topology::carried_labels(context.inventory.nodes);
}

/// The nodes of such a flavor may be yet to come, with whatever levels a gang requires. In a
/// delegated queue, Kueue orders them, and knows only the levels of a Topology.
bool is_ordered_by_tessera(const core::Inventory& inventory, const std::string& flavor) {
  const auto is_delegated_with_it = [&](const core::ClusterQueueRecord& queue) {
    return !core::delegate_of(queue).empty() &&
           std::ranges::any_of(queue.groups, [&](const core::ResourceGroup& group) {
             return std::ranges::contains(group.flavors, flavor, &core::FlavorQuotas::flavor);
           });
  };
  return core::is_provisioned(inventory, flavor) &&
         std::ranges::none_of(inventory.cluster_queues, is_delegated_with_it);
}

}  // namespace

void assign_every_pod_a_node(core::Inventory& inventory) {
  for (TopologySpec& each : inventory.topologies) {
    if (!each.host_level()) each.levels.push_back({topology::hostname_label(), "host", {}});
  }
  TopologySpec hosts;
  hosts.name = core::kAddedTopology;
  hosts.levels = {{topology::hostname_label(), "host", {}}};
  hosts.unlabelled = topology::UnlabelledNodes::kKept;
  bool needed = false;
  const bool has_no_topology_object =
      inventory.topologies.empty() || has_derived_topology(inventory);
  for (core::FlavorRecord& flavor : inventory.flavors) {
    if (!flavor.topology.empty()) continue;
    const bool gets_levels =
        has_no_topology_object && is_ordered_by_tessera(inventory, flavor.name);
    flavor.topology = gets_levels ? "default" : hosts.name;
    needed = needed || !gets_levels;
  }
  if (needed) inventory.topologies.push_back(std::move(hosts));
}

bool has_derived_topology(const core::Inventory& inventory) {
  return !inventory.topologies.empty() && inventory.topologies[0].derived;
}

std::vector<topology::NamedLevel> named_levels(const core::Workload& workload) {
  std::vector<topology::NamedLevel> named;
  if (workload.status.finished || !workload.invalid.empty()) return named;
  const auto add = [&](const std::optional<topology::Symbol>& level, topology::Symbol inside = {}) {
    if (!level) return;
    const topology::NamedLevel made{*level, inside};
    if (std::find(named.begin(), named.end(), made) == named.end()) named.push_back(made);
  };
  for (const solver::GangGroup& group : workload.gang.groups) {
    for (const auto& level : group.levels()) add(level);
  }
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    const solver::TopologyRequest& request = pods.topology;
    const auto outer = request.required ? request.required : request.preferred;
    add(outer);
    add(request.balance, outer.value_or(topology::Symbol()));
    for (std::size_t i = 0; i < request.layers.size(); ++i) {
      add(request.layers[i].level, outer.value_or(topology::Symbol()));
      for (std::size_t above = 0; above < i; ++above)
        add(request.layers[i].level, request.layers[above].level);
    }
  }
  return named;
}

void settle_topologies(ReadContext& context, const config::Settings& settings,
                       bool named_by_input) {
  std::vector<TopologySpec>& all = context.inventory.topologies;
  add_kai_topologies(context);
  std::sort(all.begin(), all.end(),
            [](const TopologySpec& a, const TopologySpec& b) { return a.name < b.name; });
  for (const TopologySpec& configured : settings.topologies) {
    if (find(all, configured.name) == nullptr) all.push_back(configured);
    for (TopologySpec& read : all) {
      if (read.name == configured.name) add_spares(configured, read, context);
    }
  }
  if (all.empty() && !named_by_input && !context.inventory.nodes.empty()) derive(context);
  for (TopologySpec& one : all) topology::add_default_names(one, context.inventory.nodes);
}

}  // namespace tessera::ingest
