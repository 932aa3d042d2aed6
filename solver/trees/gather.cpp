// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/gather.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>

#include "solver/packing/tree_state.h"
#include "solver/trees/group_room.h"

namespace tessera::solver {
namespace {

struct RackRoom {
  std::int64_t pods = 0;
  std::uint32_t rack = 0;
};

/// A domain for the group, and the number of its racks to try next. The least is tried first.
struct Proposal {
  std::size_t racks = 0;
  int height = 0;  // above the racks
  std::int64_t room = 0;
  std::uint32_t domain = 0;
  std::vector<RackRoom> rooms = {};  // Those with running pods come first, and then the largest.

  auto order() const { return std::tie(racks, height, room, domain); }
};

/// Confines the pods at and below the group to these domains of its preferred level.
void confine_group(const GroupShape& shape, TreeLevel level, std::span<const std::uint32_t> racks,
                   TreeProblem& problem) {
  std::vector<std::uint32_t> hosts;
  for (const std::uint32_t rack : racks) hosts.append_range(hosts_of(problem, {level, rack}));
  sort_unique(hosts);
  std::map<std::uint32_t, std::uint32_t> confined;  // by the class that they had
  for (std::uint32_t leaf = shape.first_leaf; leaf < shape.leaf_end; ++leaf) {
    std::uint32_t& pod_class = problem.pods[leaf].pod_class;
    const auto [at, is_new] =
        confined.try_emplace(pod_class, static_cast<std::uint32_t>(problem.classes.size()));
    if (is_new) {
      PodClass pods = problem.classes[pod_class];
      std::vector<std::uint32_t> own = hosts;
      std::erase_if(own, [&](std::uint32_t host) { return pods.bars(host); });
      pods.only = std::make_shared<const std::vector<std::uint32_t>>(std::move(own));
      pods.counted = {};
      problem.classes.push_back(std::move(pods));
    }
    pod_class = at->second;
  }
}

/// Returns the domains of its preferred level in which pods at or below the group run already.
std::vector<std::uint32_t> racks_in_use(const TreeProblem& problem, std::uint32_t group) {
  const TreeLevel level = problem.groups[group].preferred;
  std::vector<std::uint32_t> racks;
  for (std::uint32_t g = group; g < problem.groups[group].end; ++g) {
    for (const std::uint32_t host : problem.groups[g].running)
      racks.push_back(problem.runs_of(level).domain_of(level.level, host));
  }
  sort_unique(racks);
  return racks;
}

/// Estimates which racks could hold one group. It counts in pods of the group's main class.
class RackEstimate {
 public:
  RackEstimate(const Gathering& now, const TreeShapes& shapes, std::uint32_t group, Steps& steps)
      : problem_(now.kept),
        level_(problem_.groups[group].preferred),
        counts_(problem_),
        room_(problem_, shapes, group, counts_,
              [&](std::uint32_t leaf) { return pods_in(now.placed[leaf]); }),
        main_(room_.main_class()),
        in_use_(racks_in_use(problem_, group)),
        steps_(steps) {
    double own = 0;
    for (std::uint32_t leaf = 0; leaf < now.placed.size(); ++leaf) {
      const bool is_own = problem_.holds(group, problem_.pods[leaf].group);
      for (const HostPods& on : now.placed[leaf]) {
        const std::uint32_t rack = problem_.runs_of(level_).domain_of(level_.level, on.host);
        if (rack == topology::DomainRuns::kNone) continue;
        (is_own ? own : taken_[rack]) += static_cast<double>(on.pods) * weight(leaf, rack);
      }
      steps_.spend(std::ssize(now.placed[leaf]));
    }
    need_ = std::llround(own);
  }

