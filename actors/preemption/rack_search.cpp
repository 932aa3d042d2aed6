// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/rack_search.h"

#include <algorithm>
#include <deque>
#include <map>
#include <numeric>
#include <queue>

#include "actors/preemption/rack_prices.h"
#include "actors/preemption/victim_set.h"

namespace tessera::core {
namespace {

using topology::DomainId;
using topology::DomainRange;

constexpr int kMostSolves = 8, kTriesOfRack = 4;
/// The search ends after so many refused racks and blocks, and some more for each unit.
constexpr std::int64_t kLeastRefusals = 64, kRefusalsOfUnit = 8;
/// Each kind of unit prices all domains.
constexpr std::size_t kMostKindsOfUnits = 16;

/// Returns the candidates that the rules allow now, with their prices. Evicting a gang that is
/// larger than the preemptor would lose more than it gains, and its queue would then reclaim in
/// turn.
VictimPool pool_of(Rules& rules, const Demand& demand, bool borrows) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  VictimPool pool;
  std::int64_t rank = 0;
  for (Candidate& each : rules.candidates()) {
    const std::int64_t gpus = each.gpus;
    const bool loses_work = !each.leaves_first() && each.shed == nullptr;
    const bool is_too_large = loses_work && gpus > demand.gpus;
    if (is_too_large || !rules.allows(each, borrows)) continue;
    if (pool.candidates.empty() || pool.candidates.back()->rank() != each.rank()) ++rank;
    pool.candidates.push_back(&each);
    pool.prices.push_back(
        {0, rank, loses_work ? topology::saturating_mul(gpus, each.time_at_risk / kSecond) : 0,
         gpus});
  }
  pool.is_available.assign(pool.candidates.size(), true);
  return pool;
}

/// Returns for each queue what one of its GPUs weighs. A queue that can lose only a small part of
/// its candidates weighs more, because its borrowed quota runs out first.
std::map<QuotaNode, std::int64_t> scarcities(const VictimPool& pool, VictimSet& scratch) {
  constexpr std::int64_t kSteps = 16;
  std::map<QuotaNode, Candidates> by_queue;
  for (Candidate* each : pool.candidates) by_queue[each->holder->queue].push_back(each);
  std::map<QuotaNode, std::int64_t> weights;
  for (const auto& [queue, all] : by_queue) {
    std::int64_t losable = 0, kept = 0;
    for (Candidate* each : all) {
      std::int64_t& sum = kept == 0 && scratch.add(*each) ? losable : kept;
      sum = topology::saturating_add(sum, each->gpus);
    }
    scratch.cut_to(0);
    weights[queue] =
        1 + topology::saturating_mul(kept, kSteps) / std::max<std::int64_t>(1, losable);
  }
  return weights;
}

/// Returns the pool for a search that spends as little borrowed quota as it can.
VictimPool thrifty(VictimPool pool, Rules& rules, Overlay& overlay, bool borrows) {
  VictimSet scratch(rules, overlay, borrows);
  std::map<QuotaNode, std::int64_t> weights = scarcities(pool, scratch);
  weights[overlay.demand().queue] = 0;
  for (std::size_t m = 0; m < pool.prices.size(); ++m) {
    pool.prices[m].borrowed_gpus =
        topology::saturating_mul(pool.prices[m].gpus, weights[pool.candidates[m]->holder->queue]);
  }
  std::vector<std::size_t> order(pool.prices.size());
  std::iota(order.begin(), order.end(), 0);
  std::stable_sort(order.begin(), order.end(), [&](std::size_t a, std::size_t b) {
    return pool.prices[a].borrowed_gpus < pool.prices[b].borrowed_gpus;
  });
  VictimPool sorted{{}, {}, pool.is_available};
  for (const std::size_t m : order) {
    sorted.candidates.push_back(pool.candidates[m]);
    sorted.prices.push_back(pool.prices[m]);
  }
  return sorted;
}

class RackSearch {
 public:
  RackSearch(Rules& rules, Overlay& overlay, bool borrows, const RoomUnits& units, VictimPool pool)
      : overlay_(overlay),
        borrows_(borrows),
        units_(units),
        pool_(std::move(pool)),
        room_(units, overlay.books().capacity()),
        victims_(rules, overlay, borrows) {
    for (const UnitGroup& group : units.groups) {
      for (const UnitGroup::Units& each : group.units)
        refusals_left_ += kRefusalsOfUnit * each.count;
    }
  }

  Candidates run() {
    for (std::size_t m = 0; m < pool_.candidates.size(); ++m) {
      if (pool_.candidates[m]->leaves_first() && victims_.add(*pool_.candidates[m])) take(m);
    }
    const Mark start = mark();
    const UnitGroup& first = units_.groups.front();
    for (const Scope scope : scopes_by_price(first)) {
      if (is_spent()) break;
      const bool has_room =
          take_group(first, scope) &&
          std::all_of(units_.groups.begin() + 1, units_.groups.end(),
                      [this](const UnitGroup& each) { return take_anywhere(each); });
      if (Candidates found = has_room ? complete(first.units.front().unit, scope) : Candidates();
          !found.empty())
        return found;
      give_up(start);
    }
    return {};
  }

