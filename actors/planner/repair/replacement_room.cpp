// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/repair/replacement_room.h"

#include <algorithm>

namespace tessera::core {
namespace {

using topology::NodeId;

/// What a gang with an exclusive group holds on lost hosts. It would keep the group out of its own
/// domain.
Held exclusive_part(const ClusterUsage& books, GangId gang, std::span<const Symbol> lost) {
  const Held& all = books.held().at(gang);
  if (all.claims.empty()) return {};
  const auto is_lost = [&](NodeId node) {
    const Symbol host = books.cluster().nodes()[topology::index(node)].hostname();
    return std::find(lost.begin(), lost.end(), host) != lost.end();
  };
  Held part{all.requests, all.pods, {}, all.claims};
  std::erase_if(part.pods, [&](const Held::Pods& each) {
    const auto nodes = books.cluster().cells()->nodes(each.cell);
    return nodes.empty() || !is_lost(nodes.front());
  });
  std::erase_if(part.claims, [&](const auto& each) { return !is_lost(NodeId{each->pod_on}); });
  return part;
}

}  // namespace

ReplacementRoom::ReplacementRoom(const PlanContext& context, const Admitted& gang,
                                 std::span<const Symbol> lost)
    : books_(context.worlds->current()), trial_(books_) {
  const Admission& held = *gang.admission;
  trial_.release(trial_.keep(exclusive_part(books_, gang.gang, lost)));
  for (std::size_t p = 0; books_.spares().any() && p < held.pod_sets.size(); ++p) {
    for (const DomainList::Domain domain : held.pod_sets[p].domains) {
      if (const auto node = context.worlds->find_host(domain.values.back())) near_.push_back(*node);
    }
  }
  for (const NodeId node : near_) books_.spares().open(node, books_.scratch_capacity());
  const Cluster& cluster = books_.cluster();
  for (const Symbol host : lost) {
    const auto node = context.worlds->find_host(host);
    if (!node || !cluster.nodes()[topology::index(*node)].usable()) continue;
    for (const topology::CellId cell : cluster.cells()->cells_of_node(*node)) {
      if (cluster.cells()->is_host(cell)) trial_.close({&cell, 1}, topology::Closure::kSpare);
    }
  }
}

}  // namespace tessera::core
