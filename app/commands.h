// SPDX-License-Identifier: Apache-2.0
// The commands, one file each. add_x() declares the flags of command x on the parser, and how to
// run it. Nothing runs before the whole command line has been understood.
#pragma once

#include <CLI/App.hpp>
#include <functional>

namespace tessera::app {

/// What the command of the command line does; that command sets it. Returns the exit code.
using Run = std::function<int()>;

void add_schedule(CLI::App& app, Run& run);
void add_explain(CLI::App& app, Run& run);
void add_simulate(CLI::App& app, Run& run);
void add_generate(CLI::App& app, Run& run);
void add_compare(CLI::App& app, Run& run);
void add_tune(CLI::App& app, Run& run);
void add_group(CLI::App& app, Run& run);
void add_validate(CLI::App& app, Run& run);
void add_topology(CLI::App& app, Run& run);
void add_rackmap(CLI::App& app, Run& run);
void add_verify(CLI::App& app, Run& run);

// The server and its clients.
void add_serve(CLI::App& app, Run& run);
void add_change_commands(CLI::App& app, Run& run);
void add_drain(CLI::App& app, Run& run);
void add_delegate(CLI::App& app, Run& run);
void add_update_crd(CLI::App& app, Run& run);
void add_install_crds(CLI::App& app, Run& run);
void add_show_commands(CLI::App& app, Run& run);
void add_journal_commands(CLI::App& app, Run& run);
void add_snapshot(CLI::App& app, Run& run);
void add_loadtest(CLI::App& app, Run& run);
void add_completion(CLI::App& app, Run& run);

void add_config(CLI::App& app, Run& run);
void add_version(CLI::App& app, Run& run);
void add_help(CLI::App& app, Run& run);

}  // namespace tessera::app
