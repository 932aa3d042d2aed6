// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/place_tree.h"

#include <algorithm>
#include <set>

#include "solver/trees/gather.h"
#include "solver/trees/tree_growth.h"
#include "solver/trees/tree_waves.h"
#include "solver/trees/whole_gang.h"

namespace tessera::solver {
namespace {

/// Steps that a try to keep preferred levels may spend without getting further.
constexpr std::int64_t kPatienceOfWish = 20'000;

/// The finest level that some group prefers to its required one; -1: none does.
int finest_wish(const TreeProblem& problem) {
  int finest = -1;
  for (const TreeGroup& group : problem.groups) {
    if (group.preferred.level > group.required.level)
      finest = std::max(finest, group.preferred.level);
  }
  return finest;
}

/// True if the group would rather be in one domain of this level than where it must be.
bool wishes(const TreeGroup& group, int level) {
  return group.preferred.level >= level && level > group.required.level;
}

/// The problem in which preferred levels are required, none finer than `finest`. A group whose pods
/// run apart already gets the finest level that holds them all.
TreeProblem with_wishes(const TreeProblem& problem, int finest) {
  TreeProblem out = problem;
  for (TreeGroup& group : out.groups) {
    const int level = std::min(group.preferred.level, finest);
    if (wishes(group, level)) group.required = {group.preferred.runs, level};
  }
  for (bool loosened = true; std::exchange(loosened, false);) {
    const ChosenDomains running(out);
    for (std::uint32_t g = 0; g < out.groups.size(); ++g) {
      TreeLevel& level = out.groups[g].required;
      if (!running.torn(g) || level == problem.groups[g].required) continue;
      if (--level.level < 0) level = {};
      loosened = true;
    }
  }
  return out;
}

class TreePlacer {
 public:
  TreePlacer(const TreeProblem& problem, const TreeOptions& options)
      : problem_(problem),
        options_(options),
        steps_(options.max_steps),
        finest_(finest_wish(problem)) {}

  TreeAnswer run() {
    if (finest_ < 0 || !attempt(with_wishes(problem_, finest_))) {
      TreeSearch search(problem_, steps_);
      steps_ = search.steps();
      if (!attempt_few_domains(search.shapes())) {
        search.steps() = steps_;
        const TreeVerdict verdict = place_minimum(problem_, search, options_);
        steps_ = search.steps();
        if (verdict != TreeVerdict::kPlaced) return {verdict, {}, steps_.spent()};
        placed_ = search.state().placed();
      }
      if (finest_ >= 0) keep_wishes(search.shapes());
    }
    if (problem_.choice == DomainChoice::kCompact) leave_room_to_grow();
    if (options_.part == TreePart::kElastic) grow();
    return {TreeVerdict::kPlaced, std::move(placed_), steps_.spent()};
  }

 private:
  /// Tries a stricter problem with half of the steps that are left.
  std::optional<LeafHosts> search_stricter(const TreeProblem& stricter) {
    TreeSearch search(stricter, steps_.part(steps_.left() / 2));
    const bool placed = search.place(0, kPatienceOfWish) == TreeVerdict::kPlaced;
    steps_.spend(search.steps().spent());
    return placed ? std::optional(search.state().placed()) : std::nullopt;
  }

  /// What it finds is the answer.
  bool attempt(const TreeProblem& stricter) {
    std::optional<LeafHosts> found = search_stricter(stricter);
    if (!found) return false;
    placed_ = *std::move(found);
    return true;
  }

  /// If the whole gang fits, the minimum moves there. Otherwise each group has taken the domain
  /// that holds the most of it.
  void leave_room_to_grow() {
    constexpr std::int64_t kMostSteps = 100'000;
    const bool runs = std::ranges::any_of(
        problem_.groups, [](const TreeGroup& each) { return !each.running.empty(); });
    // Running pods have fixed the required domains, so only a growth among racks has a choice.
    if (runs && (options_.part != TreePart::kElastic || finest_ < 0)) return;
    const std::optional<TreeProblem> whole = as_whole_gang(problem_);
    if (!whole) return;
    TreeOptions options = options_;
    options.part = TreePart::kMinimum;
    options.max_steps = std::min(kMostSteps, steps_.left() / 2);
    TreeAnswer answer = place_tree(*whole, options);
    steps_.spend(answer.steps);
    if (answer.verdict != TreeVerdict::kPlaced) return;
    placed_ = options_.part == TreePart::kElastic ? std::move(answer.pods)
                                                  : minimum_of(problem_, std::move(answer.pods));
  }

  /// Many different groups would spend all steps on ranking the domains of a large cluster.
  bool attempt_few_domains(const TreeShapes& shapes) {
    constexpr std::size_t kManyDomains = 400'000;
    std::set<std::uint32_t> different;
    std::size_t domains = 0;
    for (std::uint32_t g = 0; g < shapes.size(); ++g) {
      const TreeLevel level = problem_.groups[g].required;
      if (level && different.insert(shapes[g].shape).second)
        domains += problem_.runs_of(level).level(level.level).size();
    }
    if (domains < kManyDomains) return false;
    TreeProblem stricter = problem_;
    stricter.most_candidates = shapes.size();
    return attempt(stricter);
  }

  /// The minimum fits, but not with all preferred levels. Keeps those that fit, the finest first.
  void keep_wishes(const TreeShapes& shapes) {
    TreeProblem kept = problem_;
    for (int level = finest_; level >= 0; --level) {
      std::vector<std::uint32_t> groups;
      for (std::uint32_t g = 0; g < kept.groups.size(); ++g) {
        if (wishes(kept.groups[g], level)) groups.push_back(g);
      }
      std::set<std::uint32_t> refused;
      keep(std::move(groups), level, shapes, refused, kept);
    }
    if (problem_.choice != DomainChoice::kCompact) return;
    placed_ = gather({problem_, std::move(kept), std::move(placed_), options_.closeness,
                      [this](const TreeProblem& confined) { return search_stricter(confined); }},
                     steps_);
  }

  /// Tries the level for all of these groups, else for each half. `refused`: kinds that did not get
  /// it.
  void keep(std::vector<std::uint32_t> groups, int level, const TreeShapes& shapes,
            std::set<std::uint32_t>& refused, TreeProblem& kept) {
    std::erase_if(groups, [&](std::uint32_t g) { return refused.contains(shapes[g].kind); });
    if (groups.empty() || steps_.over()) return;
    for (const std::uint32_t g : groups)
      kept.groups[g].required = {kept.groups[g].preferred.runs, level};
    if (attempt(kept)) return;
    for (const std::uint32_t g : groups) kept.groups[g].required = problem_.groups[g].required;
    if (groups.size() == 1) {
      refused.insert(shapes[groups[0]].kind);
      return;
    }
    const auto middle = groups.begin() + std::ssize(groups) / 2;
    keep({groups.begin(), middle}, level, shapes, refused, kept);
    keep({middle, groups.end()}, level, shapes, refused, kept);
  }

  /// First inside the preferred domains, then level by level up to the required ones.
  void grow() {
    TreeProblem rest = problem_;
    start_pods(placed_, rest);
    for (int level = finest_; level >= -1 && !steps_.over(); --level) {
      start_pods(grow_tree(with_wishes(rest, level), steps_), rest);
    }
    placed_ = std::move(rest.unbooked);
  }

  const TreeProblem& problem_;
  const TreeOptions& options_;
  Steps steps_;
  const int finest_;
  LeafHosts placed_;
};

}  // namespace

TreeAnswer place_tree(const TreeProblem& problem, const TreeOptions& options) {
  return TreePlacer(problem, options).run();
}

}  // namespace tessera::solver
