// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/tree_reasons.h"

#include <algorithm>
#include <map>

#include "solver/trees/tree_waves.h"

namespace tessera::solver {
namespace {

using Groups = std::span<const std::uint32_t>;

/// Says what a group lacks, beside what a search has placed.
class Shortage {
 public:
  Shortage(const TreeProblem& problem, const GroupShape& shape, std::uint32_t group,
           TreeState& state)
      : problem_(problem), shape_(shape), group_(group), bound_(group), state_(state) {
    while (bound_ != 0 && !problem.groups[bound_].required) bound_ = problem.groups[bound_].parent;
    for (std::uint32_t leaf = shape.first_leaf; leaf < shape.leaf_end; ++leaf)
      leaf_of_.try_emplace(problem.pods[leaf].pod_class, leaf);
  }

  TreeReasons run() {
    const TreeLevel level = problem_.groups[bound_].required;
    TreeReasons out = in(level ? std::nullopt : std::optional(Scope{}));
    const topology::DomainRange range =
        level ? domains_of(problem_, state_.domains().scope(bound_, level.runs), level.level)
              : topology::DomainRange{};
    for (std::uint32_t d = range.begin; d < range.end; ++d) {
      TreeReasons here = in(Scope{level, d});
      if (here.best && (!out.best || fuller(here, out))) out = std::move(here);
    }
    out.group = group_;
    out.level = level;
    if (!level) out.best.reset();
    out.cause = out.fits < out.need ? TreeCause::kRoom : cause_with_room(out.best);
    for (std::uint32_t g = group_;; g = problem_.groups[g].parent) {
      if (state_.domains().torn(g)) {
        out = {g, TreeCause::kTorn, problem_.groups[g].required, {}, {}, out.need, 0, 0, 0, {}};
      }
      if (g == 0) return out;
    }
  }

 private:
  static bool fuller(const TreeReasons& a, const TreeReasons& b) {
    return topology::saturating_mul(a.fits, b.need) > topology::saturating_mul(b.fits, a.need);
  }

  std::int64_t room(std::uint32_t leaf, std::optional<Scope> domain) {
    const std::int64_t at_start =
        domain ? state_.counts().fits(problem_.pods[leaf].pod_class, *domain) : 0;
    return at_start == 0 || state_.placed_below(0) == 0 ? at_start : state_.room_in(leaf, *domain);
  }

  /// The pods of which the smallest part fits. No domain: as if nothing fitted.
  TreeReasons in(std::optional<Scope> domain) {
    TreeReasons out;
    bool any = false;
    const auto compare = [&](std::optional<std::uint32_t> leaf, std::int64_t need,
                             std::int64_t fits) {
      TreeReasons each;
      each.leaf = leaf;
      each.need = need;
      each.fits = std::min(fits, need);
      any = any || fits > 0;
      if (out.need == 0 || fuller(out, each)) out = std::move(each);
    };
    for (const auto& [pod_class, pods] : shape_.demand)
      compare(leaf_of_[pod_class], pods, room(leaf_of_[pod_class], domain));
    if (const std::int64_t need = problem_.groups[group_].min_pods; need > 0) {
      std::map<std::uint32_t, std::int64_t> waiting;  // by class
      for (std::uint32_t leaf = shape_.first_leaf; leaf < shape_.leaf_end; ++leaf) {
        waiting[problem_.pods[leaf].pod_class] +=
            problem_.pods[leaf].must + problem_.pods[leaf].more;
      }
      std::int64_t fits = 0;
      for (const auto& [pod_class, pods] : waiting)
        fits += std::min(pods, room(leaf_of_[pod_class], domain));
      compare(std::nullopt, need, fits);
    }
    if (any) out.best = domain->domain;
    return out;
  }

