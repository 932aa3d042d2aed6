// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/batch.h"

#include <algorithm>
#include <tuple>

#include "ingest/kinds/declared/resolution.h"
#include "ingest/kinds/registry.h"
#include "ingest/link/caps.h"
#include "ingest/link/claims.h"
#include "ingest/link/hard_constraints.h"
#include "ingest/link/managed_gangs.h"
#include "ingest/link/node_check.h"
#include "ingest/link/node_pools.h"
#include "ingest/link/settle_requests.h"
#include "ingest/link/topologies.h"
#include "ingest/objects/kai_queues.h"

namespace tessera::live {
namespace {

template <class T>
void sort_by_name(std::vector<T>& records) {
  std::sort(records.begin(), records.end(), [](const T& a, const T& b) { return a.name < b.name; });
}

}  // namespace

void sort_cluster(core::Inventory& inventory) {
  auto& nodes = inventory.nodes;
  const auto before = [](const auto& a, const auto& b) { return a.name.view() < b.name.view(); };
  if (!std::is_sorted(nodes.begin(), nodes.end(), before))
    std::sort(nodes.begin(), nodes.end(), before);
  sort_by_name(inventory.flavors);
  sort_by_name(inventory.cluster_queues);
  sort_by_name(inventory.cohorts);
  sort_by_name(inventory.kai_queues);
  sort_by_name(inventory.checks);
  sort_by_name(inventory.namespaces);
  std::sort(inventory.local_queues.begin(), inventory.local_queues.end(),
            [](const auto& a, const auto& b) {
              return std::tie(a.namespace_name, a.name) < std::tie(b.namespace_name, b.name);
            });
}

void Batch::settle_cluster(const Cluster& cluster) {
  context_.inventory.has_queues = cluster.has_queues;
  context_.inventory.has_flavors = cluster.has_flavors;
  settle_interfaces(context_);
  if (cluster.add_nodes) cluster.add_nodes();
  sort_cluster(context_.inventory);
  std::sort(context_.claims.begin(), context_.claims.end(),
            [](const auto& a, const auto& b) { return a.key() < b.key(); });
  if (cluster.counts_devices) settle_devices(context_, settings_);
  if (!context_.volume_objects.empty())
    context_.volumes =
        std::make_shared<ingest::VolumeIndex>(std::exchange(context_.volume_objects, {}));
  keep_caps(context_);
  if (cluster.warns_of_nodes) check_nodes(context_);
  check_kai_queues(context_);
  std::sort(context_.references.begin(), context_.references.end(),
            [](const auto& a, const auto& b) { return a.key() < b.key(); });
  for (const ingest::WorkloadKind& kind : ingest::workload_kinds()) {
    if (kind.prepare != nullptr) kind.prepare(context_, kind);
  }
  settle_topologies(context_, settings_, cluster.has_topology);
}

ingest::LinkedWorkloads Batch::link(ingest::Keep keep) {
  if (!priorities_) priorities_.emplace(context_, settings_.kind_rules());
  count_needs_of_pods(context_, settings_);
  // In a cluster, the connector looks at the neighbors and volumes of each pod until its release.
  if (settings_.profile_for().pod_constraints && !context_.expects_pods)
    settle_constraints_of_pods(context_);
  ingest::LinkedWorkloads linked =
      link_objects(context_, *priorities_, settings_.kind_rules(), keep);
  if (linked.grouping) settle_requests(context_, *linked.grouping);
  if (keep < ingest::Keep::kEverything)
    settle_requests(context_, settings_, context_.inventory.workloads);
  if (keep < ingest::Keep::kEverything && settings_.profile_for().pod_constraints) {
    for (const auto* waiting : {&linked.to_place, &linked.waiting_state}) {
      for (const std::size_t each : *waiting)
        settle_hard_constraints(context_, context_.inventory.workloads[each]);
    }
  }
  settle_managed_gangs(context_, settings_, linked);
  restrict_to_node_pools(settings_.kinds.node_pool_label, context_.inventory.workloads, linked);
  return linked;
}

}  // namespace tessera::live
