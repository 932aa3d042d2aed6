// SPDX-License-Identifier: Apache-2.0
// Reads NO_PROXY, for a request whose real host libcurl does not see. Any thread may call.
#pragma once

#include <string>

#include "server/http/curl_setup.h"

namespace tessera::http {

/// Returns the value of NO_PROXY, or else of no_proxy.
std::string no_proxy_list();

/// Returns true if an entry of the comma-separated list matches the server. An entry is "*", a CIDR
/// block, or an address or domain with an optional port.
bool skips_proxy(const std::string& list, const UrlParts& server);

}  // namespace tessera::http
