// SPDX-License-Identifier: Apache-2.0
#include "config/settings_reader.h"

#include <algorithm>

#include "config/profile_rules.h"
#include "topology/parent_forest.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::config {
namespace {

using reader::Value;

/// Returns true if the profile gives the key a value.
bool has_value(Value profile, const ProfileField& field) {
  const std::string_view path = field.path;
  const std::size_t dot = path.find('.');
  const Value own =
      dot == std::string::npos ? profile[path] : profile[path.substr(0, dot)][path.substr(dot + 1)];
  return own && !(field.form.type == Form::Type::kDuration && own.text().empty());
}

/// Returns true if this is how `config view --effective` of release 0.10 or earlier printed that
/// key of a built-in profile. Only those releases printed search.maxSteps.
bool is_former_value(Value profile, const ProfileField& field, std::int64_t value) {
  if (!profile["search"]["maxSteps"]) return false;
  if (field.path == "preemption.victims")
    return value == static_cast<std::int64_t>(Victims::kFewest);
  if (field.path == "algorithm.preferred")
    return value == static_cast<std::int64_t>(Algorithm::kBestFit);
  if (field.path == "sliceRemainder")
    return value == static_cast<std::int64_t>(SliceRemainder::kReject);
  if (field.path == "algorithm.trees")
    return value == static_cast<std::int64_t>(DomainChoice::kTightest);
  return field.path == "backfill.maxDelay" && value == 0 && profile["name"].text() != "general";
}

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
  const Given all{*this, root, ""};
  for (Value each = root.first(); each; each = each.next()) {
    const Given given{*this, each, std::string(each.key())};
    if (given.field == "profiles") {
      given.for_each([this](const Given& profile) { read_profile(profile); });
    } else if (given.field == "profile") {
      given.require(false, "unknown field: select a profile with profileRules: [{profile: NAME}]");
    } else if (belongs_in_profile(given.field)) {
      given.require(false,
                    "this is a key of a profile: put it into an entry of profiles, and select "
                    "that with profileRules");
    } else if (given.field != "apiVersion" && given.field != "kind") {
      read_entry(root_key(), all, each, {loaded_.settings});
    }
  }
  names_default_dialect_ = bool(root["kinds"]["defaultDialect"]);
  std::size_t position = 0;
  for (Value rule = root["profileRules"].first(); rule; rule = rule.next()) {
    const std::string field = numbered("profileRules", position++) + ".profile";
    if (const Value name = rule["profile"]; !name.text().empty())
      rule_positions_.try_emplace(std::string(name.text()), where(name, field));
  }
}

void SettingsReader::read_profile(const Given& given) {
  const Value value = given.value;
  const std::string& path = given.field;
  Settings alone;
  alone.profiles.emplace_back().name.clear();
  if (!read_map(*root_key().find("profiles"), given, {alone})) return;
  Draft draft{.name = alone.profiles[0].name, .where = where(value, path)};
  if (value["extends"]) draft.extends = value["extends"].text();
  for (const ProfileField& field : profile_fields()) {
    if (has_value(value, field)) draft.values.emplace_back(&field, field.get(alone.profiles[0]));
  }
  if (const Profile* built_in = loaded_.settings.find_profile(draft.name)) {
    // The file may spell out a built-in profile, as `config view --effective` does.
    const auto is_built_in = [&](const auto& each) {
      const auto& [field, written] = each;
      return field->get(*built_in) == written || is_former_value(value, *field, written);
    };
    if (!value["extends"] && std::ranges::all_of(draft.values, is_built_in)) return;
    return report(
        value, path + ".name",
        "profile \"" + draft.name +
            "\" is built in and keeps its meaning: choose another name, and write extends: " +
            draft.name);
  }
  if (!draft_names_.insert(draft.name).second)
    return report(value, path + ".name", "profile \"" + draft.name + "\" is given twice");
  drafts_.push_back(std::move(draft));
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
      where.field += made[i]->backfill           ? ".backfill.enabled"
                     : made[i]->max_patience > 0 ? ".preemption.maxPatience"
                                                 : ".localityWait";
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
  check_partial_rules();
  follow_scheduler_name();
  loaded_.errors = take_errors();
  return std::move(loaded_);
}

void SettingsReader::check_partial_rules() {
  const Settings& settings = loaded_.settings;
  if (error_count() > 0) return;  // The profile of the other workloads may be missing.
  for (const ProfileRule& rule : partial_rules(settings)) {
    const auto where = rule_positions_.extract(rule.profile);
    if (!where) continue;
    const std::string why =
        disagreement(*settings.find_profile(rule.profile), settings.profile_for());
    const std::string subject =
        rule.queue.empty() ? "the kind " + rule.kind + " " : "the queue " + rule.queue + " ";
    if (!why.empty()) error({ErrorCode::kInvalidInput, subject + why, where.mapped()});
  }
}

void SettingsReader::follow_scheduler_name() {
  KindSettings& kinds = loaded_.settings.kinds;
  if (kinds.replaces_kai || loaded_.settings.server.scheduler_name != "kai-scheduler") return;
  const bool names_dialect = kinds.dialect || names_default_dialect_;
  kinds.replaces_kai = !names_dialect || kinds.kai_cluster();
}

}  // namespace tessera::config
