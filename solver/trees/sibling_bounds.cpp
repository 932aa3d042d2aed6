// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/sibling_bounds.h"

#include <algorithm>
#include <set>

#include "solver/trees/flow_bound.h"

namespace tessera::solver {
namespace {

/// Pairs of shape and domain from which on a flow would cost more than it saves.
constexpr std::size_t kMostFlowLinks = 4'096;
/// Fewer children than this are tried in every way sooner than a flow is computed.
constexpr std::int64_t kLeastForFlow = 4;

class SiblingBounds {
 public:
  SiblingBounds(const TreeProblem& problem, const TreeShapes& shapes, TreeState& state,
                CandidateLists& lists, Steps& steps)
      : problem_(problem),
        shapes_(shapes),
        state_(state),
        lists_(lists),
        steps_(steps),
        bounds_(problem, shapes, state.counts()) {}

  bool run(std::uint32_t group) {
    gather(group, 1);
    need_ = all_ - (std::ssize(shapes_[group].open) - shapes_[group].lacking);
    if (need_ < 2) return true;
    const bool fits =
        copies_suffice() && lie_apart(problem_.groups[group].spread) && room_suffices();
    steps_.spend(bounds_.take_steps());
    return fits;
  }

 private:
  /// Children of one shape that need a domain.
  struct Equal {
    std::uint32_t group = 0;  // one of them
    std::int64_t count = 0;
  };

  /// Where all children are needed, those of a child without a level count too.
  void gather(std::uint32_t group, std::int64_t times) {
    for (const auto& [child, count] : shapes_[group].open_shapes) {
      if (state_.domains().lacks_domain(child)) {
        Equal& equal = by_list_[lists_.list_of(child, state_, steps_)];
        equal = {child, equal.count + count * times};
        all_ += count * times;
      } else if (!problem_.groups[child].required && shapes_[group].needs_all() &&
                 shapes_[child].needs_all()) {
        gather(child, count * times);
      }
    }
  }

  TreeLevel level_of(const Equal& equal) const { return problem_.groups[equal.group].required; }

  bool copies_suffice() {
    std::int64_t fit = 0;
    for (const auto& [list, equal] : by_list_) {
      std::int64_t copies = 0;
      for (const RankedDomain& each : lists_[list].unsorted()) {
        if (copies >= equal.count) break;
        copies += bounds_.copies(equal.group, {level_of(equal), each.domain});
      }
      fit += std::min(copies, equal.count);
    }
    return fit >= need_;
  }

  std::int64_t flow(const std::vector<Supply>& supplies, const std::vector<std::int64_t>& room) {
    constexpr std::int64_t kStepsOfLink = 4;
    std::int64_t links = std::ssize(room) + std::ssize(supplies);
    for (const Supply& each : supplies) links += std::ssize(each.domains);
    return steps_.spend(kStepsOfLink * links) ? most_shared_out(supplies, room) : INT64_MAX;
  }

  bool lie_apart(TreeSpread spread) {
    if (spread.level && !slots_suffice(spread, false)) return false;
    std::set<TreeLevel> owned;
    for (const auto& [list, equal] : by_list_)
      owned.insert(problem_.groups[equal.group].exclusive.level);
    return std::all_of(owned.begin(), owned.end(), [&](TreeLevel level) {
      return !level || slots_suffice({level, 1}, true);
    });
  }

  /// Each child takes one of the `most` slots of a domain. `owners`: only the children that own
  /// such a domain do.
  bool slots_suffice(TreeSpread apart, bool owners) {
    std::map<std::uint32_t, std::uint32_t> numbers;  // by domain
    std::vector<Supply> supplies;
    std::int64_t need = need_;
    for (const auto& [list, equal] : by_list_) {
      const bool takes_slot =
          !owners || problem_.groups[equal.group].exclusive.level == apart.level;
      std::set<std::uint32_t> domains;
      for (const RankedDomain& each : lists_[list].unsorted()) {
        if (!takes_slot || std::ssize(domains) == all_) break;
        domains.insert(
            domains_of(problem_, {level_of(equal), each.domain}, apart.level.level).begin);
        steps_.spend(1);
      }
      if (!takes_slot || std::ssize(domains) == all_) {  // the others leave a domain for each
        need -= equal.count;
        continue;
      }
      supplies.push_back({equal.count, {}});
      for (const std::uint32_t domain : domains)
        supplies.back().domains.push_back(number_of(numbers, domain));
    }
    return need <= 0 || flow(supplies, std::vector(numbers.size(), apart.most)) >= need;
  }

