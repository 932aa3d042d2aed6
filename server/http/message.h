// SPDX-License-Identifier: Apache-2.0
// Request and Response: HTTP as the routes see it, without sockets. Plain values.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tessera::http {

struct Request {
  std::string method, path;  // the path is decoded
  std::map<std::string, std::string> query = {};
  std::string body = {};
  std::string content_type = {};  // without its parameters
  std::string accept = {};
  std::string token = {};  // of "Authorization: Bearer"
  bool encoded = false;    // for a client: the path goes out as it is, and may hold a query
  // Of a request that came in: the headers Host, Origin and Sec-Fetch-Site.
  std::string host = {}, origin = {}, fetch_site = {};
  bool over_unix_socket = false;
  bool lacks_certificate = false;  // the listener asks for one, and got none that it trusts
  bool is_of_stranger = false;     // is_trusted_peer() does not hold for its connection.

  /// Empty if it is absent.
  std::string parameter(const std::string& name) const {
    const auto at = query.find(name);
    return at == query.end() ? "" : at->second;
  }
};

/// A body that is made while it is sent. One thread at a time uses it.
class Stream {
 public:
  /// kFails: the connection is cut, so that the client sees that the body is not whole.
  enum class State : std::uint8_t { kMore, kWaits, kEnds, kFails };

  virtual ~Stream() = default;
  /// Appends the next piece. With kWaits it appends nothing.
  virtual State next(std::string& out) = 0;
  /// After kWaits: whether next() would give something now.
  virtual bool ready() { return true; }
  /// True if so much waits that a client who does not read is cut. Any thread, at any time.
  virtual bool overflows() const { return false; }
};

struct Response {
  int code = 200;
  std::string body = {};
  std::string content_type = "application/json";
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::shared_ptr<Stream> stream = {};  // in place of `body`

  /// Empty if it is absent.
  std::string header(const std::string& name) const {
    for (const auto& [key, value] : headers) {
      if (key == name) return value;
    }
    return {};
  }
};

/// Is called once, on any thread. The listener's thread then calls the function, so an actor that
/// answers makes no text.
using Respond = std::function<void(std::function<Response()>)>;

class Handler {
 public:
  virtual ~Handler() = default;
  /// Before the body is read. A response refuses the request, and the body is dropped.
  virtual std::optional<Response> screen(const Request& head) = 0;
  /// Must not wait.
  virtual void handle(Request request, const Respond& respond) = 0;
  /// The response for what the listener itself refuses.
  virtual Response refusal(int code, const std::string& message) = 0;
  virtual std::size_t most_body_bytes() = 0;
};

}  // namespace tessera::http
