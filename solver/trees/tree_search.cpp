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

constexpr auto kByDomain = [](const RankedDomain& a, const RankedDomain& b) {
  return a.domain < b.domain;
};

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

/// Equal groups take their domains in one order, so a group starts where the equal one before it
/// stands. Other groups of that shape start there too, and try the full domains before it last.
void TreeSearch::begin_domain(Frame& frame) {
  const Choice& choice = frame.choice;
  Candidates& list = lists_[choice.at];
  if (resume_.size() <= choice.at) resume_.resize(choice.at + 1, 0);
  frame.order.offset = frame.resume = resume_[choice.at];
  frame.equal = std::exchange(latest_[shapes()[choice.number].kind], frames_.size() - 1);
  if (frame.equal != kNoFrame) {
    frame.order = frames_[frame.equal].order;
    frame.next = frames_[frame.equal].next - 1;
  } else if (problem_->choice == DomainChoice::kFewestDomains) {
    std::vector<RankedDomain> used;
    for (const RankedDomain& each : list.unsorted()) {
      if (state_.domains().touched().contains(
              {problem_->groups[choice.number].required, each.domain}))
        used.push_back(each);
    }
    steps_.spend(steps_of_pass(std::ssize(list)));
    std::sort(used.begin(), used.end(), kByDomain);
    frame.order.first = std::make_shared<const std::vector<RankedDomain>>(std::move(used));
  }
  frame.end = list.size() + (frame.order.first ? frame.order.first->size() : 0);
}

/// Nothing: that domain stands earlier in the order too.
std::optional<RankedDomain> TreeSearch::candidate_at(const Frame& frame, std::size_t position) {
  std::span<const RankedDomain> first;
  if (frame.order.first) first = *frame.order.first;
  if (position < first.size()) return first[position];
  Candidates& list = lists_[frame.choice.at];
  const RankedDomain found = list.at((frame.order.offset + position - first.size()) % list.size());
  if (std::binary_search(first.begin(), first.end(), found, kByDomain)) return std::nullopt;
  return found;
}

bool TreeSearch::is_fresh(Scope domain) const {
  return problem_->runs.size() == 1 && !state_.domains().touched().contains(domain);
}

/// A look costs a pass over the hosts. So only a try that took longer is noted, and only domains
/// with its load are compared with it.
bool TreeSearch::looks_like_failed(Frame& frame, const RankedDomain& candidate) {
  const TreeLevel level = problem_->groups[frame.choice.number].required;
  const auto domains = problem_->runs_of(level).level(level.level);
  const auto look = [&](const RankedDomain& of) {
    steps_.spend(domains[of.domain].hosts() / 2);
    return look_of(*problem_, state_.counts().running(), {level, of.domain});
  };
  const std::optional<RankedDomain> failed = std::exchange(frame.tried, std::nullopt);
  if (failed && steps_.spent() - frame.tried_at > domains[failed->domain].hosts() &&
      is_fresh({level, failed->domain})) {
    frame.failed[{domains[failed->domain].parent, failed->load}].insert(look(*failed));
  }
  const auto alike = frame.failed.find({domains[candidate.domain].parent, candidate.load});
  return alike != frame.failed.end() && is_fresh({level, candidate.domain}) &&
         alike->second.contains(look(candidate));
}

TreeVerdict TreeSearch::try_domain(Frame& frame, std::size_t position) {
  const std::uint32_t group = frame.choice.number;
  const std::optional<RankedDomain> candidate = candidate_at(frame, position);
  if (!candidate || looks_like_failed(frame, *candidate)) return TreeVerdict::kRefused;
  // Up to the whole, the shares of its pods prove that the sums fit.
  if (candidate->load > TreeBounds::kWhole) {
    TreeBounds bounds(*problem_, shapes(), state_.counts());
    const bool fits =
        bounds.fit_together(group, {problem_->groups[group].required, candidate->domain});
    steps_.spend(bounds.take_steps());
    if (!fits) return TreeVerdict::kRefused;
  }
  frame.tried = candidate;
  frame.tried_at = steps_.spent();
  if (!frame.order.first) resume_[frame.choice.at] = (frame.order.offset + position) % frame.end;
  const TreeVerdict verdict = state_.choose_domain(group, candidate->domain, steps_, patience_);
  return verdict == TreeVerdict::kPlaced && !open(group) ? TreeVerdict::kRefused : verdict;
}

/// The groups inside a domain that is nearly large enough can be arranged in countless ways. The
/// next domain is the shorter way. That of the very first choice is left to the waves.
void TreeSearch::leave_if_stuck(std::size_t floor, Progress& progress) {
  constexpr std::int64_t kStuck = 1'000;
  if (frames_.size() <= floor) return;
  if (frames_.size() > progress.frames) {
    const Choice& last = frames_.back().choice;
    progress = {frames_.size(), frames_.size(),
                last.of == Choice::Of::kHosts ? problem_->pods[last.number].group : last.number,
                steps_.spent()};
  }
  progress.untouched = std::min(progress.untouched, frames_.size() - 1);
  if (steps_.spent() - progress.at <= kStuck) return;
  progress.at = steps_.spent();
  if (floor == 0 && !state_.passed_over()) floor = 1;
  for (std::size_t f = progress.untouched; f-- > floor;) {
    const Frame& frame = frames_[f];
    if (!frame.tried || frame.next >= frame.end ||
        !problem_->holds(frame.choice.number, progress.group))
      continue;
    state_.pass_over({problem_->groups[frame.choice.number].required, frame.tried->domain});
    go_back(f + 1);
    progress = {};
    return;
  }
}

std::vector<TreeSearch::Way> TreeSearch::back_to_branch() {
  const auto branch = std::find_if(frames_.begin(), frames_.end(), [](const Frame& frame) {
    return frame.choice.of == Choice::Of::kDomain && frame.next < frame.end;
  });
  if (branch == frames_.end()) return {};
  go_back(static_cast<std::size_t>(branch - frames_.begin()) + 1);
  std::vector<Way> ways;
  for (std::size_t position = branch->next - 1; position < branch->end; ++position) {
    const std::optional<RankedDomain> candidate = candidate_at(*branch, position);
    if (!candidate) continue;
    const Scope domain{problem_->groups[branch->choice.number].required, candidate->domain};
    ways.push_back({position, domain, is_fresh(domain)});
  }
  steps_.spend(std::ssize(ways));
  return ways;
}

TreeVerdict TreeSearch::follow(const Way& way, std::int64_t patience, bool hasty) {
  state_.set_hasty(hasty);
  state_.forget_passed_over();
  const std::size_t floor = frames_.size();
  frames_.back().next = way.position;
  frames_.back().tried.reset();  // the way before may be undecided
  patience_ = patience;
  TreeVerdict verdict = try_next(frames_.back());
  if (verdict != TreeVerdict::kBounded)
    verdict = run(floor, patience, verdict == TreeVerdict::kRefused);
  if (verdict != TreeVerdict::kPlaced) go_back(floor);
  return verdict == TreeVerdict::kRefused && state_.passed_over() ? TreeVerdict::kBounded : verdict;
}

TreeVerdict TreeSearch::leave_branch(std::int64_t patience) {
  go_back(frames_.size() - 1);
  return run(0, patience, true);
}

}  // namespace tessera::solver
