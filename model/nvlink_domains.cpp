// SPDX-License-Identifier: Apache-2.0
#include "model/nvlink_domains.h"

#include <utility>

#include "topology/derive.h"
#include "topology/nodes/locks.h"

namespace tessera::core {

std::optional<Symbol> nvlink_level_of(const Inventory& inventory) {
  for (const topology::TopologySpec& each : inventory.topologies) {
    if (const auto level = topology::nvlink_level(each)) return level;
  }
  return std::nullopt;
}

bool claims_channel(const solver::PodSet& pods) {
  return pods.request.get(topology::channel_lock()) > 0;
}

void apply_domain_levels(solver::Gang& gang, DomainLevels levels) {
  if (levels == DomainLevels::kPreferred) return;
  const bool required = levels == DomainLevels::kRequired;
  const auto change = [required](auto& topology) {
    const std::optional<Symbol> level = std::exchange(topology.preferred, std::nullopt);
    if (level && required) topology.required = level;
  };
  for (solver::PodSet& pod_set : gang.pod_sets) change(pod_set.topology);
  for (solver::GangGroup& group : gang.groups) change(group.topology);
}

void for_each_domain(const solver::PodSet& pods, const Admission& held, Symbol level,
                     const NodeOfHost& node_of,
                     const std::function<void(Symbol, std::int64_t)>& visit) {
  for (const PodSetAssignment& own : held.pod_sets) {
    if (own.name != pods.name) continue;
    const auto at = static_cast<std::size_t>(
        std::find(own.levels.begin(), own.levels.end(), level) - own.levels.begin());
    for (const DomainList::Domain domain : own.domains) {
      if (!own.names_hosts()) {
        if (at < domain.values.size()) visit(domain.values[at], domain.pods);
      } else if (const topology::NodeRecord* node = node_of(domain.values.back())) {
        if (const auto name = node->labels.find(level)) visit(*name, domain.pods);
      }
    }
  }
}

void add_domains(const solver::PodSet& pods, const Admission& held, Symbol level,
                 const NodeOfHost& node_of, DomainNames& domains) {
  for_each_domain(pods, held, level, node_of,
                  [&](Symbol domain, std::int64_t) { domains.insert(domain); });
}

void add_claiming_domains(const Workload& workload, const Admission& held, Symbol level,
                          const NodeOfHost& node_of, DomainNames& domains) {
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    if (claims_channel(pods)) add_domains(pods, held, level, node_of, domains);
  }
}

std::string split_warning(const std::string& claimed_domain, const DomainNames& domains) {
  return "the gangs of ComputeDomain " + claimed_domain + " are in " +
         std::to_string(domains.size()) +
         " NVLink domains, and NVLink connects only the pods within each; submit them as one gang "
         "to keep them together";
}

}  // namespace tessera::core
