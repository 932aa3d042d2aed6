// SPDX-License-Identifier: Apache-2.0
#include "solver/replace/fill_gaps.h"

#include <algorithm>

#include "solver/search/assumed_use.h"
#include "solver/search/counted.h"
#include "solver/search/descent.h"
#include "solver/search/place.h"
#include "solver/search/refuse.h"

namespace tessera::solver {
namespace {

using topology::DomainId;

class GapFiller {
 public:
  GapFiller(const GapProblem& problem, topology::Capacity& capacity, const SearchOptions& options,
            Index* live)
      : problem_(problem),
        view_(*problem.target->view),
        tree_(view_.tree()),
        capacity_(capacity),
        options_(options),
        live_(live != nullptr && live->enabled() ? live : nullptr),
        gaps_(gaps_of(*problem.ranks, problem.pod_set->topology.layers)),
        found_(gaps_.size()),
        assumed_(capacity) {
    counted_.view = &view_;
    counted_.worker = pod_amounts(problem.pod_set->request);
    counted_.worker_filter = view_.filter_class_of(*problem.pod_set);
    if (options.preferred_affinity) counted_.scores = view_.scores(problem.pod_set->filter);
    one_pod_ = capacity.rows_of(counted_.worker);
  }

  Answer run() {
    auto whole = resolve(problem_.pod_set->topology, tree_.topology());
    if (auto* refusal = std::get_if<Refusal>(&whole)) return std::move(*refusal);
    whole_ = std::get<ResolvedRequest>(std::move(whole));
    if (live_ != nullptr) live_->begin_decision();
    for (std::size_t depth = whole_.layers.size() + 1; depth-- > 0;) {
      for (std::size_t i = 0; i < gaps_.size(); ++i) {
        if (gaps_[i].depth != depth) continue;
        if (std::optional<Refusal> refusal = fill(i)) return *std::move(refusal);
      }
    }
    Placement placement{{{}}};
    for (const PodSetPlacement& leaves : found_)
      placement.pod_sets[0].insert(placement.pod_sets[0].end(), leaves.begin(), leaves.end());
    return placement;
  }

 private:
  /// The domain to which kept pods bind the gap.
  std::optional<DomainId> scope_of(const Gap& gap) const {
    if (gap.beside) return tree_.ancestor(*gap.beside, whole_.layers[gap.depth - 1].level);
    if (whole_.required && problem_.pin) return tree_.ancestor(*problem_.pin, whole_.level);
    return std::nullopt;
  }

  std::int64_t missing(std::size_t i) const {
    std::int64_t pods = gaps_[i].pods;
    for (const LeafPods& leaf : found_[i]) pods -= leaf.pods;
    return pods;
  }

  std::optional<Refusal> fill(std::size_t i) {
    const Gap& gap = gaps_[i];
    TopologyRequest asked = problem_.pod_set->topology;
    asked.layers.erase(asked.layers.begin(),
                       asked.layers.begin() + static_cast<std::ptrdiff_t>(gap.depth));
    const auto request = std::get<ResolvedRequest>(resolve(asked, tree_.topology()));
    const std::optional<DomainId> scope = scope_of(gap);
    if (problem_.stays_near && gap.near) fill_near(i, request, scope);
    if (scope) fill_in(i, request, *scope, false);
    if (missing(i) == 0) return std::nullopt;
    return scope ? short_in(*scope, gap.depth) : fill_anywhere(i, std::move(asked));
  }

  /// A pod set of which no pod is kept has nothing to stay near. It takes its own rack only whole.
  void fill_near(std::size_t i, const ResolvedRequest& request, std::optional<DomainId> scope) {
    const DomainId near = *gaps_[i].near;
    const int rack = std::min(tree_.leaf_level() - 1, request.slice_level);
    if (!problem_.pin) {
      if (rack >= (request.required ? request.level : 0))
        fill_in(i, request, tree_.ancestor(near, rack), true);
      return;
    }
    const int top = scope ? tree_.level_of(*scope) : -1;
    if (rack <= top || (scope && tree_.ancestor(near, top) != *scope)) return;
    for (int level = rack; level > top; --level)
      fill_in(i, request, tree_.ancestor(near, level), false);
  }

