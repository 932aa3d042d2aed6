// SPDX-License-Identifier: Apache-2.0
// Start here. The process `tessera serve`: lock, listeners, recovery, signals, and an orderly end.
//
// Call it on the main thread, before any other thread starts: it takes SIGTERM, SIGINT and SIGHUP.
#pragma once

#include "app/console/exit_code.h"
#include "server/routes/server_config.h"
#include "server/service/service.h"

namespace tessera::server {

/// What the crash tests change.
struct TestHooks {
  JournalOptions store = {};
  ServiceOptions service = {};
};

/// Serves until a signal ends it. `config` was read from `flags` and has no errors.
app::Exit serve(const ServeFlags& flags, ServerConfig config, const TestHooks& hooks = {});

/// Of an error of a Journal.
app::Exit exit_of(const Error& error);

}  // namespace tessera::server
