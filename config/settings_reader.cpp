// SPDX-License-Identifier: Apache-2.0
#include "config/settings_reader.h"

#include <algorithm>

#include "config/duration.h"
#include "topology/parent_forest.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::config {
namespace {

using reader::Type;
using reader::Value;
using topology::Symbol;

constexpr std::size_t kMostLevels = 16;

}  // namespace

SettingsReader::SettingsReader(std::string_view file) : ValueReader(file) {
  loaded_.settings = built_in_settings();
  loaded_.settings.source = file;
}

void SettingsReader::object(const reader::Object& object) {
  const Value root = object.root;
  if (seen_) return report(root, "", "a second document: a configuration file holds one");
  seen_ = true;
  const std::string version = std::string(root["apiVersion"].text()),
                    kind = std::string(root["kind"].text());
  if (version != "tessera.dev/v1alpha1" || kind != "Configuration") {
    return report(root, "",
                  "expected apiVersion: tessera.dev/v1alpha1 and kind: Configuration, found \"" +
                      version + "\" and \"" + kind + "\"");
  }
  const std::vector<std::string> known{"apiVersion",       "kind",
                                       "threads",          "shards",
                                       "resources",        "topologies",
                                       "waitForPodsReady", "profiles",
                                       "profileRules",     "kinds",
                                       "server",           "store",
                                       "effects",          "log",
                                       "metrics",          "kubernetes",
                                       "fairSharing",      "admissionFairSharing"};
  for (Value v = root.first(); v; v = v.next()) {
    const std::string key(v.key());
    std::size_t i = 0;
    if (key == "threads") {
      read_threads(v, key);
    } else if (key == "kinds") {
      read_kinds(v, key);
    } else if (key == "shards") {
      read_shards(v, key);
    } else if (key == "waitForPodsReady") {
      read_pods_ready(v, key);
    } else if (key == "fairSharing") {
      read_fair_sharing(v, key);
    } else if (key == "admissionFairSharing") {
      loaded_.settings.fair_use = read_fair_use(*this, v, key);
    } else if (key == "topologies") {
      for (Value t : entries(v, key)) read_topology(t, numbered(key, i++));
    } else if (key == "resources") {
      read_resources(v, key);
    } else if (key == "profiles") {
      for (Value p : entries(v, key)) read_profile(p, numbered(key, i++));
    } else if (key == "profileRules") {
      for (Value r : entries(v, key)) read_rule(r, numbered(key, i++));
    } else if (key == "profile") {
      report(v, key, "unknown field: select a profile with profileRules: [{profile: NAME}]");
    } else if (std::find(known.begin(), known.end(), key) == known.end()) {
      unknown(v, "", known);
    } else if (key != "apiVersion" && key != "kind") {
      read_server(v, key);
    }
  }
}

void SettingsReader::read_threads(Value value, const std::string& path) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  for (Value v = value.first(); v; v = v.next()) {
    const bool solver = v.key() == "solver";
    if (!solver && v.key() != "actors") {
      unknown(v, path, {"solver", "actors"});
    } else if (const auto threads = number(v, path + "." + std::string(v.key()), kThreads)) {
      Settings& settings = loaded_.settings;
      (solver ? settings.solver_threads : settings.actor_threads) = static_cast<int>(*threads);
    }
  }
}

/// Does not check the level: levels are known only when the cluster is read. ShardLayout::fault()
/// checks it then.
void SettingsReader::read_shards(Value value, const std::string& path) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  for (Value v = value.first(); v; v = v.next()) {
    if (v.key() != "level") {
      unknown(v, path, {"level"});
      continue;
    }
    Settings& settings = loaded_.settings;
    settings.shard_level = text(v, path + ".level");
    settings.shard_level_where = {file(), static_cast<int>(v.position().line),
                                  static_cast<int>(v.position().column), "", path + ".level"};
  }
}

