// SPDX-License-Identifier: Apache-2.0
#include "server/http/address.h"

#include <netdb.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <charconv>
#include <cstdint>
#include <cstring>

namespace tessera::http {

Result<Address> Address::of_host(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  std::string host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::string port = colon == std::string::npos ? "" : text.substr(colon + 1);
  std::uint16_t number = 0;
  if (std::from_chars(port.data(), port.data() + port.size(), number).ptr !=
          port.data() + port.size() ||
      number == 0)
    return fail(ErrorCode::kInvalidInput,
                "\"" + text + "\" is not HOST:PORT (right: 127.0.0.1:7272)");
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  if (const int fault =
          getaddrinfo(host.empty() ? nullptr : host.c_str(), port.c_str(), &hints, &found))
    return fail(ErrorCode::kInvalidInput, "\"" + text + "\": " + gai_strerror(fault));
  Address out;
  out.text_ = text;
  out.size_ = found->ai_addrlen;
  std::memcpy(&out.address_, found->ai_addr, found->ai_addrlen);
  freeaddrinfo(found);
  return out;
}

Result<Address> Address::of_socket(const std::string& path) {
  Address out;
  auto& address = reinterpret_cast<sockaddr_un&>(out.address_);
  if (path.size() >= sizeof address.sun_path)
    return fail(ErrorCode::kInvalidInput, "\"" + path + "\" is too long for a socket");
  out.text_ = path;
  out.size_ = sizeof address;
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, path.size());
  return out;
}

bool Address::is_local() const {
  if (address_.ss_family == AF_INET)
    return ntohl(reinterpret_cast<const sockaddr_in&>(address_).sin_addr.s_addr) >> 24U ==
           IN_LOOPBACKNET;
  return address_.ss_family == AF_UNIX ||
         IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6&>(address_).sin6_addr);
}

void Address::remove() const {
  struct stat file = {};
  if (address_.ss_family == AF_UNIX && lstat(text_.c_str(), &file) == 0 && S_ISSOCK(file.st_mode))
    unlink(text_.c_str());
}

Result<int> Address::listen() const {
  const auto* address = reinterpret_cast<const sockaddr*>(&address_);
  const auto open = [&] {
    return socket(address_.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  };
  if (address_.ss_family == AF_UNIX) {  // a killed server leaves its file
    const int probe = open();
    if (connect(probe, address, size_) != 0 && errno == ECONNREFUSED) remove();
    close(probe);
  }
  const int file = open(), yes = 1, no = 0;
  const auto& six = reinterpret_cast<const sockaddr_in6&>(address_);
  if (address_.ss_family == AF_INET6 && IN6_IS_ADDR_UNSPECIFIED(&six.sin6_addr)) {
    if (file < 0 && errno == EAFNOSUPPORT)
      return of_host("0.0.0.0" + text_.substr(text_.rfind(':'))).and_then(&Address::listen);
    setsockopt(file, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no);
  }
  setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  if (bind(file, address, size_) == 0 && ::listen(file, SOMAXCONN) == 0) return file;
  const int fault = errno;
  close(file);
  return fail(fault == EADDRINUSE ? ErrorCode::kConflict : ErrorCode::kInvalidInput,
              "cannot listen on " + text_ + ": " + std::strerror(fault));
}

}  // namespace tessera::http
