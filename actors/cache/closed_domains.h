// SPDX-License-Identifier: Apache-2.0
// ClosedDomains: keeps pods out of a list of domains that changes a little with each placement.
//
// A node filter does the same, but each new filter costs a pass over all nodes. Here, the pods
// request domain_lock(), of which the nodes of the closed domains have nothing. A new list then
// costs only the nodes of the domains that differ. It belongs to the owner of the Capacity.
#pragma once

#include <span>
#include <vector>

#include "actors/cache/label_domains.h"
#include "topology/capacity.h"

namespace tessera::core {

class ClosedDomains {
 public:
  using Domains = std::vector<topology::Symbol>;

  /// Closes these domains, and opens all others. `domains` are in the order of Symbol::id().
  void set(const std::shared_ptr<const LabelDomains::ByDomain>& nodes, const Domains& domains,
           topology::Capacity& capacity);

 private:
  std::shared_ptr<const LabelDomains::ByDomain> nodes_;
  Domains closed_;
};

}  // namespace tessera::core
