// SPDX-License-Identifier: Apache-2.0
// Lease: the election of the leader, on an actor and connections of its own.
//
// Any thread may call. The callbacks run in the lease's actor.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "config/server_settings.h"
#include "server/kubernetes/api_server.h"

namespace tessera::kubernetes {

class Lease {
 public:
  struct Ports {
    ApiServer& api;
    ActorPtr actor;
    std::function<void(std::int64_t term)> won;
    std::function<void(const std::string& holder)> lost;
  };

  Lease(const config::ServerSettings& settings, std::string identity, Ports ports);

  void start();
  /// Calls `confirmed` once a GET that is sent after this call has shown that this process leads.
  /// One GET serves all who wait.
  void confirm(std::function<void()> confirmed);
  /// Clears the holder if it is this process, and waits for the answer. Its actor must have
  /// stopped.
  void give_back();

 private:
  struct Seen {
    std::string text, version, holder;
    std::int64_t term = 0;
  };

  static Seen seen_in(const Answer& answer);
  Request request(const char* verb, std::string body = {}) const;
  Request write_request(const Seen& old, const std::string& holder) const;
  void read();
  void write();
  void hear(const Answer& answer, bool of_write);
  bool still_leads(const Answer& answer);
  void send_confirmation();

  const config::ServerSettings settings_;
  const std::string identity_;
  const Ports ports_;
  Seen seen_;
  std::int64_t changed_ = 0;  // steady time at which that version was first seen
  bool leads_ = false, lost_ = false, confirming_ = false;
  std::vector<std::function<void()>> waiting_;
  Backoff backoff_;
};

}  // namespace tessera::kubernetes
