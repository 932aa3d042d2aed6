// SPDX-License-Identifier: Apache-2.0
// Backfill: the reservations of a plan, and what they leave to the gangs behind their holders
// (docs/internals/backfill.md).
//
// One owner: PlannerState. Each plan finds its reservations anew, in the order of planning. The one
// exception is a holder that fits nowhere while one of its hosts is broken: it keeps its last
// hosts.
//
// With several reservations, a gang that is woken by a change can end the next plan early, and so
// cause another change. The planner therefore stops reporting a set of reservations that has come
// back three times in one instant without an admission. A gang that has lost its place as a holder
// in that instant then does not get it back.
#pragma once

#include <map>
#include <set>

#include "actors/planner/evaluation/plan.h"
#include "actors/planner/policies/reclaim.h"
#include "actors/planner/policies/use_order.h"
#include "actors/timeline/timeline.h"

namespace tessera::core {

/// When and where a waiting gang fits, if the admitted gangs end as expected.
struct ExpectedStart {
  std::int64_t end = 0;   // of the last gang that it waits for; it may be overdue
  bool is_guess = false;  // that gang has no limit
  std::vector<PodSetDecision> pod_sets = {};
  std::vector<topology::CellId> cells = {};  // all that its hosts have, ascending
  Borrowed borrowed = {};
  bool needs_guess = false;             // Some gang that it waits for has no limit.
  std::int64_t kept_until = INT64_MAX;  // It is set while one of its hosts is broken.
};

struct Reservation {
  Blocked holder;
  std::shared_ptr<const ExpectedStart> start;
};

class Backfill {
 public:
  /// `worlds` outlives this.
  explicit Backfill(ClusterCache& worlds) : timeline_(worlds) {}

  /// Returns false if a plan of these gangs has no reservation to make or to end. Without
  /// `backfill.enabled` that is the usual case, and the plan then pays nothing for reservations.
  bool is_needed(const PlanContext& context, const std::vector<Window>& windows,
                 std::span<const Blocked> blocked) const;
  /// Begins without reservations. The context stays valid until the next begin() or the last use.
  void begin(const PlanContext& context);
  /// The definitions have changed.
  void forget_searches() { found_.clear(); }
  /// Takes over the last hosts from the books that these replace.
  void inherit(const Backfill& earlier);
  /// Makes the gang a holder if it may reserve, and its flavor has no holder or one that it
  /// replaces. Gangs come in the order of planning. False: it may reserve, but room that admitted
  /// gangs hold is not what it waits for.
  bool consider(const Blocked& gang);
  const std::vector<Reservation>& reservations() const { return reservations_; }
  bool has_reservation(GangId gang) const;
  /// The gang was a holder before this plan.
  void note_holder(GangId gang) { earlier_holders_.push_back(gang); }
  /// A gang that has lost its reservation takes no other gang's in the same instant, because the
  /// rules for that can form a ring.
  bool was_displaced(GangId gang) const { return displaced_.contains(gang); }
  /// Returns the next time at which a reservation may move or end by itself, or INT64_MAX.
  std::int64_t next_revision() const;
  std::int64_t time_of(const ExpectedStart& start) const { return std::max(start.end, now_); }

  /// A gang at that place in the order, which is expected to end at `end`.
  struct Borrower {
    QueueOrder order;
    std::int64_t end = INT64_MAX;
  };
  /// Of a gang that was admitted at `since`.
  Borrower borrower(const QueueOrder& order, std::int64_t since) const;
  /// If the placed attempt takes hosts that the gang may not use, `evaluate` looks for others.
  /// Returns the reservation that leaves it none. Null: the attempt is one that it may take.
  const Reservation* keep_off(const Borrower& gang, Attempt& attempt,
                              const std::function<Attempt()>& evaluate);
  /// Returns the cells of the hosts that the gang may not use, in ascending order.
  std::vector<topology::CellId> closed_to(const Borrower& gang) const;
  /// Runs `search` with those hosts closed.
  void without_reserved(const Borrower& gang, const std::function<void()>& search);
  /// With a longer limit than this, the gang is bound by all reservations that bind it now.
  std::int64_t longest_limit(const Borrower& gang) const;

  /// Brings the reservations up to date after admissions. True if one has changed.
  bool refresh();
  /// Returns true if an admission can change whom the reservations hold back. With several flavors,
  /// a gang that no longer fits may become a holder itself.
  bool may_bind_others() const;
  /// Tells the plan how the reservations differ from those of the last plan. The `unserved` holders
  /// have not had their turn, and stay.
  void report(Plan& plan, std::set<GangId> unserved);

  /// The start of any gang that lacks only room. With `behind`, it keeps off reserved hosts.
  std::shared_ptr<const ExpectedStart> estimate(const Blocked& gang, bool behind);
  /// The same, if only the gangs with a limit end.
  std::shared_ptr<const ExpectedStart> estimate_by_limits(const Blocked& gang, bool behind);
  const Timeline& timeline() const { return timeline_; }

 private:
  /// The last search of one future.
  struct Found {
    WindowItem item;
    std::vector<topology::CellId> closed;
    std::shared_ptr<const ExpectedStart> start;
    std::string confined_shape;  // It changes with the domains that its siblings allow.
  };

  /// The last reservation of a flavor, by the names of its hosts.
  struct LastHosts {
    WindowItem holder;
    std::shared_ptr<const ExpectedStart> start;
    Admission hosts;
  };

  bool reserve(const Blocked& gang);
  void remember(const Blocked& gang, const std::shared_ptr<const ExpectedStart>& start);
  std::shared_ptr<const ExpectedStart> keep_last_hosts(const Blocked& gang);
  /// Returns true if the test holds for a flavor in which the gang waits for room.
  bool may_use_flavor(const Blocked& gang, const std::function<bool(FlavorId)>& test) const;
  bool may_replace(const Blocked& gang, const Reservation& reservation) const;
  Entrant entrant(const Blocked& gang) const;
  bool yields_to_share(const Reservation& reservation, const Workload& gang) const;
  bool binds(const Reservation& reservation, const Borrower& gang) const;
  const Reservation* in_the_way(const Borrower& gang, const Attempt& attempt) const;
  bool has_holder(FlavorId flavor) const;
  std::vector<std::uint32_t> queues_freed_by(const std::vector<Reservation>& all) const;
  bool comes_round_again(const std::vector<Reservation>& all) const;
  std::shared_ptr<const ExpectedStart> find(const Blocked& gang,
                                            std::vector<topology::CellId> closed);
  std::shared_ptr<const ExpectedStart> search(const Blocked& gang, bool is_new,
                                              std::span<const topology::CellId> closed,
                                              Timeline::Ends ends = Timeline::Ends::kExpected);

  Timeline timeline_;
  const PlanContext* context_ = nullptr;
  std::int64_t now_ = 0;
  std::vector<Reservation> reservations_, reported_;
  /// These are the last reports of this instant since its last admission.
  std::vector<std::vector<Reservation>> recent_reports_;
  bool had_ring_ = false;  // The holders can change even between equal reports.
  std::vector<GangId> earlier_holders_;
  std::set<GangId> displaced_;
  mutable std::map<GangId, std::optional<KaiShares>> kai_shares_;  // by holder, for one plan
  std::vector<ReservedStart> starts_;                              // as reported
  std::vector<Found> found_;                                       // by future
  std::map<std::string, LastHosts> last_hosts_;                    // by the name of the flavor
  bool is_new_ = true;             // it has reported nothing, but an earlier one may have
  bool replaces_holders_ = false;  // An earlier one has reported holders, which only a report ends.
};

}  // namespace tessera::core