  /// Returns nothing if the domain does not hold the group.
  std::optional<Proposal> propose(Scope domain) {
    if (counts_.fits(main_, domain) < need_) return std::nullopt;
    Proposal out{0, level_.level - domain.level.level, counts_.fits(main_, domain), domain.domain};
    const topology::DomainRange racks = domains_of(problem_, domain, level_.level);
    for (std::uint32_t rack = racks.begin; rack < racks.end; ++rack) {
      const std::int64_t free = counts_.fits(main_, {level_, rack}) - taken_in(rack);
      if (free > 0 || is_in_use(rack))
        out.rooms.push_back(
            {std::min(std::max<std::int64_t>(free, 0), room_.of_class(main_, {level_, rack})),
             rack});
    }
    steps_.spend(room_.take_steps() + std::ssize(out.rooms) / 2);
    std::ranges::stable_sort(out.rooms, std::greater(), [&](const RackRoom& each) {
      return std::pair(is_in_use(each.rack), each.pods);
    });
    if (std::ranges::count_if(out.rooms, [&](const RackRoom& each) {
          return is_in_use(each.rack);
        }) < std::ssize(in_use_))
      return std::nullopt;
    std::int64_t left = need_;
    while ((left > 0 || out.racks < in_use_.size()) && out.racks < out.rooms.size())
      left -= out.rooms[out.racks++].pods;
    return left > 0 || out.racks == 0 ? std::nullopt : std::optional(std::move(out));
  }

  /// Returns the largest racks, or with `fits_last` the tightest that suffices in place of the
  /// last.
  std::vector<std::uint32_t> racks_of(const Proposal& proposal, bool fits_last) const {
    std::vector<std::uint32_t> racks;
    std::int64_t left = need_;
    auto next = proposal.rooms.begin();
    for (; racks.size() + 1 < proposal.racks; left -= next++->pods) racks.push_back(next->rack);
    fits_last = fits_last && proposal.racks > in_use_.size();
    for (auto each = next; fits_last && each != proposal.rooms.end() && each->pods >= left;
         ++each) {
      if (each->pods > 0 && each->pods < next->pods) next = each;
    }
    racks.push_back(next->rack);
    return racks;
  }

 private:
  bool is_in_use(std::uint32_t rack) const { return std::ranges::binary_search(in_use_, rack); }

  /// Returns how many pods of the main class one pod of the leaf displaces.
  double weight(std::uint32_t leaf, std::uint32_t rack) {
    const std::int64_t own = counts_.fits(problem_.pods[leaf].pod_class, {level_, rack});
    return static_cast<double>(counts_.fits(main_, {level_, rack})) /
           static_cast<double>(std::max<std::int64_t>(1, own));
  }

  std::int64_t taken_in(std::uint32_t rack) const {
    const auto found = taken_.find(rack);
    return found == taken_.end() ? 0 : std::llround(found->second);
  }

  const TreeProblem& problem_;
  const TreeLevel level_;
  DomainCounts counts_;
  GroupRoom room_;
  const std::uint32_t main_;
  const std::vector<std::uint32_t> in_use_;
  Steps& steps_;
  std::int64_t need_ = 0;
  std::map<std::uint32_t, double> taken_;  // This is what other groups have in each rack.
};

class Gatherer {
 public:
  Gatherer(Gathering gathering, Steps& steps)
      : now_(std::move(gathering)), shapes_(shapes_of(now_.kept)), steps_(steps) {}

  LeafHosts run() {
    constexpr int kMostGroups = 32;  // Each costs searches of the whole tree.
    int left = kMostGroups;
    for (std::uint32_t g = 0; g < shapes_.size() && left > 0 && !steps_.over(); ++g) {
      const TreeLevel level = now_.kept.groups[g].preferred;
      if (level.level <= outer_level(now_.kept, g)) continue;
      const std::vector<std::uint32_t> racks = racks_of(g);
      if (racks.size() < 2) continue;
      --left;
      if (racks.size() == 2 || !improve(g, racks))
        confine_group(shapes_[g], level, racks, now_.kept);
    }
    return std::move(now_.placed);
  }

