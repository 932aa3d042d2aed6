// SPDX-License-Identifier: Apache-2.0
// Inputs: everything that can change a decision reaches the coordinator as one of these. The
// coordinator numbers inputs in the order in which it takes them.
//
// Plain values, made by a command, a simulation, the server. All inputs of one instant are handed
// over together; a cycle begins only between instants. Times are nanoseconds: since the epoch, or
// virtual.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "model/gang_id.h"
#include "model/inventory.h"
#include "model/life_change.h"
#include "model/use_ledger.h"

namespace tessera::core {

/// Asks for a new workload.
struct Submit {
  std::shared_ptr<const Workload> workload;
  /// The coordinator fills this in when it takes the input, and the record tells it. The caller
  /// leaves it as it is.
  GangId gang = kNoGang;
  /// It holds status.admission already. That is a fact: it is booked even above capacity. Its
  /// status.unhealthyNodes count as a Replace.
  bool holds = false;
};
/// A workload that holds nothing asks for something else, and keeps its id. Its back-off is that of
/// the new status.
struct Update {
  GangId gang{};
  std::shared_ptr<const Workload> workload;
};
/// A workload ended or was deleted: from now on it holds nothing and waits for nothing.
struct Finish {
  GangId gang{};
};
/// All pods of an admitted workload are ready.
struct Started {
  GangId gang{};
};
/// Some pods of a workload that had started have not been ready since that time.
struct Unready {
  GangId gang{};
  std::int64_t since = 0;
};

/// The pods of an admitted workload on these hosts are lost, and need other hosts. It is tried
/// until that succeeds, or until the next Replace of the workload. Without hosts, nothing is lost.
struct Replace {
  GangId gang{};
  std::vector<Symbol> hosts;
  /// If this is set, the workload holds it from now on, and its open slots follow `terms`. The
  /// caller then keeps the deadlines, as a cluster's connector does.
  std::shared_ptr<const Admission> slots = {};
  std::optional<RepairTerms> terms = {};
};

/// A workload gives back what it holds and waits again, not before `requeue_at`.
struct Evict {
  GangId gang{};
  std::int64_t requeue_at = INT64_MIN;
  bool pods_run = false;  // true: it keeps what it holds until PodsGone
  EvictionReason reason = EvictionReason::kRequested;
};
/// The last pod of a workload that is being evicted ended: it gives back what it holds. Or the
/// last of the pods that a preemptor has taken from it ended: it gives those back.
/// A batch of only these inputs has no Advance, and so continues the previous instant.
struct PodsGone {
  GangId gang{};
};
/// spec.active is false, or true again. A suspended workload waits in no queue. If it holds
/// something it is evicted, and its pods run until PodsGone.
struct Suspend {
  GangId gang{};
};
struct Resume {
  GangId gang{};
};
/// Time passes: deadlines up to `now` fall due. Never goes back.
struct Advance {
  std::int64_t now = 0;
};
/// Nothing is planned until an instant without this input. In the meantime the caller can act on
/// the changes of phase, before the room that they freed is given away.
struct Hold {};
/// A node is new, or its record changed.
struct NodeUpdate {
  topology::NodeRecord record;
};
/// The engine does not evict the gangs on the node: the caller sends an Evict for each.
struct NodeDelete {
  Symbol name;
};
/// A bound pod that belongs to no workload of the engine: use of its node until it ends.
struct PodUpdate {
  PodRecord record;
};
struct PodDelete {
  std::string namespace_name, name;
};
/// The disruption budgets allow these numbers from now on.
struct BudgetUpdate {
  BudgetCountsPtr counts;
};
/// Replaces all queues, cohorts, flavors, topologies, checks and namespaces. Ignores the nodes,
/// pods and workloads of the inventory.
struct Redefine {
  std::shared_ptr<const Inventory> definitions;
  /// Flavors, topologies and quota are as before, so books and owners stay.
  bool same_books = false;
  /// If this is set, past use continues from this ledger. A new leader sends it.
  std::shared_ptr<const UseLedger> past_use = {};
};

using Input = std::variant<Submit, Started, Finish, Evict, PodsGone, Suspend, Resume, Advance,
                           NodeUpdate, NodeDelete, PodUpdate, PodDelete, Redefine, Update, Hold,
                           Unready, Replace, BudgetUpdate>;

}  // namespace tessera::core
