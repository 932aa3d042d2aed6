// SPDX-License-Identifier: Apache-2.0
#include "model/resize.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <unordered_map>

namespace tessera::core {
namespace {

template <class Named>
std::unordered_map<std::string_view, const Named*> by_name(const std::vector<Named>& list) {
  std::unordered_map<std::string_view, const Named*> found;
  for (const Named& each : list) found.emplace(each.name, &each);
  return found;
}

/// True if entries of the same name have equal parts.
template <class Named, class Parts>
bool agree(const std::vector<Named>& a, const std::vector<Named>& b, Parts parts) {
  const auto others = by_name(b);
  return std::all_of(a.begin(), a.end(), [&](const Named& each) {
    const auto other = others.find(each.name);
    return other == others.end() || parts(each) == parts(*other->second);
  });
}

PodSetAssignment first_ranks(const PodSetAssignment& held, std::int64_t count) {
  PodSetAssignment kept{held.name, count, held.flavors, {}, held.levels, {}, held.delayed};
  for (const topology::Amount& use : held.usage)
    kept.usage.set(use.resource,
                   use.value / held.count * count + use.value % held.count * count / held.count);
  for (const DomainList::Domain domain : held.domains) {
    if (count > 0) kept.domains.add(domain.values, std::min(count, domain.pods));
    count -= domain.pods;
  }
  return kept;
}

}  // namespace

bool differs_only_in_size(const Workload& a, const Workload& b) {
  return a.queue == b.queue && a.queue_is_kai == b.queue_is_kai &&
         a.gang.is_tree() == b.gang.is_tree() &&
         agree(a.gang.pod_sets, b.gang.pod_sets,
               [](const solver::PodSet& p) { return std::tie(p.request, p.topology, p.unit); }) &&
         agree(a.gang.groups, b.gang.groups, [](const solver::GangGroup& g) {
           return std::tie(g.topology, g.exclusive, g.spread, g.balance, g.max_domains);
         });
}

Admission cut_to(const Workload& workload, const Admission& held) {
  const auto assigned = by_name(held.pod_sets);
  Admission kept{held.cluster_queue, {}};
  for (const solver::PodSet& asked : workload.gang.pod_sets) {
    const auto found = assigned.find(asked.name);
    if (found == assigned.end() || asked.count == 0) {
      kept.pod_sets.emplace_back().name = asked.name;
    } else {
      const PodSetAssignment& own = *found->second;
      kept.pod_sets.push_back(own.count > asked.count ? first_ranks(own, asked.count) : own);
    }
  }
  return kept;
}

}  // namespace tessera::core
