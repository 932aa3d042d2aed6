// SPDX-License-Identifier: Apache-2.0
// The parts of the configuration file that server_fields() describes.
#include <algorithm>

#include "config/settings_reader.h"

namespace tessera::config {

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
    } else if (v.is(reader::Type::kMap) || v.is(reader::Type::kSequence)) {
      report(v, field, "expected one value");
    } else if (!v.is(reader::Type::kNull)) {
      std::string fault = known->set(loaded_.settings.server, v.text());
      if (!fault.empty()) report(v, field, std::move(fault));
    }
  }
}

}  // namespace tessera::config