void SettingsReader::read_topology(Value value, const std::string& path) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  topology::TopologySpec topology;
  for (Value v = value.first(); v; v = v.next()) {
    const std::string field = path + "." + std::string(v.key());
    if (v.key() == "name") {
      topology.name = text(v, field);
    } else if (v.key() == "levels") {
      std::size_t i = 0;
      for (Value level : entries(v, field)) read_level(level, numbered(field, i++), topology);
      check_levels(v, field, topology);
    } else if (v.key() == "unlabelledNodes") {
      const std::string policy = text(v, field);
      if (policy == "UnconstrainedOnly") {
        topology.unlabelled = topology::UnlabelledNodes::kUnconstrainedOnly;
      } else if (policy != "Exclude") {
        report(v, field,
               "\"" + policy + "\" is not one of Exclude, UnconstrainedOnly" +
                   did_you_mean(policy, {"Exclude", "UnconstrainedOnly"}));
      }
    } else {
      unknown(v, path, {"name", "levels", "unlabelledNodes"});
    }
  }
  if (topology.name.empty()) return report(value, path + ".name", "a topology needs a name");
  if (topology.levels.empty())
    return report(value, path + ".levels", "a topology needs at least one level");
  for (const topology::TopologySpec& other : loaded_.settings.topologies) {
    if (other.name == topology.name)
      return report(value, path + ".name", "topology \"" + topology.name + "\" is given twice");
  }
  loaded_.settings.topologies.push_back(std::move(topology));
}

void SettingsReader::read_level(Value value, const std::string& path,
                                topology::TopologySpec& topology) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  topology::TopologyLevel level;
  for (Value v = value.first(); v; v = v.next()) {
    const std::string field = path + "." + std::string(v.key());
    if (v.key() == "label") {
      level.label = Symbol(text(v, field));
    } else if (v.key() == "alias") {
      level.alias = text(v, field);
    } else if (v.key() == "display") {
      level.display = text(v, field);
    } else if (v.key() == "spares") {
      level.spares = number(v, field, {0, 1'000'000}).value_or(0);
    } else if (v.key() == "sparePolicy") {
      level.spare_policy =
          static_cast<topology::SparePolicy>(choice(v, field, {"Soft", "Hold"}).value_or(0));
    } else {
      unknown(v, path, {"label", "alias", "display", "spares", "sparePolicy"});
    }
  }
  if (level.label.empty()) return report(value, path + ".label", "a level needs a label");
  if (level.spares > 0 && level.label == topology::hostname_label()) {
    report(value["spares"], path + ".spares", "a host has no spare hosts: write this at the rack");
    level.spares = 0;
  }
  topology.levels.push_back(std::move(level));
}

void SettingsReader::check_levels(Value at, const std::string& path,
                                  const topology::TopologySpec& topology) {
  if (topology.levels.size() > kMostLevels) report(at, path, "a topology has at most 16 levels");
  for (std::size_t i = 0; i < topology.levels.size(); ++i) {
    const Symbol label = topology.levels[i].label;
    if (label == topology::hostname_label() && i + 1 < topology.levels.size()) {
      report(at, numbered(path, i), "kubernetes.io/hostname may only be the last level");
    }
    for (std::size_t j = 0; j < i; ++j) {
      if (topology.levels[j].label == label)
        report(at, numbered(path, i), "level \"" + label.str() + "\" is given twice");
    }
  }
}

void SettingsReader::read_fields(Value value, const std::string& path, const std::string& prefix,
                                 Draft& draft) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  for (Value v = value.first(); v; v = v.next()) {
    const std::string key(v.key());
    if (prefix.empty() && (key == "name" || key == "extends")) continue;
    const std::string field = path + "." + key;
    const ProfileField* known = find_profile_field(prefix + key);
    if (known == nullptr) {
      std::vector<std::string> names = profile_field_names(prefix);
      if (std::find(names.begin(), names.end(), key) != names.end()) {
        read_fields(v, field, prefix + key + ".", draft);
        continue;
      }
      if (prefix.empty()) names.insert(names.end(), {"name", "extends"});
      unknown(v, path, names);
      continue;
    }
    if (const auto read = profile_value(v, field, *known)) draft.values.emplace_back(known, *read);
  }
}

void SettingsReader::read_fair_sharing(Value value, const std::string& path) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  const std::vector both{FairStrategy::kFinalShare, FairStrategy::kInitialShare};
  const std::string field = path + ".preemptionStrategies";
  std::vector<FairStrategy> read;
  for (Value v = value.first(); v; v = v.next()) {
    if (v.key() != "preemptionStrategies") {
      unknown(v, path, {"preemptionStrategies"});
      continue;
    }
    for (Value each : entries(v, field)) {
      const auto chosen = choice(each, numbered(field, read.size()),
                                 {"LessThanOrEqualToFinalShare", "LessThanInitialShare"});
      if (!chosen) return;
      read.push_back(static_cast<FairStrategy>(*chosen));
    }
    if (read.size() > 1 && read != both)
      return report(
          v, field,
          "must be one strategy, or LessThanOrEqualToFinalShare and then LessThanInitialShare");
  }
  loaded_.settings.fair_sharing = read.empty() ? both : read;
}

