// SPDX-License-Identifier: Apache-2.0
// Start here. Listener: serves HTTP on one address. libmicrohttpd stays behind this header.
//
// A few threads serve all connections. A request that waits for an answer, and a stream that waits
// for its next piece, are suspended and cost no thread. Headers have at most 64 KiB. Any thread may
// call.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "server/http/address.h"
#include "server/http/message.h"

namespace tessera::http {

/// PEM texts. Without a certificate there is no TLS.
struct Tls {
  std::string certificate, key, client_authority;

  /// Fails if the texts are no certificate with its key.
  Result<void> check() const;
  friend bool operator==(const Tls&, const Tls&) = default;
};

struct ListenerOptions {
  unsigned threads = 1, connections = 1024;
  /// Nanoseconds for a client to send a whole request, or to read on.
  std::int64_t timeout = 0;
  Tls tls = {};
  /// At the limit of connections, it closes the one that has owed a request for the longest time.
  bool sheds_idle = false;
};

class Listener {
 public:
  /// `handler` outlives the listener.
  static Result<std::unique_ptr<Listener>> start(const Address& address, ListenerOptions options,
                                                 Handler& handler);
  /// Every request must have its answer by now. Ends the streams, and gives clients a moment to
  /// read.
  ~Listener();

  /// Later connections use these texts, if the listener has TLS. They must have passed check().
  void renew(const Tls& tls);
  /// Goes on with the streams that are ready.
  void wake_streams();
  /// A few times a second: closes the connections of clients that are late, stalled or gone.
  void sweep();

 private:
  class State;
  explicit Listener(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace tessera::http
