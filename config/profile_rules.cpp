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

namespace {

bool matches(const auto& rule, std::string_view queue, std::string_view kind) {
  return (rule.queue.empty() || glob_matches(rule.queue, queue)) &&
         (rule.kind.empty() || glob_matches(rule.kind, kind));
}

}  // namespace

bool ProfileRule::matches_all() const { return matches(*this, "", ""); }

const Profile& Profile::of(std::string_view queue, std::string_view kind) const {
  for (const GangRule& rule : gang_rules) {
    if (matches(rule, queue, kind)) return *rule.profile;
  }
  return *this;
}

std::span<const ProfileRule> partial_rules(const Settings& settings) {
  const std::vector<ProfileRule>& all = settings.profile_rules;
  return {all.begin(), std::ranges::find_if(all, &ProfileRule::matches_all)};
}

std::string disagreement(const Profile& own, const Profile& of_others) {
  std::vector<std::string> keys;
  for (const ProfileField* field : differences(own, of_others)) {
    if (!field->concerns_one_gang) keys.push_back(field->path);
  }
  if (keys.empty()) return {};
  return "cannot have its own " + joined_with_and(keys) + ", in which profile " + own.name +
         " differs from " + of_others.name +
         ", the profile of all other workloads. Use a profile that extends " + of_others.name +
         ", or end the rules with {profile: NAME}";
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
  return "the profile " + settings.profile_for().name + " decides, because nothing selects " +
         (own.size() == 1 ? own[0] : "any of " + joined(own)) + ": use profileRules or --profile";
}

const Profile& Settings::profile_for() const {
  static const Profile kDefault;
  const std::size_t last = partial_rules(*this).size();
  const bool is_by_rule = named_profile.empty() && last < profile_rules.size();
  const Profile* found = find_profile(is_by_rule ? profile_rules[last].profile : named_profile);
  return found != nullptr ? *found : kDefault;
}

Profile Settings::profile_with_rules() const {
  Profile out = profile_for();
  for (const ProfileRule& rule : partial_rules(*this)) {
    if (const Profile* own = find_profile(rule.profile))
      out.gang_rules.push_back({rule.queue, rule.kind, std::make_shared<Profile>(*own)});
  }
  return out;
}

}  // namespace tessera::config
