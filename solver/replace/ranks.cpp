// SPDX-License-Identifier: Apache-2.0
#include "solver/replace/ranks.h"

#include <algorithm>
#include <map>

namespace tessera::solver {
namespace {

using topology::DomainId;

/// Cuts open ranks at the borders of the slices that they share with their neighbours.
struct GapCutter {
  std::span<const SliceLayer> layers;
  std::optional<DomainId> before, behind;  // the leaves of the neighbours, if these are kept
  std::vector<Gap>& out;

  void cut(Gap gap) {
    if (gap.pods == 0) return;
    if (gap.depth == layers.size()) return out.push_back(gap);
    const std::int64_t size = std::max<std::int64_t>(1, layers[gap.depth].size);
    const std::int64_t end = gap.begin + gap.pods;
    const std::int64_t head = before ? std::min(gap.pods, (size - gap.begin % size) % size) : 0;
    const std::int64_t tail = behind ? std::min(gap.pods - head, end % size) : 0;
    cut({gap.begin, head, gap.depth + 1, before, gap.near});
    if (head + tail < gap.pods)
      out.push_back({gap.begin + head, gap.pods - head - tail, gap.depth, gap.beside, gap.near});
    cut({end - tail, tail, gap.depth + 1, behind, gap.near});
  }
};

}  // namespace

std::int64_t all_pods(const Ranks& ranks) {
  std::int64_t pods = 0;
  for (const RankRun& run : ranks) pods += run.pods;
  return pods;
}

std::int64_t open_pods(const Ranks& ranks) {
  std::int64_t pods = 0;
  for (const RankRun& run : ranks) pods += run.open ? run.pods : 0;
  return pods;
}

std::optional<DomainId> first_kept(const Ranks& ranks) {
  const auto kept =
      std::find_if(ranks.begin(), ranks.end(), [](const RankRun& run) { return !run.open; });
  return kept == ranks.end() ? std::nullopt : kept->domain;
}

std::vector<Gap> gaps_of(const Ranks& ranks, std::span<const SliceLayer> layers) {
  // Open runs of different racks stay apart, unless a slice spans them or no pod is kept.
  const std::int64_t slice = layers.empty() ? 1 : std::max<std::int64_t>(1, layers[0].size);
  const std::optional<DomainId> any = first_kept(ranks);
  std::vector<Gap> gaps;
  std::int64_t rank = 0;
  for (std::size_t i = 0; i < ranks.size();) {
    const std::size_t first = i;
    const std::int64_t begin = rank;
    rank += ranks[i++].pods;
    if (!ranks[first].open) continue;
    while (i < ranks.size() && ranks[i].open &&
           (!any || ranks[i].domain == ranks[first].domain || rank % slice != 0))
      rank += ranks[i++].pods;
    GapCutter cutter{layers, {}, {}, gaps};
    if (first > 0 && !ranks[first - 1].open) cutter.before = ranks[first - 1].domain;
    if (i < ranks.size() && !ranks[i].open) cutter.behind = ranks[i].domain;
    Gap gap{begin, rank - begin};
    for (const auto& near : {any, cutter.behind, cutter.before, ranks[first].domain}) {
      if (near) gap.near = near;
    }
    cutter.cut(gap);
  }
  return gaps;
}

PodSetPlacement filled(const topology::DomainTree& tree, const Ranks& ranks,
                       const PodSetPlacement& added) {
  PodSetPlacement all;
  all.reserve(ranks.size() + added.size());
  const auto append = [&all](topology::LeafId leaf, std::int64_t pods) {
    if (all.empty() || all.back().leaf != leaf) all.push_back({leaf, 0});
    all.back().pods += pods;
  };
  std::size_t next = 0;
  std::int64_t used = 0;  // of added[next]
  for (const RankRun& run : ranks) {
    if (!run.open) append(tree.leaf_of(run.domain.value()), run.pods);
    for (std::int64_t left = run.open ? run.pods : 0; left > 0;) {
      const std::int64_t pods = std::min(left, added.at(next).pods - used);
      append(added[next].leaf, pods);
      left -= pods;
      used = (used + pods) % added[next].pods;
      if (used == 0) ++next;
    }
  }
  return all;
}

PodSetPlacement in_path_order(const PodSetPlacement& leaves) {
  std::map<topology::LeafId, std::int64_t> sums;
  for (const LeafPods& each : leaves) sums[each.leaf] += each.pods;
  PodSetPlacement sorted;
  for (const auto& [leaf, pods] : sums) sorted.push_back({leaf, pods});
  return sorted;
}

}  // namespace tessera::solver
