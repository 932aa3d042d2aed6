// SPDX-License-Identifier: Apache-2.0
// StallMeter: the GPU time for which gangs stand still because they have lost a node, by queue.
//
// It has no clock, and is not thread-safe. Times are nanoseconds.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "server/objects/workload_store.h"

namespace tessera::server {

class StallMeter {
 public:
  /// Follows a change of a gang. One of the two is null if the gang came or went.
  void note(const live::GangPtr& before, const live::GangPtr& after, std::int64_t now);
  /// Returns the GPU-seconds of each queue since the last call.
  std::map<std::string, double> take(std::int64_t now);

 private:
  struct Stall {
    std::string queue;
    std::int64_t gpus = 0, since = 0;
  };
  void book(Stall& stall, std::int64_t now);

  std::map<std::string, Stall> stalls_;  // by the key of the gang
  std::map<std::string, double> gpu_seconds_;
};

}  // namespace tessera::server
