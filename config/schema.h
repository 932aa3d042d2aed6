// SPDX-License-Identifier: Apache-2.0
// The keys of a profile, with access by number for comparing and tuning. The table of all keys
// (key_table.h) takes its rows of profiles from here. It is immutable, and is read on any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "config/form.h"
#include "config/profile.h"

namespace tessera::config {

/// `path` is the user's, such as "algorithm.required".
struct ProfileField {
  std::string path;
  Form form;
  std::function<std::int64_t(const Profile&)> get;
  std::function<void(Profile&, std::int64_t)> set;
  std::string about = {};  // for `config explain`
  /// The values that the default space of `tune` tries. Empty: the field is not tuned.
  std::vector<std::int64_t> tried = {};
  bool concerns_one_gang = false;  // profileRules may give a queue or a kind its own value.

  /// The value as users write it.
  std::string written(const Profile& profile) const;
  /// Returns why the field changes nothing in this profile, or null.
  const char* why_without_effect(const Profile& profile) const;
};

/// All fields, in the order in which `config view` writes them.
const std::vector<ProfileField>& profile_fields();

/// The fields in which two profiles differ. Their names do not count.
std::vector<const ProfileField*> differences(const Profile& a, const Profile& b);
/// True if an input gives the same workloads and nodes under both.
bool read_alike(const Profile& a, const Profile& b);
const ProfileField* find_profile_field(std::string_view path);

}  // namespace tessera::config
