// SPDX-License-Identifier: Apache-2.0
// Reads the objects of a configuration file into Settings; every fault is reported with its
// position and the valid rest stays.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/key_table.h"
#include "config/schema.h"
#include "config/settings.h"
#include "model/document/sink.h"

namespace tessera::config {

class SettingsReader : public ValueReader {
 public:
  explicit SettingsReader(std::string_view file);

  void object(const reader::Object& object) override;

  LoadedSettings finish() &&;

 private:
  /// A profile as the file writes it: the fields that it sets, before `extends` is resolved.
  struct Draft {
    std::string name, extends = "default";
    std::vector<std::pair<const ProfileField*, std::int64_t>> values = {};
    Where where;
  };

  void read_profile(const Given& given);
  void check_partial_rules();
  void follow_scheduler_name();
  void resolve_profiles(const std::vector<std::string>& names);

  LoadedSettings loaded_;
  std::vector<Draft> drafts_;
  bool names_default_dialect_ = false;
  std::set<std::string> draft_names_;
  std::map<std::string, Where> rule_positions_;  // profile named by a rule -> where
  bool seen_ = false;
};

}  // namespace tessera::config
