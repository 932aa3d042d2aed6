// SPDX-License-Identifier: Apache-2.0
#include "actors/cycle/rounds_end.h"

#include <utility>

namespace tessera::core {
namespace {

constexpr int kMostIdleRounds = 30;

}  // namespace

void RoundsEnd::resume() {
  over_ = false;
  idle_rounds_ = 0;
  seen_.clear();
}

/// Without releases, inadmissible sets only grow. So a state can return only between moves, and
/// then only the scan records differ.
bool RoundsEnd::are_over(const std::map<std::uint32_t, Window>& windows) {
  if (over_) return true;
  if (round_ == 0) return false;
  if (moved_) {
    moved_ = false;
    idle_rounds_ = 0;
    seen_.clear();
    return false;
  }
  std::string records;
  for (const auto& [queue, window] : windows) {
    records += std::to_string(queue) + '=' + window.unfinished;
  }
  // Rounds that repeat end in the state in which they would be after all idle rounds. The first is
  // not idle.
  if (round_ > 1) ++idle_rounds_;
  const int period =
      idle_rounds_ -
      std::exchange(seen_.try_emplace(records, idle_rounds_).first->second, idle_rounds_);
  over_ = idle_rounds_ >= kMostIdleRounds ||
          (period > 0 && (kMostIdleRounds - idle_rounds_) % period == 0);
  return over_;
}

std::set<std::uint32_t> RoundsEnd::take_blocked() { return std::exchange(blocked_, {}); }

}  // namespace tessera::core
