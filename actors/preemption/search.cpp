// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/search.h"

#include <algorithm>
#include <numeric>

#include "actors/preemption/orders.h"
#include "actors/preemption/rack_search.h"
#include "topology/closed_cells.h"

namespace tessera::core {
namespace {

constexpr std::size_t kMostForExact = 16;
/// The solver may take so many steps for each test that the profile allows.
constexpr std::int64_t kSolverStepsOfTest = 256;

/// The preemptor fits, and did not before the last gang was taken off.
Candidates without_spare_ones(Overlay& overlay, bool borrows) {
  const Candidates taken = overlay.taken();
  for (auto each = taken.rbegin() + 1; each != taken.rend(); ++each)
    overlay.restore_if_spare(**each, borrows);
  return overlay.taken();
}

std::vector<Candidate> copies_of(const Candidates& set) {
  std::vector<Candidate> all;
  for (const Candidate* each : set) all.emplace_back(*each).off = false;
  return all;
}

/// If it finds no victims, the candidates that it has taken are still off the books.
Chosen victims_in_order(Rules& rules, Overlay& overlay, bool borrows) {
  if (!rules.take_until_fit(borrows)) return {};
  const Candidates set = without_spare_ones(overlay, borrows);
  return rules.accepts(set) ? Chosen{copies_of(set), false, borrows} : Chosen();
}

struct Cost {
  decltype(Candidate().rank()) highest_rank = {};
  std::int64_t gangs = 0;  // without those that are being evicted anyway
  double lost = 0;
  std::int64_t members = 0;

  Cost with(const Candidate& more, std::int64_t now) const {
    return {more.evicting ? highest_rank : std::max(highest_rank, more.rank()),
            gangs + (more.evicting ? 0 : 1), lost + lost_work(more, now), members + 1};
  }
  // NOLINTNEXTLINE(modernize-use-nullptr): the 0 is in the comparison that the compiler writes
  friend auto operator<=>(const Cost&, const Cost&) = default;
};

class FewestSearch {
 public:
  FewestSearch(Rules& rules, Overlay& overlay, std::int64_t now, std::int64_t steps)
      : rules_(rules), overlay_(overlay), now_(now), steps_(steps) {}

  Chosen run() {
    rules_.sort_candidates();
    Candidates pool = those_that_matter();
    if (pool.empty()) return {};
    // Kueue's set is the first to beat.
    for (const bool borrows : rules_.attempts()) {
      borrows_ = borrows;
      if (best_.victims.empty() && rules_.take_until_fit(borrows))
        offer(without_spare_ones(overlay_, borrows));
      overlay_.restore_all();
    }
    const auto ranks_below = [](const Candidate& a, const Candidate& b) {
      return a.rank() < b.rank();
    };
    const auto highest = std::max_element(best_.victims.begin(), best_.victims.end(), ranks_below);
    if (highest != best_.victims.end())
      std::erase_if(pool, [&](const Candidate* each) { return ranks_below(*highest, *each); });
    const bool is_exact = pool.size() <= kMostForExact;
    limit_ = is_exact ? INT64_MAX : 2 * overlay_.tests() + steps_;
    step_limit_ = topology::saturating_add(2 * overlay_.steps(),
                                           topology::saturating_mul(steps_, kSolverStepsOfTest));
    for (const bool borrows : rules_.attempts()) {
      borrows_ = borrows;
      is_exact ? try_every_set(pool) : try_orders(pool);
    }
    best_.bounded = !is_exact || is_spent();
    return std::move(best_);
  }

 private:
  bool is_spent() const { return overlay_.tests() >= limit_ || overlay_.steps() >= step_limit_; }

  /// Those that free quota of the preemptor's columns where that is short, or room where that is.
  Candidates those_that_matter() {
    const Demand& demand = overlay_.demand();
    Candidates pool;
    if (rules_.candidates().empty()) return pool;
    const bool lacks_room = lacks_room_ = !overlay_.has_room();
    const bool lacks_quota =
        !std::all_of(rules_.attempts().begin(), rules_.attempts().end(),
                     [&](bool borrows) { return overlay_.has_quota(borrows); });
    const solver::Gang& gang = demand.workload->gang;
    const auto filter = demand.view == nullptr || gang.pod_sets.size() > 1 ||
                                gang.has_exclusive_group() ||
                                overlay_.books().cluster().mixes_leaves()
                            ? nullptr
                            : demand.view->filter_class_of(gang.pod_sets[0]);
    const auto is_in_the_way = [&](const Held::Pods& part) {
      const std::uint32_t leaf = filter ? demand.view->leaf_of(part.cell) : 0;
      return !filter || (leaf != UINT32_MAX && filter->verdict[leaf] == 0);
    };
    const auto is_wanted = [&](const Held::Quota& part) {
      return demand.use.contains(part.column);
    };
    for (Candidate& each : rules_.candidates()) {
      const Held& held = *each.held;
      if ((lacks_room && (!held.claims.empty() ||
                          std::any_of(held.pods.begin(), held.pods.end(), is_in_the_way))) ||
          (lacks_quota && std::any_of(held.quota.begin(), held.quota.end(), is_wanted)))
        pool.push_back(&each);
    }
    return pool;
  }