void SettingsReader::read_profile(Value value, const std::string& path) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  Draft draft;
  draft.where = {file(), static_cast<int>(value.position().line),
                 static_cast<int>(value.position().column), "", path};
  if (Value name = value["name"]) draft.name = text(name, path + ".name");
  if (Value extends = value["extends"]) draft.extends = text(extends, path + ".extends");
  draft.names_base = bool(value["extends"]);
  read_fields(value, path, "", draft);
  if (draft.name.empty()) return report(value, path + ".name", "a profile needs a name");
  const Settings defaults = built_in_settings();
  const Profile* const built_in = defaults.find_profile(draft.name);
  std::vector<Profile>& profiles = loaded_.settings.profiles;
  const auto has_name = [&](const Profile& each) { return each.name == draft.name; };
  // Up to version 0.6, the built-in profiles had these victims.
  const bool keeps_fewest = built_in && built_in->victims == Victims::kLeastAtRisk &&
                            value["preemption"]["victims"].text() == "Fewest";
  const auto as_built_in = [&](const auto& each) {
    return each.first->get(*built_in) == each.second ||
           (keeps_fewest && each.first->path == "preemption.victims");
  };
  // The file may spell out a built-in profile, as `config view --effective` does.
  if (built_in && !value["extends"] && (!built_in->backfill || value["backfill"]["enabled"]) &&
      (built_in->max_patience == 0 || value["preemption"]["maxPatience"]) &&
      (built_in->protected_gpus == 0 || value["replacement"]["protectedGpus"]) &&
      (built_in->successor_window == 0 || value["replacement"]["successorWindow"]) &&
      std::all_of(draft.values.begin(), draft.values.end(), as_built_in)) {
    for (Profile& each : profiles) {
      if (keeps_fewest && has_name(each)) each.victims = Victims::kFewest;
    }
    return;
  }
  // Files may have had a profile of that name before it was built in.
  if (built_in && built_in->backfill) {
    std::erase_if(profiles, has_name);
  } else if (built_in)
    return report(value, path + ".name",
                  "profile \"" + draft.name +
                      "\" is built in and keeps its meaning: choose another name and extend it");
  if (!draft_names_.insert(draft.name).second)
    return report(value, path + ".name", "profile \"" + draft.name + "\" is given twice");
  drafts_.push_back(std::move(draft));
}

void SettingsReader::read_rule(Value value, const std::string& path) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  ProfileRule rule;
  for (Value v = value.first(); v; v = v.next()) {
    const std::string field = path + "." + std::string(v.key());
    if (v.key() == "queue") {
      rule.queue = text(v, field);
    } else if (v.key() == "kind") {
      rule.kind = text(v, field);
    } else if (v.key() == "profile") {
      rule.profile = text(v, field);
      rule_positions_[rule.profile] = {file(), static_cast<int>(v.position().line),
                                       static_cast<int>(v.position().column), "", field};
    } else {
      unknown(v, path, {"queue", "kind", "profile"});
    }
  }
  if (rule.profile.empty()) return report(value, path + ".profile", "a rule needs a profile");
  loaded_.settings.profile_rules.push_back(std::move(rule));
}

