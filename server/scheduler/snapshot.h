// SPDX-License-Identifier: Apache-2.0
// Snapshot: the state of a Scheduler after one row, which gives its rows piece by piece.
//
// Taking it copies pointers only. So another thread writes it out while the Scheduler goes on.
// One owner at a time.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "model/gang_order.h"
#include "model/use_ledger.h"
#include "server/journal/row.h"
#include "server/objects/object_store.h"
#include "server/scheduler/life_event.h"

namespace tessera::server {

struct Snapshot {
  Row head;  // the row `settings`; all rows get its number, turn and time
  std::vector<live::ObjectStore::Saved> entries = {};
  std::vector<live::GangPtr> gangs = {};
  std::vector<LifeEvent> effects = {};  // not acknowledged
  core::UseRecord use = {};
  core::BudgetChanges budgets = {};  // It has the counts of all disruption budgets.
  core::HandoverList handovers = {};
  std::size_t given = 0;   // rows so far
  std::uint64_t hash = 0;  // of these rows; the boundary holds it

  /// About so many bytes of the next rows. Empty: the last call gave the boundary.
  /// `packs`: long bodies stay compressed, in Row::packed, which only a Journal stores.
  Rows next(std::size_t bytes, bool packs = false);
};

/// What a row adds to Snapshot::hash, in any order.
std::uint64_t snapshot_hash(const Row& row);
std::string snapshot_end(std::uint64_t hash);
/// Of a row `effect`.
Result<LifeEvent> read_effect_row(std::string_view body);

}  // namespace tessera::server
