// SPDX-License-Identifier: Apache-2.0
// Decides the journal of a data folder again and prints what differs: `tessera replay`, and
// `tessera simulate --from-journal`.
//
// Main thread only. Every failure is thrown as a CommandError.
#pragma once

#include <optional>
#include <string>

#include "app/console/exit_code.h"
#include "config/settings.h"

namespace tessera::app {

struct ReplayOptions {
  std::string data_dir;
  std::optional<config::Settings> settings = {};  // in place of the recorded ones
  std::string profile = {};                       // the same
  std::string decisions_file = {}, summary_file = {};
  bool behind_actors = false, json = false, headers = true;
};

/// kWrong if a decision differs.
Exit run_replay(const ReplayOptions& options);

}  // namespace tessera::app