  void try_orders(const Candidates& pool) {
    Orders orders(overlay_, pool, now_, lacks_room_);
    for (bool first = true; !is_spent(); first = false) {
      const std::optional<Orders::Order> order = orders.next();
      if (!order ||
          (!first && best_cost_ &&
           std::tie(order->gangs, order->lost) >= std::tie(best_cost_->gangs, best_cost_->lost)))
        return;
      if (take_in_order(order->first) || take_in_order(order->near) || take_in_order(orders.rest()))
        offer(without_spare_ones(overlay_, borrows_));
      overlay_.restore_all();
      if (order->near.size() <= kMostForExact && !order->near.empty()) try_every_set(order->near);
    }
  }

  /// True once the preemptor fits.
  bool take_in_order(const Candidates& order) {
    for (auto each = order.begin(); each != order.end() && !is_spent(); ++each) {
      if ((*each)->off || !rules_.allows(**each, borrows_)) continue;
      overlay_.take_off(**each);
      if (overlay_.fits(borrows_)) return true;
    }
    return false;
  }

  void try_every_set(Candidates pool) {
    std::sort(pool.begin(), pool.end());  // the order of the rules
    least_members_ = least_members(pool);
    for (Candidate* each : pool) overlay_.take_off(*each);
    if (overlay_.fits(borrows_)) branch(pool, pool.size(), {});
    overlay_.restore_all();
  }

  /// Returns how many of the pool must go at least, to free the GPUs that the whole cluster lacks.
  std::int64_t least_members(const Candidates& pool) {
    if (!lacking_gpus_) {
      const topology::Capacity& capacity = overlay_.books().capacity();
      const int row = capacity.row(topology::gpu_resource());
      lacking_gpus_ = overlay_.demand().least_gpus;
      for (std::uint32_t cell = 0;
           row >= 0 && *lacking_gpus_ > 0 && cell < capacity.cells().cell_count(); ++cell) {
        *lacking_gpus_ -= std::max<std::int64_t>(
            0, capacity.left(static_cast<std::uint32_t>(row), topology::CellId{cell}));
      }
    }
    std::vector<std::int64_t> sizes;
    sizes.reserve(pool.size());
    for (const Candidate* each : pool) sizes.push_back(gpus_on_nodes(*each->held));
    std::sort(sizes.rbegin(), sizes.rend());
    std::size_t members = 0;
    for (std::int64_t lacks = *lacking_gpus_; lacks > 0 && members < sizes.size(); ++members)
      lacks -= sizes[members];
    return static_cast<std::int64_t>(members);
  }

  /// No sufficient set that adds some of `open` to `cost` costs less than this.
  Cost lower_bound(std::span<Candidate* const> open, Cost cost) const {
    if (cost.members >= least_members_) return cost;
    std::vector<std::pair<bool, double>> prices;  // Gangs that are being evicted cost nothing.
    for (const Candidate* each : open) prices.emplace_back(!each->evicting, lost_work(*each, now_));
    std::sort(prices.begin(), prices.end());
    for (auto each = prices.begin(); each != prices.end() && cost.members < least_members_; ++each)
      cost = {std::max(cost.highest_rank, each->first ? lowest_rank(open) : cost.highest_rank),
              cost.gangs + (each->first ? 1 : 0), cost.lost + each->second, cost.members + 1};
    return cost;
  }

  /// Of the candidates that are not being evicted, of which there is one.
  static decltype(Candidate().rank()) lowest_rank(std::span<Candidate* const> open) {
    std::optional<decltype(Candidate().rank())> lowest;
    for (const Candidate* each : open) {
      if (!each->evicting) lowest = std::min(lowest.value_or(each->rank()), each->rank());
    }
    return lowest.value_or(Cost().highest_rank);
  }

  /// The first `open` of the pool are undecided and off the books, and the preemptor fits.
  void branch(const Candidates& pool, std::size_t open, const Cost& cost) {
    if ((best_cost_ && lower_bound(std::span(pool).first(open), cost) > *best_cost_) || is_spent())
      return;
    if (open == 0) {
      Candidates set = pool;
      std::erase_if(set, [](const Candidate* each) { return !each->off; });
      if (!set.empty() && rules_.allows_in_turn(set, borrows_)) offer(set);
      return;
    }
    Candidate& next = *pool[open - 1];
    overlay_.restore(next);
    if (overlay_.fits(borrows_)) branch(pool, open - 1, cost);
    overlay_.take_off(next);
    branch(pool, open - 1, cost.with(next, now_));
  }

