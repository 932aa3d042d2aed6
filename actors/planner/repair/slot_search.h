// SPDX-License-Identifier: Apache-2.0
// SlotSearch: finds hosts for the open slots of one gang, in as many steps as its caller likes.
//
// The hosts that it has found are booked in a trial, which ends with the search.
#pragma once

#include "actors/cache/trial.h"
#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/repair/slot_moves.h"

namespace tessera::core {

class SlotSearch {
 public:
  /// The context outlives the search.
  SlotSearch(const PlanContext& context, Admitted gang);

  /// Moves the chosen slots of each shape together or not at all.
  void move_together(const SlotFilter& chosen);
  /// Moves as many of the chosen slots as it can, except those that would choose a domain.
  void move_singly(const SlotFilter& chosen);
  /// Gives the slots that would choose a domain their former hosts, if those have room.
  void return_to_former_hosts();

  bool is_complete() const { return !current().has_open_slots(); }
  /// It has an admission if a slot has moved, and a rejection if the last step has failed.
  const Replacement& result() const { return result_; }
  /// Returns the slots that have moved. Their usage is the further quota that they need.
  Admission moved() const;
  const Workload& workload() const { return planned_ ? **planned_ : *gang_.workload; }
  /// Returns null if the queue of the admission no longer exists.
  const PlanQueue* queue() const { return queue_; }

 private:
  const Admission& current() const {
    return result_.admission ? *result_.admission : *gang_.admission;
  }
  bool move(const SlotMoves& moves);
  bool move_to_trusted_nodes(const SlotMoves& moves);
  bool move_as_filtered(const SlotMoves& asked, PassedOver tried);
  std::optional<std::size_t> place(SlotMoves& moves);
  bool fits_former_host(const Slot& slot);
  void book_moved();

  const PlanContext& context_;
  const Admitted gang_;
  const PlanQueue* queue_ = nullptr;
  std::optional<AsPlanned> planned_;
  std::optional<Symbol> second_lost_;  // The profile replaces only one host.
  Replacement result_;
  Trial trial_;
};

inline bool any_slot(const Slot&) { return true; }

}  // namespace tessera::core