/// Makes the profiles of the file, each after the profile that it extends. A profile that extends
/// itself or an unknown profile is an error; it is left out, and so are all that extend it.
void SettingsReader::resolve_profiles(const std::vector<std::string>& names) {
  const std::size_t built_in = loaded_.settings.profiles.size();
  std::vector<topology::NamedParent> things;
  for (const Profile& profile : loaded_.settings.profiles) things.push_back({profile.name, ""});
  for (const Draft& draft : drafts_)
    things.push_back({draft.name, full_profile_name(draft.extends)});
  const topology::ParentForest forest(topology::parent_positions(things));

  std::vector<std::optional<Profile>> made(things.size());
  std::copy(loaded_.settings.profiles.begin(), loaded_.settings.profiles.end(), made.begin());
  for (const topology::ParentForest::Position at : forest.order()) {
    if (forest.depth(at) == 0 || !made[forest.parent(at)]) continue;
    made[at] = made[forest.parent(at)];
    const Draft& draft = drafts_[at - built_in];
    made[at]->name = draft.name;
    for (const auto& [field, value] : draft.values) field->set(*made[at], value);
  }
  for (std::size_t i = built_in; i < made.size(); ++i) {
    if (made[i] && made[i]->needs_other_rounds()) {
      Where where = drafts_[i - built_in].where;
      where.field += made[i]->backfill ? ".backfill.enabled" : ".preemption.maxPatience";
      error({ErrorCode::kInvalidInput, "needs rounds: Sequential", where});
    } else if (made[i] && made[i]->needs_protected_gpus()) {
      Where where = drafts_[i - built_in].where;
      where.field += ".replacement.successorWindow";
      error(
          {ErrorCode::kInvalidInput, "must be 0s unless replacement.protectedGpus is set", where});
    } else if (made[i] && made[i]->contradicts_itself()) {
      Where where = drafts_[i - built_in].where;
      where.field += ".replacement.protectedGpus";
      error({ErrorCode::kInvalidInput,
             "needs preemption.hold: true, rounds: Sequential and replacement.openSlots: Preempt",
             where});
    } else if (made[i]) {
      loaded_.settings.profiles.push_back(*std::move(made[i]));
    }
  }

  Speller speller;
  for (const topology::ParentForest::Position at : forest.unknown_parents()) {
    const Draft& draft = drafts_[at - built_in];
    Where where = draft.where;
    where.field += ".extends";
    error({ErrorCode::kInvalidInput,
           "no profile \"" + draft.extends + "\"" + speller.did_you_mean(draft.extends, names),
           where});
  }
  for (const auto& circle : forest.circles()) {
    for (const topology::ParentForest::Position at : circle) {
      const Draft& draft = drafts_[at - built_in];
      error(
          {ErrorCode::kInvalidInput, "profile \"" + draft.name + "\" extends itself", draft.where});
    }
  }
}

LoadedSettings SettingsReader::finish() && {
  std::vector<std::string> names;
  for (const Profile& profile : loaded_.settings.profiles) names.push_back(profile.name);
  for (const Draft& draft : drafts_) names.push_back(draft.name);
  resolve_profiles(names);
  const std::set<std::string_view> all(names.begin(), names.end());
  const auto known = [&](const std::string& name) { return all.contains(full_profile_name(name)); };
  Speller speller;
  for (const auto& [name, where] : rule_positions_) {
    if (!known(name))
      error({ErrorCode::kInvalidInput,
             "no profile \"" + name + "\"" + speller.did_you_mean(name, names), where});
  }
  warn_of_replaced_profiles();
  follow_scheduler_name();
  loaded_.errors = take_errors();
  return std::move(loaded_);
}

/// A file may have had a profile `general` before the recommended values selected that name.
void SettingsReader::warn_of_replaced_profiles() {
  const Settings defaults = built_in_settings();
  for (const Draft& draft : drafts_) {
    const Profile *built_in = defaults.find_profile(draft.name),
                  *own = loaded_.settings.find_profile(draft.name);
    const bool is_deliberate = draft.names_base && draft.name != general_profile().name;
    if (built_in == nullptr || own == nullptr || is_deliberate) continue;
    std::vector<std::string> lost;
    for (const ProfileField* field : differences(*built_in, *own)) {
      const auto sets_it = [&](const auto& each) { return each.first == field; };
      if (std::none_of(draft.values.begin(), draft.values.end(), sets_it))
        lost.push_back(field->path);
    }
    if (lost.empty()) continue;
    loaded_.warnings.push_back(
        {ErrorCode::kInvalidInput,
         "replaces the built-in profile \"" + draft.name + "\", and loses its " +
             joined_with_and(lost) +
             ": to keep them, choose another name and write extends: " + draft.name,
         draft.where});
  }
}

void SettingsReader::follow_scheduler_name() {
  KindSettings& kinds = loaded_.settings.kinds;
  if (kinds.replaces_kai || loaded_.settings.server.scheduler_name != "kai-scheduler") return;
  const bool names_dialect = kinds.dialect || names_default_dialect_;
  kinds.replaces_kai = !names_dialect || kinds.kai_cluster();
}

