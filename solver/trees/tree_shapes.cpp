// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/tree_shapes.h"

#include <algorithm>
#include <map>
#include <numeric>

namespace tessera::solver {
namespace {

template <class Key>
std::uint32_t number_in(std::map<Key, std::uint32_t>& numbers, Key key) {
  return numbers.try_emplace(std::move(key), static_cast<std::uint32_t>(numbers.size()))
      .first->second;
}

class ShapeMaker {
 public:
  explicit ShapeMaker(const TreeProblem& problem)
      : problem_(problem), out_(problem.groups.size()) {}

  TreeShapes run() {
    auto leaf = static_cast<std::uint32_t>(problem_.pods.size());
    for (auto g = static_cast<std::uint32_t>(out_.size()); g-- > 0;) {
      out_[g].own_end = leaf;
      while (leaf > 0 && problem_.pods[leaf - 1].group == g) --leaf;
      out_[g].first_leaf = leaf;
      out_[g].leaf_end = out_[problem_.groups[g].end - 1].own_end;
      judge(g);
      add_demand(out_[g]);
      name_shape(g);
    }
    name_kinds();
    return std::move(out_);
  }

 private:
  void judge(std::uint32_t group) {
    const TreeGroup& each = problem_.groups[group];
    GroupShape& own = out_[group];
    bool needs_pods = each.min_pods > 0;
    for (std::uint32_t leaf = own.first_leaf; leaf < own.own_end; ++leaf) {
      needs_pods = needs_pods || problem_.pods[leaf].must > 0;
      own.pods += problem_.pods[leaf].must + problem_.pods[leaf].more;
    }
    own.lacking = each.min_children;
    std::map<std::uint32_t, std::uint32_t> positions;  // in open_shapes, by shape
    for (std::uint32_t c = group + 1, before = 0; c < each.end;
         before = c, c = problem_.groups[c].end) {
      out_[c].previous = before;
      if (out_[c].never) continue;
      own.pods += out_[c].pods;
      if (out_[c].met) {
        --own.lacking;
        continue;
      }
      own.open.push_back(c);
      const std::uint32_t at = number_in(positions, out_[c].shape);
      if (at == own.open_shapes.size()) own.open_shapes.emplace_back(c, 0);
      ++own.open_shapes[at].second;
    }
    own.lacking = std::max<std::int64_t>(own.lacking, 0);
    own.never =
        each.short_of_pods || own.lacking > std::ssize(own.open) || each.min_pods > own.pods;
    own.met = !own.never && !needs_pods && own.lacking == 0;
  }

  /// Of each class, the children that can be left out are those that take the most.
  void add_demand(GroupShape& own) const {
    std::map<std::uint32_t, std::vector<std::int64_t>> by_child;
    for (const std::uint32_t child : own.open) {
      for (const auto& [pod_class, pods] : out_[child].demand) by_child[pod_class].push_back(pods);
    }
    std::map<std::uint32_t, std::int64_t> demand;
    const std::int64_t optional = std::max<std::int64_t>(std::ssize(own.open) - own.lacking, 0);
    for (auto& [pod_class, pods] : by_child) {
      if (std::ssize(pods) <= optional) continue;
      std::sort(pods.begin(), pods.end());
      demand[pod_class] = std::accumulate(pods.begin(), pods.end() - optional, std::int64_t{0});
    }
    for (std::uint32_t leaf = own.first_leaf; leaf < own.own_end; ++leaf) {
      const TreePods& pods = problem_.pods[leaf];
      if (pods.must > 0) demand[pods.pod_class] += pods.must;
    }
    own.demand.assign(demand.begin(), demand.end());
  }

  /// Spells everything at and below the group, except names.
  void name_shape(std::uint32_t group) {
    constexpr std::int64_t kNextPart = -2;
    const TreeGroup& each = problem_.groups[group];
    std::vector<std::int64_t> words{
        each.min_children,       each.min_pods,    each.in_order,         each.short_of_pods,
        each.exclusive.everyone, each.spread.most, each.exclusive.foreign};
    for (const TreeLevel level : {each.required, each.exclusive.level, each.spread.level}) {
      words.push_back(level.runs);
      words.push_back(level.level);
    }
    words.insert(words.end(), each.running.begin(), each.running.end());
    words.push_back(kNextPart);
    for (std::uint32_t leaf = out_[group].first_leaf; leaf < out_[group].own_end; ++leaf) {
      const TreePods& pods = problem_.pods[leaf];
      words.insert(words.end(), {pods.pod_class, pods.must, pods.more});
    }
    words.push_back(kNextPart);
    const std::ptrdiff_t children = std::ssize(words);
    for (std::uint32_t c = group + 1; c < each.end; c = problem_.groups[c].end)
      words.push_back(out_[c].shape);
    if (!each.in_order) std::sort(words.begin() + children, words.end());
    out_[group].shape = number_in(shapes_, std::move(words));
  }

  /// True if the group only gives its children a name: they might as well be its parent's.
  bool adds_nothing(std::uint32_t group) const {
    const TreeGroup& each = problem_.groups[group];
    const GroupShape& own = out_[group];
    return group != 0 && !each.required && !each.spread.level && each.min_pods == 0 && !own.met &&
           !own.never && own.needs_all() && out_[each.parent].needs_all();
  }

  void name_kinds() {
    std::map<std::pair<std::int64_t, std::uint32_t>, std::uint32_t> kinds;
    for (std::uint32_t g = 0; g < out_.size(); ++g) {
      const TreeGroup& each = problem_.groups[g];
      out_[g].depth = out_[each.parent].depth + (each.required ? 1 : 0);
      std::uint32_t above = each.parent;
      while (adds_nothing(above)) above = problem_.groups[above].parent;
      // A slice that may be filled in part cannot swap with the whole slice before it.
      const bool alone = problem_.groups[each.parent].in_order && out_[g].met;
      out_[g].kind = number_in(kinds, {alone ? -std::int64_t{g} : above, out_[g].shape});
    }
  }

  const TreeProblem& problem_;
  TreeShapes out_;
  std::map<std::vector<std::int64_t>, std::uint32_t> shapes_;
};

}  // namespace

TreeShapes shapes_of(const TreeProblem& problem) { return ShapeMaker(problem).run(); }

}  // namespace tessera::solver
