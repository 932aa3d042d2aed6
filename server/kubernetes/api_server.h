// SPDX-License-Identifier: Apache-2.0
// ApiServer: sends requests to the Kubernetes API server, each once.
//
// Any thread may call. Callbacks run on its own thread. Times are nanoseconds.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "server/kubernetes/actors.h"
#include "server/kubernetes/credentials.h"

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

  bool ok() const { return code / 100 == 2; }
  /// The same request would fail again. An admission webhook may say so with 403.
  bool rejected() const {
    return code == 400 || code == 413 || code == 422 ||
           (code == 403 && message.find("denied") != std::string::npos);
  }
};

/// Pauses from 100 ms to 10 s, with jitter.
class Backoff {
 public:
  std::int64_t next(const Answer& failure = {});
  int failures() const { return failures_; }

 private:
  int failures_ = 0;
};

/// A number from 0 to `most`.
std::int64_t random_up_to(std::int64_t most);
/// The time as a Lease or an Event needs it, with six decimals.
std::string micro_time();

class ApiServer {
 public:
  using Observer =
      std::function<void(const std::string& verb, const std::string& resource, const Answer&)>;

  /// At most `most` requests are in flight. `observer` hears of each answer.
  ApiServer(std::shared_ptr<Credentials> credentials, std::size_t most, Observer observer = {})
      : credentials_(std::move(credentials)), observer_(std::move(observer)), transport_(most) {}

  /// Returns a number for cancel().
  std::uint64_t send(Request request, std::function<void(Answer)> done);
  /// The same, but `done` runs in that actor.
  std::uint64_t send(Request request, ActorPtr actor, std::function<void(Answer&)> done);
  /// Waits for the answer, or for stop().
  Answer call(Request request);
  void cancel(std::uint64_t number) { transport_.cancel(number); }
  void stop() { transport_.stop(); }

 private:
  std::shared_ptr<Credentials> credentials_;
  Observer observer_;
  http::Transport transport_;
};

}  // namespace tessera::kubernetes
