// SPDX-License-Identifier: Apache-2.0
#include "server/http/no_proxy.h"

#include <arpa/inet.h>

#include <array>
#include <cstdlib>
#include <sstream>

#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::http {
namespace {

bool is_in_block(const std::string& host, const std::string& block) {
  const std::size_t slash = block.find('/');
  const int family = host.find(':') == std::string::npos ? AF_INET : AF_INET6;
  const std::int64_t bits = topology::parse_integer(block.substr(slash + 1)).value_or(-1);
  std::array<unsigned char, 16> address{}, network{};
  if (bits < 0 || bits > (family == AF_INET ? 32 : 128) ||
      inet_pton(family, host.c_str(), address.data()) != 1 ||
      inet_pton(family, block.substr(0, slash).c_str(), network.data()) != 1)
    return false;
  for (std::size_t bit = 0; bit < static_cast<std::size_t>(bits); ++bit) {
    if (((address.at(bit / 8) ^ network.at(bit / 8)) & (0x80 >> bit % 8)) != 0) return false;
  }
  return true;
}

bool names_server(std::string entry, const UrlParts& server) {
  const std::string& host = server.host;
  const std::string bare = host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
  if (entry == "*" || entry == bare) return true;
  if (entry.find('/') != std::string::npos) return is_in_block(bare, entry);
  if (entry.ends_with(":" + server.port)) entry.resize(entry.rfind(':'));
  if (entry.starts_with("*.")) entry.erase(0, 1);
  return entry == host || host.ends_with(entry.starts_with('.') ? entry : "." + entry);
}

}  // namespace

std::string no_proxy_list() {
  for (const char* name : {"NO_PROXY", "no_proxy"}) {
    if (const char* value = std::getenv(name); value != nullptr && *value != '\0') return value;
  }
  return {};
}

bool skips_proxy(const std::string& list, const UrlParts& server) {
  std::istringstream entries(lower_case(list));
  for (std::string entry; std::getline(entries, entry, ',');) {
    std::erase(entry, ' ');
    if (!entry.empty() && names_server(entry, server)) return true;
  }
  return false;
}

}  // namespace tessera::http
