// SPDX-License-Identifier: Apache-2.0
// ApiClient: the interface through which the connector sends requests, each once. The program uses
// ApiServer, and the simulation uses a model of the API server.
//
// Any thread may call, and callbacks may run on any thread. Times are nanoseconds.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "server/http/transport.h"
#include "server/kubernetes/ports/runtime.h"

namespace tessera::kubernetes {

using Lane = http::Transport::Lane;

inline constexpr const char* kMergePatch = "application/merge-patch+json";

struct Request {
  std::string verb, resource;  // as RBAC names them: "list", "jobs.batch"
  std::string path, body = {};
  std::string content_type = "application/json", accept = "application/json";
  Lane lane = Lane::kUrgent;
  std::int64_t timeout = 70 * kSecond;  // the API server itself gives up after a minute
  std::function<void(std::string_view)> pieces = {};
};

struct Answer {
  int code = 0;  // 0: none came
  std::string body = {};
  std::string message = {};  // of a failure
  std::int64_t retry_after = 0;
  bool violates_budget = false;  // The failure has the cause DisruptionBudget.

  bool ok() const { return code / 100 == 2; }
  /// The same request would fail again. An admission webhook may say so with 403, and etcd reports
  /// an object that is too large with 500.
  bool rejected() const {
    const auto says = [this](const char* text) { return message.find(text) != std::string::npos; };
    return code == 400 || code == 413 || code == 422 || (code == 403 && says("denied")) ||
           (code == 500 && (says("request is too large") || says("message larger than max")));
  }
};

/// Pauses from 100 ms to 10 s, with jitter.
class Backoff {
 public:
  std::int64_t next(Runtime& runtime, const Answer& failure = {});
  /// Returns the same pause without jitter, for a client that sends one request at a time.
  std::int64_t next_exact(const Answer& failure);
  int failures() const { return failures_; }

 private:
  int failures_ = 0;
};

/// The time as a Lease or an Event needs it, with six decimals.
std::string micro_time(std::int64_t wall_time);

class ApiClient {
 public:
  virtual ~ApiClient() = default;

  /// Returns a number for cancel().
  virtual std::uint64_t send(Request request, std::function<void(Answer)> done) = 0;
  /// The same, but `done` runs in that actor.
  std::uint64_t send(Request request, ActorPtr actor, std::function<void(Answer&)> done);
  /// Waits for the answer, or for stop().
  virtual Answer call(Request request) = 0;
  /// Drops the answer. The request may still arrive.
  virtual void cancel(std::uint64_t number) = 0;
  /// Drops all requests, also later ones.
  virtual void stop() = 0;
};

}  // namespace tessera::kubernetes
