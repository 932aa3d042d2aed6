// SPDX-License-Identifier: Apache-2.0
#include "server/routes/browser_guard.h"

#include <netdb.h>

#include <sstream>
#include <string>

#include "topology/text/wording.h"

namespace tessera::server {
namespace {

/// Without port, brackets and final dot.
std::string host_of(std::string_view address) {
  if (address.starts_with('[')) return std::string(address.substr(1, address.find(']') - 1));
  address = address.substr(0, address.find(':'));
  if (address.ends_with('.')) address.remove_suffix(1);
  return lower_case(address);
}

/// Nobody can point an address somewhere else.
bool is_ip_address(const std::string& host) {
  addrinfo wanted = {};
  wanted.ai_flags = AI_NUMERICHOST;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &wanted, &found) != 0) return false;
  freeaddrinfo(found);
  return true;
}

}  // namespace

bool is_cross_origin(const http::Request& request) {
  if (request.fetch_site == "cross-site" || request.fetch_site == "same-site") return true;
  return !request.origin.empty() && request.origin != "http://" + request.host &&
         request.origin != "https://" + request.host;
}

bool names_this_machine(const http::Request& request, std::string_view own_names) {
  if (request.host.empty() || request.over_unix_socket) return true;
  const std::string host = host_of(request.host);
  if (host == "localhost" || host.ends_with(".localhost") || is_ip_address(host)) return true;
  std::istringstream names{std::string(own_names)};
  for (std::string name; names >> name;) {
    if (host_of(name) == host) return true;
  }
  return false;
}

}  // namespace tessera::server
