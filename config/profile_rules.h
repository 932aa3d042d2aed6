// SPDX-License-Identifier: Apache-2.0
// Which profile the rules of the configuration file choose.
//
// The functions are pure, and look only at the queue and the kind of a workload.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "config/settings.h"

namespace tessera::config {

/// True if `text` matches `pattern`, in which `*` stands for any run of characters.
bool glob_matches(std::string_view pattern, std::string_view text);

/// Returns the rules before the first one that matches every workload.
std::span<const ProfileRule> partial_rules(const Settings& settings);

/// Says why a rule cannot give `own` to only some workloads, or returns an empty text.
std::string disagreement(const Profile& own, const Profile& of_others);

/// Says that no rule selects any profile of the file, or returns an empty text.
std::string unselected_profiles_note(const Settings& settings);

}  // namespace tessera::config
