// SPDX-License-Identifier: Apache-2.0
// Start here. Scheduler: objects that change one by one, an engine, and the rows that say what
// happened (docs/journal.md).
//
// It works in turns: writes are taken, the engine decides until it has settled, and the turn ends
// with a boundary row. So a write is judged by the admissions as they are. The owner appends the
// rows to a Store, and answers no client before that. No clock and no thread; one owner.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "actors/scheduler/engine_feed.h"
#include "actors/store/row.h"
#include "ingest/api/write.h"

namespace tessera::actors {

class Scheduler {
 public:
  explicit Scheduler(MakeEngine make) : make_(std::move(make)) {}

  /// Before anything else. Applies recorded decisions; no engine runs. Fails if a row cannot be
  /// read, or if the objects give other inputs than they gave then.
  Result<void> recover(const Rows& snapshot, const Rows& tail);
  /// Starts a new engine with this text of a configuration file. At each start, before any write.
  Result<void> start(const std::string& configuration, std::int64_t now);

  /// `now`: nanoseconds since the epoch. A time that goes back counts as the last one.
  api::Answer<api::Written> write(api::Write request, std::int64_t now,
                                  const api::WriteBounds& bounds = {});
  /// Decides on the writes so far as one instant, and fires deadlines. Returns the new rows.
  Rows settle(std::int64_t now);

  // Only after settle() or recover():
  Rows snapshot();
  /// Over objects and holdings. Equal after a restart.
  std::uint64_t hash();
  /// To look at.
  live::LiveObjects& objects() { return objects_; }

 private:
  void add_row(std::string_view kind, std::string body);
  void evict_from(const std::unordered_set<topology::Symbol>& hosts);
  void turn();
  Result<void> configure(const std::string& configuration);
  Result<void> apply(const Row& row, bool of_snapshot);

  MakeEngine make_;
  std::string configuration_;
  std::shared_ptr<const config::Settings> settings_;
  live::LiveObjects objects_;
  std::unique_ptr<EngineFeed> feed_;
  Rows rows_;
  std::uint64_t seq_ = 0, turns_ = 0;
  std::int64_t now_ = 0;
};

}  // namespace tessera::actors
