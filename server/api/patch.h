// SPDX-License-Identifier: Apache-2.0
// The patches that kubectl sends. Pure.
//
// There is no schema of each kind, so a strategic merge finds the key of a list by the list's name,
// or takes `name`, `key` or `type`. Other lists are replaced.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "server/api/api_error.h"
#include "server/api/api_json.h"

namespace tessera::api {

/// kApply is a strategic merge that creates what is not there. It keeps no field owners.
enum class PatchType : std::uint8_t { kMerge, kStrategic, kJson, kApply };

/// By Content-Type; nothing: unknown.
std::optional<PatchType> patch_type(std::string_view content_type);

/// `object` is unusable after an error.
Answer<void> apply_patch(PatchType type, const Json& patch, Json& object);

}  // namespace tessera::api
