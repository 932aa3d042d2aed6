// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/trial.h"

namespace tessera::core {

void Trial::take(const Held& held) {
  if (scope_ == Scope::kAll) return usage_.take(held);
  for (const Held::Quota& part : held.quota)
    usage_.scratch_ledger().add(part.queue, part.column, part.amount);
}

void Trial::give_back(const Held& held) {
  if (scope_ == Scope::kAll) return usage_.give_back(held);
  for (const Held::Quota& part : held.quota)
    usage_.scratch_ledger().remove(part.queue, part.column, part.amount);
}

void Trial::release(const Held& held) {
  if (released_.insert(&held).second) give_back(held);
}

void Trial::restore(const Held& held) {
  if (released_.erase(&held) > 0) take(held);
}

void Trial::book(Held held) { take(*booked_.emplace_back(&keep(std::move(held)))); }

void Trial::close(std::span<const topology::CellId> cells, topology::Closure why) {
  closed_.reserve(closed_.size() + cells.size());
  for (const topology::CellId cell : cells) {
    closed_.emplace_back(cell, why);
    topology::close_cell(usage_.scratch_capacity(), cell, why, 1);
  }
}

/// The usage does not depend on the order of bookings, so the releases are undone in any order.
void Trial::undo() {
  for (const auto& [cell, why] : closed_)
    topology::close_cell(usage_.scratch_capacity(), cell, why, -1);
  for (const Held* each : booked_) give_back(*each);
  for (const Held* each : released_) take(*each);
  closed_.clear();
  booked_.clear();
  released_.clear();
}

}  // namespace tessera::core
