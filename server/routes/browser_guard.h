// SPDX-License-Identifier: Apache-2.0
// Keeps web pages away from the server. A browser on this machine reaches loopback, and lets any
// page send it requests. Pure; called by Router for each request.
#pragma once

#include <string_view>

#include "server/http/message.h"

namespace tessera::server {

/// True if a browser sent the request for a page that this server did not serve.
bool is_cross_origin(const http::Request& request);

/// True if the Host header names this machine, or is absent. A page whose own name was pointed at
/// loopback (DNS rebinding) has the same origin as the server, and shows in this header alone.
/// `own_names`: the host name of the machine and the configured addresses, separated by spaces.
bool names_this_machine(const http::Request& request, std::string_view own_names);

}  // namespace tessera::server
