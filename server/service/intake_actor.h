// SPDX-License-Identifier: Apache-2.0
// IntakeActor: the actor `intake`. It owns the Intake, groups what arrives into turns, and ends a
// turn at each deadline. Any thread may call.
#pragma once

#include <optional>

#include "server/service/intake.h"
#include "server/service/shared_state.h"
#include "server/service/worker.h"

namespace tessera::server {

class IntakeActor {
 public:
  /// `deliver` gets the parcel of each turn that has one.
  IntakeActor(caf::actor_system& system, SharedState& shared, std::function<void(Parcel)> deliver)
      : shared_(shared), deliver_(std::move(deliver)), worker_(system, "intake") {}

  /// Starts the engine on the caller's thread, and returns the first parcel. `rows` came after the
  /// snapshot of `scheduler`. This call comes before all others.
  Result<Parcel> start(std::unique_ptr<Scheduler> scheduler, std::uint64_t rows,
                       const Setup& setup);
  void start_ticks() {
    worker_.post([this] { plan_tick(); });
  }
  /// All calls that arrive before the end of the turn belong to one instant.
  void in_turn(std::function<void(Intake&)> call);
  /// Ends a turn with a snapshot.
  void save() {
    worker_.post([this] { end_turn(Intake::Save::kAlways); });
  }
  /// These two return when their last parcel is delivered.
  void reload(const Setup& setup, const config::ServerSettings& settings);
  void stop();
  void end() { worker_.end(); }
  std::int64_t depth() const { return worker_.depth(); }

 private:
  Result<void> configure(Setup setup, const config::ServerSettings& settings);
  void end_turn(Intake::Save save);
  void plan_tick();

  SharedState& shared_;
  const std::function<void(Parcel)> deliver_;
  std::optional<Intake> intake_;
  bool turn_open_ = false, stopped_ = false;
  std::int64_t turn_began_ = 0, tick_due_ = INT64_MAX;
  Worker worker_;
};

}  // namespace tessera::server
