// SPDX-License-Identifier: Apache-2.0
// What the server says of its own paths: Kubernetes' discovery, and OpenAPI. Any thread.
//
// Made from the kinds that are known at the time of the call.
#pragma once

#include <string>
#include <string_view>

namespace tessera::api {

/// Of /apis.
std::string group_list();
/// Of /apis/GROUP. Empty: there is no such group.
std::string group_text(std::string_view group);
/// Of /api/v1 and /apis/GROUP/VERSION. Empty: no kind has this version.
std::string resource_list(std::string_view group, std::string_view version);
/// One APIResourceList of all kinds in their preferred versions. Where two groups have one name,
/// the usual kind comes first.
std::string all_resources();
/// OpenAPI 3.0. `version`: of this program.
std::string openapi_document(std::string_view version);

}  // namespace tessera::api