  TreeCause cause_with_room(std::optional<std::uint32_t> best) const {
    const ChosenDomains& domains = state_.domains();
    for (std::uint32_t g = bound_; best; g = problem_.groups[g].parent) {
      const TreeGroup& each = problem_.groups[g];
      const TreeLevel level = problem_.groups[bound_].required;
      if (domains.lacks_domain(g) && each.required.runs == level.runs && each.required <= level) {
        const std::uint32_t domain =
            domains_of(problem_, {level, *best}, each.required.level).begin;
        if (!domains.allows(g, domain))
          return each.exclusive.level ? TreeCause::kExclusive : TreeCause::kSpread;
        if (each.exclusive.level && is_foreign(problem_, g, domains.owned(g, domain)))
          return TreeCause::kExclusive;
      }
      if (g == 0) break;
    }
    return TreeCause::kTogether;
  }

  const TreeProblem& problem_;
  const GroupShape& shape_;
  std::uint32_t group_, bound_;  // the latter: the nearest group with a level
  TreeState& state_;
  std::map<std::uint32_t, std::uint32_t> leaf_of_;  // by class: its first leaf in the group
};

class ReasonFinder {
 public:
  ReasonFinder(const TreeProblem& problem, const TreeOptions& options)
      : problem_(problem),
        options_(options),
        shapes_(shapes_of(problem)),
        steps_(topology::saturating_mul(options.max_steps, kBudgets)) {}

  /// The group does not fit even alone.
  TreeReasons blame(std::uint32_t group) {
    const GroupShape& shape = shapes_[group];
    std::map<std::uint32_t, bool> fit;  // by shape
    std::vector<std::uint32_t> fitting, failing;
    for (const std::uint32_t child : shape.open) {
      const auto [at, fresh] = fit.try_emplace(shapes_[child].shape);
      if (fresh) at->second = verdict_on(alone(child)) != TreeVerdict::kRefused;
      const bool has_turn = failing.empty() || !problem_.groups[group].in_order;
      (at->second && has_turn ? fitting : failing).push_back(child);
      if (std::ssize(fitting) >= shape.lacking) break;
    }
    if (std::ssize(fitting) < shape.lacking && !failing.empty()) return blame(failing.front());
    if (shape.lacking > 1) {
      if (auto crowded = blame_siblings(group, fitting)) return *std::move(crowded);
    }
    TreeState empty(problem_);
    TreeReasons out = Shortage(problem_, shape, group, empty).run();
    if (out.cause == TreeCause::kTogether) count_pods(out);
    return out;
  }

  TreeReasons left_out(std::uint32_t group) {
    // Equal groups have equal reasons, unless these name parts of them.
    const auto known = told_.find(shapes_[group].kind);
    TreeReasons out = known == told_.end() ? TreeReasons() : known->second;
    if (out.leaf) *out.leaf += shapes_[group].first_leaf - shapes_[out.group].first_leaf;
    out.group = group;
    if (known != told_.end() || steps_.over()) return out;
    TreeProblem probe = alone(group);
    const TreeVerdict verdict = verdict_on(probe);
    probe.quota = problem_.quota;
    if (verdict == TreeVerdict::kRefused) out = blame(group);
    if (verdict == TreeVerdict::kPlaced && verdict_on(probe) == TreeVerdict::kRefused)
      out.cause = TreeCause::kQuota;
    if (out.group == group && problem_.groups[group].end == group + 1)
      told_.emplace(shapes_[group].kind, out);
    return out;
  }

 private:
  /// All searches together may take so many budgets of a decision.
  static constexpr std::int64_t kBudgets = 4;

  /// Of the group, these children are needed and nothing else.
  void narrow(std::uint32_t group, Groups children, TreeProblem& probe) const {
    TreeGroup& each = probe.groups[group];
    for (std::uint32_t c = group + 1; c < each.end; c = probe.groups[c].end)
      probe.groups[c].short_of_pods = true;
    for (const std::uint32_t child : children) probe.groups[child].short_of_pods = false;
    each.min_children = std::ssize(children);
    each.min_pods = 0;
    for (std::uint32_t leaf = shapes_[group].first_leaf; leaf < shapes_[group].own_end; ++leaf)
      probe.pods[leaf].must = 0;
  }

