// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/closed_domains.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "topology/nodes/locks.h"

namespace tessera::core {
namespace {

/// This is more than a node runs, and keeps the row within 16 bits.
constexpr std::int64_t kPodsOfOpenNode = 30'000;

void add_to_domain(const LabelDomains::ByDomain& nodes, topology::Symbol domain,
                   std::int64_t amount, topology::Capacity& capacity) {
  const auto own = nodes.find(domain);
  if (own == nodes.end()) return;
  const topology::Amounts change{{topology::domain_lock(), amount}};
  for (const topology::NodeId node : own->second) capacity.remove_pod(node, change);
}

}  // namespace

void ClosedDomains::set(const std::shared_ptr<const LabelDomains::ByDomain>& nodes,
                        const Domains& domains, topology::Capacity& capacity) {
  const topology::Symbol lock = topology::domain_lock();
  if (!capacity.open_locks(std::span(&lock, 1)).empty()) {
    closed_.clear();
    const topology::Amounts rest{{lock, kPodsOfOpenNode - 1}};  // A new row has 1 for each node.
    for (std::uint32_t n = 0; n < capacity.cells().node_count(); ++n)
      capacity.remove_pod(topology::NodeId{n}, rest);
  }
  if (nodes != nodes_) {
    for (const topology::Symbol domain : std::exchange(closed_, {}))
      add_to_domain(*nodes_, domain, kPodsOfOpenNode, capacity);
  }
  auto before = closed_.cbegin(), now = domains.begin();
  while (true) {
    std::tie(before, now) = std::mismatch(before, closed_.cend(), now, domains.end());
    if (before == closed_.end() && now == domains.end()) break;
    const bool opens =
        now == domains.end() || (before != closed_.end() && before->id() < now->id());
    add_to_domain(*nodes, opens ? *before++ : *now++, opens ? kPodsOfOpenNode : -kPodsOfOpenNode,
                  capacity);
  }
  nodes_ = nodes;
  closed_ = domains;
}

}  // namespace tessera::core
