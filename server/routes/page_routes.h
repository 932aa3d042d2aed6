// SPDX-License-Identifier: Apache-2.0
// The page at /ui, and the three paths that it reads (docs/guide/page.md).
#pragma once

#include "server/routes/call.h"

namespace tessera::server {

/// The page's own files hold nothing of the cluster, so they need no token, and a link on another
/// site may lead to them.
bool is_page_path(std::string_view path);
http::Response page_response(const http::Request& request);

Routed read_map(Call& call);
Routed read_workloads(Call& call);
Routed read_queues(Call& call);

}  // namespace tessera::server
