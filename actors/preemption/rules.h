// SPDX-License-Identifier: Apache-2.0
// Rules: whom the policies of the queues let one preemptor evict. There are Kueue's classical
// rules, its rules of fair sharing, and those of KAI's actions (docs/guide/preemption.md). The
// rules of displacement are in displacement.h.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "actors/preemption/budgets.h"
#include "actors/preemption/new_admissions.h"
#include "actors/preemption/overlay.h"
#include "actors/queues/definitions.h"
#include "actors/quota/fair_share.h"
#include "config/profile.h"

namespace tessera::core {

/// What all rules look at. It outlives them.
struct Contest {
  Overlay* overlay = nullptr;
  const Definitions* definitions = nullptr;
  const Holders* holders = nullptr;
  const std::map<GangId, GangId>* evicting = nullptr;  // the keys count
  std::set<GangId> spared = {};                        // no candidates, whatever the rules say
  /// A gang that holds room on the preemptor's nodes counts, even if it uses no contested quota.
  bool by_room = false;
  std::int64_t now = INT64_MIN;
  bool only_surplus = false;         // a candidate stands for its pods beyond its minimum
  const Budgets* budgets = nullptr;  // It is set once a set of victims has exceeded a budget.
  config::Victims victims = config::Victims::kKueue;
  const NewAdmissions* new_admissions = nullptr;
  bool only_for_own_quota = false;  // Gangs of other queues are not evicted for a share.
  bool skips_hopeless = false;      // The rules leave out candidates and attempts that cannot help.
  /// If this is set, the candidates are among these gangs, which are ascending.
  std::optional<std::vector<const Holder*>> only = {};
};

class Rules {
 public:
  Rules(const Rules&) = delete;
  Rules& operator=(const Rules&) = delete;
  virtual ~Rules() = default;

  /// Those of one queue are in the order in which the rules take them.
  std::vector<Candidate>& candidates() { return candidates_; }
  /// Sorts those from that position on by rank, then by time at risk, and then as Holder does. None
  /// may be off the books.
  void sort_candidates(std::size_t first = 0);
  /// For each attempt in turn, whether the preemptor may borrow in it.
  const std::vector<bool>& attempts() const { return attempts_; }

  /// True if the candidate may go next, on the ledger as it is. Sets its reason.
  virtual bool allows(Candidate& candidate, bool borrows) = 0;
  /// Returns true if these candidates, which are off the books, may go one after the other.
  bool allows_in_turn(const Candidates& set, bool borrows);
  /// A set is allowed if its last victim of each queue is. That is the largest, unless this is
  /// true.
  virtual bool is_bound_by_smallest() const { return false; }
  /// The last word on a set that is off the books, and makes the preemptor fit.
  virtual bool accepts(const Candidates& /*victims*/) { return true; }
  /// The part of accepts() that does not depend on the order in which the victims go.
  virtual bool stays_fair(const Candidates& /*victims*/) const { return true; }
  /// Takes candidates off until the preemptor fits, and says whether it does.
  virtual bool take_until_fit(bool borrows);

 protected:
  explicit Rules(const Contest& contest) : contest_(contest) {}

  const Contest& contest() const { return contest_; }
  const Demand& demand() const { return contest_.overlay->demand(); }
  Ledger& ledger() const { return contest_.overlay->ledger(); }
  /// Adds the gangs that Kueue's policy allows. Kueue's own rules leave out an inactive queue.
  void add_candidates(QuotaNode queue, PreemptionPolicy::Whom whom, std::uint8_t list);
  void add_candidate(const Holder& holder, std::uint8_t list);
  /// The same for rules that move a gang, which keeps its new pods then.
  void add_undivided(const Holder& holder, std::uint8_t list);
  /// Returns true if the gang uses contested quota, or room that counts by Contest::by_room.
  bool is_in_the_way(const Holder& holder) const;
  static bool goes_before(const Candidate& a, const Candidate& b);
  bool borrows_contested(QuotaNode node) const;
  void set_attempts(std::vector<bool> attempts) { attempts_ = std::move(attempts); }

 private:
  /// These are GPUs of the contested flavors in one queue.
  struct Sizes {
    std::int64_t owned = 0;
    std::int64_t largest_fitting = INT64_MAX;  // A larger victim is oversized.
  };

  Sizes sizes_in(QuotaNode queue) const;
  bool is_spared(const Holder& holder) const;
  void add_running(const Holder& holder, std::uint8_t list, Candidate::Part part);
  Candidate& append(const Holder& holder, std::uint8_t list, Candidate::Part part);

  const Contest& contest_;
  std::vector<Candidate> candidates_;
  std::vector<bool> attempts_{true};
};

/// Returns true if the candidate has got its pods in this instant.
bool has_not_started(const Candidate& candidate, const Contest& contest);
/// Returns true if the gang has received the room of its victims in this instant.
bool has_just_evicted(const Holder& holder, const Contest& contest);

/// Returns true if a policy with this value lets the gang evict the victim.
bool policy_allows(PreemptionPolicy::Whom whom, const Workload& gang, const Workload& victim);

/// `whom` is not kNever.
std::int64_t highest_victim_priority(const Workload& gang, PreemptionPolicy::Whom whom);
/// Returns the most quota that the gang could free in a queue under this policy.
QuotaUse evictable_quota(const Holders& holders, const Workload& gang, QuotaNode queue,
                         PreemptionPolicy::Whom whom);

std::unique_ptr<Rules> classical_rules(const Contest& contest, const PreemptionPolicy& policy);
/// All outlive the rules.
std::unique_ptr<Rules> fair_rules(const Contest& contest, const PreemptionPolicy& policy,
                                  std::span<const config::FairStrategy> strategies,
                                  FairShares& shares);

struct KaiTerms {
  config::KaiAction action = config::kReclaim;
  const KaiShares* shares = nullptr;
  /// Of a consolidation: true if the preemptor and all these gangs find places.
  std::function<bool(const Candidates&)> places_all = {};
  /// Is lowered to the time at which a minimum run time ends.
  std::int64_t* retry_at = nullptr;
};
std::unique_ptr<Rules> kai_rules(const Contest& contest, KaiTerms terms);

/// Returns the nearest minimum run time against that action, at or above a KAI Queue, or 0.
std::int64_t kai_min_runtime(const KaiShares& shares, const Ledger& ledger, QuotaNode queue,
                             config::KaiAction action);

}  // namespace tessera::core
