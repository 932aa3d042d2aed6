// SPDX-License-Identifier: Apache-2.0
// The part `kinds` of the configuration file.
#include <algorithm>

#include "config/settings_reader.h"

namespace tessera::config {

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
      kinds.default_dialect = static_cast<Dialect>(
          choice(v, field, {kDialectNames.begin(), kDialectNames.end()}).value_or(0));
    } else if (v.key() == "segmentMinimum") {
      kinds.segment_minimum = static_cast<SegmentMinimum>(
          choice(v, field, {kSegmentMinimumNames.begin(), kSegmentMinimumNames.end()}).value_or(0));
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
    } else if (v.key() == "defaultsPerType") {
      std::size_t i = 0;
      for (const reader::Value each : entries(v, field))
        read_kind_defaults(each, numbered(field, i++));
    } else {
      unknown(v, path, {"queueLabelKey", "nodePoolLabelKey", "gangKnative", "defaultsPerType"});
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

}  // namespace tessera::config
