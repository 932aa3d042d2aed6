// SPDX-License-Identifier: Apache-2.0
// Summary: why a gang waits, as every view of the server says it.
#pragma once

#include <map>
#include <string>

#include "model/decision.h"

namespace tessera::server {

/// The live engine stops at its first obstacle, so its reason can be less exact than this one.
struct Summary {
  core::Reason reason = core::Reason::kNone;
  bool never_fits = false;
  // These two are filled in only for a Gang.
  std::string text = {};  // This is the first line of `explain`, unless that names other workloads.
  std::string profile =
      {};  // This is a built-in profile or kCustomProfile, and empty for `default`.
};

/// A client cannot know in which order such a scheduler serves its queues.
inline constexpr const char* kCustomProfile = "custom";

/// The keys are those of the gangs. For a gang without an entry, the live engine's reason stands.
using Summaries = std::map<std::string, Summary>;

}  // namespace tessera::server