  /// The problem of one group: of the groups above only the domains matter, and quota does not.
  TreeProblem alone(std::uint32_t group) const {
    TreeProblem probe = problem_;
    probe.quota.clear();
    for (std::uint32_t g = group; g != 0; g = probe.groups[g].parent)
      narrow(probe.groups[g].parent, {&g, 1}, probe);
    return probe;
  }

  TreeProblem with_children(std::uint32_t group, Groups children) const {
    TreeProblem probe = alone(group);
    narrow(group, children, probe);
    return probe;
  }

  TreeVerdict verdict_on(const TreeProblem& probe) {
    if (steps_.over()) return TreeVerdict::kBounded;
    TreeSearch search(probe, steps_.part(steps_.left() / kBudgets));
    const TreeVerdict verdict = place_minimum(probe, search, options_);
    steps_.spend(search.steps().spent());
    return verdict;
  }

  /// If only its minimum in pods refuses the group: finds how many pods fit, by halving.
  void count_pods(TreeReasons& out) {
    TreeProblem probe = alone(out.group);
    const std::int64_t need = problem_.groups[out.group].min_pods;
    for (std::int64_t most = 0, too_many = need; most + 1 < too_many && !steps_.over();) {
      const std::int64_t middle = probe.groups[out.group].min_pods = (most + too_many) / 2;
      TreeSearch search(probe, steps_.part(steps_.left() / kBudgets));
      const bool fits = place_minimum(probe, search, options_) == TreeVerdict::kPlaced;
      steps_.spend(search.steps().spent());
      (fits ? most : too_many) = middle;
      if (!fits) continue;
      out = {out.group, TreeCause::kRoom, out.level, {}, {}, need, most, 0, 0, {}};
      if (out.level)
        out.best = domains_of(probe, search.state().domains().scope(out.group, out.level.runs),
                              out.level.level)
                       .begin;
    }
  }

  /// Each child fits alone. Finds the first that is not placed beside those before it, by halving.
  std::optional<TreeReasons> blame_siblings(std::uint32_t group, Groups children) {
    const auto fit = [&](Groups some) {
      return !steps_.over() && verdict_on(with_children(group, some)) == TreeVerdict::kPlaced;
    };
    std::size_t most = 1;  // that fit together
    for (std::size_t too_many = children.size() + 1; most + 1 < too_many;) {
      const std::size_t middle = (most + too_many) / 2;
      (fit(children.first(middle)) ? most : too_many) = middle;
    }
    if (most >= children.size()) return std::nullopt;
    const TreeProblem before = with_children(group, children.first(most));
    TreeSearch search(before, Steps(options_.max_steps));
    if (place_minimum(before, search, options_) != TreeVerdict::kPlaced) return std::nullopt;
    TreeReasons out =
        Shortage(problem_, shapes_[children[most]], children[most], search.state()).run();
    out.beside = static_cast<std::int64_t>(most);
    out.siblings_needed = std::ssize(children);
    std::map<std::uint32_t, bool> blocks;  // by shape
    for (const std::uint32_t sibling : children.first(most)) {
      const auto [at, fresh] = blocks.try_emplace(shapes_[sibling].shape);
      if (fresh) {
        std::vector<std::uint32_t> others(children.begin(), children.begin() + out.beside + 1);
        std::erase(others, sibling);
        at->second = fit(others);
      }
      if (at->second) out.blocked_by.push_back(sibling);
    }
    if (out.blocked_by.empty())
      out.blocked_by.assign(children.begin(), children.begin() + out.beside);
    return out;
  }

  const TreeProblem& problem_;
  const TreeOptions& options_;
  const TreeShapes shapes_;
  Steps steps_;
  std::map<std::uint32_t, TreeReasons> told_;  // by kind
};

}  // namespace

TreeReasons why_refused(const TreeProblem& problem, const TreeOptions& options) {
  return ReasonFinder(problem, options).blame(0);
}

std::vector<TreeReasons> why_left_out(const TreeProblem& problem, Groups groups,
                                      const TreeOptions& options) {
  ReasonFinder finder(problem, options);
  std::vector<TreeReasons> out;
  for (const std::uint32_t group : groups) out.push_back(finder.left_out(group));
  return out;
}

}  // namespace tessera::solver