 private:
  /// The domain in which a group lies. It has no value if the group may lie anywhere.
  using Scope = std::optional<DomainId>;
  using Offer = std::pair<VictimPrice, DomainId>;
  struct Booking {
    std::uint32_t leaf = 0;
    const RoomUnit* unit = nullptr;
    std::int64_t pods = 0;
  };
  struct Mark {
    std::size_t victims = 0, bookings = 0;
  };

  const topology::DomainTree& tree() const { return units_.view->tree(); }
  bool is_spent() const { return refusals_left_ <= 0 || solves_ >= kMostSolves; }
  DomainRange domains_in(Scope scope, int level) const {
    return scope ? domains_below(tree(), *scope, level) : tree().level(level);
  }

  /// Returns null if there are too many kinds of units.
  RackPrices* prices_of(const RoomUnit& unit) {
    for (RackPrices& each : prices_) {
      if (each.unit() == unit) return &each;
    }
    if (prices_.size() == kMostKindsOfUnits) return nullptr;
    return &prices_.emplace_back(unit, pool_, *units_.view, room_, overlay_.books());
  }

  std::vector<Offer> offers_in(RackPrices& prices, Scope scope) const {
    std::vector<Offer> offers;
    const DomainRange domains = domains_in(scope, prices.unit().level);
    for (std::uint32_t d = domains.begin; d < domains.end; ++d) {
      if (const auto& price = prices.price(DomainId{d})) offers.emplace_back(*price, DomainId{d});
    }
    return offers;
  }

  /// A scope costs as much as its cheapest racks for the largest units. Those with too few racks
  /// come last, since one rack may take several units.
  std::vector<Scope> scopes_by_price(const UnitGroup& group) {
    if (!group.level) return {group.within};
    RackPrices* prices = prices_of(group.units.front().unit);
    std::vector<std::pair<std::size_t, Offer>> priced;
    const DomainRange domains = domains_in(group.within, *group.level);
    for (std::uint32_t d = domains.begin; prices != nullptr && d < domains.end; ++d) {
      std::vector<Offer> offers = offers_in(*prices, DomainId{d});
      if (offers.empty()) continue;
      const auto wanted = static_cast<std::size_t>(group.units.front().count);
      std::sort(offers.begin(), offers.end());
      offers.resize(std::min(wanted, offers.size()));
      VictimPrice sum;
      for (const Offer& each : offers) sum.add(each.first);
      priced.emplace_back(wanted - offers.size(), Offer(sum, DomainId{d}));
    }
    std::sort(priced.begin(), priced.end());
    std::vector<Scope> scopes;
    scopes.reserve(priced.size());
    for (const auto& [missing, offer] : priced) scopes.emplace_back(offer.second);
    return scopes;
  }

  bool take_anywhere(const UnitGroup& group) {
    const Mark start = mark();
    for (const Scope scope : scopes_by_price(group)) {
      if (is_spent()) break;
      if (take_group(group, scope)) return true;
      give_up(start);
    }
    return false;
  }

  bool take_group(const UnitGroup& group, Scope scope) {
    return std::all_of(group.units.begin(), group.units.end(), [&](const UnitGroup::Units& each) {
      return take_units(each.unit, scope, each.count);
    });
  }

  /// Takes the cheapest racks. A wide victim lowers the prices of its other racks too.
  bool take_units(const RoomUnit& unit, Scope scope, std::int64_t count) {
    RackPrices* prices = prices_of(unit);
    if (prices == nullptr) return false;
    const DomainRange domains = domains_in(scope, unit.level);
    std::priority_queue offers(std::greater<>(), offers_in(*prices, scope));
    while (count > 0 && !offers.empty() && !is_spent()) {
      const Offer offer = offers.top();
      offers.pop();
      if (prices->price(offer.second) != offer.first) continue;  // It has a newer offer.
      changed_.clear();
      if (!take_rack(*prices, offer.second)) {
        --refusals_left_;
        continue;
      }
      --count;
      std::set<DomainId> repriced;
      for (const std::uint32_t leaf : changed_) repriced.insert(prices->forget(leaf));
      for (const DomainId each : repriced) {
        if (index(each) < domains.begin || index(each) >= domains.end) continue;
        if (const auto& price = prices->price(each)) offers.emplace(*price, each);
      }
    }
    return count == 0;
  }

  /// Takes all victims that one more unit needs there, or none. If the rules refuse some of them,
  /// it tries again without those.
  bool take_rack(RackPrices& prices, DomainId rack) {
    std::vector<std::size_t> refused;
    std::optional<std::vector<std::size_t>> chosen;
    for (int tries = 0; tries < kTriesOfRack && !chosen; ++tries) {
      chosen = prices.victims(rack);
      if (!chosen) break;
      const std::vector<std::size_t> more = add_victims(*chosen);
      if (!more.empty()) chosen.reset();
      for (const std::size_t m : more) pool_.is_available[refused.emplace_back(m)] = false;
    }
    for (const std::size_t m : refused) pool_.is_available[m] = true;
    if (!chosen) return false;
    for (const std::size_t m : *chosen) take(m);
    book(prices.unit(), rack);
    return true;
  }

