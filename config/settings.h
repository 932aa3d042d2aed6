// SPDX-License-Identifier: Apache-2.0
// Settings: the configuration file, read, validated and immutable.
//
// Made by load_settings() (load_settings.h). Errors carry file, line, column, field and the nearest
// known name. A key that this version does not honour is an error. May be read on any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/fair_use.h"
#include "config/kind_settings.h"
#include "config/pods_ready.h"
#include "config/profile.h"
#include "config/resource_rules.h"
#include "config/server_settings.h"
#include "topology/domain_tree.h"
#include "topology/text/result.h"

namespace tessera::config {

/// First match wins; an empty pattern matches everything. Patterns are globs with `*`.
struct ProfileRule {
  std::string queue, kind, profile;

  bool matches_all() const;
};

enum class UnknownLocalQueue { kRefuse };

struct Settings {
  std::string source;       // the file that was read; empty: built-in
  int solver_threads = 0;   // 0: as many as cores
  int actor_threads = 0;    // the same
  std::string shard_level;  // name of a level of the primary topology; empty: the engine chooses
  Where shard_level_where;
  std::optional<PodsReady> pods_ready;     // nothing: pods may take any time
  std::vector<FairStrategy> fair_sharing;  // empty: it is off
  std::optional<FairUse> fair_use;
  std::vector<topology::TopologySpec> topologies;
  ResourceRules resources;
  KindSettings kinds;
  std::vector<Profile> profiles;  // built-in ones first, then the file's, in order
  std::vector<ProfileRule> profile_rules;
  std::string named_profile;  // by the command line or the server, not by the file; empty: none
  ServerSettings server;

  const Profile* find_profile(std::string_view name) const;  // knows the alias "kueue"

  /// Returns the named profile, or else that of the first rule that matches every workload.
  const Profile& profile_for() const;
  /// The same, with the rules for single queues and kinds that come before that rule.
  Profile profile_with_rules() const;
  /// `kinds`, with what the profile says about reading.
  KindSettings kind_rules() const {
    KindSettings rules = kinds;
    rules.elastic_topology = kinds.elastic_topology && profile_for().elastic_topology;
    rules.newer_manifests = profile_for().newer_manifests;
    rules.grouped_slices = kinds.grouped_slices && rules.newer_manifests;
    rules.keeps_levels = profile_for().pod_constraints;
    return rules;
  }
};

/// The name that `name` stands for: "kueue" is short for "kueue-0.19".
std::string_view full_profile_name(std::string_view name);

/// Returns the settings of an empty file, with the built-in profiles.
Settings built_in_settings();

struct LoadedSettings {
  Settings settings;
  std::vector<Error> errors;  // the settings are those of the valid rest
  std::vector<Error> warnings = {};
};

}  // namespace tessera::config
