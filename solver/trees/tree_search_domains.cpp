// SPDX-License-Identifier: Apache-2.0
// The part of TreeSearch that chooses a domain for a group: in which order, which ones need no try,
// and how the tries are handed to waves.
#include <algorithm>

#include "solver/trees/tree_search.h"

namespace tessera::solver {
namespace {

constexpr auto kByDomain = [](const RankedDomain& a, const RankedDomain& b) {
  return a.domain < b.domain;
};

}  // namespace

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
