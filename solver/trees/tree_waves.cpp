// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/tree_waves.h"

#include <algorithm>
#include <atomic>
#include <deque>

namespace tessera::solver {
namespace {

constexpr std::uint32_t kWaveWidth = 8;
/// The patience of a try in the first round, and how much it grows.
constexpr std::int64_t kFirstAllowance = 16'000, kAllowanceGrowth = 8;
/// Short tries share a task up to so many steps, so that the copy of the search is worth it.
constexpr std::int64_t kStepsOfTask = 8'000;
/// Hosts of the domains that are compared in one go.
constexpr std::int64_t kHostsCompared = 16'000;

using Way = TreeSearch::Way;

/// The ways of one branch.
class Waves {
 public:
  Waves(const TreeProblem& problem, TreeSearch& search, const TreeOptions& options,
        std::span<const Way> ways)
      : problem_(problem), search_(search), options_(options), unseen_(ways) {}

  TreeVerdict run() {
    search_.state().share(search_.state().take_memo());
    for (;;) {
      while (!unseen_.empty() && open_.size() < kWaveWidth * ways_of_task_) drop_look_alikes();
      if (search_.steps().over()) return TreeVerdict::kBounded;
      if (open_.empty() && undecided_.empty()) return TreeVerdict::kRefused;
      if (open_.empty()) {  // the next round
        open_.swap(undecided_);
        first_round_ = false;
        allowance_ = topology::saturating_mul(allowance_, kAllowanceGrowth);
        ways_of_task_ = 1;
      }
      if (run_wave()) return TreeVerdict::kPlaced;
    }
  }

 private:
  struct Task {
    std::vector<Way> ways, undecided;
    std::int64_t steps = 0;
    TreeState::Memo memo;
    std::optional<TreeSearch> found;
  };

  void in_parallel(std::size_t parts, const std::function<void(std::uint32_t)>& part) const {
    if (options_.workers != nullptr)
      return options_.workers->run(static_cast<std::uint32_t>(parts), part);
    for (std::uint32_t i = 0; i < parts; ++i) part(i);
  }

  /// Opens the next ways, one of each look.
  void drop_look_alikes() {
    std::size_t count = 0;
    std::int64_t hosts = 0;
    while (count < unseen_.size() && hosts < kHostsCompared)
      hosts += std::ssize(hosts_of(problem_, unseen_[count++].domain));
    search_.steps().spend(hosts / 2);
    std::vector<std::uint64_t> looks(count);
    const std::span<const std::uint32_t> running = search_.state().counts().running();
    in_parallel(count, [&](std::uint32_t i) {
      if (unseen_[i].fresh) looks[i] = look_of(problem_, running, unseen_[i].domain);
    });
    for (std::size_t i = 0; i < count; ++i) {
      const auto [level, domain] = unseen_[i].domain;
      const std::uint32_t parent = problem_.runs_of(level).level(level.level)[domain].parent;
      if (!unseen_[i].fresh || seen_.emplace(parent, looks[i]).second) open_.push_back(unseen_[i]);
    }
    unseen_ = unseen_.subspan(count);
  }

  /// True if the gang is placed.
  bool run_wave() {
    const std::size_t ways = std::min(open_.size(), kWaveWidth * ways_of_task_);
    std::vector<Task> tasks(std::min<std::size_t>(ways, kWaveWidth));
    for (std::size_t i = 0; i < ways; ++i, open_.pop_front())
      tasks[i * tasks.size() / ways].ways.push_back(open_.front());
    Steps steps = search_.steps();
    const Steps share = steps.part(steps.left() / std::ssize(tasks));
    // Tasks start in order, so none that starts after a success can be the first success.
    std::atomic<std::size_t> next = 0;
    in_parallel(tasks.size(), [&](std::uint32_t) {
      const std::size_t own = next++;
      if (own >= tasks.size()) return;
      if (options_.at_start) options_.at_start(own);
      run_task(tasks[own], share);
      if (tasks[own].found) next = tasks.size();
    });
    const std::int64_t before = steps.spent();
    const std::size_t undecided = undecided_.size();
    bool placed = false;
    for (Task& task : tasks) {
      placed = steps.spend(task.steps) && task.found;
      if (placed) search_ = *std::move(task.found);
      if (placed || steps.over()) break;
      undecided_.insert(undecided_.end(), task.undecided.begin(), task.undecided.end());
      search_.state().share(std::move(task.memo));
    }
    search_.steps() = steps;
    const std::int64_t each = (steps.spent() - before) / static_cast<std::int64_t>(ways) + 1;
    ways_of_task_ = static_cast<std::size_t>(kStepsOfTask / each + 1);
    if (undecided_.size() - undecided == ways) allowance_ = topology::saturating_mul(allowance_, 2);
    return placed;
  }

  void run_task(Task& task, Steps share) const {
    constexpr std::int64_t kStepsOfCopy = 100;
    TreeSearch own = search_;
    own.steps() = share;
    own.steps().spend(kStepsOfCopy + std::ssize(problem_.groups));
    for (const Way& way : task.ways) {
      const TreeVerdict verdict =
          own.steps().over() ? TreeVerdict::kBounded : own.follow(way, allowance_, first_round_);
      task.steps = own.steps().spent();
      if (verdict == TreeVerdict::kBounded) task.undecided.push_back(way);
      if (verdict != TreeVerdict::kPlaced) continue;
      task.found = std::move(own);
      return;
    }
    task.memo = own.state().take_memo();
  }

  const TreeProblem& problem_;
  TreeSearch& search_;
  const TreeOptions& options_;
  std::span<const Way> unseen_;
  std::deque<Way> open_, undecided_;                        // of this round; for the next
  std::set<std::pair<std::uint32_t, std::uint64_t>> seen_;  // parent and look
  std::int64_t allowance_ = kFirstAllowance;
  std::size_t ways_of_task_ = 1;
  bool first_round_ = true;
};

}  // namespace

TreeVerdict place_minimum(const TreeProblem& problem, TreeSearch& search,
                          const TreeOptions& options) {
  TreeVerdict verdict = search.place(0, options.patience);
  while (verdict == TreeVerdict::kBounded && !search.steps().over()) {
    const std::vector<Way> ways = search.back_to_branch();
    if (ways.empty()) {
      search.abandon();
      return search.place(0, INT64_MAX);
    }
    verdict = Waves(problem, search, options, ways).run();
    if (verdict == TreeVerdict::kRefused) verdict = search.leave_branch(options.patience);
  }
  return verdict;
}

}  // namespace tessera::solver
