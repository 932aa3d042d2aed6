// SPDX-License-Identifier: Apache-2.0
// Transport: sends many HTTP requests at once from a thread of its own. libcurl stays behind this
// header.
//
// Any thread may call. All callbacks run on the transport's thread. Connections are kept, and
// libcurl repeats a request if a kept connection ends before the answer, so a receiver must be able
// to take each request twice.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/http/message.h"
#include "topology/text/result.h"

namespace tessera::http {

/// How to reach a server and whom to trust.
struct Channel {
  std::string authority;         // PEM; empty: the system's authorities
  std::string certificate, key;  // PEM, of the client
  bool insecure = false;         // the server's certificate is not verified
  std::string server_name;       // used for TLS in place of the URL's host
  std::string proxy;             // empty: the environment decides
};

struct Exchange {
  std::string method, url, body;
  std::vector<std::string> headers;  // "Name: value"
  std::int64_t timeout = 0;          // nanoseconds for all of it
  std::shared_ptr<const Channel> channel = {};
  /// If it is set, it takes the body of a success as it arrives.
  std::function<void(std::string_view)> pieces = {};
  bool accepts_gzip = false;
};

class Transport {
 public:
  enum class Lane : std::uint8_t {
    kUnlimited,  // begins at once, and does not count towards the limit
    kUrgent,
    kBackground,  // begins only while nothing urgent waits
  };
  /// Called when the request's turn has come.
  using Prepare = std::function<Result<Exchange>()>;
  using Done = std::function<void(Result<Response>)>;

  /// At most `most` requests are in flight.
  explicit Transport(std::size_t most);
  ~Transport();

  /// Returns a number for cancel().
  std::uint64_t send(Lane lane, Prepare prepare, Done done);
  /// Drops a request, whether it waits or has begun, without calling its `done`.
  void cancel(std::uint64_t number);
  /// Drops all requests, also later ones. No callback runs after it has returned.
  void stop();

 private:
  class Loop;
  std::unique_ptr<Loop> loop_;
};

}  // namespace tessera::http
