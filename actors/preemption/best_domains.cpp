// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/best_domains.h"

#include <algorithm>
#include <map>

namespace tessera::core {
namespace {

class BestDomains {
 public:
  BestDomains(Contest contest, const RoomNeed& need, const Evictable& evictable,
              const RackSource& source)
      : contest_(std::move(contest)), need_(need), evictable_(evictable), source_(source) {}

  /// The turn of a domain is only a lower bound. So this takes twice as many domains each time,
  /// until the preemptor fits before the turn of any other domain.
  std::vector<const Holder*> run(const MakeRules& make) {
    const std::vector<FirstRoom> rooms =
        first_rooms(need_, source_, [this](const Occupant& each) { return turn_of(each); });
    contest_.only.emplace();
    for (std::size_t taken = 0; taken < rooms.size();) {
      const LeavingTurn last = rooms[std::min(2 * taken, rooms.size() - 1)].turn;
      for (; taken < rooms.size() && rooms[taken].turn <= last; ++taken)
        add_holders(rooms[taken].domain);
      std::sort(contest_.only->begin(), contest_.only->end(),
                [](const Holder* a, const Holder* b) { return *a < *b; });
      if (taken < rooms.size() && turn_of_fit(make) < rooms[taken].turn) break;
    }
    return *std::move(contest_.only);
  }

 private:
  /// An earlier turn implies an earlier place in Rules::goes_before().
  LeavingTurn turn_of(const Occupant& gang) const {
    if (contest_.evicting->contains(gang.gang) || contest_.spared.contains(gang.gang))
      return kLeavesAtOnce;  // Some of the spared gangs are off the books already.
    if (!evictable_.includes(gang)) return kNeverLeaves;
    if (contest_.victims == config::Victims::kKueue) return {gang.priority, 0, ~gang.since};
    const std::int64_t at_risk = time_at_risk(gang.since, gang.checkpoint_interval, contest_.now);
    return {gang.priority, gang.is_base ? at_risk : INT64_MIN + at_risk, ~gang.since};
  }

  void add_holders(topology::DomainId domain) {
    const topology::DomainRange leaves = leaves_below(need_.view->tree(), domain);
    for (const topology::CellId cell : need_.view->cells().subspan(leaves.begin, leaves.size())) {
      for (const Occupant& each : source_.occupants.on(cell)) {
        const bool may_be_candidate = evictable_.is_displacement
                                          ? each.queue != Occupants::kNoQueue
                                          : each.queue == contest_.overlay->demand().queue;
        if (may_be_candidate && turns_.emplace(each.gang, turn_of(each)).second)
          contest_.only->push_back(&contest_.holders->at(each.gang));
      }
    }
  }

  LeavingTurn turn_of_fit(const MakeRules& make) {
    const std::unique_ptr<Rules> rules = make(contest_);
    const LeavingTurn turn =
        rules->take_until_fit(true)
            ? turns_.at(contest_.overlay->taken().back()->holder->admitted.gang)
            : kNeverLeaves;
    contest_.overlay->restore_all();
    return turn;
  }

  Contest contest_;
  const RoomNeed& need_;
  const Evictable& evictable_;
  const RackSource& source_;
  std::map<GangId, LeavingTurn> turns_;  // These are the gangs of `contest_.only`.
};

}  // namespace

std::optional<std::vector<const Holder*>> holders_of_best_domains(Contest contest,
                                                                  const MakeRules& make,
                                                                  const Evictable& evictable,
                                                                  const RackSource& source) {
  Overlay& overlay = *contest.overlay;
  const Demand& demand = overlay.demand();
  const bool evicts_only_own =
      evictable.queues.size() == 1 && evictable.queues[0].first == demand.queue;
  const bool ranks_all_alike = evictable.is_displacement
                                   ? overlay.ledger().fits_nominal(demand.queue, demand.use)
                                   : evicts_only_own;
  std::size_t gangs = 0;
  for (const auto& [queue, priority] : evictable.queues) gangs += contest.holders->of(queue).size();
  const bool has_divided_gangs =
      contest.new_admissions != nullptr && contest.new_admissions->has_growth();
  if (has_divided_gangs || !demand.need || !demand.need->level || !ranks_all_alike ||
      contest.victims == config::Victims::kFewest || !overlay.is_monotone() ||
      !overlay.books().claims().all().empty() || !is_worth_counting_racks(*demand.need, gangs) ||
      !overlay.has_quota(true) || overlay.has_room())
    return std::nullopt;
  return BestDomains(std::move(contest), *demand.need, evictable, source).run(make);
}

std::vector<const Holder*> holders_of_domains(const Contest& contest, const RackSource& source) {
  const Demand& demand = contest.overlay->demand();
  std::vector<const Holder*> all;
  for (const topology::DomainId domain : demand.domains) {
    const topology::DomainRange leaves = leaves_below(demand.view->tree(), domain);
    for (const topology::CellId cell : demand.view->cells().subspan(leaves.begin, leaves.size())) {
      for (const Occupant& each : source.occupants.on(cell)) {
        if (each.queue != Occupants::kNoQueue) all.push_back(&contest.holders->at(each.gang));
      }
    }
  }
  std::sort(all.begin(), all.end(), [](const Holder* a, const Holder* b) { return *a < *b; });
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

}  // namespace tessera::core
