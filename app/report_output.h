// SPDX-License-Identifier: Apache-2.0
// Prints a Report, and writes it to the file of --report. Main thread only.
#pragma once

#include <string>

#include "app/console/exit_code.h"
#include "app/flags.h"
#include "output/html/report.h"

namespace tessera::app {

/// Keeps the command line for command_text().
void remember_command(int argc, char** argv);
/// Quoted as a shell reads it.
const std::string& command_text();

void add_report_flag(CLI::App& command, std::string& file);

/// Throws if the file could not be written, so that a long run does not end without its result.
/// An empty path is no file.
void require_writable(const std::string& path);

void tell_write_error(const Error& error, Messages& messages, ExitCode& exit);

/// Writes a whole file, or reports why not. An empty path is no file.
bool save_file(const std::string& path, const std::string& text, Messages& messages,
               ExitCode& exit);

/// After an Interruption it writes no file, and sets the exit code.
void show_report(const output::Report& report, const OutputFlags& output, const std::string& file,
                 Messages& messages, ExitCode& exit);

}  // namespace tessera::app
