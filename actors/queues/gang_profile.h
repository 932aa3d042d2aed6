// SPDX-License-Identifier: Apache-2.0
// The profile that places one gang, by the rules of the engine's profile.
#pragma once

#include "config/profile.h"
#include "model/workload.h"

namespace tessera::core {

inline const config::Profile& profile_of(const Workload& gang, const config::Profile& of_engine) {
  return of_engine.of(gang.queue, gang.origin.kind);
}

}  // namespace tessera::core
