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

#include "server/kubernetes/actors.h"

namespace tessera::server {
class Service;
}

namespace tessera::kubernetes {

class Summaries {
 public:
  Summaries(server::Service& service, ActorPtr actor)
      : service_(service), actor_(std::move(actor)) {}

  /// `done` gets an empty text if there is nothing to say. It replaces an earlier one for that key.
  void ask(const std::string& key, std::function<void(const std::string&)> done);

 private:
  void send();

  server::Service& service_;
  const ActorPtr actor_;
  std::map<std::string, std::function<void(const std::string&)>> waiting_;
  bool busy_ = false;
};

}  // namespace tessera::kubernetes
