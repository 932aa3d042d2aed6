// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/setup.h"

#include <algorithm>
#include <array>

#include "actors/engine/local_engine.h"
#include "config/view.h"
#include "server/objects/object.h"
#include "topology/text/wording.h"

namespace tessera::server {

namespace {

constexpr std::array<std::string_view, 4> kClusterRoles = {"", "Observer", "Standby", "Leader"};

/// Up to release 0.10, a file could give the name of a built-in profile to one of its own. The
/// stored text has only such profiles as differed from the built-in ones.
void rename_own_profiles(Setup& setup) {
  for (const config::Profile& built_in : config::built_in_settings().profiles) {
    const std::string head = "\n- name: " + built_in.name, suffix = "-of-file";
    const std::size_t at = setup.configuration.find(head + "\n  algorithm:");
    if (at == std::string::npos) continue;
    setup.configuration.insert(at + head.size(), suffix);
    if (config::full_profile_name(setup.profile) == built_in.name)
      setup.profile = built_in.name + suffix;
  }
}

/// The text of a configuration has one line for each rule.
bool has_partial_rules(const std::string& configuration) {
  return configuration.contains("\n- {queue: ") || configuration.contains("\n- {kind: ");
}

}  // namespace

void Setup::drop_partial_rules() {
  const std::size_t begin = configuration.find("\nprofileRules:\n");
  if (begin == std::string::npos || !has_partial_rules(configuration)) return;
  std::size_t end = configuration.find('\n', begin + 1);
  while (std::string_view(configuration).substr(end).starts_with("\n- "))
    end = configuration.find('\n', end + 1);
  configuration.erase(begin, end - begin);
}

Setup Setup::of(config::Settings settings, std::string profile) {
  const bool effects = !settings.server.effects_url.empty();
  settings.server = {};
  return {config::view(settings, {}), std::move(profile), effects};
}

Setup Setup::of_row(std::string_view body) {
  Setup out;
  (void)live::for_each_value(body, [&](const reader::Object& each) {
    out.configuration = each.root["configuration"].text();
    out.profile = each.root["profile"].text();
    // Up to release 0.10, a server ignored such rules, and stored them all the same.
    if (!each.root["followsRules"]) out.drop_partial_rules();
    out.effects = bool(each.root["effects"]);
    out.visibility.sees_claims = !each.root["claimsHidden"];
    for (reader::Value kind = each.root["unreadable"].first(); kind; kind = kind.next())
      out.visibility.unreadable.emplace(kind.text());
    out.visibility.expects_queues = bool(each.root["expectsQueues"]);
    out.writer = each.root["writer"].text();
    const auto named =
        std::find(kClusterRoles.begin(), kClusterRoles.end(), each.root["role"].text());
    if (named != kClusterRoles.end())
      out.role = static_cast<ClusterRole>(named - kClusterRoles.begin());
  });
  rename_own_profiles(out);
  return out;
}

std::string Setup::row_body(const config::Settings& settings) const {
  std::vector<std::string> kinds;
  for (const std::string& each : visibility.unreadable) kinds.push_back(live::json_string(each));
  return R"({"configuration":)" + live::json_string(configuration) + R"(,"effective":)" +
         live::json_string(config::view(settings, {.effective = true, .server = false})) +
         (effects ? R"(,"effects":true)" : "") +
         (has_partial_rules(configuration) ? R"(,"followsRules":true)" : "") + R"(,"profile":)" +
         live::json_string(profile) +
         (role == ClusterRole::kNone
              ? ""
              : R"(,"role":)" +
                    live::json_string(kClusterRoles.at(static_cast<std::size_t>(role)))) +
         (kinds.empty() ? "" : R"(,"unreadable":[)" + joined(kinds, ",") + "]") +
         (visibility.expects_queues ? R"(,"expectsQueues":true)" : "") +
         (visibility.sees_claims ? "" : R"(,"claimsHidden":true)") + R"(,"writer":)" +
         live::json_string(writer) + "}";
}

std::unique_ptr<core::Engine> local_engine(std::shared_ptr<const core::Inventory> state,
                                           const EngineSetup& setup) {
  return std::make_unique<core::LocalEngine>(std::make_shared<core::Definitions>(std::move(state)),
                                             setup.options, setup.limits);
}

}  // namespace tessera::server
