// SPDX-License-Identifier: Apache-2.0
// Asks the API server which of the kinds that Tessera reads it serves. Any thread; it waits for the
// answers.
#pragma once

#include <tl/expected.hpp>
#include <vector>

#include "server/kubernetes/api_server.h"
#include "server/kubernetes/resource.h"

namespace tessera::kubernetes {

/// Each kind of live::api_kinds() that is served, in the first version of the server's order that
/// Tessera reads. It leaves out DaemonSets and ReplicationControllers, whose pods stand alone.
tl::expected<std::vector<Resource>, Answer> discover(ApiServer& api);

/// The request for one page of all objects. `after`: the token that the last page gave.
Request list_request(const Resource& resource, std::string_view after);

}  // namespace tessera::kubernetes
