// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/node_pools.h"

#include "model/slots.h"

namespace tessera::ingest {
namespace {

void require_node_pool(const std::string& label, const std::string& pool,
                       topology::NodeFilter& filter) {
  using enum topology::LabelOperator;
  topology::LabelRequirement rule{
      topology::AskedText(label), pool.empty() ? kDoesNotExist : kIn, {}};
  if (!pool.empty()) rule.values.emplace_back(pool);
  core::require_label(rule, filter);
}

}  // namespace

void restrict_to_node_pools(const std::string& label, std::vector<core::Workload>& workloads,
                            LinkedWorkloads& linked) {
  for (std::size_t w = 0; w < linked.marks.size(); ++w) {
    const std::optional<std::string>& pool = linked.marks[w].node_pool;
    if (!pool) continue;
    if (!pool->empty()) std::erase(workloads[w].not_honoured, "label " + label);
    for (solver::PodSet& pods : workloads[w].gang.pod_sets)
      require_node_pool(label, *pool, pods.filter);
  }
  for (std::size_t i = 0; i < linked.seats.size(); ++i) {
    const std::optional<std::string>& pool = linked.marks[linked.seated[i].workload].node_pool;
    if (!pool) continue;
    const auto shape = std::make_shared<core::PodShape>(*linked.seats[i].shape);
    require_node_pool(label, *pool, shape->filter);
    linked.seats[i].shape = shape;
  }
}

}  // namespace tessera::ingest