  /// Places as many slices of the gap as the domain takes.
  void fill_in(std::size_t i, const ResolvedRequest& request, DomainId domain, bool only_whole) {
    const std::int64_t wanted = missing(i);
    if (wanted == 0) return;
    Leaves leaves;
    {
      const Counted counted(counted_, request, capacity_, topology::Basis::kFree, live_);
      const std::int64_t slices =
          std::min(wanted / request.slice_size, counted.table().at(domain).slices);
      const std::int64_t pods = slices * request.slice_size;
      if (pods == 0 || (only_whole && pods < wanted)) return;
      Steps steps(INT64_MAX);
      const SearchProblem search{&tree_,
                                 &counted.table(),
                                 &request,
                                 pods,
                                 0,
                                 ordering_for(request, options_, counted_.scores != nullptr),
                                 BalancedPlacement::kOff,
                                 &steps};
      leaves = descend(search, tree_.level_of(domain), {{domain, pods, 0}}, false);
    }
    PodSetPlacement placed;
    for (const Share& share : leaves) placed.push_back({tree_.leaf_of(share.domain), share.pods});
    take(i, placed);
  }

  std::optional<Refusal> fill_anywhere(std::size_t i, TopologyRequest asked) {
    Gang rest{{*problem_.pod_set}};
    rest.pod_sets[0].topology = std::move(asked);
    rest.pod_sets[0].unit.clear();
    const std::int64_t count = rest.pod_sets[0].count = missing(i);
    Answer answer = place_gang(rest, {&count, 1}, {problem_.target, 1}, capacity_,
                               topology::Basis::kFree, options_, live_);
    if (auto* refusal = std::get_if<Refusal>(&answer)) return std::move(*refusal);
    take(i, std::get<Placement>(answer).pod_sets[0]);
    return missing(i) == 0 ? std::nullopt : std::optional(refuse(Obstacle::kOverbooked));
  }

  /// Takes nothing if overlapping cells do not have the room together.
  void take(std::size_t i, const PodSetPlacement& leaves) {
    const std::size_t before = assumed_.size();
    for (const LeafPods& leaf : leaves) {
      const topology::CellId cell = view_.cells()[index(leaf.leaf)];
      if (!capacity_.fits(cell, one_pod_, leaf.pods)) return assumed_.undo(before);
      assumed_.take(cell, one_pod_, leaf.pods);
    }
    found_[i].insert(found_[i].end(), leaves.begin(), leaves.end());
  }

  /// Counts all gaps of that depth that the domain must take.
  Refusal short_in(DomainId scope, std::size_t depth) const {
    Refusal refusal = refuse(Obstacle::kDomainShort);
    refusal.level = tree_.level_of(scope);
    refusal.level_b = tree_.value(scope);
    for (std::size_t i = 0; i < gaps_.size(); ++i) {
      if (gaps_[i].depth != depth || scope_of(gaps_[i]) != scope) continue;
      refusal.need += gaps_[i].pods;
      refusal.fits += gaps_[i].pods - missing(i);
    }
    return refusal;
  }

  const GapProblem& problem_;
  const FlavorView& view_;
  const topology::DomainTree& tree_;
  topology::Capacity& capacity_;
  const SearchOptions& options_;
  Index* live_;  // null: plain search
  const std::vector<Gap> gaps_;
  std::vector<PodSetPlacement> found_;  // by gap
  ResolvedRequest whole_;
  CountRequest counted_;
  topology::RowAmounts one_pod_;
  AssumedUse assumed_;
};

}  // namespace

Answer fill_gaps(const GapProblem& problem, topology::Capacity& capacity,
                 const SearchOptions& options, Index* live) {
  return GapFiller(problem, capacity, options, live).run();
}

}  // namespace tessera::solver
