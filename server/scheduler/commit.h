// SPDX-License-Identifier: Apache-2.0
// Commit: the rows of some turns, and what clients may see once these rows are durable.
//
// Made by Scheduler, then handed to another thread. What it points at never changes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "model/input.h"
#include "model/use_ledger.h"
#include "server/api/item.h"
#include "server/journal/row.h"
#include "server/objects/object_store.h"
#include "server/scheduler/life_event.h"
#include "server/scheduler/setup.h"

namespace tessera::server {

struct ItemChange {
  api::Item item;
  std::uint64_t version = 0;
  bool gone = false;  // the item of this name and uid, if clients see one
};

/// What the decisions rest on besides nodes, pods and gangs.
struct Basis {
  Setup setup;
  std::shared_ptr<const config::Settings> settings;
  std::shared_ptr<const core::Inventory> definitions;
};

/// Says where past use cannot order the queues.
std::vector<std::string> fair_use_warnings(const Basis& basis);

struct Commit {
  Rows rows;
  std::uint64_t seq = 0;          // of the last row so far
  bool settled = true;            // the engine has heard of every change
  std::vector<ItemChange> items;  // by version
  std::vector<LifeEvent> events;  // by id
  bool tells_events = false;      // they are effects too

  std::vector<std::pair<live::GangPtr, std::string>>
      split_domains;  // These are DomainWatch's warnings.

  // For explanations.
  live::Nodes nodes;  // null: it is gone
  std::vector<live::PodChange> pods;
  /// Gangs that run without a Workload, by key. Null: it is no such gang any more.
  std::vector<std::pair<std::string, live::GangPtr>> unshown;
  std::shared_ptr<const Basis> basis;   // null: as before
  core::BudgetCountsPtr budget_counts;  // It is null if they are as before.
  // The changes of the ledger of use.
  bool clears_use = false;  // The ledger is empty before them.
  std::vector<core::UseRecord> use;

  void update(core::UseLedger& ledger) const {
    if (clears_use) ledger = {};
    for (const core::UseRecord& each : use) ledger.apply(each);
  }

  // For the Kubernetes connector, in the order of the changes.
  struct GangChange {
    live::GangPtr before, after;  // one is null if the gang came or went
  };
  std::vector<GangChange> gangs;
  std::vector<core::GangSeat> seats;
  std::optional<std::vector<core::Handover>> handovers;  // This has all of them after a change.
};

/// Of Scheduler::everything(): the hash that /statez tells.
inline std::uint64_t state_hash(const Commit& everything) {
  std::uint64_t sum = 0;
  for (const ItemChange& each : everything.items) sum += each.item.hash();
  return sum;
}

}  // namespace tessera::server
