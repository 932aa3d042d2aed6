// SPDX-License-Identifier: Apache-2.0
// Summaries: asks the scheduler why gangs wait, in numbers ("rack needs 16 hosts, best nvl-2 has
// 10").
//
// An answer costs an engine of its own, so one serves all who have asked, and a rest follows it.
// All calls come from actors that share a thread.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "server/kubernetes/ports/runtime.h"
#include "server/kubernetes/ports/scheduler_port.h"

namespace tessera::kubernetes {

class Summaries {
 public:
  Summaries(Runtime& runtime, SchedulerPort& scheduler, ActorPtr actor)
      : runtime_(runtime), scheduler_(scheduler), actor_(std::move(actor)) {}

  /// `done` gets an empty text if there is nothing to say. It replaces an earlier one for that key.
  void ask(const std::string& key, std::function<void(const server::Summary&)> done);

 private:
  void send();

  Runtime& runtime_;
  SchedulerPort& scheduler_;
  const ActorPtr actor_;
  std::map<std::string, std::function<void(const server::Summary&)>> waiting_;
  bool busy_ = false;
};

}  // namespace tessera::kubernetes
