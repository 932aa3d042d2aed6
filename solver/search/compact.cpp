// SPDX-License-Identifier: Apache-2.0
#include "solver/search/compact.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "solver/search/descent.h"
#include "solver/search/level_scan.h"

namespace tessera::solver {
namespace {

using topology::DomainId;
using topology::DomainRange;

constexpr Ordering kLargestFirst{order_of(Algorithm::kBestFit), false};

/// The fewest racks of one domain, or of the whole cluster, that hold a pod set.
struct RackCover {
  std::optional<DomainId> within;
  std::vector<Candidate> racks = {};  // It is empty if they do not hold it.
  std::int64_t steps = 0;

  bool beats(const RackCover& other) const {
    return !racks.empty() && (other.racks.empty() || racks.size() < other.racks.size());
  }
};

DomainRange racks_in(const SearchProblem& problem, std::optional<DomainId> within) {
  const int level = problem.request->level;
  return within ? domains_below(*problem.tree, *within, level) : problem.tree->level(level);
}

/// Takes the largest racks until one more suffices, and then the tightest of those that do. Any
/// thread may call it.
RackCover cover_of(const SearchProblem& problem, std::optional<DomainId> within) {
  constexpr std::int64_t kNoLeader = INT64_MAX / 2;
  const auto is_smaller = [](const Candidate& a, const Candidate& b) {
    return std::tie(a.counts.slices, b.counts.pods, b.domain) <
           std::tie(b.counts.slices, a.counts.pods, a.domain);
  };
  const auto cost_of_leader = [&](const Counts& rack) {
    return rack.leaders < problem.leaders ? kNoLeader : rack.slices - rack.slices_with_leader;
  };
  std::vector<Candidate> rest;
  append_candidates(*problem.table, racks_in(problem, within), rest);
  RackCover cover{within, {}, 1 + std::ssize(rest) / 2};
  std::ranges::make_heap(rest, is_smaller);
  std::int64_t left = problem.slices(), least_cost = kNoLeader;
  for (; !rest.empty(); rest.pop_back()) {
    const Candidate* last = nullptr;
    for (std::size_t i = 0; rest[0].counts.slices >= left && i < rest.size(); ++i) {
      const Counts& each = rest[i].counts;
      if (each.slices - std::min(least_cost, cost_of_leader(each)) < left) continue;
      if (last == nullptr || std::tie(each.slices, each.pods, rest[i].domain) <
                                 std::tie(last->counts.slices, last->counts.pods, last->domain))
        last = &rest[i];
    }
    if (last != nullptr) {
      cover.racks.push_back(*last);
      return cover;
    }
    std::ranges::pop_heap(rest, is_smaller);
    cover.racks.push_back(rest.back());
    ++cover.steps;
    left -= rest.back().counts.slices;
    least_cost = std::min(least_cost, cost_of_leader(rest.back().counts));
  }
  cover.racks.clear();
  return cover;
}

class CompactSearch {
 public:
  explicit CompactSearch(const SearchProblem& problem)
      : problem_(problem),
        keeps_score_(problem.ordering.affinity && problem.closeness == Closeness::kLowestLevel) {}

  Start run(Start found) {
    const bool is_in_one = found.shares.size() == 1;
    search_level(is_in_one ? std::optional(found.shares[0].domain) : std::nullopt);
    if (is_in_one && problem_.closeness == Closeness::kFewestDomains) {
      for (int level = found.level - 1; level >= -1 && !is_unbeatable(); --level)
        search_level(level < 0 ? std::nullopt : single_domain(problem_, level));
    }
    if (best_.racks.empty() || problem_.steps->over()) return found;
    if (best_.within) {
      found.level = problem_.tree->level_of(*best_.within);
      found.shares[0].domain = *best_.within;
    }
    return keeps_score_ ? found : down_to_racks(std::move(found));
  }

 private:
  /// The plain descent also takes few domains of the levels in between, so it wins a tie.
  Start down_to_racks(Start from) {
    Start racks{problem_.request->level};
    racks.shares = pool_down(problem_, std::move(from), racks.level);
    std::erase_if(racks.shares, [](const Share& each) { return each.pods + each.leaders == 0; });
    if (!racks.shares.empty() && racks.shares.size() <= best_.racks.size()) return racks;
    racks.shares.clear();
    consume(best_.racks, problem_.load(), kLargestFirst, racks.shares);
    return racks;
  }

