// SPDX-License-Identifier: Apache-2.0
// The values by which a job that is submitted again gets its room back (docs/guide/long-jobs.md).
// Times are nanoseconds.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace tessera::core {

/// What a protected gang leaves to the next gang of its run. It holds no node and no quota.
struct Handover {
  std::string run;     // This is run_of() the gang.
  std::string origin;  // This is its Origin::display().
  std::int64_t gpus = 0, ended = 0;
  bool is_taken = false;

  friend bool operator==(const Handover&, const Handover&) = default;
};

struct HandoverList {
  std::vector<Handover> handovers;
};

/// The handover that a waiting gang has taken or missed.
struct Predecessor {
  enum class Outcome : std::uint8_t { kContinued, kExpired, kTooSmall };
  static constexpr std::array<std::string_view, 3> kOutcomeNames = {"Continued", "Expired",
                                                                    "TooSmall"};

  std::string origin;
  std::int64_t gpus = 0, ended = 0;
  Outcome outcome = Outcome::kContinued;
  /// Unless this is 0, the successor does not go first, but behind the gangs due until this time.
  std::int64_t yields_until = 0;

  friend bool operator==(const Predecessor&, const Predecessor&) = default;
};
using PredecessorPtr = std::shared_ptr<const Predecessor>;

inline bool is_continued(const PredecessorPtr& predecessor) {
  return predecessor && predecessor->outcome == Predecessor::Outcome::kContinued;
}

/// A simulated job ends after `every` of work, and is submitted again `gap` later.
struct Resubmission {
  std::int64_t every = 0, gap = 0;  // Without `every`, it is never submitted again.
};

}  // namespace tessera::core
