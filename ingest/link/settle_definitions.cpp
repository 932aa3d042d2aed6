// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/settle_definitions.h"

#include <algorithm>
#include <tuple>

#include "ingest/kinds/registry.h"
#include "ingest/link/caps.h"
#include "ingest/link/node_check.h"
#include "ingest/link/topologies.h"
#include "ingest/objects/kai_queues.h"

namespace tessera::ingest {
namespace {

template <class T>
void sort_by_name(std::vector<T>& records) {
  std::sort(records.begin(), records.end(), [](const T& a, const T& b) { return a.name < b.name; });
}

}  // namespace

void sort_nodes(core::Inventory& inventory) {
  auto& nodes = inventory.nodes;
  const auto before = [](const auto& a, const auto& b) { return a.name.view() < b.name.view(); };
  if (!std::is_sorted(nodes.begin(), nodes.end(), before))
    std::sort(nodes.begin(), nodes.end(), before);
}

void sort_definitions(core::Inventory& inventory) {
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

void settle_definitions(ReadContext& context, const config::Settings& settings, bool has_topology,
                        bool warns_of_nodes) {
  sort_definitions(context.inventory);
  keep_caps(context);
  if (warns_of_nodes) check_nodes(context);
  check_kai_queues(context);
  std::sort(context.references.begin(), context.references.end(),
            [](const JobObject& a, const JobObject& b) { return a.key() < b.key(); });
  for (const WorkloadKind& kind : workload_kinds()) {
    if (kind.prepare != nullptr) kind.prepare(context, kind);
  }
  settle_topologies(context, settings, has_topology);
}

}  // namespace tessera::ingest
