// SPDX-License-Identifier: Apache-2.0
// Timeline: the admitted gangs in the order of their expected ends, and what is free at each of
// these times (docs/internals/backfill.md).
//
// One owner: the planner. A **future** is a copy of the books without the gangs that end by some
// time. It follows admissions and releases by deltas, so a search costs what lies between its
// answer and the last one. Times are nanoseconds.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>

#include "actors/cache/cluster_cache.h"

namespace tessera::core {

class Timeline final : public UsageWatcher {
 public:
  enum class Ends : std::uint8_t { kExpected, kByLimits };  // By limits, other gangs never end.

  /// `worlds` outlives this. It is watched from the first set_time() on.
  explicit Timeline(ClusterCache& worlds) : worlds_(worlds) {}

  /// Call it before the members below.
  void set_time(std::int64_t now, const config::Profile& profile);
  /// Returns the next time at which the expected end of a gang is given up, or INT64_MAX.
  std::int64_t next_revision() const {
    return revisions_.empty() ? INT64_MAX : revisions_.begin()->first;
  }

  /// The first expected end at which `fits` holds; it may lie in the past. The last failure of
  /// `fits` is that at the end before, if there is one, and its last success that at the answer.
  /// Searches for different gangs use different futures, numbered from 0.
  std::optional<std::int64_t> earliest(std::size_t future,
                                       const std::function<bool(ClusterUsage&)>& fits, Ends ends);
  /// Lets the next search in that future begin at the first end that could meet one of the needs.
  /// On a small cluster, it does nothing.
  void aim(std::size_t future, std::span<const RoomNeed> needs);
  /// True if nothing has happened since the last search in that future that could change its
  /// answer.
  bool stands(std::size_t future) const;
  /// Returns the quota that is in use at the answer of the last search in that future, or now if
  /// the future is void. The caller must leave it as it was.
  Ledger& quota_in(std::size_t future) const;
  /// True if a gang without a limit is expected to end at that time.
  bool is_guess(std::int64_t end) const { return last_end(kOpen, end) == end; }
  /// Returns true if a gang without a limit is among in_the_way().
  bool has_guess_in_the_way(std::int64_t end, std::span<const topology::CellId> cells) const;
  /// The gangs that end by that time and hold one of these cells, which are ascending. The last to
  /// end comes first.
  std::vector<GangId> in_the_way(std::int64_t end, std::span<const topology::CellId> cells) const;

  void came(const Admitted& gang, const Held& held) override;
  void goes(GangId gang) override;
  void changed(const std::function<void(ClusterUsage&)>& apply) override;
  void invalidated() override { futures_.clear(); }

 private:
  /// Gangs with a limit have their end as a key. The others have their negated admission, which
  /// gives the order of their ends at any time. A gang that is not expected to end has the limit
  /// INT64_MAX.
  enum Kind : std::uint8_t { kLimited, kOpen };
  using Line = std::map<std::pair<std::int64_t, GangId>, const Held*>;
  struct Entry {
    Kind kind = kLimited;
    std::int64_t key = 0;
    Line::iterator in_line = {};
    std::int64_t revision = 0;
  };
  struct Future {
    std::optional<ClusterUsage> books;
    std::array<std::int64_t, 2> gone = {INT64_MIN, INT64_MIN};  // the highest key that has ended
    std::int64_t time = INT64_MIN;
    bool stands = false;
    std::vector<Held> promised;  // These were booked at its last search.
    Ends ends = Ends::kExpected;
  };

  bool is_large() const;
  std::int64_t first_room(std::span<const RoomNeed> needs) const;
  void follow_promises(Future& future, Ends ends) const;
  std::int64_t end_of(Kind kind, std::int64_t key) const;
  /// The highest key that ends by that time.
  std::int64_t key_of(Kind kind, std::int64_t time) const;
  Line::const_iterator after(Kind kind, std::int64_t key) const;
  /// At or before that time; INT64_MIN: there is none.
  std::int64_t last_end(Kind kind, std::int64_t time) const;
  std::int64_t last_end(std::int64_t time) const;
  /// After that time; INT64_MAX: there is none.
  std::int64_t next_end(std::int64_t time) const;
  void move(Future& future, std::int64_t time) const;

  ClusterCache& worlds_;
  std::optional<std::int64_t> now_;
  std::array<Line, 2> lines_;
  std::int64_t max_overrun_ = 0, max_guess_ = 0;
  std::set<std::pair<std::int64_t, GangId>> revisions_;
  std::unordered_map<GangId, Entry> by_gang_;
  mutable std::deque<Future> futures_;
  /// Holders can change many times in one instant, and an aim need not be exact.
  std::vector<std::pair<std::vector<RoomNeed>, std::int64_t>> aims_;
};

}  // namespace tessera::core
