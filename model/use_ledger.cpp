// SPDX-License-Identifier: Apache-2.0
#include "model/use_ledger.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "topology/nodes/amounts.h"

namespace tessera::core {
namespace {

constexpr std::int64_t kNanosecondsPerSecond = 1'000'000'000;

/// Returns `amount` times 2^(-elapsed / half_life), with the same result on every machine.
std::int64_t decayed(std::int64_t amount, std::int64_t elapsed, std::int64_t half_life) {
  __extension__ using Wide = __int128;
  constexpr int kBits = 62;
  constexpr std::int64_t kOne = std::int64_t{1} << kBits, kLogOfTwo = 0x2c5c85fdf473de6b;
  if (amount == 0 || half_life == 0 || elapsed / half_life > kBits) return 0;
  const auto exponent =
      static_cast<std::int64_t>(Wide{elapsed % half_life} * kLogOfTwo / half_life);
  std::int64_t factor = 0;
  for (std::int64_t term = kOne, n = 1; term > 0; ++n) {
    factor += n % 2 == 1 ? term : -term;
    term = static_cast<std::int64_t>((Wide{term} * exponent) >> kBits) / n;
  }
  return static_cast<std::int64_t>((Wide{amount} * (factor >> (elapsed / half_life)) + kOne / 2) >>
                                   kBits);
}

void compare_siblings(std::vector<AccountShare>& siblings) {
  double weight = 0, use = 0;
  for (const AccountShare& each : siblings) {
    weight += each.weight;
    use += each.recent_use;
  }
  for (AccountShare& each : siblings) {
    each.weight_share = weight > 0 ? each.weight / weight : 0;
    each.use_share = use > 0 ? each.recent_use / use : 0;
  }
}

}  // namespace

std::string_view AccountName::kind_name() const {
  return kAccountKinds.at(static_cast<std::size_t>(kind));
}

std::int64_t UseLedger::use_at(const UseEntry& entry, std::int64_t time) const {
  return entry.held +
         decayed(entry.use - entry.held, std::max(time, entry.time) - entry.time, half_life_);
}

void UseLedger::advance(UseEntry& entry, std::int64_t time) const {
  __extension__ using Wide = __int128;
  if (time <= entry.time) return;
  const Wide added = Wide{entry.gpus} * (time - entry.time) + entry.gpu_nanoseconds;
  entry.gpu_seconds = static_cast<std::int64_t>(
      std::min<Wide>(INT64_MAX, entry.gpu_seconds + added / kNanosecondsPerSecond));
  entry.gpu_nanoseconds = static_cast<std::int64_t>(added % kNanosecondsPerSecond);
  entry.use = use_at(entry, time);
  entry.time = time;
}

UseEntry UseLedger::at(UseEntry entry, std::int64_t time) const {
  advance(entry, time);
  return entry;
}

UseEntry& UseLedger::open(const UseEntry& fresh) {
  return entries_.try_emplace(fresh.account, fresh).first->second;
}

void UseLedger::hold(UseEntry& entry, std::int64_t held, std::int64_t gpus, std::int64_t now) {
  advance(entry, now);
  entry.held = held;
  entry.gpus = gpus;
  note_event(now);
}

void UseLedger::note_event(std::int64_t time) { last_event_ = std::max(last_event_, time); }

void UseLedger::set_half_life(std::int64_t half_life, std::int64_t now) {
  if (half_life == half_life_) return;
  for (auto& [name, entry] : entries_) hold(entry, entry.held, entry.gpus, now);
  half_life_ = half_life;
}

void UseLedger::set_shift(std::int64_t shift) {
  const auto converted = [&](std::int64_t amount) {
    return shift > shift_ ? amount >> (shift - shift_) : amount << (shift_ - shift);
  };
  for (auto& [name, entry] : entries_) {
    entry.use = converted(entry.use);
    entry.held = converted(entry.held);
  }
  shift_ = shift;
}

bool UseLedger::stop(std::int64_t now) {
  bool had_charges = false;
  for (auto& [name, entry] : entries_) {
    if (entry.held == 0 && entry.gpus == 0) continue;
    hold(entry, 0, 0, now);
    had_charges = true;
  }
  return had_charges;
}

void UseLedger::expire(std::int64_t now) {
  std::erase_if(entries_, [&](const auto& each) {
    return each.second.is_deleted && (now - each.second.time) / 10 > half_life_;
  });
}

void UseLedger::inherit(const UseRecord& earlier) {
  UseLedger old(earlier);
  old.stop(earlier.resumes_at);
  if (entries_.empty()) {
    *this = std::move(old);
    return;
  }
  set_shift(std::max(shift_, old.shift_));
  old.set_shift(shift_);
  for (auto& [name, past] : old.entries_) {
    UseEntry& own = open({.account = name, .since = past.since});
    old.advance(past, own.time);
    advance(own, past.time);
    own.use = topology::saturating_add(own.use, past.use);
    own.gpu_seconds = topology::saturating_add(own.gpu_seconds, past.gpu_seconds);
    own.since = std::min(own.since, past.since);
  }
}

std::optional<std::int64_t> UseLedger::resume() {
  const std::int64_t time = std::exchange(resumes_at_, 0);
  return time > 0 ? std::optional(time) : std::nullopt;
}

void UseLedger::apply(const UseRecord& changes) {
  half_life_ = changes.half_life;
  last_event_ = changes.last_event;
  resumes_at_ = changes.resumes_at;
  shift_ = changes.shift;  // A record that changes it has all entries.
  bool has_deletion = false;
  for (const UseEntry& each : changes.entries) {
    entries_.insert_or_assign(each.account, each);
    has_deletion = has_deletion || each.is_deleted;
  }
  if (has_deletion) expire(last_event_);
}

UseRecord UseLedger::record() const {
  UseRecord out{half_life_, last_event_, resumes_at_};
  out.shift = shift_;
  for (const auto& [name, entry] : entries_) out.entries.push_back(entry);
  return out;
}

std::vector<AccountShare> shares_at(const UseLedger& ledger, std::int64_t time) {
  const auto whole = [](std::int64_t billionths) { return static_cast<double>(billionths) / 1e9; };
  std::map<std::optional<AccountName>, std::vector<AccountShare>> children;
  for (const auto& [name, entry] : ledger.entries()) {
    if (entry.is_deleted) continue;
    const UseEntry now = ledger.at(entry, time);
    children[entry.parent].push_back(
        {name, 0, entry.since, whole(entry.weight),
         std::ldexp(whole(ledger.use_at(entry, time)), static_cast<int>(ledger.shift())),
         static_cast<double>(now.gpu_seconds) + whole(now.gpu_nanoseconds)});
  }
  std::vector<AccountShare> out, open;
  const auto add_children = [&](const std::optional<AccountName>& parent, int depth) {
    std::vector<AccountShare>& siblings = children[parent];
    compare_siblings(siblings);
    for (AccountShare& each : siblings) each.depth = depth;
    open.insert(open.end(), siblings.rbegin(), siblings.rend());
  };
  add_children(std::nullopt, 0);
  while (!open.empty()) {
    out.push_back(std::move(open.back()));
    open.pop_back();
    add_children(out.back().account, out.back().depth + 1);
  }
  return out;
}

}  // namespace tessera::core
