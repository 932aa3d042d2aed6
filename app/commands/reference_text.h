// SPDX-License-Identifier: Apache-2.0
// The reference of all commands, as Markdown and as a man page. Both are made from the help texts,
// so they cannot differ from --help. Pure.
#pragma once

#include <string>

#include "app/commands.h"

namespace tessera::app {

/// The page docs/reference/cli.md.
std::string commands_markdown(const CLI::App& app);
/// tessera(1), in roff. `exit_codes`: the text of that section.
std::string man_page(const CLI::App& app, const std::string& exit_codes);

}  // namespace tessera::app
