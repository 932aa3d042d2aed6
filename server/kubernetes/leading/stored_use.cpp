// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/leading/stored_use.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "config/view.h"
#include "ingest/reader/load_settings.h"
#include "model/codec/record_text.h"
#include "server/api/api_json.h"
#include "topology/nodes/integer.h"

namespace tessera::kubernetes {
namespace {

std::string bounded_text(core::UseRecord record) {
  constexpr std::size_t kMostBytes = std::size_t{512} * 1024;
  std::string text = core::text_of_value(record);
  if (text.size() <= kMostBytes) return text;
  const core::UseLedger decay(core::UseRecord{record.half_life});
  const auto rank = [&](const core::UseEntry& each) {
    return std::pair(each.held > 0 || each.gpus > 0, decay.use_at(each, record.last_event));
  };
  std::vector<core::UseEntry>& entries = record.entries;
  std::stable_sort(entries.begin(), entries.end(),
                   [&](const auto& a, const auto& b) { return rank(a) > rank(b); });
  const auto busy = static_cast<std::size_t>(std::count_if(
      entries.begin(), entries.end(), [&](const auto& each) { return rank(each).first; }));
  while (text.size() > kMostBytes && entries.size() > busy) {
    entries.resize(std::max(busy, entries.size() * kMostBytes / text.size()));
    text = core::text_of_value(record);
  }
  return text;
}

}  // namespace

std::string stored_use_path(const Name& lease) {
  return Resource{"", "v1", "ConfigMap", "configmaps"}.path(lease.namespace_name,
                                                            lease.name + "-usage");
}

std::optional<StoredUse> read_stored_use(const std::string& config_map, std::int64_t latest) {
  const api::Json object = api::json_of(config_map);
  if (api::at(object, "data.ledger").is_null()) return StoredUse();
  std::optional<core::UseRecord> record =
      core::read_use_record(api::text_at(object, "data.ledger"));
  const auto is_too_late = [&](const core::UseEntry& each) { return each.time > latest; };
  if (!record || record->last_event > latest ||
      std::any_of(record->entries.begin(), record->entries.end(), is_too_late))
    return std::nullopt;
  return StoredUse{
      *std::move(record),
      config::parse_settings(api::text_at(object, "data.configuration"), "").settings.fair_use,
      topology::parse_integer(api::text_at(object, "data.term")).value_or(0)};
}

std::string with_stored_use(const std::string& config_map, StoredUse data) {
  config::Settings settings = config::built_in_settings();
  settings.fair_use = data.settings;
  api::Json object = api::json_of(config_map);
  if (!object.is_object()) object = api::Json::object();
  object["data"] = {{"ledger", bounded_text(std::move(data.record))},
                    {"configuration", config::view(settings, {})},
                    {"term", std::to_string(data.term)}};
  return api::text_of(object);
}

}  // namespace tessera::kubernetes