  /// Adds all or none to the victims, and returns those that the rules refuse. If a queue cannot
  /// lose them all, it offers its largest, because they free the most room.
  std::vector<std::size_t> add_victims(std::vector<std::size_t>& members) {
    std::stable_sort(members.begin(), members.end(), [&](std::size_t a, std::size_t b) {
      return pool_.prices[a].gpus > pool_.prices[b].gpus;
    });
    std::vector<std::size_t> refused;
    for (const std::size_t m : members) {
      if (!victims_.add(*pool_.candidates[m])) refused.push_back(m);
    }
    if (!refused.empty()) victims_.cut_to(taken_.size());
    return refused;
  }

  /// The count of racks suffices. If the solver disagrees, it gets one more unit each time.
  Candidates complete(const RoomUnit& unit, Scope scope) {
    do {
      add_victims_for_quota();
      if (!overlay_.has_quota(borrows_)) break;
      ++solves_;
      if (Candidates needed = victims_.needed_members(); !needed.empty()) return needed;
      victims_.cut_to(taken_.size());
    } while (take_units(unit, scope, 1));
    return {};
  }

  /// Only gangs of its own queue can bring the preemptor within its nominal quota.
  void add_victims_for_quota() {
    const Demand& demand = overlay_.demand();
    std::vector<bool> is_open = pool_.is_available;
    for (const bool only_own : {true, false}) {
      const auto lacks_quota = [&] {
        return only_own ? !borrows_ && !overlay_.ledger().fits_nominal(demand.queue, demand.use)
                        : !overlay_.has_quota(borrows_);
      };
      for (std::size_t m = 0; m < is_open.size() && lacks_quota(); ++m) {
        Candidate& each = *pool_.candidates[m];
        if (!is_open[m] || (only_own && each.holder->queue != demand.queue)) continue;
        is_open[m] = false;
        victims_.add(each);
      }
    }
  }

  /// Frees the room of a candidate that has just been added to the victims.
  void take(std::size_t member) {
    taken_.push_back(member);
    set_taken(member, true);
  }

  void set_taken(std::size_t member, bool is_taken) {
    pool_.is_available[member] = !is_taken;
    const Held& held = *pool_.candidates[member]->held;
    for (const Held::Pods& part : held.pods) {
      const std::uint32_t leaf = units_.view->leaf_of(part.cell);
      if (leaf == UINT32_MAX) continue;
      room_.release(leaf, *held.requests[part.pod_set], is_taken ? part.pods : -part.pods);
      note_change(leaf);
    }
  }

  void book(const RoomUnit& unit, DomainId rack) {
    const DomainRange leaves = leaves_below(tree(), rack);
    std::int64_t left = unit.pods;
    for (std::uint32_t leaf = leaves.begin; leaf < leaves.end && left > 0; ++leaf) {
      const std::int64_t pods = std::min(left, room_.pods_that_fit(leaf, unit));
      if (pods == 0) continue;
      left -= pods;
      bookings_.push_back({leaf, &unit, pods});
      room_.release(leaf, unit, -pods);
      note_change(leaf);
    }
  }

  void note_change(std::uint32_t leaf) {
    changed_.push_back(leaf);
    for (RackPrices& each : prices_) each.forget(leaf);
  }

  Mark mark() const { return {taken_.size(), bookings_.size()}; }

  /// Undoes all since the mark, which counts as a refusal.
  void give_up(const Mark& start) {
    --refusals_left_;
    victims_.cut_to(start.victims);
    for (; taken_.size() > start.victims; taken_.pop_back()) set_taken(taken_.back(), false);
    for (; bookings_.size() > start.bookings; bookings_.pop_back()) {
      const Booking& last = bookings_.back();
      room_.release(last.leaf, *last.unit, last.pods);
      note_change(last.leaf);
    }
  }

  Overlay& overlay_;
  const bool borrows_;
  const RoomUnits& units_;
  VictimPool pool_;
  HostRoom room_;
  VictimSet victims_;
  std::deque<RackPrices> prices_;
  std::vector<std::size_t> taken_;  // These are the first of `victims_`, whose room counts as free.
  std::vector<Booking> bookings_;
  std::vector<std::uint32_t> changed_;  // The last rack has changed the room of these leaves.
  std::int64_t refusals_left_ = kLeastRefusals;
  int solves_ = 0;
};

}  // namespace

Candidates victims_by_racks(Rules& rules, Overlay& overlay, bool borrows) {
  const RoomUnits units = room_units(overlay.demand(), overlay.books().capacity());
  if (units.groups.empty()) return {};
  VictimPool pool = pool_of(rules, overlay.demand(), borrows);
  if (pool.candidates.empty()) return {};
  Candidates found = RackSearch(rules, overlay, borrows, units, pool).run();
  if (!found.empty()) return found;
  pool = thrifty(std::move(pool), rules, overlay, borrows);
  return RackSearch(rules, overlay, borrows, units, std::move(pool)).run();
}

}  // namespace tessera::core
