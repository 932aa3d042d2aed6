// SPDX-License-Identifier: Apache-2.0
// The files of the server's page, which are those of output/html/ui/, the style sheet that it
// shares with reports, and Chart.js. They are part of the program.
#pragma once

#include <optional>
#include <string_view>

namespace tessera::output {

struct PageFile {
  std::string_view type, bytes;
};

/// `name`: "main.js". Nothing: there is no such file.
std::optional<PageFile> page_file(std::string_view name);

}  // namespace tessera::output