  /// Returns true if no set of racks is smaller than the best one, even of the largest racks.
  bool is_unbeatable() {
    const std::int64_t fewer = std::ssize(best_.racks) - 1;
    if (fewer <= 1) return fewer >= 0;
    if (!largest_rack_) {
      problem_.steps->spend(steps_of_pass(problem_.tree->existing(problem_.request->level)));
      largest_rack_ = most_slices(problem_, problem_.request->level);
    }
    return *largest_rack_ <= (problem_.slices() - 1) / fewer;
  }

  /// Goes through the level of `tightest` in the order of tightness, in ever larger batches.
  void search_level(std::optional<DomainId> tightest) {
    constexpr std::size_t kFirstBatch = 2, kGrowth = 8;
    take(cover_of(problem_, tightest));
    if (!tightest || is_unbeatable()) return;
    std::vector<Candidate> all = rivals_of(*tightest);
    const auto is_tighter = [](const Candidate& a, const Candidate& b) {
      return std::tie(a.counts.slices_with_leader, a.counts.pods_with_leader, a.domain) <
             std::tie(b.counts.slices_with_leader, b.counts.pods_with_leader, b.domain);
    };
    std::span<Candidate> rest = all;
    for (std::size_t size = kFirstBatch;
         !rest.empty() && !is_unbeatable() && !problem_.steps->over(); size *= kGrowth) {
      const std::span<Candidate> batch = rest.first(std::min(size, rest.size()));
      std::ranges::partial_sort(rest, batch.end(), is_tighter);
      for (RackCover& each : covers_of(batch)) take(std::move(each));
      rest = rest.subspan(batch.size());
    }
  }

  /// Returns the other domains of its level that hold the pod set.
  std::vector<Candidate> rivals_of(DomainId tightest) const {
    const int level = problem_.tree->level_of(tightest);
    const std::int64_t score = problem_.table->at(tightest).score;
    std::vector<Candidate> all;
    append_candidates(*problem_.table, problem_.tree->level(level), all);
    problem_.steps->spend(steps_of_pass(std::ssize(all)));
    std::erase_if(all, [&](const Candidate& each) {
      return each.domain == tightest || each.counts.slices_with_leader < problem_.slices() ||
             each.counts.leaders < problem_.leaders || (keeps_score_ && each.counts.score != score);
    });
    return all;
  }

  std::vector<RackCover> covers_of(std::span<const Candidate> domains) const {
    constexpr std::uint32_t kLeavesOfRack = 16;  // Counting so many leaves costs as much as a rack.
    constexpr std::size_t kMostTasks = 16;
    std::uint32_t racks = 0;
    for (const Candidate& each : domains) racks += racks_in(problem_, each.domain).size();
    const bool is_parallel =
        problem_.workers != nullptr && problem_.workers->worth_it(kLeavesOfRack * racks);
    const std::size_t tasks = is_parallel ? std::min(kMostTasks, domains.size()) : 1;
    std::vector<RackCover> covers(domains.size());
    const auto run = [&](std::uint32_t task) {
      for (std::size_t i = task * domains.size() / tasks; i < (task + 1) * domains.size() / tasks;
           ++i)
        covers[i] = cover_of(problem_, domains[i].domain);
    };
    is_parallel ? problem_.workers->run(static_cast<std::uint32_t>(tasks), run) : run(0);
    return covers;
  }

  void take(RackCover cover) {
    problem_.steps->spend(cover.steps);
    if (cover.beats(best_)) best_ = std::move(cover);
  }

  const SearchProblem& problem_;
  const bool keeps_score_;
  std::optional<std::int64_t> largest_rack_;  // in slices
  RackCover best_;
};

}  // namespace

Start compact(const SearchProblem& problem, Start found) {
  const bool has_one_rack = found.level == problem.request->level && found.shares.size() == 1;
  if (has_one_rack || found.shares.empty() || problem.slices() == 0) return found;
  return CompactSearch(problem).run(std::move(found));
}

}  // namespace tessera::solver
