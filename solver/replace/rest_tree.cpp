// SPDX-License-Identifier: Apache-2.0
#include "solver/replace/rest_tree.h"

#include <utility>

namespace tessera::solver {
namespace {

class RestWriter {
 public:
  RestWriter(const Gang& tree, std::span<const Ranks> ranks, std::span<const PodSetTarget> targets)
      : tree_(tree), ranks_(ranks), targets_(targets), pods_(tree.groups.size(), 0) {
    for (std::size_t g = tree.groups.size(); g-- > 0;) {
      const GangGroup& group = tree.groups[g];
      pods_[g] += std::ssize(group.running);
      for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p)
        pods_[g] += all_pods(ranks[p]);
      if (g > 0) pods_[group.parent] += pods_[g];
    }
  }

  RestTree write() {
    copy(0, 0);
    return std::move(out_);
  }

 private:
  std::uint32_t begin_group(GangGroup group, std::uint32_t parent) {
    std::vector<GangGroup>& groups = out_.gang.groups;
    const auto self = static_cast<std::uint32_t>(groups.size());
    group.parent = parent;
    group.end = self + 1;
    group.pods_begin = group.pods_end = static_cast<std::uint32_t>(out_.gang.pod_sets.size());
    group.min_children = 0;
    group.min_pods = std::ssize(group.running);
    groups.push_back(std::move(group));
    if (self > 0) ++groups[parent].min_children;
    return self;
  }

  void copy(std::uint32_t g, std::uint32_t parent) {
    GangGroup group = tree_.groups[g];
    const std::uint32_t first = group.pods_begin, last = group.pods_end;
    for (std::uint32_t p = first; p < last; ++p) {
      for (const RankRun& run : ranks_[p]) {
        // Only a balanced group counts its running pods.
        const std::int64_t pods = run.open ? 0 : group.balance ? run.pods : 1;
        if (pods > 0)
          group.running.insert(group.running.end(), static_cast<std::size_t>(pods),
                               node_of(p, *run.domain));
      }
    }
    const bool keeps = !group.running.empty();
    bool has_parts = keeps && group.max_domains.level;
    for (std::uint32_t p = first; p < last; ++p)
      has_parts = has_parts || (keeps && !tree_.pod_sets[p].topology.layers.empty());
    if (has_parts) return copy_in_parts(std::move(group), parent);
    const std::uint32_t self = begin_group(std::move(group), parent);
    for (std::uint32_t p = first; p < last; ++p) add_pods(p, {0, open_pods(ranks_[p])});
    for (std::uint32_t c = g + 1; c < tree_.groups[g].end; c = tree_.groups[c].end) {
      if (pods_[c] > 0) copy(c, self);
    }
    out_.gang.groups[self].end = static_cast<std::uint32_t>(out_.gang.groups.size());
  }

  /// A group with a limit on its domains gets no further one.
  void copy_in_parts(GangGroup group, std::uint32_t parent) {
    const std::uint32_t first = group.pods_begin, last = group.pods_end;
    const std::optional<Symbol> bounded = std::exchange(group.max_domains, {}).level;
    GangGroup kept, part;
    kept.running = std::exchange(group.running, {});
    part.topology.topology = group.topology.topology;
    const std::string any_node = kept.running.front();
    const std::uint32_t self = begin_group(std::move(group), parent);
    begin_group(std::move(kept), self);
    for (std::uint32_t p = first; p < last; ++p) {
      const std::vector<SliceLayer>& layers = tree_.pod_sets[p].topology.layers;
      for (const Gap& gap : gaps_of(ranks_[p], layers)) {
        part.topology.required = gap.beside ? layers[gap.depth - 1].level : bounded;
        part.running.clear();
        if (part.topology.required)
          part.running.push_back(gap.beside ? node_of(p, *gap.beside) : any_node);
        begin_group(part, self);
        add_pods(p, gap);
      }
    }
    out_.gang.groups[self].end = static_cast<std::uint32_t>(out_.gang.groups.size());
  }

  /// To the group that was begun last.
  void add_pods(std::uint32_t p, const Gap& gap) {
    if (gap.pods == 0) return;
    const PodSet& whole = tree_.pod_sets[p];
    PodSet& part = out_.gang.pod_sets.emplace_back();
    part.name = whole.name;
    part.count = gap.pods;
    part.request = whole.request;
    part.filter = whole.filter;
    part.topology.layers.assign(
        whole.topology.layers.begin() + static_cast<std::ptrdiff_t>(gap.depth),
        whole.topology.layers.end());
    out_.origin.push_back(p);
    ++out_.gang.groups.back().pods_end;
    out_.gang.groups.back().min_pods += gap.pods;
  }

  std::string node_of(std::uint32_t p, topology::DomainId leaf) const {
    const FlavorView& view = *targets_[p].view;
    return view.nodes()[index(view.tree().nodes(view.tree().leaf_of(leaf)).front())].name.str();
  }

  const Gang& tree_;
  std::span<const Ranks> ranks_;
  std::span<const PodSetTarget> targets_;
  std::vector<std::int64_t> pods_;  // by group: at or below it
  RestTree out_;
};

}  // namespace

RestTree rest_of_tree(const Gang& tree, std::span<const Ranks> ranks,
                      std::span<const PodSetTarget> targets) {
  return RestWriter(tree, ranks, targets).write();
}

}  // namespace tessera::solver
