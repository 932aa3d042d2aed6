// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/tree_search.h"

#include <algorithm>

#include "solver/trees/sibling_bounds.h"

namespace tessera::solver {
namespace {

constexpr std::int64_t kStepsOfChoice = 4, kStepsOfTry = 4;
/// A search that got further for so many steps has too much to lose: it goes on to its end.
constexpr std::int64_t kLongWay = 25'000;
/// Of a search that has passed over a domain, and so cannot end with a proof.
constexpr std::int64_t kPatienceOfHaste = 10'000;

TreeVerdict verdict_of(bool fits) { return fits ? TreeVerdict::kPlaced : TreeVerdict::kRefused; }

}  // namespace

TreeSearch::TreeSearch(const TreeProblem& problem, Steps steps)
    : problem_(&problem),
      shapes_(std::make_shared<const TreeShapes>(shapes_of(problem))),
      steps_(steps),
      state_(problem),
      lists_(problem, *shapes_),
      agenda_(problem.groups.size()),
      latest_(problem.groups.size(), kNoFrame) {
  steps_.spend(kStepsOfChoice * std::ssize(problem.groups));
}

TreeVerdict TreeSearch::place(std::uint32_t group, std::int64_t patience) {
  if (met(group)) return TreeVerdict::kPlaced;
  start_ = {state_.mark(), agenda_.mark()};
  // No list of candidates checks a group that needs no domain.
  const bool fits = state_.domains().lacks_domain(group) ||
                    TreeBounds(*problem_, shapes(), state_.counts())
                            .copies(group, state_.domains().scope(group)) > 0;
  for (bool hasty = true;; hasty = false) {
    state_.set_hasty(hasty);
    const TreeVerdict verdict = run(0, patience, !fits || !need(group));
    const bool holds = verdict == TreeVerdict::kPlaced || !state_.passed_over();
    state_.set_hasty(false);
    if (holds) return verdict;
    abandon();
  }
}

void TreeSearch::abandon() {
  while (!frames_.empty()) pop_frame();
  state_.undo(start_.first);
  agenda_.undo(start_.second);
}

/// Leaves the first `floor` frames alone. `failed`: what the last frame tried leads nowhere.
TreeVerdict TreeSearch::run(std::size_t floor, std::int64_t patience, bool failed) {
  const std::int64_t start = steps_.spent();
  std::int64_t further_at = start;
  std::size_t furthest = 0;
  Progress progress;
  patience_ = patience;
  while (!steps_.over()) {
    if (!failed && agenda_.empty()) {
      while (!frames_.empty()) pop_frame();
      return TreeVerdict::kPlaced;
    }
    if (!failed) push_frame();
    if (frames_.size() > furthest) {
      furthest = frames_.size();
      further_at = steps_.spent();
      patience_ = further_at - start > kLongWay
                      ? INT64_MAX
                      : topology::saturating_add(patience, further_at - start);
    }
    if (state_.hasty()) leave_if_stuck(floor, progress);
    while (frames_.size() > floor && frames_.back().next >= frames_.back().end)
      go_back(frames_.size() - 1);
    if (frames_.size() == floor) {
      if (floor == 0) abandon();
      return steps_.over() ? TreeVerdict::kBounded : TreeVerdict::kRefused;
    }
    const TreeVerdict verdict = try_next(frames_.back());
    failed = verdict == TreeVerdict::kRefused;
    if (state_.passed_over()) patience_ = kPatienceOfHaste + further_at - start;
    if (verdict == TreeVerdict::kBounded || (failed && steps_.spent() - further_at > patience_))
      break;
  }
  return TreeVerdict::kBounded;
}

void TreeSearch::push_frame() {
  steps_.spend(kStepsOfChoice);
  const Choice choice = agenda_.pop();
  frames_.push_back({choice, state_.mark(), agenda_.mark(), 0, 1});
  if (choice.of == Choice::Of::kDomain) begin_domain(frames_.back());
  if (choice.of == Choice::Of::kChild) frames_.back().end = 2;
  if (choice.of == Choice::Of::kPods) begin_pods(frames_.back());
}

void TreeSearch::pop_frame() {
  const Frame& frame = frames_.back();
  if (frame.choice.of == Choice::Of::kDomain)
    latest_[shapes()[frame.choice.number].kind] = frame.equal;
  frames_.pop_back();
}

/// Keeps so many frames, and undoes what the last of them tried.
void TreeSearch::go_back(std::size_t frames) {
  for (; frames_.size() > frames; pop_frame()) {
    const Frame& frame = frames_.back();
    if (frame.choice.of == Choice::Of::kDomain) resume_[frame.choice.at] = frame.resume;
  }
  if (frames_.empty()) return;
  state_.undo(frames_.back().state);
  agenda_.undo(frames_.back().agenda);
}

TreeVerdict TreeSearch::try_next(Frame& frame) {
  go_back(frames_.size());
  steps_.spend(kStepsOfTry);
  const std::size_t alternative = frame.next++;
  const Choice& choice = frame.choice;
  switch (choice.of) {
    case Choice::Of::kDomain:
      return try_domain(frame, alternative);
    case Choice::Of::kChild:
      return verdict_of(try_child(choice, alternative == 0));
    case Choice::Of::kPods:
      return try_pods(frame, alternative);
    case Choice::Of::kHosts:
      break;
  }
  return state_.place(choice.number, problem_->pods[choice.number].must, steps_, patience_);
}

/// The group is to be met. Finer levels choose first, then fewer candidates, then the larger group.
bool TreeSearch::need(std::uint32_t group) {
  if (shapes()[group].never || state_.domains().torn(group) || !steps_.spend(1)) return false;
  if (!state_.domains().lacks_domain(group)) return open(group);
  const std::uint32_t list = lists_.list_of(group, state_, steps_);
  if (lists_[list].size() == 0) return false;
  agenda_.push({shapes()[group].depth - 1,
                Choice::Of::kDomain,
                group,
                {-problem_->groups[group].required.level, std::ssize(lists_[list]),
                 -lists_[list].at(0).load},
                list});
  return true;
}

/// The group has its domain or needs none: its parts are next.
bool TreeSearch::open(std::uint32_t group) {
  const GroupShape& shape = shapes()[group];
  agenda_.open(group);
  for (std::uint32_t leaf = shape.first_leaf; leaf < shape.own_end; ++leaf) {
    const TreePods& pods = problem_->pods[leaf];
    if (pods.must == 0) continue;
    const std::int64_t room = state_.counts().fits(pods.pod_class, state_.domains().scope(group));
    if (room < pods.must) return false;
    agenda_.push({shape.depth, Choice::Of::kHosts, leaf, {room}});
  }
  const std::int64_t inner_first = -std::int64_t{group};
  if (problem_->groups[group].min_pods > 0) {
    agenda_.push({shape.depth, Choice::Of::kPods, group, {inner_first}, group, shape.first_leaf});
  }
  if (shape.lacking == 0) return true;
  if (!siblings_can_fit(*problem_, shapes(), group, state_, lists_, steps_)) return false;
  if (shape.needs_all() || problem_->groups[group].in_order) {
    return std::all_of(shape.open.begin(), shape.open.begin() + shape.lacking,
                       [&](std::uint32_t child) { return need(child); });
  }
  agenda_.push({shape.depth, Choice::Of::kChild, group, {inner_first}, 0, 0, shape.lacking});
  return true;
}

bool TreeSearch::try_child(const Choice& choice, bool take) {
  const std::vector<std::uint32_t>& children = shapes()[choice.number].open;
  const std::uint32_t child = children[choice.at];
  Choice rest = choice;
  ++rest.at;
  if (take) {
    if (--rest.lacking > 0) agenda_.push(rest);
    const bool fits = TreeBounds(*problem_, shapes(), state_.counts())
                          .copies(child, state_.domains().scope(child)) > 0;
    return fits && !agenda_.left_out(shapes()[child].kind) && need(child);
  }
  agenda_.leave_out(shapes()[child].kind);
  agenda_.push(rest);
  steps_.spend(steps_of_pass(std::ssize(children) - rest.at));
  return std::count_if(children.begin() + rest.at, children.end(), [&](std::uint32_t other) {
           return !agenda_.left_out(shapes()[other].kind);
         }) >= rest.lacking;
}

bool TreeSearch::has_its_turn(std::uint32_t group) const {
  const std::uint32_t before = shapes()[group].previous;
  return !problem_->groups[problem_->groups[group].parent].in_order || before == 0 ||
         state_.placed_below(before) == shapes()[before].pods;
}

/// Moves on to the next source of pods: a group that can be opened, or a leaf of an open group.
/// Afterwards `lacking` is the most that a leaf may give, or below 0 if no pod lacks.
void TreeSearch::begin_pods(Frame& frame) {
  Choice& choice = frame.choice;
  const std::int64_t lacking =
      problem_->groups[choice.number].min_pods - state_.placed_below(choice.number);
  choice.lacking = -1;
  if (lacking <= 0) return;
  const auto offer = [&](std::uint32_t leaf) {
    const TreePods& pods = problem_->pods[leaf];
    const std::int64_t room =
        state_.counts().fits(pods.pod_class, state_.domains().scope(pods.group));
    return std::min(pods.must + pods.more, room) - pods_in(state_.placed()[leaf]);
  };
  const std::uint32_t end = shapes()[choice.number].leaf_end;
  std::int64_t later = 0;
  for (std::uint32_t leaf = choice.leaf + 1; leaf < end && later < lacking && steps_.spend(1);
       ++leaf)
    later += offer(leaf);
  frame.end = 0;
  if (choice.leaf == end) return;
  choice.lacking = std::min(lacking, offer(choice.leaf));
  const std::int64_t least = std::max<std::int64_t>(lacking - later, 0);
  if (choice.lacking < least) return;
  while (agenda_.opened(choice.at) && choice.leaf >= shapes()[choice.at].own_end) ++choice.at;
  frame.end = agenda_.opened(choice.at) ? static_cast<std::size_t>(choice.lacking - least + 1) : 2;
}

/// A leaf gives its most first; a group is opened first, and else left out.
TreeVerdict TreeSearch::try_pods(const Frame& frame, std::size_t alternative) {
  Choice rest = frame.choice;
  if (rest.lacking < 0) return TreeVerdict::kPlaced;
  const std::uint32_t source = rest.at;
  if (agenda_.opened(source)) {
    ++rest.leaf;
    agenda_.push(rest);
    return state_.place(frame.choice.leaf, rest.lacking - static_cast<std::int64_t>(alternative),
                        steps_, patience_);
  }
  if (alternative == 0) {
    agenda_.push(rest);
    return verdict_of(has_its_turn(source) && !agenda_.left_out(shapes()[source].kind) &&
                      need(source));
  }
  if (has_its_turn(source)) agenda_.leave_out(shapes()[source].kind);
  rest.at = problem_->groups[source].end;
  rest.leaf = shapes()[source].leaf_end;
  agenda_.push(rest);
  return TreeVerdict::kPlaced;
}

}  // namespace tessera::solver