void SettingsReader::read_kinds(reader::Value value, const std::string& path) {
  if (!value.is(reader::Type::kMap)) return report(value, path, "expected a map");
  KindSettings& kinds = loaded_.settings.kinds;
  for (reader::Value v = value.first(); v; v = v.next()) {
    const std::string field = path + "." + std::string(v.key());
    if (v.key() == "dialect") {
      const std::int64_t chosen =
          choice(v, field, {"Auto", kDialectNames[0], kDialectNames[1]}).value_or(0);
      if (chosen > 0) kinds.dialect = static_cast<Dialect>(chosen - 1);
    } else if (v.key() == "defaultDialect") {
      names_default_dialect_ = true;
      kinds.default_dialect = static_cast<Dialect>(
          choice(v, field, {kDialectNames.begin(), kDialectNames.end()}).value_or(0));
    } else if (v.key() == "segmentMinimum") {
      const std::int64_t chosen =
          choice(v, field, {kSegmentMinimumNames.begin(), kSegmentMinimumNames.end()}).value_or(0);
      kinds.segment_minimum = std::min(static_cast<SegmentMinimum>(chosen), SegmentMinimum::kSeed);
    } else if (v.key() == "kai") {
      read_kai(v, field);
    } else {
      unknown(v, path, {"dialect", "defaultDialect", "segmentMinimum", "kai"});
    }
  }
}

void SettingsReader::read_kai(reader::Value value, const std::string& path) {
  if (!value.is(reader::Type::kMap)) return report(value, path, "expected a map");
  KindSettings& kinds = loaded_.settings.kinds;
  for (reader::Value v = value.first(); v; v = v.next()) {
    const std::string field = path + "." + std::string(v.key());
    if (v.key() == "queueLabelKey" || v.key() == "nodePoolLabelKey") {
      const std::string key = text(v, field);
      if (!key.empty())
        (v.key() == "queueLabelKey" ? kinds.queue_label : kinds.node_pool_label) = key;
    } else if (v.key() == "gangKnative") {
      kinds.gang_knative = choice(v, field, {"false", "true"}) != 0;
    } else if (v.key() == "replaced") {
      kinds.replaces_kai = choice(v, field, {"false", "true"}) != 0;
    } else if (v.key() == "defaultsPerType") {
      std::size_t i = 0;
      for (const reader::Value each : entries(v, field))
        read_kind_defaults(each, numbered(field, i++));
    } else {
      unknown(v, path,
              {"queueLabelKey", "nodePoolLabelKey", "gangKnative", "defaultsPerType", "replaced"});
    }
  }
}

void SettingsReader::read_kind_defaults(reader::Value value, const std::string& path) {
  if (!value.is(reader::Type::kMap)) return report(value, path, "expected a map");
  KindDefaults read;
  const std::vector<std::string> keys = {"typeName", "group", "priorityName", "preemptibility"};
  std::string* const fields[] = {&read.kind, &read.group, &read.priority_class,
                                 &read.preemptibility};
  for (reader::Value v = value.first(); v; v = v.next()) {
    const auto key = std::find(keys.begin(), keys.end(), v.key());
    if (key == keys.end()) {
      unknown(v, path, keys);
    } else if (!v.is(reader::Type::kString) || !v.text().empty()) {
      *fields[key - keys.begin()] = text(v, path + "." + *key);
    }
  }
  if (read.kind.empty()) return report(value, path + ".typeName", "is missing");
  loaded_.settings.kinds.defaults.push_back(std::move(read));
}

using reader::Type;
using reader::Value;

void SettingsReader::read_pods_ready(Value value, const std::string& path) {
  if (value.is(Type::kNull)) return;
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  PodsReady rule;
  bool valid = true;
  for (Value v = value.first(); v; v = v.next()) {
    const std::string field = path + "." + std::string(v.key());
    if (v.key() == "timeout") {
      const std::string written = text(v, field);
      rule.timeout = parse_duration(written).value_or(0);
      if (written.empty() || rule.timeout > 0) continue;
      report(v, field, "\"" + written + "\" is not a time to wait (right: 5m, 1h30m, 90s)");
      valid = false;
    } else if (v.key() == "recoveryTimeout" && !v.is(Type::kNull)) {
      const std::string written = text(v, field);
      rule.recovery_timeout = parse_duration(written).value_or(-1);
      if (rule.recovery_timeout >= 0) continue;
      if (!written.empty())
        report(v, field, "\"" + written + "\" is not a time to wait (right: 3m, or 0s for none)");
      valid = false;
    } else if (v.key() == "blockAdmission") {
      rule.block_admission = choice(v, field, {"false", "true"}).value_or(0) == 1;
    } else if (v.key() == "requeuingStrategy") {
      read_requeuing(v, field, rule);
    } else if (v.key() != "recoveryTimeout") {
      unknown(v, path, {"timeout", "recoveryTimeout", "blockAdmission", "requeuingStrategy"});
    }
  }
  if (valid && rule.timeout == 0) {
    return report(value, path + ".timeout", "says how long pods may take (right: 5m)");
  }
  if (valid) loaded_.settings.pods_ready = rule;
}

