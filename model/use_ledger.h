// SPDX-License-Identifier: Apache-2.0
// UseLedger: the decayed use of each queue and cohort (docs/internals/fair-use.md).
//
// It is a value without a clock. Times are nanoseconds, and a time before that of an entry counts
// as the entry's time.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tessera::core {

/// Use and weights count in billionths.
inline constexpr std::int64_t kUseUnit = 1'000'000'000;
inline constexpr std::int64_t kMostUseShift = 62;

inline constexpr std::array<std::string_view, 4> kAccountKinds = {"Cohort", "ClusterQueue",
                                                                  "LocalQueue", "Queue"};

struct AccountName {
  enum class Kind : std::uint8_t { kCohort, kClusterQueue, kLocalQueue, kKaiQueue };
  Kind kind = Kind::kCohort;
  std::string name;  // For a LocalQueue, this is "namespace/name".

  std::string_view kind_name() const;
  // NOLINTNEXTLINE(modernize-use-nullptr): the 0 is in the comparison that the compiler writes
  friend auto operator<=>(const AccountName&, const AccountName&) = default;
};

struct UseEntry {
  AccountName account;
  std::optional<AccountName> parent = {};
  std::int64_t weight = kUseUnit;
  std::int64_t since = 0;  // The entry was created at this time.
  std::int64_t time = 0;   // The other members are valid for this time.
  std::int64_t use = 0, held = 0;
  std::int64_t gpus = 0, gpu_seconds = 0, gpu_nanoseconds = 0;
  bool is_deleted = false;

  friend bool operator==(const UseEntry&, const UseEntry&) = default;
};

/// A whole ledger, or the part of one that has changed, as it is stored.
struct UseRecord {
  std::int64_t half_life = 0, last_event = 0, resumes_at = 0;
  std::vector<UseEntry> entries = {};
  /// These gangs hold reservations. Only a record for another process has them.
  std::vector<std::string> holders = {};
  std::int64_t shift = 0;  // UseLedger::shift() describes this.
};

class UseLedger {
 public:
  UseLedger() = default;
  explicit UseLedger(const UseRecord& record) { apply(record); }

  const std::map<AccountName, UseEntry>& entries() const { return entries_; }
  std::int64_t half_life() const { return half_life_; }
  /// One unit of `use` and `held` is 2^shift billionths. The shift is 0 unless an account has
  /// more than 64 bits can hold, as happens if bytes of memory have a large weight.
  std::int64_t shift() const { return shift_; }
  /// Returns the time of the latest arrival, admission or release.
  std::int64_t last_event() const { return last_event_; }
  std::int64_t use_at(const UseEntry& entry, std::int64_t time) const;
  UseEntry at(UseEntry entry, std::int64_t time) const;

  /// Returns the entry of that account, which is `fresh` if there was none. Its address is stable.
  UseEntry& open(const UseEntry& fresh);
  void hold(UseEntry& entry, std::int64_t held, std::int64_t gpus, std::int64_t now);
  void note_event(std::int64_t time);
  void set_half_life(std::int64_t half_life, std::int64_t now);
  /// Converts all entries. Their amounts must fit the new unit.
  void set_shift(std::int64_t shift);
  /// Ends all charges. Returns false if there were none.
  bool stop(std::int64_t now);
  /// Forgets the accounts that were deleted ten half-lives ago.
  void expire(std::int64_t now);

  /// Adds the use that an earlier leader has recorded, up to `earlier.resumes_at`.
  void inherit(const UseRecord& earlier);
  /// Returns the time from which the present admissions count, once after inherit().
  std::optional<std::int64_t> resume();

  void apply(const UseRecord& changes);
  UseRecord record() const;

 private:
  void advance(UseEntry& entry, std::int64_t time) const;

  std::map<AccountName, UseEntry> entries_;
  std::int64_t half_life_ = 0, last_event_ = 0, resumes_at_ = 0, shift_ = 0;
};

/// An account at one time, with its parts of what it and its siblings have together.
struct AccountShare {
  AccountName account;
  int depth = 0;
  std::int64_t since = 0;
  double weight = 0, recent_use = 0, gpu_seconds = 0;
  double weight_share = 0, use_share = 0;
};

/// Returns the accounts that exist, each followed by those below it.
std::vector<AccountShare> shares_at(const UseLedger& ledger, std::int64_t time);

}  // namespace tessera::core
