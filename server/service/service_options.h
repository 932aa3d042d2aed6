// SPDX-License-Identifier: Apache-2.0
// ServiceOptions: what the program gives its Service at the start. A value.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "server/scheduler/scheduler.h"
#include "server/service/courier.h"
#include "server/service/liveness.h"

namespace tessera::server {

struct ServiceOptions {
  std::string version;
  Courier courier = {};                         // needed if there are effects
  std::function<void()> on_change = {};         // the catalogue has moved on
  std::function<void(Commit&)> on_commit = {};  // it is durable; its gangs and seats may be taken
  std::shared_ptr<Liveness> liveness = std::make_shared<Liveness>();
  /// For tests: see Committer::Listener::at().
  std::function<void(const char* point)> failpoint = {};
  /// A planted bug, which the crash test must find: clients are answered before the commit.
  bool answers_early = false;
  bool allows_load_test = false;  // also beside real work
};

}  // namespace tessera::server
