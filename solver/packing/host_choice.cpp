// SPDX-License-Identifier: Apache-2.0
#include "solver/packing/host_choice.h"

#include <algorithm>
#include <tuple>

namespace tessera::solver {
namespace {

class HostChoice {
 public:
  HostChoice(const HostGround& ground, std::uint32_t leaf, std::int64_t most, Steps& steps)
      : on_(ground),
        leaf_(ground.problem.pods[leaf]),
        scope_(ground.domains.scope(leaf_.group)),
        runs_(ground.problem.runs_of(scope_.level)),
        left_(most),
        steps_(steps) {}

  std::vector<HostPods> run() {
    if (!on_.counts.running().empty()) {
      if (on_.problem.choice == DomainChoice::kCompact) first_level_ = preferred_level();
      fill_near();
    }
    fill(scope_);
    if (left_ > 0 && !runs_.unlabelled().empty()) fill_hosts(hosts_of(on_.problem, scope_));
    return std::move(out_);
  }

 private:
  /// Returns the finest level above the hosts that the group or one around it prefers.
  int preferred_level() const {
    int finest = 0;
    for (std::uint32_t g = leaf_.group;; g = on_.problem.groups[g].parent) {
      const TreeLevel level = on_.problem.groups[g].preferred;
      if (level.runs == scope_.level.runs && level.level < runs_.levels_above_host())
        finest = std::max(finest, level.level);
      if (g == 0) return finest;
    }
  }

  void fill_near() {
    const std::vector<std::uint32_t>& own = on_.problem.groups[leaf_.group].running;
    for (int l = runs_.levels_above_host() - 1; l > scope_.level.level; --l) {
      const TreeLevel level{scope_.level.runs, l};
      const topology::DomainRange inside = domains_of(on_.problem, scope_, l);
      const auto fill_inside = [&](const std::vector<std::uint32_t>& used) {
        fill_fewest(level, {std::lower_bound(used.begin(), used.end(), inside.begin),
                            std::lower_bound(used.begin(), used.end(), inside.end)});
      };
      fill_inside(domains_holding(on_.problem, level, own));
      fill_inside(on_.counts.running_in(level));
    }
  }

  /// Never too few.
  std::int64_t room_in(Scope domain) {
    const std::int64_t at_start = on_.counts.fits(leaf_.pod_class, domain);
    if (at_start == 0) return 0;
    const auto known = on_.filled.find({leaf_.pod_class, domain});
    return at_start - (known == on_.filled.end() ? 0 : known->second.pods);
  }

  void fill(Scope scope) {
    if (left_ == 0) return;
    const TreeLevel below{scope.level.runs, std::max(scope.level.level + 1, first_level_)};
    const bool skips_levels = below.level > scope.level.level + 1;
    const std::int64_t before = left_;
    Filled& filled = on_.filled[{leaf_.pod_class, scope}];
    if (below.level >= runs_.levels_above_host()) {
      fill_hosts(hosts_of(on_.problem, scope));
    } else {
      if (!skips_levels && filled.last && room_in({below, *filled.last}) >= left_)
        fill({below, *filled.last});
      std::vector<std::uint32_t> inside;
      const topology::DomainRange range = domains_of(on_.problem, scope, below.level);
      for (std::uint32_t d = range.begin; left_ > 0 && d < range.end; ++d) inside.push_back(d);
      if (const auto last = fill_fewest(below, inside); last && !skips_levels) filled.last = last;
    }
    filled.pods = left_ > 0 ? on_.counts.fits(leaf_.pod_class, scope) : filled.pods + before;
  }

  /// Returns the domain that was filled last.
  std::optional<std::uint32_t> fill_fewest(TreeLevel level,
                                           std::span<const std::uint32_t> domains) {
    using Room = std::pair<std::int64_t, std::uint32_t>;  // pods, domain
    if (left_ == 0) return std::nullopt;
    std::vector<Room> rooms;
    for (const std::uint32_t domain : domains) {
      if (const std::int64_t pods = room_in({level, domain}); pods > 0)
        rooms.emplace_back(pods, domain);
    }
    steps_.spend(std::ssize(domains) / 8 + std::ssize(rooms) / 2);
    std::sort(rooms.begin(), rooms.end());
    std::optional<std::uint32_t> last;
    while (left_ > 0 && !rooms.empty()) {
      const Room wanted{std::min(left_, rooms.back().first), 0};
      const auto next = std::lower_bound(rooms.begin(), rooms.end(), wanted);
      last = next->second;
      rooms.erase(next);
      fill({level, *last});
    }
    return last;
  }

  void fill_hosts(std::span<const std::uint32_t> hosts) {
    const PodClass& pods = on_.problem.classes[leaf_.pod_class];
    std::vector<std::pair<std::int64_t, std::uint32_t>> rooms;  // pods, position
    rooms.reserve(hosts.size());
    for (std::uint32_t at = 0; at < hosts.size(); ++at) {
      if (pods.bars(hosts[at]) || !on_.domains.admits(leaf_.group, hosts[at])) continue;
      if (const std::int64_t fits = on_.room.fits(hosts[at], pods.need); fits > 0)
        rooms.emplace_back(fits, at);
    }
    steps_.spend(std::ssize(hosts) / 4 + 2);
    std::sort(rooms.begin(), rooms.end());
    for (const auto& [fits, at] : rooms) {
      if (left_ == 0) return;
      out_.push_back({hosts[at], std::min(left_, fits)});
      on_.room.take(hosts[at], pods.need, out_.back().pods);
      left_ -= out_.back().pods;
    }
  }

  const HostGround& on_;
  const TreePods& leaf_;
  const Scope scope_;
  const topology::DomainRuns& runs_;
  int first_level_ = 0;  // Pods go straight to the fewest domains of this level.
  std::int64_t left_;
  Steps& steps_;
  std::vector<HostPods> out_;
};

}  // namespace

std::vector<HostPods> choose_hosts(const HostGround& ground, std::uint32_t leaf, std::int64_t most,
                                   Steps& steps) {
  if (!ground.domains.plain())
    ground.filled.clear();  // what was full for one group may serve another
  return HostChoice(ground, leaf, most, steps).run();
}

}  // namespace tessera::solver
