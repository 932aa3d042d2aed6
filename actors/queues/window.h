// SPDX-License-Identifier: Apache-2.0
// What queues and planner tell each other in a cycle, through the coordinator: a queue offers a
// window of waiting workloads, and the planner says what became of each (docs/internals/engine.md).
//
// Plain values. Workload records are shared and never change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/capacity/flavor.h"
#include "actors/queues/patience.h"
#include "actors/queues/scan_record.h"
#include "model/cycle_number.h"
#include "model/gang_id.h"
#include "model/workload.h"

namespace tessera::core {

/// The order of planning: priority descending, those that recover, those that hold nothing yet
/// before those that grow, due time, time, uid, namespace, name. `since`: queue-order time, which
/// an eviction may move behind Workload::created.
struct QueueOrder {
  std::int64_t since;
  const Workload* workload;
  bool grows = false;
  std::int64_t due = INT64_MIN;  // without backfill, all have this
  bool recovers = false;         // It is in repair, and large enough to go first.
  bool yields = false;           // It would recover, but is a successor that must not go first.

  static QueueOrder of(std::int64_t since, const Workload& workload, bool grows, std::int64_t due,
                       bool recovers) {
    const bool yields = recovers && workload.status.yields();
    return {since, &workload, grows, due, recovers && !yields, yields};
  }
};
bool plans_before(const QueueOrder& a, const QueueOrder& b);

/// A workload that waits, to be placed or to grow.
struct Waiting {
  GangId gang{};
  std::shared_ptr<const Workload> workload;
  std::int64_t not_before = INT64_MIN;          // end of its back-off
  std::optional<std::int64_t> evicted_at = {};  // its queue-order time, if not Workload::created
  bool grows = false;                           // it is placed, and wants more
  std::int64_t due = INT64_MIN;                 // as of QueueOrder
  std::int64_t queued_since = 0;                // Its patience counts from this time.
  /// If LocalQueues compete by past use, each has a lane in its queue: its
  /// Directory::local_queue().
  std::uint32_t lane = 0;
  bool competes = false;   // Past use decides when it has its turn.
  bool is_holder = false;  // It has a reservation that a fair order must not take from it.
  bool recovers = false;   // QueueOrder describes this.
  bool in_repair = false;  // WorkloadState describes this.
  /// From this time on, it may become a holder. It is INT64_MAX under a profile without
  /// reservations.
  std::int64_t reserves_from = INT64_MAX;
  /// Until this time, it accepts only the fewest preferred domains. Its queue then resets this.
  std::int64_t insists_until = INT64_MIN;
  std::string profile = {};  // It is set only if a rule gives the gang a profile of its own.

  QueueOrder order() const {
    return QueueOrder::of(evicted_at.value_or(workload->created), *workload, grows, due, recovers);
  }
};

/// What could help a refused workload. While none of it changes, the refusal stands and the
/// workload need not be evaluated again.
struct Hope {
  bool quota = false;       // quota of its queue's tree comes free
  bool placements = false;  // anything is placed: with several pod sets or groups of resources, an
                            // admission can make the search choose otherwise
  std::vector<FlavorId> flavors;  // room on nodes of these flavors comes free; ascending
  bool reserves = false;          // with backfill: a reservation could help it
  /// If this is set, the refusal stands for a gang only until its patience ends.
  std::shared_ptr<const Patience> patience = {};
  /// Its search for victims spared some gangs only for the moment, so a later one may succeed.
  bool is_provisional = false;
  /// It was refused for quota, so free quota changes its reason even if it still cannot start.
  bool lacked_quota = false;
  bool displaces = false;    // It may evict more gangs than the policy of its queue allows.
  bool is_kept_out = false;  // It searched for no victims, because a patient gang keeps the quota.
  /// This is a hash of the anti-affinities of others that select the gang, or 0. A shape leaves out
  /// labels, so the refusal holds only for gangs that the same terms select.
  std::uint64_t repelled_by = 0;
};

struct SleeperId {
  std::uint32_t queue = 0, shape = 0;
};

/// The gangs of one shape that wait for a change.
struct Sleeper {
  SleeperId id;
  std::shared_ptr<const Workload> workload;  // It is one of them.
  Hope hope;
  bool grows = false;
};

/// What changed, as one queue sees it.
struct Wake {
  bool all = false;  // everything is worth a try
  bool quota = false;
  bool provisional = false;           // Searches for victims may use hosts that were reserved.
  std::vector<FlavorId> flavors;      // ascending
  std::vector<std::uint32_t> shapes;  // An update of nodes or pods could help these.