  static std::uint32_t number_of(std::map<std::uint32_t, std::uint32_t>& numbers,
                                 std::uint32_t domain) {
    return numbers.try_emplace(domain, static_cast<std::uint32_t>(numbers.size())).first->second;
  }

  bool worth_a_flow() {
    std::size_t links = 0;
    bool scarce = false;  // else each child finds a domain that the others leave
    for (const auto& [list, equal] : by_list_) {
      if (level_of(equal) != level_of(by_list_.begin()->second)) return false;
      links += lists_[list].size();
      scarce = scarce || std::ssize(lists_[list]) < all_;
    }
    return scarce && all_ >= kLeastForFlow && links <= kMostFlowLinks;
  }

  using ByRow = std::vector<std::vector<std::int64_t>>;

  bool room_suffices() {
    if (!worth_a_flow()) return true;
    std::map<std::uint32_t, std::uint32_t> numbers;  // by domain
    std::vector<Supply> supplies;
    ByRow takes, sums;  // by supply; by number of domain
    for (const auto& [list, equal] : by_list_) {
      Supply supply{equal.count, {}};
      for (const RankedDomain& each : lists_[list].unsorted()) {
        const Scope domain{level_of(equal), each.domain};
        supply.domains.push_back(number_of(numbers, each.domain));
        supply.most.push_back(bounds_.copies(equal.group, domain));
        if (sums.size() < numbers.size()) sums.push_back(bounds_.sums(domain));
      }
      supplies.push_back(std::move(supply));
      takes.push_back(bounds_.takes(equal.group));
    }
    std::vector<std::int64_t> children(sums.size(), all_);  // that a domain holds, of the smallest
    for (std::size_t row = 0; row < problem_.rows.size(); ++row) {
      std::int64_t least = INT64_MAX;
      for (const auto& each : takes) least = std::min(least, each[row]);
      for (std::size_t d = 0; least > 0 && d < sums.size(); ++d)
        children[d] = std::min(children[d], sums[d][row] / least);
    }
    if (flow(supplies, children) < need_) return false;
    for (std::size_t row = 0; need_ == all_ && supplies.size() > 1 && row < problem_.rows.size();
         ++row) {
      if (!resource_suffices(row, supplies, takes, sums)) return false;
    }
    return true;
  }

  bool resource_suffices(std::size_t row, std::vector<Supply> supplies, const ByRow& takes,
                         const ByRow& sums) {
    std::int64_t total = 0;
    for (std::size_t s = 0; s < supplies.size(); ++s) {
      supplies[s].units = topology::saturating_mul(supplies[s].units, takes[s][row]);
      supplies[s].most.clear();
      total = topology::saturating_add(total, supplies[s].units);
    }
    std::vector<std::int64_t> room;
    room.reserve(sums.size());
    for (const auto& each : sums) room.push_back(each[row]);
    return total == 0 || total == INT64_MAX || flow(supplies, room) >= total;
  }

  const TreeProblem& problem_;
  const TreeShapes& shapes_;
  TreeState& state_;
  CandidateLists& lists_;
  Steps& steps_;
  TreeBounds bounds_;
  std::map<std::uint32_t, Equal> by_list_;
  std::int64_t all_ = 0, need_ = 0;  // children that need a domain; how many of them must get one
};

}  // namespace

bool siblings_can_fit(const TreeProblem& problem, const TreeShapes& shapes, std::uint32_t group,
                      TreeState& state, CandidateLists& lists, Steps& steps) {
  return SiblingBounds(problem, shapes, state, lists, steps).run(group);
}

}  // namespace tessera::solver
