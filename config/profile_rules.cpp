// SPDX-License-Identifier: Apache-2.0
#include "config/profile_rules.h"

#include <algorithm>

#include "config/schema.h"
#include "topology/text/wording.h"

namespace tessera::config {

// Greedy, and remembers only the last `*` to come back to. So a hostile pattern costs at most the
// product of both lengths.
bool glob_matches(std::string_view pattern, std::string_view text) {
  std::size_t p = 0, t = 0, star = std::string_view::npos, resume = 0;
  while (t < text.size()) {
    if (p < pattern.size() && pattern[p] == '*') {
      star = p++;
      resume = t;
    } else if (p < pattern.size() && pattern[p] == text[t]) {
      ++p;
      ++t;
    } else if (star != std::string_view::npos) {
      p = star + 1;
      t = ++resume;
    } else {
      return false;
    }
  }
  while (p < pattern.size() && pattern[p] == '*') ++p;
  return p == pattern.size();
}

std::string_view profile_by_rules(const std::vector<ProfileRule>& rules, std::string_view queue,
                                  std::string_view kind) {
  for (const ProfileRule& rule : rules) {
    if ((rule.queue.empty() || glob_matches(rule.queue, queue)) &&
        (rule.kind.empty() || glob_matches(rule.kind, kind))) {
      return rule.profile;
    }
  }
  return "default";
}

std::string unselected_profiles_note(const Settings& settings) {
  const Settings built_in = built_in_settings();
  std::vector<std::string> own;
  for (const Profile& each : settings.profiles) {
    const Profile* same = built_in.find_profile(each.name);
    if (same == nullptr || !differences(*same, each).empty()) own.push_back(each.name);
  }
  const auto selects_one = [&](const ProfileRule& rule) {
    return std::count(own.begin(), own.end(), rule.profile) > 0;
  };
  const std::vector<ProfileRule>& rules = settings.profile_rules;
  if (own.empty() || std::any_of(rules.begin(), rules.end(), selects_one)) return {};
  return "the profile " + std::string(profile_by_rules(rules, "", "")) +
         " decides, because nothing selects " +
         (own.size() == 1 ? own[0] : "any of " + joined(own)) + ": use profileRules or --profile";
}

const Profile& Settings::profile_for(std::string_view queue, std::string_view kind) const {
  static const Profile kDefault;
  const Profile* found =
      find_profile(named_profile.empty() ? profile_by_rules(profile_rules, queue, kind)
                                         : std::string_view(named_profile));
  return found != nullptr ? *found : kDefault;
}

}  // namespace tessera::config