  /// The set is off the books.
  void offer(const Candidates& set) {
    Cost cost;
    for (const Candidate* each : set) cost = cost.with(*each, now_);
    if (best_cost_ && cost > *best_cost_) return;
    const std::int64_t racks = emptied_racks(set);
    if ((cost == best_cost_ && racks <= best_racks_) || !rules_.accepts(set)) return;
    best_.victims = copies_of(set);
    best_.borrows = borrows_;
    best_cost_ = cost;
    best_racks_ = racks;
  }

  std::int64_t emptied_racks(const Candidates& set) {
    const solver::FlavorView* view = overlay_.demand().view;
    if (view == nullptr) return 0;
    const topology::DomainTree& tree = view->tree();
    std::set<topology::DomainId> racks;
    for (const Candidate* each : set) {
      for (const Held::Pods& part : each->held->pods) {
        const std::uint32_t leaf = view->leaf_of(part.cell);
        if (leaf == UINT32_MAX) continue;
        if (const auto rack = tree.parent(tree.domain_of(topology::LeafId{leaf})))
          racks.insert(*rack);
      }
    }
    return std::count_if(racks.begin(), racks.end(), [&](topology::DomainId rack) {
      for (std::uint32_t d = tree.children(rack).begin; d < tree.children(rack).end; ++d) {
        const topology::LeafId leaf = tree.leaf_of(topology::DomainId{d});
        if (tree.shown(leaf) &&
            topology::has_bookings(overlay_.books().capacity(), view->cells()[index(leaf)]))
          return false;
      }
      return true;
    });
  }

  Rules& rules_;
  Overlay& overlay_;
  const std::int64_t now_, steps_;
  std::int64_t limit_ = INT64_MAX;       // of Overlay::tests()
  std::int64_t step_limit_ = INT64_MAX;  // of Overlay::steps()
  std::optional<std::int64_t> lacking_gpus_;
  std::int64_t least_members_ = 0;  // of the pool whose sets are being tried
  bool borrows_ = true, lacks_room_ = false;
  Chosen best_;
  std::optional<Cost> best_cost_;
  std::int64_t best_racks_ = 0;
};

}  // namespace

Chosen victims_as_kueue(Rules& rules, Overlay& overlay) {
  Chosen chosen;
  for (const bool borrows : rules.attempts()) {
    if (chosen.victims.empty()) chosen = victims_in_order(rules, overlay, borrows);
    overlay.restore_all();
  }
  return chosen;
}

Chosen least_at_risk_victims(Rules& rules, Overlay& overlay) {
  const auto is_reclaimed = [](const Candidate& each) {
    return each.off && reclaims_quota(each.reason);
  };
  const auto is_displaced = [](const Candidate& each) {
    return each.off && each.reason == PreemptionReason::kRepair;
  };
  const auto is_left = [](const Candidate& each) { return !each.off; };
  const std::vector<Candidate>& all = rules.candidates();
  std::vector<bool> cut_short;  // The borrowed quota ran out in these attempts.
  Chosen failure;
  for (const bool borrows : rules.attempts()) {
    Chosen chosen = victims_in_order(rules, overlay, borrows);
    const bool reclaims = chosen.victims.empty() && std::ranges::any_of(all, is_reclaimed);
    const bool displaces = chosen.victims.empty() && std::ranges::any_of(all, is_displaced);
    if ((reclaims || displaces) && std::ranges::any_of(all, is_left)) cut_short.push_back(borrows);
    if (reclaims && overlay.has_quota(borrows)) failure.end = SearchEnd::kBorrowersInVain;
    overlay.restore_all();
    if (!chosen.victims.empty()) return chosen;
  }
  if (!cut_short.empty()) rules.sort_candidates();
  for (const bool borrows : cut_short) {
    const Candidates set = victims_by_racks(rules, overlay, borrows);
    if (!set.empty()) return {copies_of(set), false, borrows, SearchEnd::kByRacks};
  }
  return failure;
}

Chosen fewest_victims(Rules& rules, Overlay& overlay, std::int64_t now, std::int64_t steps) {
  return FewestSearch(rules, overlay, now, steps).run();
}

void spare_pods(Chosen& chosen, Overlay& overlay) {
  for (Candidate& each : chosen.victims) overlay.take_off(each);
  for (Candidate& each : chosen.victims) {
    const std::int64_t surplus = each.evicting ? 0 : overlay.surplus(*each.holder);
    if (surplus == 0) continue;
    Candidate best = each;
    for (std::int64_t too_few = 0, enough = surplus + 1; too_few + 1 < enough;) {
      const std::int64_t pods = std::midpoint(too_few, enough);
      overlay.restore(each);
      overlay.take_only(each, pods);
      overlay.take_off(each);
      const bool fits = overlay.fits(chosen.borrows);
      (fits ? enough : too_few) = pods;
      if (fits) best = each;
    }
    overlay.restore(each);
    overlay.take_off(each = best);
  }
  overlay.restore_all();
}

}  // namespace tessera::core
