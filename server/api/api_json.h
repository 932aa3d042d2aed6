// SPDX-License-Identifier: Apache-2.0
// Json: a tree that can be changed, for patches and for what the API writes. Look-ups never throw,
// whatever a client has sent. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

namespace tessera::api {

using Json = nlohmann::json;

/// Null if it is no JSON. Only for texts whose depth is known to be small.
Json json_of(std::string_view text);
std::string text_of(const Json& json);
/// What stands at "spec.nodeName"; null if nothing does.
const Json& at(const Json& json, std::string_view path);
/// A text as it is, null as "", anything else as JSON.
std::string text_at(const Json& json, std::string_view path);
/// The entry of status.conditions; null if there is none.
const Json& condition_of(const Json& object, std::string_view type);

}  // namespace tessera::api
