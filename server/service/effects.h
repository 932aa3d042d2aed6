// SPDX-License-Identifier: Apache-2.0
// Effects: tells the outside that a gang was admitted, is evicted or has ended
// (docs/guide/server.md).
//
// Each gang with an open effect has an actor. It delivers one effect at a time, in order, and tries
// again after 1 s, then twice as long each time, up to 5 minutes. So an effect comes at least once,
// and a gang whose effect fails delays no other. Any thread.
#pragma once

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "server/scheduler/life_event.h"
#include "server/service/courier.h"

namespace tessera::server {

class Effects {
 public:
  struct Ports {
    Courier courier;
    /// After each try. `fault` is empty if the receiver has the effect.
    std::function<void(const LifeEvent& effect, const std::string& fault)> tried;
  };

  Effects(caf::actor_system& system, Ports ports);

  /// Their rows are durable.
  void deliver(std::vector<LifeEvent> effects);
  /// Gives up all open effects.
  void forget();
  void end();

 private:
  Ports ports_;
  caf::actor parent_;
};

}  // namespace tessera::server
