// SPDX-License-Identifier: Apache-2.0
// LeftWaiting: the gangs that wait at the end of simulations, by what they may hope for.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "app/console/exit_code.h"
#include "app/console/messages.h"
#include "app/simulate/study.h"
#include "ingest/load/loaded.h"

namespace tessera::app {

struct LeftWaiting {
  void add(std::span<const ingest::TraceEntry> trace, const Trial& trial);
  void add(const LeftWaiting& other);
  /// `where` follows the verb of each note: " under default".
  void tell(const std::string& where, Messages& messages, ExitCode& exit) const;

  std::vector<std::string> invalid, never, waits, ring;
};

}  // namespace tessera::app
