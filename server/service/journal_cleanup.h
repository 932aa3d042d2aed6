// SPDX-License-Identifier: Apache-2.0
// JournalCleanup: decides when a journal that outgrows its limit or its disk loses all rows before
// a new snapshot. That begins early, because the snapshot and the deletion need room too. It has
// one owner, and touches no file.
#pragma once

#include <algorithm>
#include <tuple>

#include "config/server_settings.h"
#include "server/journal/journal.h"

namespace tessera::server {

class JournalCleanup {
 public:
  /// Returns true if a cleanup begins. It then needs a snapshot of `last_row` or a later one.
  bool note_size(const Journal::Room& room, std::int64_t most_bytes, std::uint64_t last_row) {
    const std::int64_t all = room.used + room.free;
    left_bytes_ = std::min(left_bytes_, room.used);
    const bool is_too_large = room.used > most_bytes || room.free < all / 4;
    // If the state itself is that large, deleting rows again and again would gain nothing.
    const bool is_worth_it =
        room.used - left_bytes_ >= std::max(config::kMebibyte, left_bytes_ / 8);
    const bool begins = step_ == Step::kNone && is_too_large && is_worth_it;
    if (begins) std::tie(step_, needed_row_) = std::tuple(Step::kSaves, last_row);
    is_urgent_ = step_ != Step::kNone && room.free < all / 8;
    return begins;
  }
  void note_snapshot(std::uint64_t row) {
    if (step_ == Step::kSaves && row >= needed_row_) step_ = Step::kDeletes;
  }
  /// No snapshot can follow rows that are not durable, so the last one must do.
  void note_unwritable() { note_snapshot(needed_row_); }
  void finish(std::int64_t left_bytes) {
    std::tie(step_, left_bytes_, is_urgent_) = std::tuple(Step::kNone, left_bytes, false);
  }

  /// Returns true if all rows that a snapshot stands for are to be deleted now.
  bool deletes() const { return step_ == Step::kDeletes; }
  /// Returns true if new work must wait for the end of the cleanup.
  bool is_urgent() const { return is_urgent_; }

 private:
  enum class Step : std::uint8_t { kNone, kSaves, kDeletes };

  Step step_ = Step::kNone;
  std::uint64_t needed_row_ = 0;
  std::int64_t left_bytes_ = 0;  // The last cleanup has left this much.
  bool is_urgent_ = false;
};

}  // namespace tessera::server
