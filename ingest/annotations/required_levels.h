// SPDX-License-Identifier: Apache-2.0
// Finds the labels and annotations by which a user requires a topology level, also where they are
// misspelled or have no effect. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ingest/fields/object_header.h"

namespace tessera::ingest {

/// Which pods must share one domain of the level.
enum class LevelScope : std::uint8_t { kAllPods, kSomePods };

/// Returns nothing if the key requires no level, and does not look like one that does.
std::optional<LevelScope> required_level_scope(std::string_view key);

/// Returns the first annotation that requires a level, or an empty text.
std::string_view required_level_key(const TextMap& annotations);

/// Returns the message that makes a gang Invalid for such a key.
std::string unmet_level_text(std::string_view level);

/// Returns the message for a pod that requires a level, but is placed alone because Tessera has no
/// rule for the kind of its owner.
std::string lone_pod_level_text(std::string_view owner_kind);

}  // namespace tessera::ingest
