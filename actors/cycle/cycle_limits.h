// SPDX-License-Identifier: Apache-2.0
// CycleLimits: how much one cycle takes, and which of its effects are real.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "config/pods_ready.h"

namespace tessera::core {

struct CycleLimits {
  std::size_t inputs = 4096;  // of one cycle
  std::size_t batch = 256;    // workloads planned in one cycle of sequential order
  int plans = 0;              // cycles that plan, in all; 0: no limit
  std::optional<config::PodsReady> pods_ready = {};  // nothing: no time limit
  /// Gangs that were admitted elsewhere grow and get the nodes that they lack. False: only a
  /// workload slice grows, and only a Replace is tried.
  bool state_grows = true;
  /// kSupposed: victims keep their phase, and count as evicted until their preemptor ends. kPaused:
  /// the same, and after a plan that leaves a gang to be evicted, nothing is planned before an
  /// input.
  enum class Evictions : std::uint8_t { kReal, kSupposed, kPaused } evictions = Evictions::kReal;
};

}  // namespace tessera::core
