// SPDX-License-Identifier: Apache-2.0
// Preemptor: the preemptions of one plan. It picks the rules and the search for a gang that does
// not fit, and holds what the gang is to get (docs/internals/preemption.md).
//
// Both orders of planning use it. It evicts nobody itself: the coordinator does that.
#pragma once

#include <optional>
#include <set>

#include "actors/flavors/flavor_scan.h"
#include "actors/planner/evaluation/plan.h"
#include "actors/planner/policies/evictable.h"
#include "actors/planner/policies/kai_guarantees.h"
#include "actors/preemption/best_domains.h"
#include "actors/preemption/victim_choice.h"
#include "model/preemption.h"

namespace tessera::core {

/// Returns the GPUs of so many pods of each pod set.
std::int64_t gpus_of(const solver::Gang& gang, std::span<const std::int64_t> counts);

class Preemptor {
 public:
  /// The context outlives this.
  explicit Preemptor(const PlanContext& context);

  bool may_preempt(const PlanQueue& queue) const;
  /// Returns true if the gang may displace others once it has lost a node.
  bool may_displace(const Workload& workload, const PlanQueue& queue) const;
  /// Calls `search`, in which the rules of displacement take the place of those of the queue.
  /// Gangs with at least `protected_gpus` GPUs are no victims.
  template <class Search>
  std::optional<Preemption> displacing(std::int64_t protected_gpus, const Search& search) {
    displaces_below_ = protected_gpus;
    std::optional<Preemption> found = search();
    displaces_below_ = 0;
    return found;
  }
  /// Returns true if the PriorityClass or the status of the gang forbids it to evict others.
  bool is_forbidden(const Workload& workload) const;
  /// The next searches are for this gang. They spare `spared` and, if room is held, those that have
  /// evicted it or that it has evicted since the last change from outside.
  void search_for(GangId gang, std::set<GangId> spared = {});

  /// Until search_for(), only these gangs are candidates. An empty set stands for all.
  void search_only_among(std::set<GangId> gangs) { only_ = std::move(gangs); }
  /// Until search_for(), the searches may answer for other queues too. The usage is that of the
  /// plan without the claimed gangs, and these cells are closed.
  void share_searches(std::vector<topology::CellId> closed) { closed_ = std::move(closed); }

  /// Returns false if the gang would lack room even without all gangs that it might evict, and
  /// those that are claimed. It costs far less than a search.
  bool could_make_room(const Workload& workload, const PlanQueue& queue);
  /// For a gang that does not fit now, this is also false if it has nobody to evict or wait for.
  bool is_worth_searching(const Workload& workload, const PlanQueue& queue,
                          const ClosedCells& closed);
  /// Returns true if a search may spare a gang now that a later one will not.
  bool spares_for_now();

  VictimOracle oracle(const PlanQueue& queue);
  /// Of a placement that could be made if nothing ran. It has no contested columns yet.
  Demand demand_of(const Workload& workload, const PlanQueue& queue,
                   const PodSetDecisions& pod_sets) const;
  /// By the rules of the queue. No victims: there is no such set.
  Preemption search(const PlanQueue& queue, const Demand& demand);
  /// Searches for a gang that runs, as if all victims so far were gone. The result has no victims
  /// if that is enough.
  std::optional<Preemption> search_for_more(GangId gang, const PlanQueue& queue,
                                            const Demand& demand);
  /// For a gang tree or a gang of a KAI Queue, which take any flavors that fit.
  Preemption search_whole(const Workload& workload, const PlanQueue& queue);
  /// Says what has defeated the searches since search_for(), if that is a budget, the places of
  /// the borrowers, or that the gang would borrow. Otherwise the text is empty.
  std::string obstacle(const Workload& workload, const PlanQueue& queue) const;

  /// Books what the gang is to get, and claims its victims. If the gang runs, it is to grow, unless
  /// `found` has a promise already.
  std::shared_ptr<const Preemption> commit(GangId gang, const Workload& workload,
                                           const PlanQueue& queue, Preemption found);
  /// The gangs that are being evicted for a promise, or for a preemption of this plan.
  const std::set<GangId>& claimed();

  /// While it lives, these gangs are off the books, and no candidates.
  class Gone {
   public:
    Gone(Preemptor& of, const Workload& preemptor, std::set<GangId> gangs);
    Gone(const Gone&) = delete;
    Gone& operator=(const Gone&) = delete;
    ~Gone() { of_.gone_.clear(); }

   private:
    Preemptor& of_;
    Trial trial_;
  };

  KaiGuarantees& guarantees() { return guarantees_; }
  FairShares& fair_shares() { return fair_shares_; }
  std::int64_t retry_at() const { return retry_at_; }
  /// Returns true, and asks for a retry, if the gang must not evict to grow in this instant.
  bool postpone_growth(GangId gang);

 private:
  ClusterUsage& books() const { return context_.worlds->current(); }
  Contest contest_of(Overlay& overlay, bool only_surplus = false) const;
  bool displaces() const { return displaces_below_ > 0; }
  PreemptionPolicy useful_policy(const Workload& workload, const PlanQueue& queue);
  Evictable evictable_by(const Workload& workload, QuotaNode queue, const PreemptionPolicy& policy);
  bool has_room_with(const Workload& workload, const PlanQueue& queue,
                     const PreemptionPolicy& policy);
  std::unique_ptr<Rules> displacement(const Contest& contest, std::unique_ptr<Rules> policy);
  bool awaits_old_pods(const Workload& workload);
  std::vector<GangId> evictable_only_by_policy(const Workload& workload, const PlanQueue& queue);
  Preemption search_displacing(const PlanQueue& queue, const Demand& demand);
  bool may_shrink() const;
  std::unique_ptr<Rules> kueue_rules(const Contest& contest, const PreemptionPolicy& policy);
  bool may_share(const PlanQueue& queue, const Demand& demand) const;
  std::optional<Preemption> search_shared(const PlanQueue& queue, const Demand& demand);
  Preemption choose(const Demand& demand, const MakeRules& make, bool shrinks,
                    const Evictable& evictable = {});
  VictimChoice choose_among(const Demand& demand, const MakeRules& make, bool shrinks,
                            const Evictable& evictable, const Budgets* budgets) const;
  Budgets pending_disruptions();
  Preemption take_result(VictimChoice choice);
  Preemption search_kai(const Demand& demand);
  bool place_again(const Demand& demand, const Candidates& victims, std::vector<Admission>& places);
  Admission admission_for(const Workload& workload, const PlanQueue& queue,
                          const PodSetDecisions& pod_sets) const;
  std::vector<std::string> awaited(const Workload& workload, const PlanQueue& queue,
                                   const Preemption& found);

  const PlanContext& context_;
  FairShares fair_shares_;
  KaiGuarantees guarantees_;
  std::map<GangId, std::shared_ptr<const Admission>> shedding_;  // with the victims of this plan
  std::optional<std::set<GangId>> claimed_;
  std::set<GangId> spared_, gone_, only_;
  std::vector<std::pair<GangId, GangId>> victims_of_;    // This is the history, by preemptor.
  std::optional<std::vector<topology::CellId>> closed_;  // share_searches() sets it.
  std::set<std::string> withdrawn_;  // Nobody needs to wait for these claimed gangs.
  std::string blocking_budget_;
  bool reclaims_in_vain_ = false;  // The borrowers would free the quota, but not the room.
  bool spares_owner_ = false;      // A displacement has spared a gang that could reclaim.
  std::int64_t retry_at_ = INT64_MAX;
  std::int64_t displaces_below_ = 0;  // It is set only during displacing().
};

}  // namespace tessera::core
