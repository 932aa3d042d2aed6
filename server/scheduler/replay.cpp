// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/replay.h"

#include <memory>

#include "actors/capacity/state_hash.h"
#include "model/codec/record_text.h"
#include "server/scheduler/row_bodies.h"

namespace tessera::server {
namespace {

std::string holding_text(const live::GangPtr& gang) {
  return gang ? core::text_of_value(*gang->admission) + (gang->evicting ? " evicting" : "") : "";
}

}  // namespace

live::GangPtr Replay::Side::find(const std::string& key) const {
  const auto at = held.find(key);
  return at == held.end() ? nullptr : at->second;
}

Result<void> Replay::Side::take(const Row& row) {
  std::string key;
  live::GangPtr gang;
  if (row.kind == "end") {
    key = only_value(row);
  } else if (holds_gang(row)) {
    Result<core::WorkloadState> read = read_gang_row(row.body);
    if (!read) return fail(read.error());
    key = read->workload->key();
    if (read->admission) gang = std::make_shared<core::WorkloadState>(*std::move(read));
  } else {
    return {};
  }
  before.try_emplace(key, find(key));
  if (gang) {
    held[key] = gang;
  } else {
    held.erase(key);
  }
  return {};
}

void Replay::compare(std::uint64_t seq) {
  std::set<std::string> changed;
  const auto note = [&](Side& side, std::uint64_t& hash) {
    std::uint64_t count = 0;
    for (const auto& [key, before] : std::exchange(side.before, {})) {
      const std::string now = holding_text(side.find(key));
      if (now == holding_text(before)) continue;
      changed.insert(key);
      hash = core::text_hash(std::to_string(hash) + " " + std::to_string(seq) + key + now);
      ++count;
    }
    return count;
  };
  counts_.decisions += note(recorded_, counts_.recorded_hash);
  note(replayed_, counts_.replayed_hash);
  ++counts_.turns;
  for (const std::string& key : changed) {
    const Difference difference{seq, key, recorded_.find(key), replayed_.find(key)};
    if (holding_text(difference.recorded) == holding_text(difference.replayed)) continue;
    // Nobody acknowledged an eviction that happens only in the replay.
    if (!difference.recorded || !difference.recorded->evicting)
      scheduler_.objects().gangs().forget_evicts(key);
    ++counts_.differences;
    if (listener_.differs) listener_.differs(difference);
  }
}

Result<void> Replay::repeat(const Row& row) {
  const Result<Commit> commit = scheduler_.repeat(row, other_);
  if (!commit) return fail(commit.error());
  for (const Row& made : commit->rows) (void)replayed_.take(made);
  for (const LifeEvent& event : commit->events) {
    if (listener_.happens) listener_.happens(row.time, event);
  }
  if (row.kind == kBoundary) compare(row.seq);
  return recorded_.take(row);
}

Result<void> Replay::take(const Rows& rows, bool of_snapshot) {
  Result<void> done = of_snapshot ? scheduler_.recover(rows, true) : Result<void>();
  for (auto row = rows.begin(); done && !of_snapshot && row != rows.end(); ++row)
    done = repeat(*row);
  if (!done || !of_snapshot || rows.back().kind != kBoundary) return done;
  for (const auto& [key, gang] : scheduler_.objects().gangs().all()) {
    if (gang->admission) recorded_.held[key] = replayed_.held[key] = gang;
  }
  return repeat(scheduler_.snapshot().head);
}

}  // namespace tessera::server
