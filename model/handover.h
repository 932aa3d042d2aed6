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
  // A handover of 0.10.0 has none of the following, and sets no limit.
  std::int64_t priority = INT64_MAX;
  std::int64_t pods_end = 0;  // The grace period of the gang's pods ends at this time.
  std::string pods = {};      // This is a hash of what they asked of their nodes.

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
  std::int64_t priority = INT64_MAX;  // The successor displaces no gang of a higher one.
  /// Until this time, it displaces only gangs that were admitted after `ended`. This is INT64_MAX
  /// if its pods ask for other nodes.
  std::int64_t displaces_older_from = 0;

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
