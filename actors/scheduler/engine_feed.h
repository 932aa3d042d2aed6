// SPDX-License-Identifier: Apache-2.0
// EngineFeed: tells an engine what changed in LiveObjects, and writes its decisions into the gangs.
//
// One owner: Scheduler. The engine has settled before and after each call. It is the only place
// that knows the engine's ids, so a new engine can start from the gangs at any time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "actors/engine/driver.h"
#include "actors/queues/definitions.h"
#include "ingest/live/live_objects.h"

namespace tessera::actors {

/// An engine for nodes that change, which never cuts an instant (CycleLimits::inputs).
using MakeEngine = std::function<std::unique_ptr<core::Driver>(
    std::shared_ptr<const core::Inventory>, const config::Settings&)>;

class EngineFeed {
 public:
  /// Starts an engine from `objects`, which are derived and outlive the feed, and lets it decide.
  EngineFeed(live::LiveObjects& objects, const MakeEngine& make, const config::Settings& settings,
             std::int64_t now);
  /// Hands over `inputs` and the touched gangs, and lets the engine decide.
  void follow(std::vector<core::Input> inputs, std::int64_t now);
  std::int64_t next_deadline() const { return engine_->next_deadline(); }

 private:
  std::shared_ptr<core::Inventory> definitions();
  void follow(const std::string& key, const live::GangPtr& before, std::vector<core::Input>& inputs,
              std::vector<core::Input>& submits);
  void decide(std::vector<core::Input> inputs, std::int64_t now);
  void take(const core::CycleRecord& record, std::int64_t now);
  void take(const core::RefusedWorkload& refused);
  void learn(core::GangId id, const core::Workload& workload);

  live::LiveObjects& objects_;
  live::GangBook& gangs_;
  const bool orders_by_eviction_;
  std::unique_ptr<core::Driver> engine_;
  std::shared_ptr<const core::Definitions> known_;
  std::unordered_map<std::string, core::GangId> ids_;
  std::unordered_map<core::GangId, std::string> keys_;
};

}  // namespace tessera::actors
