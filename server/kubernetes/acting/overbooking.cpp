// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/overbooking.h"

#include "ingest/workloads/workload_admission.h"
#include "server/objects/gang_update.h"
#include "topology/nodes/locks.h"

namespace tessera::kubernetes {
namespace {

using UseByHost = std::map<topology::Symbol, topology::Amounts, topology::ByText>;

void add_pods(const core::Workload& workload, bool adds_hosts, UseByHost& use) {
  for (const core::PodSetAssignment& held : workload.status.admission->pod_sets) {
    const solver::PodSet* pods = ingest::find_pod_set(workload, held.name);
    if (pods == nullptr || !held.names_hosts()) continue;
    for (const auto domain : held.domains) {
      if (adds_hosts || use.contains(domain.values.back()))
        use[domain.values.back()].add(topology::without_locks(pods->request).times(domain.pods));
    }
  }
}

}  // namespace

bool add_quota(const core::Admission& admission, core::Ledger& ledger) {
  const std::optional<core::QuotaNode> queue = ledger.queue(admission.cluster_queue);
  if (!queue) return true;
  bool fits = true;
  for (const core::PodSetAssignment& held : admission.pod_sets) {
    for (const auto& [resource, flavor] : held.flavors) {
      const auto column = ledger.column(*queue, flavor, resource);
      if (!column) continue;
      fits = fits && held.usage.get(resource) <= ledger.available(*queue, *column);
      ledger.add(*queue, *column, held.usage.get(resource));
    }
  }
  return fits;
}

std::string overbooked_by(const core::WorkloadState& gang,
                          const std::unordered_map<std::string, live::GangPtr>& gangs,
                          const Mirror& mirror) {
  core::Ledger ledger = mirror.queues().unused_quota();
  const core::Workload own = live::engine_workload(gang);
  UseByHost use;
  add_pods(own, true, use);
  for (const auto& [key, other] : gangs) {
    if (!other->admission || other->workload->uid == own.uid) continue;
    const core::Workload workload = live::engine_workload(*other);
    add_quota(*workload.status.admission, ledger);
    add_pods(workload, false, use);
  }
  if (!add_quota(*own.status.admission, ledger)) return "the quota of " + gang.cluster_queue;
  const core::NodeOfHost node_of = mirror.nodes().by_host();
  for (const auto& [host, amounts] : use) {
    const topology::NodeRecord* node = node_of(host);
    for (const topology::Amount& each : amounts) {
      if (node != nullptr && each.value > node->allocatable.get(each.resource))
        return "node " + node->name.str();
    }
  }
  return {};
}

}  // namespace tessera::kubernetes
