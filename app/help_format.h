// SPDX-License-Identifier: Apache-2.0
// The layout of --help.
#pragma once

#include <CLI/App.hpp>

namespace tessera::app {

/// Call it before the commands are added, since they inherit the layout.
void use_plain_help(CLI::App& app);

}  // namespace tessera::app
