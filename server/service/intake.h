// SPDX-License-Identifier: Apache-2.0
// Intake: owns the Scheduler of a server. It takes requests, and ends each turn with a Parcel for
// the journal.
//
// One owner: the actor `intake`. It answers nobody: even a refusal may rest on a change that is not
// durable yet, so every answer travels in the parcel. Times are nanoseconds since the epoch.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "config/server_settings.h"
#include "server/scheduler/scheduler.h"
#include "server/service/arrivals.h"

namespace tessera::server {

/// Is called once, on the journal's thread. False: the journal could not be written.
using Reply = std::function<void(bool durable)>;

struct Parcel {
  Commit commit;
  std::vector<Reply> replies = {};
  std::shared_ptr<Snapshot> snapshot = {};  // to be stored once the commit is durable
};

/// The result of each write of a request, or why there is none.
using Results = api::Answer<std::vector<api::Answer<api::Written>>>;

/// 503
std::unexpected<api::ApiError> outcome_unknown();
api::WriteBounds bounds_of(const config::ServerSettings& settings);

class Intake {
 public:
  /// `scheduler` has recovered, and `rows` came after its snapshot. `arrivals` outlives this.
  Intake(std::unique_ptr<Scheduler> scheduler, std::uint64_t rows, Arrivals& arrivals)
      : scheduler_(std::move(scheduler)), arrivals_(arrivals), unsaved_(rows) {}

  /// At the start and at each reload. The engine starts anew if `setup` is another.
  Result<void> configure(Setup setup, const config::ServerSettings& settings, std::int64_t now);
  /// These belong to one instant.
  void write(std::vector<api::Write> writes, std::function<void(Results)> done, std::int64_t now);
  void acknowledge(std::uint64_t effect, std::int64_t now, bool rejected) {
    scheduler_->acknowledge(effect, now, rejected);
  }
  bool has_effects() const { return scheduler_->setup().effects; }
  std::size_t open_effects() const { return scheduler_->open_effects(); }
  std::int64_t next_deadline() const { return scheduler_->next_deadline(); }
  /// As Service::order(). The first call, even without orders, says that the cluster is loaded.
  void order(const std::vector<core::Order>& orders, const std::optional<Visibility>& lead,
             std::int64_t now);
  /// `done` gets the state at the end of this turn; null if that is not durable.
  void take_snapshot(std::function<void(std::shared_ptr<Snapshot>)> done);

  /// kIfDue: after store.snapshotInterval, or earlier if many rows have come, or some and then
  /// none.
  enum class Save : std::uint8_t { kNo, kIfDue, kIfChanged, kAlways };
  Parcel end_turn(std::int64_t now, Save save);

 private:
  struct Open {
    Results results;
    std::function<void(Results)> done;
  };
  bool is_due(std::int64_t now, Save save);

  std::unique_ptr<Scheduler> scheduler_;
  Arrivals& arrivals_;
  config::ServerSettings settings_;
  bool started_ = false;
  std::vector<Open> open_;
  std::vector<std::function<void(std::shared_ptr<Snapshot>)>> want_snapshot_;
  std::uint64_t unsaved_;        // rows since the last snapshot
  std::uint64_t ends_ = 0;       // those of them that say that something is gone
  std::int64_t saved_at_ = 0;    // or the start
  std::int64_t written_at_ = 0;  // the last row
};

}  // namespace tessera::server
