// SPDX-License-Identifier: Apache-2.0
#include "solver/lowering/tree_members.h"

namespace tessera::solver {
namespace {

struct Members {
  std::int64_t running = 0, waiting = 0;  // the latter without those of groups that are short
  std::optional<ShortGroup> lacks;
};

Members members_of(const Gang& gang, std::uint32_t group) {
  const GangGroup& each = gang.groups[group];
  Members out{std::ssize(each.running), 0, {}};
  for (std::uint32_t p = each.pods_begin; p < each.pods_end; ++p)
    out.waiting = topology::saturating_add(out.waiting, gang.pod_sets[p].count);
  std::int64_t all = 0, able = 0;
  std::optional<ShortGroup> first;
  for (std::uint32_t c = group + 1; c < each.end; c = gang.groups[c].end, ++all) {
    const Members child = members_of(gang, c);
    out.running += child.running;
    if (!first) first = child.lacks;
    if (child.lacks) continue;
    out.waiting = topology::saturating_add(out.waiting, child.waiting);
    ++able;
  }
  if (able < each.min_children) {
    // Where all children are needed, the first that lacks something is to blame.
    out.lacks = each.min_children == all ? first : ShortGroup{group, each.min_children, able, true};
  } else if (out.waiting < each.min_pods - out.running) {
    out.lacks = {group, each.min_pods, out.running + out.waiting};
  }
  return out;
}

}  // namespace

std::optional<ShortGroup> short_of_pods(const Gang& gang, std::uint32_t group) {
  return members_of(gang, group).lacks;
}

std::vector<std::int64_t> forced_counts(const Gang& gang) {
  std::vector<std::int64_t> counts(gang.pod_sets.size(), 0);
  for (std::uint32_t g = 0; g < gang.groups.size();) {
    const GangGroup& group = gang.groups[g];
    std::int64_t surplus = std::ssize(group.running) - group.min_pods;
    for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p)
      surplus = topology::saturating_add(surplus, gang.pod_sets[p].count);
    for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p)
      counts[p] = certain_pods(gang.pod_sets[p].count, surplus);
    g = group.min_children >= gang.child_count(g) ? g + 1 : group.end;
  }
  return counts;
}

}  // namespace tessera::solver
