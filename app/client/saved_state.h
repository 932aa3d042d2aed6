// SPDX-License-Identifier: Apache-2.0
// The state of a server, wherever it is: in the server, in a data folder, or in a snapshot file.
//
// Main thread only. Every failure is thrown as a CommandError.
#pragma once

#include <memory>
#include <string>

#include "app/client/remote.h"
#include "server/journal/journal.h"
#include "server/scheduler/scheduler.h"

namespace tessera::app {

/// Throws the error of a store with its exit code.
[[noreturn]] void throw_store_error(const Error& error);
std::unique_ptr<server::Journal> open_store(const std::string& folder, bool only_reads);

/// Hands over the rows of a file of `snapshot save`. Throws unless it is one whole snapshot.
void read_snapshot_file(const std::string& path, const server::RowSink& take);
std::unique_ptr<server::Scheduler> scheduler_of_snapshot(const std::string& path);

/// What -C and --config would have to say to stand for a server.
struct StateDump {
  server::Setup setup;
  std::string objects;  // JSON lines
  core::UseRecord use = {};
};
StateDump dump_of_server(const ServerFlags& flags);
StateDump dump_of_snapshot(const std::string& path);

}  // namespace tessera::app
