// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/candidates.h"

#include <algorithm>
#include <optional>

#include "solver/trees/group_room.h"

namespace tessera::solver {
namespace {

constexpr auto kTriedLater = [](const RankedDomain& a, const RankedDomain& b) {
  return std::tie(a.distance, a.price, a.rank, a.domain) >
         std::tie(b.distance, b.price, b.rank, b.domain);
};

std::int64_t rank_of(DomainChoice choice, std::int64_t load) {
  switch (choice) {
    case DomainChoice::kTightest:
    case DomainChoice::kWholePrice:
    case DomainChoice::kCompact:
      // Above the whole the parts fit one by one and hardly together: those come last.
      return load <= TreeBounds::kWhole ? -load : load;
    case DomainChoice::kLoosest:
    case DomainChoice::kFewestDomains:  // the search puts the domains of the gang before the others
      return load;
    case DomainChoice::kLowestId:
      break;
  }
  return 0;
}

/// How many domains pass a test, from this one upwards, until one does not.
template <class Test>
std::uint16_t count_upwards(const TreeProblem& problem, Scope at, Test test) {
  std::uint16_t count = 0;
  for (; at.level && test(at); --at.level.level, ++count) {
    at.domain = problem.runs_of(at.level).level(at.level.level)[at.domain].parent;
  }
  return count;
}

/// A test of all hosts of a domain. Domains are asked for in path order, so the last answer of each
/// level is all that is worth keeping.
class DomainTest {
 public:
  DomainTest(const TreeProblem& problem, Steps& steps) : problem_(problem), steps_(steps) {}

  bool any(Scope domain, const HostTest& test) {
    auto& [last, answer] = last_.try_emplace(domain.level.level, UINT32_MAX, false).first->second;
    if (std::exchange(last, domain.domain) == domain.domain) return answer;
    const auto hosts = hosts_of(problem_, domain);
    const auto found = std::find_if(hosts.begin(), hosts.end(), std::cref(test));
    steps_.spend(steps_of_pass(found - hosts.begin()));
    return answer = found != hosts.end();
  }

 private:
  const TreeProblem& problem_;
  Steps& steps_;
  std::map<int, std::pair<std::uint32_t, bool>> last_;
};

}  // namespace

Candidates::Candidates(std::vector<RankedDomain> list) : list_(std::move(list)) {
  std::make_heap(list_.begin(), list_.end(), kTriedLater);
}

RankedDomain Candidates::at(std::size_t i) {
  for (; taken_ <= i; ++taken_) {
    std::pop_heap(list_.begin(), list_.end() - static_cast<std::ptrdiff_t>(taken_), kTriedLater);
  }
  return list_[list_.size() - 1 - i];
}

bool is_foreign(const TreeProblem& problem, std::uint32_t group, Scope owned) {
  const auto hosts = hosts_of(problem, owned);
  return std::any_of(hosts.begin(), hosts.end(),
                     std::cref(problem.foreign[problem.groups[group].exclusive.foreign]));
}

std::uint32_t CandidateLists::list_of(std::uint32_t group, TreeState& state, Steps& steps) {
  const TreeGroup& each = problem_->groups[group];
  const Scope scope = state.domains().scope(group, each.required.runs);
  const auto [at, fresh] = numbers_.try_emplace({(*shapes_)[group].shape, scope},
                                                static_cast<std::uint32_t>(lists_.size()));
  if (!fresh) return at->second;
  TreeBounds bounds(*problem_, *shapes_, state.counts());
  DomainTest foreign(*problem_, steps), used(*problem_, steps);
  const auto is_whole = [&](Scope domain) { return !used.any(domain, problem_->in_use); };
  const auto is_new = [&](Scope domain) {
    const std::vector<std::uint32_t>& running = state.counts().running_in(domain.level);
    return !std::binary_search(running.begin(), running.end(), domain.domain);
  };
  std::optional<GroupRoom> whole;
  if (problem_->choice == DomainChoice::kCompact && (*shapes_)[group].has_optional_pods()) {
    whole.emplace(*problem_, *shapes_, group, state.counts(), [&](std::uint32_t leaf) {
      return problem_->pods[leaf].must + problem_->pods[leaf].more;
    });
  }
  std::vector<RankedDomain> list;
  const topology::DomainRange range = domains_of(*problem_, scope, each.required.level);
  for (Scope domain{each.required, range.begin}; domain.domain < range.end && !steps.over();
       ++domain.domain) {
    constexpr std::uint32_t kPaidTogether = 64;  // domains
    if (domain.domain % kPaidTogether == 0) steps.spend(bounds.take_steps());
    const std::int64_t load = bounds.load(group, domain);
    if (load == TreeBounds::kNoFit) continue;
    if (each.exclusive.level && foreign.any(state.domains().owned(group, domain.domain),
                                            problem_->foreign[each.exclusive.foreign])) {
      continue;
    }
    RankedDomain found{domain.domain, 0, 0, rank_of(problem_->choice, load), load};
    if (!state.counts().running().empty())
      found.distance = count_upwards(*problem_, domain, is_new);
    if (problem_->choice == DomainChoice::kWholePrice)
      found.price = count_upwards(*problem_, domain, is_whole);
    if (whole) {
      const GroupRoom::Share share = whole->of_all(domain);
      found.price = (*shapes_)[group].pods - share.pods;
      found.rank = -share.load;
    }
    list.push_back(found);
    if (list.size() == problem_->most_candidates) break;
  }
  steps.spend(bounds.take_steps() + (whole ? whole->take_steps() : 0) + std::ssize(list) / 4 + 4);
  lists_.emplace_back(std::move(list));
  return at->second;
}

}  // namespace tessera::solver
