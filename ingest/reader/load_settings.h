// SPDX-License-Identifier: Apache-2.0
// Start here: reads the text of a configuration file into Settings.
//
// Called at the start of a command, on any thread. Faults do not stop the reading: they are
// returned with the settings of the valid rest.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/settings.h"
#include "config/value_reader.h"

namespace tessera::config {

LoadedSettings parse_settings(std::string_view text, std::string_view file);

/// Reads the first of these: `path` if it is not empty, $TESSERA_CONFIG, /etc/tessera/config.yaml
/// if it exists, the built-in settings.
LoadedSettings load_settings(const std::string& path);

using ReadRoot = std::function<void(ValueReader&, reader::Value root)>;

/// Hands the one document of a small file to `read`, and returns all faults. With `text`, the file
/// is not opened and only gives its name.
std::vector<Error> read_document(const std::string& file, const ReadRoot& read,
                                 std::optional<std::string_view> text = {});

}  // namespace tessera::config
