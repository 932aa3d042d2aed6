// SPDX-License-Identifier: Apache-2.0
#include "ingest/annotations/required_levels.h"

#include <algorithm>
#include <vector>

#include "ingest/fields/field_text.h"
#include "topology/text/nearest.h"

namespace tessera::ingest {

std::optional<LevelScope> required_level_scope(std::string_view key) {
  // The first two are about all pods, and the next four about some. The rest require no level.
  static const std::vector<std::string> kNames = {"podset-required-topology",
                                                  "topology-required-placement",
                                                  "podset-slice-required-topology",
                                                  "segment-topology-required-placement",
                                                  "exclusive-topology",
                                                  "subgroup-exclusive-topology",
                                                  "podset-preferred-topology",
                                                  "topology-preferred-placement",
                                                  "segment-topology-preferred-placement"};
  const std::string_view name = key.substr(key.find('/') + 1);
  if (!name.contains("topolog") && !name.contains("requir") && !name.contains("exclusive"))
    return std::nullopt;
  auto found = std::ranges::find(kNames, name);
  if (found == kNames.end()) found = std::ranges::find(kNames, nearest(name, kNames));
  const auto position = found - kNames.begin();
  if (position >= 6) return std::nullopt;
  return position < 2 ? LevelScope::kAllPods : LevelScope::kSomePods;
}

std::string_view required_level_key(const TextMap& annotations) {
  for (const auto& [key, level] : annotations) {
    if (!level.empty() && required_level_scope(key)) return key;
  }
  return {};
}

std::string unmet_level_text(std::string_view level) {
  return "Invalid value: " + in_quotes(level) +
         ": this required level would not hold: correct the key or its place, or remove it";
}

std::string lone_pod_level_text(std::string_view owner_kind) {
  return "a required level needs a gang, but Tessera does not know the kind " +
         std::string(owner_kind) +
         " and would place its pods one by one: declare it with a ResourceInterface, or put the "
         "pods "
         "into a pod group";
}

}  // namespace tessera::ingest