  bool any() const { return all || quota || provisional || !flavors.empty() || !shapes.empty(); }
  bool helps(const Hope& hope) const;
  /// `freed`: ascending.
  void add_room(const std::vector<FlavorId>& freed);
};

/// A workload that a queue offers, in the queue's order.
struct WindowItem {
  GangId gang{};
  std::shared_ptr<const Workload> workload;
  std::uint32_t shape = 0;  // in one queue: equal numbers get equal answers on equal books
  ScanRecord record;        // `rounds: Kueue`
  std::optional<std::int64_t> evicted_at = {};    // as of Waiting
  bool grows = false;                             // as of Waiting
  std::int64_t due = INT64_MIN;                   // as of Waiting
  std::int64_t queued_since = 0;                  // as of Waiting
  std::uint32_t lane = 0;                         // as of Waiting
  bool competes = false, is_holder = false;       // as of Waiting
  bool recovers = false, in_repair = false;       // as of Waiting
  std::int64_t reserves_from = INT64_MAX;         // as of Waiting
  bool insists = false;                           // Waiting::insists_until is set.
  std::shared_ptr<const Patience> patience = {};  // It is from the last refusal of its shape.
  bool hides_more = false;  // Its lane has further active gangs, which the window does not show.

  bool may_reserve(std::int64_t now) const { return reserves_from <= now; }

  QueueOrder order() const {
    return QueueOrder::of(evicted_at.value_or(workload->created), *workload, grows, due, recovers);
  }
};

inline WindowItem item_of(const Waiting& gang) {
  return {gang.gang,
          gang.workload,
          0,
          {},
          gang.evicted_at,
          gang.grows,
          gang.due,
          gang.queued_since,
          gang.lane,
          gang.competes,
          gang.is_holder,
          gang.recovers,
          gang.in_repair,
          gang.reserves_from,
          gang.insists_until != INT64_MIN};
}

/// A refused gang that may become the holder of a reservation.
struct Blocked {
  std::uint32_t queue = 0;
  WindowItem item;
  std::vector<FlavorId> flavors = {};  // as of Hope; empty: any
};

/// The gangs of one shape that wait patiently to reclaim.
struct PatientOwners {
  WindowItem first;  // Its patience is set.
  std::int64_t count = 1;
};

struct Window {
  std::uint32_t queue = 0;        // position in Directory::queues()
  std::vector<WindowItem> items;  // They are sorted by lane.
  /// It is from the coordinator, and its one item is a gang for which room is held.
  bool promised = false;
  std::size_t waiting = 0;                 // workloads in the queue, all together
  bool sleepers = false;                   // some wait for a change that could help them
  bool waits_for_placement = false;        // some refusal hopes for placements
  std::int64_t next_deadline = INT64_MAX;  // the earliest end of a back-off
  bool moved = false;                      // since the last window something became inadmissible
  topology::Amounts asked;                 // of a KAI Queue: by the workloads that hold nothing
  std::string unfinished;                  // the unfinished scan records as a text, for comparison
  // With backfill.
  std::vector<Blocked> blocked = {};   // the first refused gangs that are due, in order
  bool holds_back = false;             // some wait with the reason Reserved
  std::vector<Sleeper> sleeping = {};  // It is filled only if the step has asked for it.
  std::vector<PatientOwners> owners = {};
  bool head_follows_use = false;  // It is a StrictFIFO queue with lanes.
};

/// What became of a workload of a window.
enum class Turn : std::uint8_t {
  kAdmitted,
  kRefused,       // evaluated, or of the shape of an evaluated one
  kNotReached,    // the cycle ended before it
  kSkipped,       // rounds: another one of the round took its room or quota
  kNamespace,     // rounds: its namespace does not match
  kNotNominated,  // something other than room and quota forbids an evaluation
  kPreempting,    // rounds: it waits for its victims, as the first of its queue
  kPromised,      // it leaves its queue, since room is held for it
  kReserved,      // it fits, but only on reserved hosts or on the quota of a patient gang
};

struct TurnOutcome {
  GangId gang{};
  Turn turn = Turn::kNotReached;
  GangId evaluated{};               // kRefused: the gang whose evaluation counts for it
  Hope hope;                        // kRefused
  std::uint32_t placed_before = 0;  // in its cycle; if fewer were accepted, the refusal is void
  bool stale = false;               // it hopes for placements, and one came afterwards
  /// It holds something and wants more. `turn` is the last turn that it had, so kRefused says that
  /// it could not grow.
  bool grows = false;
  ScanRecord record;  // rounds
  /// kReserved: the same holds for those of its shape behind it, unless their limit is at most
  /// this.
  std::int64_t longest_limit = 0;
};

/// One message to a queue: what happened, in this order. The queue answers with a Window.
struct QueueStep {
  CycleNumber cycle = 0;
  bool placed = false;                // a workload of some queue was placed since the last step
  std::vector<TurnOutcome> outcomes;  // of its last window
  std::vector<GangId> removed;        // finished or deleted while they waited
  Wake wake;
  std::int64_t now = INT64_MIN;  // ends back-offs
  std::vector<Waiting> submitted;
  std::size_t most = SIZE_MAX;  // items wanted
  // With backfill.
  std::int64_t due_by = INT64_MIN;    // the time, also in an engine without a clock
  bool reservations_changed = false;  // before the outcomes
  std::vector<GangId> lapsed = {};    // of Window::blocked: no reservation could help them
  bool lists_sleepers = false;
  // These two take effect last.
  std::vector<std::pair<GangId, bool>> holders = {};  // These are new values of Waiting::is_holder.
  bool is_reordered = false;  // The holders or the order of the lanes may have changed.
};

}  // namespace tessera::core
