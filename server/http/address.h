// SPDX-License-Identifier: Apache-2.0
// Address: where a listener listens: HOST:PORT, [IPV6]:PORT, :PORT, or the path of a unix socket.
#pragma once

#include <sys/socket.h>

#include <string>

#include "topology/text/result.h"

namespace tessera::http {

class Address {
 public:
  static Result<Address> of_host(const std::string& text);
  static Result<Address> of_socket(const std::string& path);

  /// No other machine can reach it.
  bool is_local() const;
  /// A socket that listens. kConflict: another process has the address.
  Result<int> listen() const;
  /// Removes the file of a unix socket.
  void remove() const;

 private:
  std::string text_;
  sockaddr_storage address_{};
  socklen_t size_ = 0;
};

}  // namespace tessera::http
