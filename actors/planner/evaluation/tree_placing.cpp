// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/tree_placing.h"

#include <algorithm>
#include <utility>

#include "solver/lowering/tree_members.h"
#include "solver/lowering/uniform_tree.h"
#include "solver/trees/place_tree.h"

namespace tessera::core {
namespace {

using solver::Obstacle;

void sort_by_leaf(solver::PodSetPlacement& leaves) {
  std::sort(leaves.begin(), leaves.end(),
            [](const auto& a, const auto& b) { return a.leaf < b.leaf; });
}

/// Names the pod set that filters keep from the most nodes, and these filters.
solver::Refusal tree_refusal(const TreeCase& of, Obstacle obstacle, std::int64_t steps) {
  solver::Refusal refusal;
  refusal.obstacle = obstacle;
  refusal.steps = steps;
  std::int64_t most = -1;
  for (std::uint32_t p = 0; p < of.gang->pod_sets.size(); ++p) {
    const solver::FlavorView* view = of.view(p);
    if (view == nullptr) continue;
    const auto filter = view->filter_class(of.gang->pod_sets[p].filter);
    if (filter->excluded <= most) continue;
    most = filter->excluded;
    refusal.pod_set = p;
    refusal.leaves = view->tree().shown_leaf_count();
    refusal.causes = filter->causes;
  }
  std::erase_if(refusal.causes, [](const solver::CauseCount& cause) { return cause.leaves == 0; });
  std::sort(refusal.causes.begin(), refusal.causes.end(), [](const auto& a, const auto& b) {
    return std::tie(a.kind, a.detail) < std::tie(b.kind, b.detail);
  });
  return refusal;
}

/// A gang whose groups are all alike, placed as slices. Nothing: it is no such gang, or whether it
/// fits is for the search of trees to say.
std::optional<solver::Answer> place_uniform(const TreeRules& rules, const TreeCase& of,
                                            const solver::SearchOptions& options) {
  const solver::Gang& gang = *of.gang;
  const bool takes_tightest = rules.domains == solver::DomainChoice::kTightest ||
                              rules.domains == solver::DomainChoice::kCompact;
  if (!takes_tightest || of.held != nullptr || of.quota != nullptr) return std::nullopt;
  const std::optional<solver::UniformTree> uniform = solver::uniform_tree(gang);
  if (!uniform) return std::nullopt;
  const solver::FlavorView* open = of.view(uniform->members.front());
  const auto same = [&](std::uint32_t member) { return of.view(member) == open; };
  if (open == nullptr || !std::all_of(uniform->members.begin(), uniform->members.end(), same))
    return std::nullopt;
  const topology::TopologySpec& own = open->tree().topology();
  const solver::GangGroup& with_level = uniform->exact ? gang.groups.back() : gang.groups.front();
  if (own.name != rules.topology_of(gang, with_level)->name || !own.host_level())
    return std::nullopt;
  const FlavorId flavor = *of.choice->pod_sets[uniform->members.front()].topology;
  const solver::FlavorView* view = of.books->cluster().view(flavor, false);
  const std::vector<std::int64_t> counts{uniform->flat.pod_sets.front().count};
  const std::vector<solver::PodSetTarget> targets{{view, rules.flavors[index(flavor)].record.name}};
  solver::Answer answer =
      solver::place_gang(uniform->flat, counts, targets, of.books->scratch_capacity(), of.basis,
                         options, &of.books->live_index());
  if (auto* refusal = std::get_if<solver::Refusal>(&answer)) {
    const bool counted =
        refusal->obstacle == Obstacle::kNoneFits || refusal->obstacle == Obstacle::kSomeFit ||
        refusal->obstacle == Obstacle::kLayersShort || refusal->obstacle == Obstacle::kNoDomains;
    // Hosts that lack a finer label were not counted, and may serve.
    if (!counted || open != view || !uniform->exact) return std::nullopt;
    return tree_refusal(of, Obstacle::kTreeDoesNotFit, refusal->steps);
  }
  auto* placement = std::get_if<solver::Placement>(&answer);
  if (placement == nullptr) return answer;
  placement->pod_sets = solver::deal_uniform(*uniform, gang, placement->pod_sets.front());
  if (open == view) return answer;
  for (solver::PodSetPlacement& leaves : placement->pod_sets) {
    for (solver::LeafPods& leaf : leaves)
      leaf.leaf = topology::LeafId{open->leaf_of(view->cells()[topology::index(leaf.leaf)])};
    sort_by_leaf(leaves);
  }
  return answer;
}

bool fits_together(const TreeCase& of, const solver::Placement& placement,
                   topology::Capacity capacity) {
  for (std::size_t p = 0; p < placement.pod_sets.size(); ++p) {
    const topology::RowAmounts one =
        capacity.rows_of(solver::pod_amounts(of.gang->pod_sets[p].request));
    for (const solver::LeafPods& leaf : placement.pod_sets[p]) {
      const topology::CellId cell = of.view(p)->cells()[topology::index(leaf.leaf)];
      if (!capacity.fits(cell, one, leaf.pods)) return false;
      capacity.book(cell, one, leaf.pods);
    }
  }
  return true;
}

/// The search reads one cell for each host. Where cells overlap or share a hostname, what it found
/// is checked again.
solver::Answer on_leaves(const TreeCase& of, const PosedTree& tree,
                         const solver::TreeAnswer& answer) {
  const Cluster& cluster = of.books->cluster();
  const auto by_set = solver::pods_by_set(answer, tree, of.gang->pod_sets.size(), cluster.nodes());
  solver::Placement placement{std::vector<solver::PodSetPlacement>(by_set.size()), answer.steps};
  bool overlap = false;
  for (std::size_t p = 0; p < by_set.size(); ++p) {
    for (const solver::HostPods& on : by_set[p]) {
      placement.pod_sets[p].push_back(
          {*cluster.tree_hosts().leaf_of(*of.view(p), on.host), on.pods});
      const auto cells = cluster.cells()->cells_of_node(topology::NodeId{on.host});
      overlap = overlap || cells.size() > 1 || !cluster.cells()->observers(cells.front()).empty();
    }
  }
  for (const solver::TreeNames::Leaf& leaf : tree.names.leaves) {
    if (leaf.run == 0) sort_by_leaf(placement.pod_sets[leaf.pod_set]);
  }
  if (overlap && of.basis == topology::Basis::kFree &&
      !fits_together(of, placement, *tree.problem.capacity)) {
    return tree_refusal(of, Obstacle::kTreeBounded, answer.steps);
  }
  return placement;
}

}  // namespace

solver::Answer place_case(const TreeRules& rules, const TreeCase& of, solver::TreePart part,
                          const solver::SearchOptions& options) {
  if (auto fault = tree_fault(rules, *of.gang)) return *std::move(fault);
  if (const auto lacks = solver::short_of_pods(*of.gang)) {
    solver::Refusal refusal = tree_refusal(of, Obstacle::kTreeShortOfPods, 0);
    refusal.group = lacks->group;
    refusal.need = lacks->need;
    refusal.fits = lacks->have;
    return refusal;
  }
  if (auto answer = place_uniform(rules, of, options)) return *std::move(answer);
  const PosedTree tree = pose_tree(rules, of);
  solver::TreeOptions search;
  search.part = part;
  search.closeness = options.closeness;
  search.max_steps = std::min(options.max_steps, rules.max_steps);
  search.workers = &of.books->live_index().workers();
  const solver::TreeAnswer answer = solver::place_tree(tree.problem, search);
  if (answer.verdict == solver::TreeVerdict::kPlaced && tree.with_slices)
    return on_leaves(of, tree, answer);
  const bool proved = answer.verdict == solver::TreeVerdict::kRefused;
  if (!proved && options.max_steps < rules.max_steps) return solver::OutOfSteps{answer.steps};
  return tree_refusal(of, proved ? Obstacle::kTreeDoesNotFit : Obstacle::kTreeBounded,
                      answer.steps);
}

}  // namespace tessera::core
