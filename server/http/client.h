// SPDX-License-Identifier: Apache-2.0
// Client: asks one server, and waits for each answer. libcurl stays behind this header.
//
// One thread at a time.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "server/http/message.h"
#include "topology/text/result.h"

namespace tessera::http {

struct Target {
  std::string server;  // HOST:PORT, a URL, or unix:PATH
  std::string token = {};
  std::string authority_file = {}, certificate_file = {}, key_file = {};  // PEM
  long silence_seconds = 60;  // a call fails after so long without a byte, unless it is a watch
};

/// Returns the path and the query, percent-encoded.
std::string target_of(const Request& request);

class Client {
 public:
  /// Takes the next piece of a body. False: no more is wanted.
  using Pieces = std::function<bool(std::string_view)>;

  explicit Client(Target target);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  /// With `pieces`, the body of a success goes there.
  /// Fails if no whole answer comes. Of the headers, the response has Warning and Retry-After.
  Result<Response> call(const Request& request, const Pieces& pieces = {});
  const Target& target() const { return target_; }

 private:
  std::string url_of(const Request& request) const;

  Target target_;
  void* curl_;
};

}  // namespace tessera::http
