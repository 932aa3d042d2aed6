// SPDX-License-Identifier: Apache-2.0
#include "config/fair_use.h"

namespace tessera::config {

std::string FairUse::caveat() const {
  if (half_life > 0) return {};
  return "admissionFairSharing.usageHalfLifeTime is 0s, so past use is forgotten at once, and only "
         "what a queue holds now counts";
}

}  // namespace tessera::config
