// SPDX-License-Identifier: Apache-2.0
// EngineFeed: tells an engine what changed in ObjectStore, and stores its decisions in the gangs.
// Each change of a gang's phase is such a decision.
//
// One owner: Scheduler. The engine has settled before and after each call. It is the only place
// that knows the engine's ids, so a new engine can start from the gangs at any time.
//
// An admitted gang keeps the request that was admitted, even if its objects change. When it
// releases its nodes, the server must read those objects again before anything is planned. These
// inputs therefore come with Hold, which postpones planning until the next instant. A standby sends
// Hold in every instant. The queues and the planner then get the inputs every eighth instant,
// without planning, so that they do not pile up.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "actors/queues/definitions.h"
#include "server/objects/object_store.h"
#include "server/scheduler/definition_changes.h"
#include "server/scheduler/evictions.h"
#include "server/scheduler/setup.h"

namespace tessera::server {

class EngineFeed {
 public:
  /// What a turn brings besides the changes of objects.
  struct Turn {
    std::int64_t now = 0;
    bool places = true;  // as of Setup
    Evictions evictions;
    /// As ObjectStore::read_again(). Called at most once.
    std::function<std::vector<core::Input>(const std::vector<std::string>& released)> read_again;
  };

  /// Starts an engine from `objects`, which are derived and outlive the feed, and lets it decide.
  /// `changed`: definitions or gangs have changed since the gangs got their reasons.
  EngineFeed(live::ObjectStore& objects, const MakeEngine& make, const EngineSetup& setup,
             const Turn& turn, bool changed);
  /// Hands over `inputs` and the touched gangs, and lets the engine decide.
  void follow(std::vector<core::Input> inputs, const Turn& turn);
  /// Makes a standby's engine that of a leader. It keeps its nodes and pods, but takes all gangs
  /// and the ledger as a new engine would.
  void take_over(std::vector<core::Input> inputs, const core::UseLedger& use, const Turn& turn);
  bool places() const { return places_; }
  /// Returns how the ledger of use has changed since the last call.
  std::vector<core::UseRecord> take_use() { return std::exchange(use_, {}); }

  std::int64_t next_deadline() const { return engine_->next_deadline(); }

 private:
  /// The inputs of one instant. Its time goes between the two parts.
  struct Instant {
    std::vector<core::Input> inputs, submits;
  };
  using Gangs = std::map<std::string, live::GangPtr>;

  std::shared_ptr<core::Inventory> definitions();
  std::vector<core::Input> add_gangs(core::Inventory& state) const;
  bool holds_back(const core::Redefine& change);
  bool knows_queue_of(const core::Workload& workload) const;
  void add_touched(const Gangs& told, Instant& instant);
  void add_change(const std::string& key, const live::GangPtr& before, Instant& instant);
  bool add_observations(std::vector<core::Input>& inputs, std::int64_t now);
  void decide(Instant instant, const Turn& turn);
  Instant end_evictions(Instant instant, const Turn& turn);
  void run(Instant instant, const Turn& turn);
  void take(const core::LifeChange& change, std::int64_t now);
  void take(const core::CycleRecord& record, std::int64_t now);
  void take(const core::RefusedWorkload& refused);
  core::Reason reason_of(const core::RefusedWorkload& refused) const;
  void take_growth_reasons(const core::CycleRecord& record);
  void take_preemption(const core::RefusedWorkload& refused);
  void take(const core::Replacement& replacement, std::int64_t now);
  void reopen_scaled_gangs(const core::CycleRecord& record);
  void tell_starts(bool all, std::int64_t now);
  void mark_overdue(const core::CycleRecord& record);
  void tell_unevaluated(bool all, const Turn& turn);
  void set_reason(const std::string& key, core::Reason reason, const std::string& message,
                  const std::string& queue);
  void learn(core::GangId id, const core::Workload& workload);

  live::ObjectStore& objects_;
  live::WorkloadStore& gangs_;
  const bool orders_by_eviction_;
  const bool tracks_use_;
  bool places_;
  std::unique_ptr<core::Engine> engine_;
  std::vector<core::UseRecord> use_;
  std::vector<core::ReservedStart> starts_;  // the engine's last word
  std::set<std::string> with_start_;         // the gangs that have been told one
  /// The end and the key of each backoff that a gang shows as its reason.
  std::set<std::pair<std::int64_t, std::string>> backoffs_;
  bool retells_ = false;  // All gangs of a shape must get its new reason.
  bool decided_ = false;  // the engine has had an instant
  std::shared_ptr<const core::Definitions> known_, told_;  // the second: as of the last decision
  Places untold_;  // they differ from known_, and no gang uses them
  live::HashMap<std::string, core::GangId> ids_;
  std::unordered_map<core::GangId, std::string> keys_;
  std::set<std::string> released_;  // in the present call
  /// These were scaled down while they shed pods, and would grow back to the size that they held.
  std::set<std::string> oversized_;
  std::unordered_set<core::GangId> refused_;                // in the present call
  std::unordered_map<std::uint64_t, core::Reason> shapes_;  // their last refusals, by hash
};

}  // namespace tessera::server
