// SPDX-License-Identifier: Apache-2.0
// The table of all keys of the configuration file. Reading, `config view`, `config explain`, the
// reference and the JSON Schema follow from it. It is immutable, and is read on any thread.
#pragma once

#include "config/keys.h"

namespace tessera::config {

/// Returns the map at the top of the file, without apiVersion and kind.
const Key& root_key();
/// Calls `visit` with each key below the root that is no alias, and with its path.
void for_each_key(const std::function<void(const Key&, const std::string&)>& visit);
/// Returns true if the path begins with a key that only a profile has.
bool belongs_in_profile(std::string_view path);

}  // namespace tessera::config
