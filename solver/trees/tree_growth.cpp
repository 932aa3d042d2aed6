// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/tree_growth.h"

#include <algorithm>
#include <set>

#include "solver/trees/group_room.h"
#include "solver/trees/tree_search.h"

namespace tessera::solver {
namespace {

class Growth {
 public:
  Growth(const TreeProblem& problem, Steps steps)
      : problem_(problem),
        search_(problem, steps),
        state_(search_.state()),
        shapes_(search_.shapes()) {}

  TreeSearch& run() {
    extend(0);
    return search_;
  }

 private:
  /// Adds to a group that is met.
  void extend(std::uint32_t group) {
    const bool whole = state_.placed_below(group) == shapes_[group].pods;
    if (whole || state_.domains().torn(group) || !search_.steps().spend(1)) return;
    if (!state_.domains().lacks_domain(group)) return fill(group);
    // It was met without pods.
    for (const auto& [pods, position, domain] : roomiest(group)) {
      const TreeState::Mark mark = state_.mark();
      if (state_.choose_domain(group, domain, search_.steps(), patience()) == TreeVerdict::kPlaced)
        fill(group);
      if (state_.placed_below(group) > 0) return;
      state_.undo(mark);
      if (!search_.steps().spend(1)) return;
    }
  }

  /// The group has its domain.
  void fill(std::uint32_t group) {
    for (std::uint32_t leaf = shapes_[group].first_leaf; leaf < shapes_[group].own_end; ++leaf) {
      const TreePods& pods = problem_.pods[leaf];
      state_.place_up_to(leaf, pods.must + pods.more - pods_in(state_.placed()[leaf]),
                         search_.steps());
    }
    std::set<std::uint32_t> refused;  // shapes
    for (std::uint32_t c = group + 1; c < problem_.groups[group].end; c = problem_.groups[c].end) {
      if (!search_.has_its_turn(c) || search_.steps().over()) return;
      if (!search_.met(c) && refused.contains(shapes_[c].shape)) continue;
      if (search_.place(c, patience()) == TreeVerdict::kPlaced) {
        extend(c);
      } else {
        search_.abandon();
        refused.insert(shapes_[c].shape);
      }
    }
  }

  /// A group that is hard to place leaves steps for those behind it.
  std::int64_t patience() { return search_.steps().left() / 4; }

  /// (pods that do not fit, position among the candidates, domain), ascending.
  std::vector<std::tuple<std::int64_t, std::size_t, std::uint32_t>> roomiest(std::uint32_t group) {
    const GroupShape& shape = shapes_[group];
    Candidates& list = search_.candidates(group);
    std::vector<std::tuple<std::int64_t, std::size_t, std::uint32_t>> out;
    for (std::size_t i = 0;
         i < list.size() && search_.steps().spend(shape.leaf_end - shape.first_leaf); ++i) {
      const Scope domain{problem_.groups[group].required, list.at(i).domain};
      const bool touched = state_.domains().touched().contains(domain);
      std::int64_t fit = 0;
      for (std::uint32_t leaf = shape.first_leaf; leaf < shape.leaf_end; ++leaf) {
        const TreePods& pods = problem_.pods[leaf];
        fit +=
            std::min(pods.must + pods.more, touched ? state_.room_in(leaf, domain)
                                                    : state_.counts().fits(pods.pod_class, domain));
      }
      if (fit > 0) out.emplace_back(shape.pods - fit, i, domain.domain);
    }
    std::sort(out.begin(), out.end());
    return out;
  }

  const TreeProblem& problem_;
  TreeSearch search_;
  TreeState& state_;
  const TreeShapes& shapes_;
};

}  // namespace

std::vector<std::vector<HostPods>> grow_tree(const TreeProblem& problem, Steps& steps) {
  Growth growth(problem, steps);
  TreeSearch& search = growth.run();
  steps = search.steps();
  return search.state().placed();
}

void start_pods(const std::vector<std::vector<HostPods>>& placed, TreeProblem& problem) {
  problem.unbooked.resize(placed.size());
  for (std::uint32_t leaf = 0; leaf < placed.size(); ++leaf) {
    const std::int64_t count = pods_in(placed[leaf]);
    if (count == 0) continue;
    TreePods& pods = problem.pods[leaf];
    pods.more -= count - std::exchange(pods.must, 0);
    for (const HostPods& on : placed[leaf]) {
      problem.unbooked[leaf].push_back(on);
      problem.groups[pods.group].running.push_back(on.host);
    }
    merge_hosts(problem.unbooked[leaf]);
    sort_unique(problem.groups[pods.group].running);
    take_quota(problem.class_of(leaf).quota, count, problem.quota);
    for (std::uint32_t g = pods.group;; g = problem.groups[g].parent) {
      problem.groups[g].min_pods -= std::min(count, problem.groups[g].min_pods);
      if (g == 0) break;
    }
  }
}

}  // namespace tessera::solver
