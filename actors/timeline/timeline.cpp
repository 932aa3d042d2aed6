// SPDX-License-Identifier: Apache-2.0
#include "actors/timeline/timeline.h"

#include <algorithm>
#include <numeric>
#include <ranges>

#include "topology/prefetch.h"

namespace tessera::core {
namespace {

/// A gang without a limit is expected to run as long again as it has run, and at least this long.
constexpr std::int64_t kShortestGuess = 60'000'000'000;

/// Gangs that end together lie far apart in memory. Each stage needs what the one before has
/// loaded.
void prefetch_ahead(std::span<const Held* const> rest, const topology::Capacity& capacity) {
  constexpr std::size_t kStage = 6;
  if (rest.size() <= 3 * kStage) return;
  topology::prefetch(rest[3 * kStage]);
  topology::prefetch(&rest[3 * kStage]->claims);
  const Held& near = *rest[2 * kStage];
  topology::prefetch(near.requests.data());
  topology::prefetch(near.pods.data());
  topology::prefetch(near.quota.data());
  const Held& next = *rest[kStage];
  if (next.pods.empty()) return;
  const std::uint32_t cell = index(next.pods[0].cell);
  for (const auto& [row, amount] : next.requests[next.pods[0].pod_set]->rows.entries) {
    topology::prefetch_for_write(capacity.rows(topology::Basis::kFree).peek(row, cell));
    capacity.narrow_free().prefetch(row, cell);
  }
}

bool holds_any(const Held& held, std::span<const topology::CellId> cells) {
  return std::any_of(held.pods.begin(), held.pods.end(), [&](const Held::Pods& part) {
    return std::binary_search(cells.begin(), cells.end(), part.cell);
  });
}

}  // namespace

void Timeline::set_time(std::int64_t now, const config::Profile& profile) {
  max_overrun_ = profile.max_overrun;
  max_guess_ = profile.max_guess;
  const std::optional<std::int64_t> before = std::exchange(now_, now);
  if (!before) {
    for (const auto& [id, gang] : worlds_.live()) came(gang, worlds_.current().held().at(id));
    worlds_.watch(*this);
  } else if (*before != now && !lines_[kOpen].empty()) {
    for (Future& future : futures_) future.stands = false;
  }
  if (before != now) aims_.clear();
  if (is_large()) worlds_.rack_source();  // Making it later would delay the first reservation.
  while (!revisions_.empty() && next_revision() <= now) {
    const GangId gang = revisions_.begin()->second;
    Admitted dated = worlds_.live().at(gang);
    // Without this, a gang whose start is unknown would be new again, and never be given up on.
    if (const auto& [kind, key, entry, revision] = by_gang_.at(gang); dated.since == INT64_MAX)
      dated.since = kind == kOpen ? key : key - dated.workload->limit;
    goes(gang);
    came(dated, worlds_.current().held().at(gang));
  }
}

void Timeline::came(const Admitted& gang, const Held& held) {
  // An engine without a clock dates its own admissions one nanosecond after its time.
  const bool is_now = gang.since == INT64_MAX || gang.since == topology::saturating_add(*now_, 1);
  const std::int64_t since = is_now ? *now_ : std::max(gang.since, INT64_MIN + 2);
  const std::int64_t limit = gang.workload->limit;
  Kind kind = kLimited;
  std::int64_t key = std::min(topology::saturating_add(since, limit), INT64_MAX - 1);
  std::int64_t revision = gang.workload->status.limit_is_enforced
                              ? INT64_MAX
                              : topology::saturating_add(key, max_overrun_);
  if (limit <= 0 || revision <= *now_)
    std::tie(kind, key, revision) =
        std::tuple(kOpen, -since, topology::saturating_add(since, max_guess_));
  const bool never_ends = revision <= *now_ || (kind == kOpen && gang.workload->is_service);
  if (never_ends) std::tie(kind, key, revision) = std::tuple(kLimited, INT64_MAX, INT64_MAX);
  if (revision != INT64_MAX) revisions_.emplace(revision, gang.gang);
  by_gang_[gang.gang] = {kind, key, lines_[kind].try_emplace({key, gang.gang}, &held).first,
                         revision};
  for (Future& future : futures_) {
    if (!future.books || key <= future.gone[kind]) continue;
    future.books->take(held);
    future.stands = false;
  }
}

void Timeline::goes(GangId gang) {
  const auto [kind, key, entry, revision] = by_gang_.extract(gang).mapped();
  revisions_.erase({revision, gang});
  for (Future& future : futures_) {
    if (future.books && key > future.gone[kind]) future.books->give_back(*entry->second);
    if (end_of(kind, key) >= future.time) future.stands = false;
  }
  lines_[kind].erase(entry);
}

void Timeline::changed(const std::function<void(ClusterUsage&)>& apply) {
  for (Future& future : futures_) {
    if (!future.promised.empty()) future.books.reset();
    if (future.books) apply(*future.books);
    future.stands = false;
  }
}

bool Timeline::is_large() const {
  constexpr std::size_t kManyGangs = 1024;
  return by_gang_.size() >= kManyGangs;
}

std::int64_t Timeline::first_room(std::span<const RoomNeed> needs) const {
  const auto end_of_gang = [this](const Occupant& each) {
    const auto& [kind, key, entry, revision] = by_gang_.at(each.gang);
    return key == INT64_MAX ? kNeverLeaves : LeavingTurn{end_of(kind, key)};
  };
  // A second thread makes this search slower, since most of it follows the count.
  solver::Workers serial(1, UINT32_MAX);
  const RackSource shared = worlds_.rack_source(),
                   source{shared.capacity, shared.occupants, serial};
  std::int64_t first = INT64_MAX;
  for (const RoomNeed& need : needs) {
    const std::vector<FirstRoom> rooms = first_rooms(need, source, end_of_gang);
    if (!rooms.empty()) first = std::min(first, rooms[0].turn[0]);
  }
  return first;
}

void Timeline::aim(std::size_t future, std::span<const RoomNeed> needs) {
  constexpr std::size_t kMostAims = 64;
  if (!is_large()) return;
  if (aims_.size() == kMostAims) aims_.clear();
  const auto known = std::ranges::find_if(
      aims_, [&](const auto& each) { return std::ranges::equal(each.first, needs); });
  const std::int64_t first =
      known != aims_.end()
          ? known->second
          : aims_.emplace_back(std::vector(std::from_range, needs), first_room(needs)).second;
  if (first == INT64_MAX) return;
  if (futures_.size() <= future) futures_.resize(future + 1);
  futures_[future].time = first;
}

std::int64_t Timeline::end_of(Kind kind, std::int64_t key) const {
  if (kind == kLimited) return key;
  const std::int64_t ran = topology::saturating_add(*now_, key);
  return std::min(topology::saturating_add(*now_, std::max(ran, kShortestGuess)), INT64_MAX - 1);
}

std::int64_t Timeline::key_of(Kind kind, std::int64_t time) const {
  if (kind == kLimited || time >= INT64_MAX - 1) return std::min(time, INT64_MAX - 1);
  const std::int64_t left = topology::saturating_sub(time, *now_);
  return left < kShortestGuess ? INT64_MIN : topology::saturating_sub(left, *now_);
}

Timeline::Line::const_iterator Timeline::after(Kind kind, std::int64_t key) const {
  return lines_[kind].upper_bound(
      {key, GangId{std::numeric_limits<std::underlying_type_t<GangId>>::max()}});
}

std::int64_t Timeline::last_end(Kind kind, std::int64_t time) const {
  const auto next = after(kind, key_of(kind, time));
  return next == lines_[kind].begin() ? INT64_MIN : end_of(kind, std::prev(next)->first.first);
}

std::int64_t Timeline::last_end(std::int64_t time) const {
  return std::max(last_end(kLimited, time), last_end(kOpen, time));
}

std::int64_t Timeline::next_end(std::int64_t time) const {
  std::int64_t first = INT64_MAX;
  for (const Kind kind : {kLimited, kOpen}) {
    const auto next = after(kind, key_of(kind, time));
    if (next != lines_[kind].end()) first = std::min(first, end_of(kind, next->first.first));
  }
  return first;
}

void Timeline::move(Future& future, std::int64_t time) const {
  for (const Kind kind : {kLimited, kOpen}) {
    if (kind == kOpen && future.ends == Ends::kByLimits) continue;
    const std::int64_t to = key_of(kind, time), from = std::exchange(future.gone[kind], to);
    const auto last = after(kind, std::max(from, to));
    std::vector<const Held*> all;
    for (auto each = after(kind, std::min(from, to)); each != last; ++each)
      all.push_back(each->second);
    for (std::size_t i = 0; i < all.size(); ++i) {
      prefetch_ahead(std::span(all).subspan(i), future.books->capacity());
      from < to ? future.books->give_back(*all[i]) : future.books->take(*all[i]);
    }
  }
  future.time = time;
}

/// Promises come and go without a word to the watcher.
void Timeline::follow_promises(Future& future, Ends ends) const {
  const ClusterUsage& current = worlds_.current();
  const std::vector<Held> before = std::exchange(
      future.promised, std::vector(std::from_range, std::views::values(current.promised())));
  if (!future.books || future.ends != ends) {
    future.ends = ends;
    future.books.emplace(current.without({}, {}));
    future.gone = {INT64_MIN, INT64_MIN};
    return;
  }
  for (const Held& each : before) future.books->give_back(each);
  for (const Held& each : future.promised) future.books->take(each);
}

/// Steps away from the last answer in doubling steps, and then bisects.
std::optional<std::int64_t> Timeline::earliest(std::size_t future,
                                               const std::function<bool(ClusterUsage&)>& fits,
                                               Ends ends) {
  if (futures_.size() <= future) futures_.resize(future + 1);
  Future& own = futures_[future];
  follow_promises(own, ends);
  std::int64_t too_early = INT64_MIN, enough = INT64_MAX, step = 0;
  for (std::int64_t time = last_end(own.time);;) {
    if (time > too_early) {
      move(own, time);
      (fits(*own.books) ? enough : too_early) = time;
    }
    const std::int64_t next = next_end(too_early);
    if (next >= enough) break;
    time = last_end(enough == INT64_MAX ? topology::saturating_add(next, step)
                    : too_early == INT64_MIN
                        ? std::max(next, topology::saturating_sub(last_end(enough - 1), step))
                        : std::midpoint(next, enough - 1));
    step = std::max(topology::saturating_add(step, step), kShortestGuess);
  }
  own.stands = enough != INT64_MAX && ends == Ends::kExpected;
  if (enough == INT64_MAX) return std::nullopt;
  move(own, enough);
  return enough;
}

Ledger& Timeline::quota_in(std::size_t future) const {
  const bool exists = future < futures_.size() && futures_[future].books;
  return (exists ? futures_[future].books.value() : worlds_.current()).scratch_ledger();
}

bool Timeline::stands(std::size_t future) const {
  return future < futures_.size() && futures_[future].stands && futures_[future].promised.empty() &&
         !worlds_.current().has_promises();
}

bool Timeline::has_guess_in_the_way(std::int64_t end,
                                    std::span<const topology::CellId> cells) const {
  return std::any_of(lines_[kOpen].begin(), after(kOpen, key_of(kOpen, end)),
                     [&](const auto& each) { return holds_any(*each.second, cells); });
}

std::vector<GangId> Timeline::in_the_way(std::int64_t end,
                                         std::span<const topology::CellId> cells) const {
  std::multimap<std::pair<std::int64_t, std::string>, GangId> by_end;  // negated, and the name
  for (const Kind kind : {kLimited, kOpen}) {
    const auto last = after(kind, key_of(kind, end));
    for (auto each = lines_[kind].begin(); each != last; ++each) {
      const auto [key, gang] = each->first;
      if (holds_any(*each->second, cells))
        by_end.emplace(std::pair(-end_of(kind, key), worlds_.live().at(gang).workload->key()),
                       gang);
    }
  }
  std::vector<GangId> gangs;
  gangs.reserve(by_end.size());
  for (const auto& [time, gang] : by_end) gangs.push_back(gang);
  return gangs;
}

}  // namespace tessera::core
