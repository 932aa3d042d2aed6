// SPDX-License-Identifier: Apache-2.0
// The input of a load test at a fixed rate: equal racks, one queue, and Jobs that are drawn from a
// mix.
//
// The nodes have the labels of the server's topology, so the topology stays as it is. They offer a
// resource of their own in place of GPUs. It needs constant memory.
#pragma once

#include "app/loadtest/test_input.h"
#include "app/simulate/mix.h"

namespace tessera::app {

inline constexpr std::int64_t kMostTestRacks = 200'000;

struct IdleRacks {
  std::int64_t racks = 0;  // With 0, there are enough for `at_once` gangs.
  double at_once = 0;
  std::int64_t hold = 0;  // This is the run time of each gang.
  std::uint64_t seed = 1;
};

/// Throws a CommandError if the mix does not fit.
TestInput idle_racks(const core::Inventory& server, const std::string& run, Mix mix,
                     const IdleRacks& plan);

}  // namespace tessera::app
