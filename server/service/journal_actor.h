// SPDX-License-Identifier: Apache-2.0
// JournalActor: the actor `journal`, which owns the Committer and publishes what is durable, and
// its helper `saver`, which packs the parts of a snapshot. Any thread may call.
#pragma once

#include <optional>
#include <set>

#include "server/service/committer.h"
#include "server/service/decision_log.h"
#include "server/service/diagnostics.h"
#include "server/service/effects.h"
#include "server/service/journal_cleanup.h"
#include "server/service/shared_state.h"

namespace tessera::server {

class JournalActor final : private Committer::Listener {
 public:
  struct Ports {
    SharedState& shared;
    Effects& effects;
    Diagnostics& surveys;
    std::function<void()> ask_for_snapshot;
  };

  JournalActor(caf::actor_system& system, Ports ports);

  /// Begins to publish the recovered state, and returns at once. `store` has been read.
  void open(std::unique_ptr<Journal> store, Commit recovered);
  /// Returns when the first parcel is committed, or has failed.
  void start(Parcel first, std::vector<LifeEvent> open_effects);
  void add(Parcel parcel);
  /// Returns when all parcels that were added are committed, or have failed.
  void flush();
  void rows(std::uint64_t from, std::size_t most, std::function<void(Result<Rows>)> done);
  /// Waits for the last snapshot. Returns true if everything is durable.
  bool stop();
  void end();
  std::int64_t depth() const { return worker_.depth(); }

 private:
  void on_append(const Result<void>& appended) override;
  void on_durable(Commit& commit) override;
  void on_checkpoint() override;
  void on_snapshot(std::shared_ptr<Snapshot> snapshot) override;
  void at(const char* point) override;

  void warn_of_settings(const Basis& basis);
  void commit_soon();
  void save(Snapshot& snapshot);
  void compact();
  void tick();

  SharedState& shared_;
  const Ports ports_;
  std::optional<Committer> committer_;
  std::optional<Commit> recovered_;
  JournalCleanup cleanup_;
  std::set<std::string> setting_warnings_;
  DecisionLog decisions_;
  bool commit_open_ = false, crowded_ = false, compacts_ = false, finished_ = false;
  std::int64_t commit_began_ = 0, ticks_ = 0;
  std::atomic<std::uint64_t> newest_snapshot_ = 0;
  Worker worker_, saver_;
};

}  // namespace tessera::server
