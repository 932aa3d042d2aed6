// SPDX-License-Identifier: Apache-2.0
// Shows a Kueue object in another API version than the one in which it was written, as Kueue's
// conversion webhook does. Pure.
#pragma once

#include <string_view>

#include "server/api/api_json.h"
#include "server/objects/object.h"

namespace tessera::api {

/// False if the object is shown as it was written: no version or its own is asked for, or it is not
/// Kueue's.
bool needs_conversion(const live::Object& object, std::string_view api_version);

/// `object` must be one for which needs_conversion() holds.
void convert(Json& object, std::string_view api_version);

}  // namespace tessera::api
