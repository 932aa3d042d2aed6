// SPDX-License-Identifier: Apache-2.0
// The waits of one admission, and the pauses that follow refusals.
#pragma once

#include <algorithm>
#include <map>

#include "actors/slots/deadlines.h"
#include "server/kubernetes/ports/runtime.h"
#include "topology/nodes/amounts.h"

namespace tessera::kubernetes {

/// A wait starts again when its mark rises above all earlier ones.
class WaitMarks {
 public:
  void set(core::Wait wait, std::int64_t mark, core::GangProgress& progress) {
    const auto [known, is_new] = marks_.try_emplace(wait, mark);
    if (mark > known->second) progress.since(wait) = 0;
    if (progress.since(wait) == 0) known->second = mark;
  }

 private:
  std::map<core::Wait, std::int64_t> marks_;
};

inline constexpr std::int64_t kLongestPause = 3600 * kSecond;

/// Counts a refusal, and returns how many came before it. They are forgotten once the pause after
/// the last one has been over for as long as the longest pause.
inline std::int64_t count_refusal(int& refusals, std::int64_t pause_ended, std::int64_t now) {
  if (now - pause_ended > kLongestPause) refusals = 0;
  return refusals++;
}

/// Returns `first`, doubled that many times, but at most an hour.
inline std::int64_t doubled(std::int64_t first, std::int64_t times) {
  return std::min(kLongestPause, topology::saturating_mul(
                                     first, std::int64_t{1} << std::min<std::int64_t>(times, 42)));
}

}  // namespace tessera::kubernetes
