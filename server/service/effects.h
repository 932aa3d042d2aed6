// SPDX-License-Identifier: Apache-2.0
// Effects: tells the outside that a gang was admitted, is evicted or has ended
// (docs/guide/server.md).
//
// Each gang with an open effect has an actor. It delivers one
// effect at a time, in order, and tries again after 1 s, then twice as long each time, up to 5
// minutes. It reports each outcome, which becomes an input of the gang's lifecycle. An effect comes
// at least once. A failing effect delays only admissions to the nodes of its gang. Any thread.
#pragma once

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "server/scheduler/life_event.h"
#include "server/service/courier.h"
#include "server/service/open_effects.h"

namespace tessera::server {

class Effects {
 public:
  enum class Outcome : std::uint8_t {
    kAcknowledged,
    kFailed,    // it is tried again
    kRejected,  // for good. Only an `admit` can be: nodes are not free before their pods stop
  };
  struct Ports {
    Courier courier;
    /// After each try.
    std::function<void(const LifeEvent& effect, Outcome outcome, const std::string& fault)> tried;
  };

  Effects(caf::actor_system& system, Ports ports);

  /// Their rows are durable.
  void deliver(std::vector<LifeEvent> effects);
  /// Gives up all open effects.
  void forget();
  void end();
  const OpenEffects& open() const { return open_; }

 private:
  OpenEffects open_;
  Ports ports_;
  caf::actor parent_;
};

}  // namespace tessera::server