void SettingsReader::read_requeuing(Value value, const std::string& path, PodsReady& rule) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  constexpr Range kCount{0, 1'000'000}, kSeconds{0, 1'000'000'000};
  for (Value v = value.first(); v; v = v.next()) {
    const std::string field = path + "." + std::string(v.key());
    if (v.key() == "timestamp") {
      const auto chosen = choice(v, field, {"Eviction", "Creation"});
      if (chosen) rule.orders_by_eviction = *chosen == 0;
    } else if (v.key() == "backoffLimitCount") {
      if (!v.is(Type::kNull)) rule.backoff_limit_count = number(v, field, kCount);
    } else if (v.key() == "backoffBaseSeconds") {
      rule.backoff_base_seconds = number(v, field, kSeconds).value_or(rule.backoff_base_seconds);
    } else if (v.key() == "backoffMaxSeconds") {
      rule.backoff_max_seconds = number(v, field, kSeconds).value_or(rule.backoff_max_seconds);
    } else {
      unknown(v, path,
              {"timestamp", "backoffLimitCount", "backoffBaseSeconds", "backoffMaxSeconds"});
    }
  }
}

using reader::Type;
using reader::Value;

void SettingsReader::read_resources(Value value, const std::string& path) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  for (Value v = value.first(); v; v = v.next()) {
    const std::string field = path + "." + std::string(v.key());
    std::size_t i = 0;
    if (v.key() == "excludeResourcePrefixes") {
      for (Value prefix : entries(v, field)) {
        const std::string written = text(prefix, numbered(field, i++));
        if (!written.empty()) loaded_.settings.resources.excluded_prefixes.push_back(written);
      }
    } else if (v.key() == "transformations") {
      for (Value rule : entries(v, field)) read_transformation(rule, numbered(field, i++));
    } else if (v.key() == "deviceClassMappings") {
      for (Value mapping : entries(v, field)) read_device_classes(mapping, numbered(field, i++));
    } else {
      unknown(v, path, {"deviceClassMappings", "excludeResourcePrefixes", "transformations"});
    }
  }
}

void SettingsReader::read_device_classes(Value value, const std::string& path) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  std::vector<DeviceClassMapping>& all = loaded_.settings.resources.device_classes;
  DeviceClassMapping mapping;
  for (Value v = value.first(); v; v = v.next()) {
    if (v.key() == "name") {
      mapping.name = text(v, path + ".name");
    } else if (v.key() == "deviceClassNames") {
      for (Value each : entries(v, path + ".deviceClassNames")) {
        const std::string field = numbered(path + ".deviceClassNames", mapping.classes.size());
        const std::string& name = mapping.classes.emplace_back(text(each, field));
        if (std::any_of(all.begin(), all.end(), [&](const DeviceClassMapping& other) {
              return std::count(other.classes.begin(), other.classes.end(), name) > 0;
            }))
          return report(each, field, "\"" + name + "\" is mapped twice");
      }
    } else {
      unknown(v, path, {"name", "deviceClassNames"});
    }
  }
  if (mapping.name.empty()) return report(value, path + ".name", "must name a resource");
  if (mapping.classes.empty())
    return report(value, path + ".deviceClassNames", "must name a device class");
  all.push_back(std::move(mapping));
}

void SettingsReader::read_transformation(Value value, const std::string& path) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  ResourceTransformation rule;
  for (Value v = value.first(); v; v = v.next()) {
    const std::string field = path + "." + std::string(v.key());
    if (v.key() == "input") {
      rule.input = text(v, field);
    } else if (v.key() == "strategy") {
      const std::string strategy = text(v, field);
      rule.replaces = strategy == "Replace";
      if (!rule.replaces && strategy != "Retain") {
        report(v, field,
               "\"" + strategy + "\" is not one of Retain, Replace" +
                   did_you_mean(strategy, {"Retain", "Replace"}));
      }
    } else if (v.key() == "multiplyBy") {
      rule.multiply_by = text(v, field);
    } else if (v.key() == "outputs") {
      read_outputs(v, field, rule);
    } else {
      unknown(v, path, {"input", "strategy", "multiplyBy", "outputs"});
    }
  }
  if (rule.input.empty()) return report(value, path + ".input", "names the resource to transform");
  for (const ResourceTransformation& other : loaded_.settings.resources.transformations) {
    if (other.input == rule.input)
      return report(value, path + ".input", "\"" + rule.input + "\" is transformed twice");
  }
  loaded_.settings.resources.transformations.push_back(std::move(rule));
}

