// SPDX-License-Identifier: Apache-2.0
// Start here. Scheduler: objects that change one by one, an engine, and the rows that say what
// happened (docs/internals/journal.md).
//
// It works in turns: writes are taken, the engine decides until it has settled, and the turn ends
// with a boundary row. So a write is judged by the admissions as they are. The owner appends the
// rows to a Journal, and answers no client before that. No clock; one owner. Times are nanoseconds
// since the epoch, and a time that goes back counts as the last one.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "actors/gangs/handovers.h"
#include "server/api/write.h"
#include "server/scheduler/commit.h"
#include "server/scheduler/domain_watch.h"
#include "server/scheduler/drift.h"
#include "server/scheduler/engine_feed.h"
#include "server/scheduler/finished_jobs.h"
#include "server/scheduler/host_watch.h"
#include "server/scheduler/incomplete_groups.h"
#include "server/scheduler/row_bodies.h"
#include "server/scheduler/snapshot.h"

namespace tessera::server {

class Scheduler {
 public:
  /// `version`: of this program.
  explicit Scheduler(MakeEngine make = local_engine, std::string version = "")
      : make_(std::move(make)), version_(std::move(version)) {}

  /// Before anything else; a RowSink. Applies recorded decisions, and no engine runs. Fails only if
  /// a row cannot be read.
  Result<void> recover(const Rows& rows, bool of_snapshot);
  /// In place of recover(), for one row of the journal: the engine decides again, and recorded
  /// decisions are passed over. Gives what a turn decided. `other`: see Replay.
  Result<Commit> repeat(const Row& row, const Setup& other);
  /// After recover(): sentences that name the objects from which this program derives something
  /// else than the journal says.
  std::vector<std::string> differences() const { return drift_.lines(); }
  /// After recover(): everything that there is, without rows. Its events are the open effects.
  Commit everything();
  /// Starts a new engine. At each start before any write, and when the configuration changes.
  /// A standby that becomes the leader keeps its engine.
  Result<void> start(Setup setup, std::int64_t now);

  /// While a replica loads its cluster, no engine runs, since one is built faster than it is fed.
  void begin_loading() { is_loading_ = true; }
  void end_loading(std::int64_t now);
  /// One answer for each write. Each is judged after those before it. One without a uid
  /// gets its uid and time here. Beyond 80% of the bound on all bytes, the oldest finished jobs are
  /// deleted first.
  std::vector<api::Answer<api::Written>> write(std::vector<api::Write> writes, std::int64_t now,
                                               api::WriteBounds bounds = {});
  /// The receiver has that effect. `rejected`: it will never carry out this `admit`, so the gang is
  /// deactivated.
  void acknowledge(std::uint64_t effect, std::int64_t now, bool rejected = false);
  /// It takes effect with the next settle().
  void order(const core::Order& order, std::int64_t now);
  /// Deletes Workloads that finished `retain` ago, and the oldest beyond `most`.
  void expire(std::int64_t now, std::int64_t retain, std::size_t most);
  /// Deletes the jobs whose time to live has passed and, unless `retain` is 0, those that finished
  /// that long ago.
  void expire_jobs(std::int64_t now, std::int64_t retain);
  /// Decides on the writes so far as one instant, and fires deadlines. Unless `all`, the pods of a
  /// large PodGroup that stays incomplete wait a second for another change.
  Commit settle(std::int64_t now, bool all = false);

  /// Returns the time at which settle() has work, if no change comes first.
  std::int64_t next_deadline() const;
  /// Only after recover(), or after settle() with `all`.
  Snapshot snapshot();
  /// Of the last row.
  std::uint64_t seq() const { return seq_; }
  std::int64_t now() const { return now_; }
  std::size_t open_effects() const { return effects_.size(); }
  const Setup& setup() const { return setup_; }
  /// To look at.
  live::ObjectStore& objects() { return objects_; }

 private:
  struct ReadRow;

  void add_row(std::string_view kind, std::string body);
  api::Answer<api::Written> write_one(api::Write request, const api::WriteBounds& bounds);
  void delete_job(const FinishedJobs::Job& job);
  void make_room(const api::Write& request, const api::WriteBounds& bounds);
  void note_urgency(const api::Checked& checked, bool bound);
  void end_turn();
  void turn();
  void run_engine(live::Derived& derived, const EngineFeed::Turn& turn);
  std::int64_t engine_deadline() const;
  void note_pods(live::Derived& derived);
  bool follow(const core::Order& order);
  bool inherit(const core::UseRecord& earlier);
  void take_budget_counts(const std::vector<core::BudgetCount>& changes);
  EngineSetup engine_setup() const;
  void write_handovers();
  void write_use();
  void write_gangs();
  void write_gang(const std::string& key, const live::GangPtr& was);
  void open_effect(const LifeEvent& effect);
  std::optional<Acknowledgement> close_effect(std::uint64_t id, bool rejected);
  void follow(const Acknowledgement& done);
  void note_gang(const live::GangPtr& before, const live::GangPtr& after, std::uint64_t seq);
  void show_workload(const std::string& key, std::uint64_t seq);
  Result<void> configure(Setup setup);
  static ReadRow read_row(const Row& row, bool of_snapshot, live::FamilyReader* reader);
  Result<void> apply(const Row& row, ReadRow read, bool of_snapshot);
  void apply_advance(const Row& row);
  Result<void> apply_boundary(const Row& row, bool of_snapshot);

  MakeEngine make_;
  std::string version_;
  Setup setup_;
  std::shared_ptr<const config::Settings> settings_;
  live::ObjectStore objects_;
  std::unique_ptr<EngineFeed> feed_;
  std::int64_t engine_due_ = 0;  // without a feed: when to start one, if no change comes first
  bool is_loading_ = false;
  std::uint64_t seq_ = 0, turns_ = 0, snapshot_hash_ = 0;
  std::int64_t now_ = 0;

  std::map<std::uint64_t, LifeEvent> effects_;               // not acknowledged, by id
  std::set<std::pair<std::int64_t, std::string>> finished_;  // shown gangs: since when, key
  FinishedJobs finished_jobs_;
  std::size_t deleted_gang_bytes_ = 0;  // The objects count these until the next turn.

  Evictions ordered_;  // for the next turn
  HostWatch hosts_;
  core::UseLedger use_;  // It follows the engine's, and starts the next engine.
  bool has_inherited_use_ = false;
  core::Handovers handovers_;
  bool has_new_handovers_ = false;  // No waiting gang has been offered them yet.
  core::BudgetCountsPtr budget_counts_ = std::make_shared<core::BudgetCounts>();
  bool has_new_budget_counts_ = false;  // The engine hears of them in the next turn.
  Drift drift_;
  DomainWatch domain_watch_;
  Commit commit_;
  std::shared_ptr<const Basis> basis_;    // as last committed
  std::set<std::string> workloads_;       // keys of stored Workloads that this turn has changed
  std::optional<std::int64_t> turn_due_;  // of the writes since the last turn
  IncompleteGroups incomplete_;
};

}  // namespace tessera::server
