// SPDX-License-Identifier: Apache-2.0
// JournalActor: the actor `journal`, and its helper `saver`, which packs snapshots. It makes
// parcels durable, several in one transaction, and only then lets clients see them. Parcels that
// cannot be written stay first in line, and their clients hear that the outcome is unknown. Any
// thread may call.
#pragma once

#include <set>

#include "server/service/decision_log.h"
#include "server/service/diagnostics.h"
#include "server/service/effects.h"
#include "server/service/intake.h"
#include "server/service/journal_cleanup.h"
#include "server/service/log.h"
#include "server/service/shared_state.h"

namespace tessera::server {

class JournalActor {
 public:
  JournalActor(caf::actor_system& system, SharedState& shared, Effects& effects,
               Diagnostics& surveys, std::function<void()> ask_for_snapshot)
      : shared_(shared),
        effects_(effects),
        surveys_(surveys),
        ask_for_snapshot_(std::move(ask_for_snapshot)),
        worker_(system, "journal"),
        saver_(system, "saver") {}

  /// Begins to publish the recovered state, and returns at once. `store` has been read.
  void open(std::unique_ptr<Journal> store, Commit recovered);
  /// Returns when the first parcel is committed, or has failed.
  void start(Parcel first, std::vector<LifeEvent> open_effects);
  void add(Parcel parcel);
  /// Returns when all parcels that were added are committed, or have failed.
  void flush() {
    worker_.run([this] { commit(); });
  }
  void rows(std::uint64_t from, std::size_t most, std::function<void(Result<Rows>)> done);
  /// Waits for the last snapshot. Returns true if everything is durable.
  bool stop();
  void end() { worker_.end(), saver_.end(); }
  std::int64_t depth() const { return worker_.depth(); }

 private:
  void at(const char* failpoint) const {
    if (shared_.options.failpoint) shared_.options.failpoint(failpoint);
  }
  void queue(Parcel parcel);
  void commit();
  bool append();
  void publish(Commit& commit);
  void warn_of_settings(const Basis& basis);
  void watch_size();
  void commit_soon();
  void save(Snapshot& snapshot);
  void compact();
  void tick();

  SharedState& shared_;
  Effects& effects_;
  Diagnostics& surveys_;
  const std::function<void()> ask_for_snapshot_;
  std::unique_ptr<Journal> store_;
  Commit recovered_;
  Rows rows_;  // These and the next three wait for a commit.
  std::vector<Commit> commits_;
  std::vector<Reply> replies_;
  std::shared_ptr<Snapshot> snapshot_;
  JournalCleanup cleanup_;
  std::set<std::string> setting_warnings_;
  DecisionLog decisions_{[](const std::string& line) { write_log(LogLevel::kInfo, line); }};
  bool commit_open_ = false, crowded_ = false, compacts_ = false, finished_ = false;
  std::int64_t commit_began_ = 0, ticks_ = 0;
  std::atomic<std::uint64_t> newest_snapshot_ = 0;
  Worker worker_, saver_;
};

}  // namespace tessera::server