void SettingsReader::read_outputs(Value value, const std::string& path,
                                  ResourceTransformation& rule) {
  if (!value.is(Type::kMap)) return report(value, path, "expected a map");
  for (Value v = value.first(); v; v = v.next()) {
    const std::string field = path + "[\"" + std::string(v.key()) + "\"]";
    const auto factor = topology::Quantity::parse(text(v, field));
    if (!factor) {
      report(v, field, factor.error().message);
    } else if (!factor->nano_value()) {
      report(v, field, "\"" + factor->canonical() + "\" is too large for a factor");
    } else {
      rule.outputs.emplace_back(std::string(v.key()), *factor);
    }
  }
}

void SettingsReader::read_node_condition(Value value, const std::string& path,
                                         NodeConditions& all) {
  if (!is_map(value, path, {"type", "status"}, {"type", "status"})) return;
  NodeCondition condition{text(value["type"], path + ".type"), std::string(value["status"].text())};
  // Helm writes an unquoted True or False in lower case.
  if (condition.status == "true") condition.status = "True";
  if (condition.status == "false") condition.status = "False";
  const auto is_in_name = [](unsigned char each) {
    return std::isalnum(each) != 0 ||
           std::string_view("-_./").find(static_cast<char>(each)) != std::string_view::npos;
  };
  if (condition.type.empty() ||
      !std::all_of(condition.type.begin(), condition.type.end(), is_in_name))
    return report(value["type"], path + ".type",
                  "is not the type of a condition (right: AcceleratedHardwareReady)");
  if (condition.status != "True" && condition.status != "False" && condition.status != "Unknown")
    return report(value["status"], path + ".status",
                  "is not the status of a condition (right: True, False or Unknown)");
  if (condition == NodeCondition{"Ready", "True"})
    return report(value, path, "would make every working node count as broken");
  all.push_back(std::move(condition));
}

void SettingsReader::read_server(reader::Value value, const std::string& path) {
  if (value.is(reader::Type::kNull)) return;
  if (!value.is(reader::Type::kMap)) return report(value, path, "expected a map");
  // `effects` may stand at the top level or under `server`.
  const std::string prefix = (path == "server.effects" ? "effects" : path) + ".";
  std::vector<std::string> names;
  if (path == "server") names.emplace_back("effects");
  for (const ServerField& each : server_fields()) {
    if (!each.path.starts_with(prefix)) continue;
    const std::string rest = each.path.substr(prefix.size());
    names.push_back(rest.substr(0, rest.find('.')));
  }
  for (reader::Value v = value.first(); v; v = v.next()) {
    const std::string key(v.key()), field = path + "." + key;
    const auto known = std::find_if(server_fields().begin(), server_fields().end(),
                                    [&](const auto& each) { return each.path == prefix + key; });
    if (std::find(names.begin(), names.end(), key) == names.end()) {
      unknown(v, path, names);
    } else if (known == server_fields().end()) {
      read_server(v, field);
    } else if (known->conditions != nullptr) {
      std::size_t i = 0;
      for (const reader::Value entry : entries(v, field))
        read_node_condition(entry, numbered(field, i++),
                            loaded_.settings.server.*known->conditions);
    } else if (known->list != nullptr) {
      for (const reader::Value entry : entries(v, field)) {
        std::string fault = known->set(loaded_.settings.server, entry.text());
        if (!fault.empty()) report(entry, field, std::move(fault));
      }
    } else if (v.is(reader::Type::kMap) || v.is(reader::Type::kSequence)) {
      report(v, field, "expected one value");
    } else if (!v.is(reader::Type::kNull)) {
      std::string fault = known->set(loaded_.settings.server, v.text());
      if (!fault.empty()) report(v, field, std::move(fault));
    }
  }
}

}  // namespace tessera::config