 private:
  /// Returns the finest level that is required of the group or one around it, or -1.
  static int outer_level(const TreeProblem& problem, std::uint32_t group) {
    int finest = -1;
    for (std::uint32_t g = group;; g = problem.groups[g].parent) {
      const TreeLevel level = problem.groups[g].required;
      if (level.runs == problem.groups[group].preferred.runs)
        finest = std::max(finest, level.level);
      if (g == 0) return finest;
    }
  }

  /// Returns none if some pod is on a host without that level.
  std::vector<std::uint32_t> racks_of(std::uint32_t group) const {
    const TreeLevel level = now_.kept.groups[group].preferred;
    std::vector<std::uint32_t> racks = racks_in_use(now_.kept, group);
    for (std::uint32_t leaf = shapes_[group].first_leaf; leaf < shapes_[group].leaf_end; ++leaf) {
      for (const HostPods& on : now_.placed[leaf])
        racks.push_back(now_.kept.runs_of(level).domain_of(level.level, on.host));
    }
    sort_unique(racks);
    if (!racks.empty() && racks.back() == topology::DomainRuns::kNone) racks.clear();
    return racks;
  }

  /// Returns the best few domains of each level, and those of `rack`, since other groups may bind
  /// this one to where it is.
  std::vector<Proposal> proposals(std::uint32_t group, std::uint32_t rack,
                                  RackEstimate& estimate) const {
    constexpr std::size_t kMostOfLevel = 4;
    const TreeLevel racks = now_.kept.groups[group].preferred;
    const int lowest = outer_level(now_.kept, group);
    const int highest =
        now_.closeness == Closeness::kLowestLevel ? lowest : outer_level(now_.asked, group);
    std::vector<Proposal> all;
    for (TreeLevel level{racks.runs, lowest}; level.level >= highest; --level.level) {
      const topology::DomainRuns& runs = now_.kept.runs_of(level);
      std::vector<Proposal> own;
      for (std::uint32_t d = 0; d < (level ? runs.level(level.level).size() : 1) && !steps_.over();
           ++d) {
        if (auto proposal = estimate.propose({level, d})) own.push_back(*std::move(proposal));
      }
      std::ranges::sort(own, {}, &Proposal::order);
      for (std::size_t i = 0; i < own.size(); ++i) {
        if (i < kMostOfLevel || own[i].domain == runs.above(racks.level, rack, level.level))
          all.push_back(std::move(own[i]));
      }
    }
    return all;
  }

  /// Returns true if the group has got fewer racks.
  bool improve(std::uint32_t group, const std::vector<std::uint32_t>& racks) {
    constexpr int kMostTries = 16;
    RackEstimate estimate(now_, shapes_, group, steps_);
    std::vector<Proposal> open = proposals(group, racks[0], estimate);
    for (int tries = 0; tries < kMostTries && !open.empty() && !steps_.over(); ++tries) {
      const auto best = std::ranges::min_element(open, {}, &Proposal::order);
      if (best->racks >= racks.size()) break;
      const auto tight = estimate.racks_of(*best, true), large = estimate.racks_of(*best, false);
      if (move_to(group, tight) || (large != tight && move_to(group, large))) return true;
      if (++best->racks > best->rooms.size()) open.erase(best);
    }
    return false;
  }

  bool move_to(std::uint32_t group, const std::vector<std::uint32_t>& racks) {
    TreeProblem confined = now_.kept;
    confined.groups[group].required = now_.asked.groups[group].required;
    confine_group(shapes_[group], confined.groups[group].preferred, racks, confined);
    std::optional<LeafHosts> placed = now_.search(confined);
    if (!placed) return false;
    now_.placed = *std::move(placed);
    now_.kept = std::move(confined);
    return true;
  }

  Gathering now_;
  const TreeShapes shapes_;
  Steps& steps_;
};

}  // namespace

LeafHosts gather(Gathering gathering, Steps& steps) {
  return Gatherer(std::move(gathering), steps).run();
}

}  // namespace tessera::solver
