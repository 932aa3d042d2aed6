// SPDX-License-Identifier: Apache-2.0
#include "ingest/fields/alike_messages.h"

#include <map>
#include <string>
#include <utility>

namespace tessera::ingest {

std::vector<Error> first_of_each_kind(std::span<const Error> messages, std::size_t most) {
  struct Kind {
    std::size_t count = 0, last_shown = 0;
  };
  std::map<std::pair<std::string_view, std::string>, Kind> kinds;
  std::vector<Error> shown;
  for (const Error& each : messages) {
    std::string start = each.message.substr(0, each.message.find('"'));
    std::erase_if(start, [](char c) { return c >= '0' && c <= '9'; });
    Kind& kind = kinds[{each.where.file, std::move(start)}];
    if (++kind.count > most) continue;
    kind.last_shown = shown.size();
    shown.push_back(each);
  }
  for (const auto& [key, kind] : kinds) {
    if (kind.count > most)
      shown[kind.last_shown].message +=
          "; " + std::to_string(kind.count - most) + " more like this are not shown";
  }
  return shown;
}

}  // namespace tessera::ingest
