// SPDX-License-Identifier: Apache-2.0
#include "model/resize.h"

#include <algorithm>
#include <set>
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

/// Returns the position in `b` of pod set `p` of `a`, or the number of pod sets if `b` lacks it.
std::size_t counterpart(const solver::Gang& a, std::size_t p, const solver::Gang& b) {
  const auto find = [](const solver::Gang& gang, const std::string& name) {
    std::size_t at = 0;
    while (at < gang.pod_sets.size() && gang.pod_sets[at].name != name) ++at;
    return at;
  };
  const std::size_t named = find(b, a.pod_sets[p].name);
  const bool is_renamed = named == b.pod_sets.size() && p < named &&
                          b.pod_sets[p].count == a.pod_sets[p].count &&
                          find(a, b.pod_sets[p].name) == a.pod_sets.size();
  return is_renamed ? p : named;
}

/// Returns the levels of a pod set and of the groups above it. The required ones are marked.
std::set<std::pair<std::string_view, bool>> levels_around(const solver::Gang& gang, std::size_t p) {
  std::set<std::pair<std::string_view, bool>> levels;
  const auto add = [&](const auto& topology) {
    if (topology.required) levels.emplace(topology.required->view(), true);
    if (topology.preferred) levels.emplace(topology.preferred->view(), false);
  };
  add(gang.pod_sets[p].topology);
  for (const solver::GangGroup& group : gang.groups) {
    if (group.pods_begin <= p && p < gang.groups[group.end - 1].pods_end) add(group.topology);
  }
  return levels;
}

bool forms_agree(const solver::Gang& flat, const solver::Gang& tree) {
  for (std::size_t p = 0; p < flat.pod_sets.size(); ++p) {
    const solver::PodSet& own = flat.pod_sets[p];
    const std::size_t q = counterpart(flat, p, tree);
    if (own.count == 0) continue;
    if (q == tree.pod_sets.size() || own.request != tree.pod_sets[q].request ||
        own.topology.layers != tree.pod_sets[q].topology.layers ||
        levels_around(flat, p) != levels_around(tree, q))
      return false;
  }
  return !tree.has_exclusive_group();
}

}  // namespace

bool differs_only_in_size(const Workload& a, const Workload& b) {
  if (a.queue != b.queue || a.queue_is_kai != b.queue_is_kai) return false;
  if (a.gang.is_tree() != b.gang.is_tree())
    return a.gang.is_tree() ? forms_agree(b.gang, a.gang) : forms_agree(a.gang, b.gang);
  return agree(a.gang.pod_sets, b.gang.pod_sets,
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

PodSetAssignment without_ranks(const PodSetAssignment& held, const std::set<std::int64_t>& ranks) {
  const auto removed = [&](std::int64_t begin, std::int64_t end) {
    return std::distance(ranks.lower_bound(begin), ranks.lower_bound(end));
  };
  if (removed(0, held.count) == 0) return held;
  PodSetAssignment kept = first_ranks(held, held.count - removed(0, held.count));
  kept.domains = {};
  std::int64_t rank = 0;
  for (const DomainList::Domain domain : held.domains) {
    const std::int64_t pods = domain.pods - removed(rank, rank + domain.pods);
    if (pods > 0) kept.domains.add(domain.values, pods);
    rank += domain.pods;
  }
  return kept;
}

Admission with_new_names(const Workload& before, const Workload& after, Admission held) {
  if (before.gang.is_tree() == after.gang.is_tree()) return held;
  for (std::size_t p = 0; p < std::min(held.pod_sets.size(), before.gang.pod_sets.size()); ++p) {
    const std::size_t q = counterpart(before.gang, p, after.gang);
    if (q < after.gang.pod_sets.size() && held.pod_sets[p].name == before.gang.pod_sets[p].name)
      held.pod_sets[p].name = after.gang.pod_sets[q].name;
  }
  return held;
}

}  // namespace tessera::core
