// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/unknown_kinds.h"

#include "ingest/fields/field_text.h"
#include "ingest/kinds/registry.h"

namespace tessera::ingest {

std::string nearest_kind(std::string_view group, std::string_view kind) {
  std::vector<std::string> known;
  for (const KindReader& one : known_kinds()) {
    if (one.group == group) known.emplace_back(one.kind);
  }
  return nearest(kind, known);
}

void UnknownKinds::add(ReadContext& context, ObjectHeader header, reader::Value root) {
  ++skipped_[{header.api_version, header.kind}];
  if (header.group.empty() || header.kind == "Event") return;  // these own no pods
  FieldReader unheard;
  if (read_metadata(unheard, header, root, true, HeaderParts::kAll))
    context.jobs.push_back({std::move(header)});
}

std::vector<KindCount> UnknownKinds::finish(ReadContext& context) const {
  constexpr std::size_t kKindsNamed = 20;
  std::vector<KindCount> kinds;
  std::string list;
  std::int64_t total = 0;
  for (const auto& [type, count] : skipped_) {
    const auto& [api_version, kind] = type;
    kinds.push_back({api_version + " " + kind, count});
    total += count;
    if (kinds.size() > kKindsNamed) continue;
    const std::string near = nearest_kind(split_api_version(api_version).group, kind);
    if (!list.empty()) list += ", ";
    list += std::to_string(count) + " " + api_version + " " + kind;
    if (!near.empty()) list += " (did you mean " + ingest::quoted(near) + "?)";
  }
  if (total == 0) return kinds;
  if (kinds.size() > kKindsNamed) {
    list += " and " + std::to_string(kinds.size() - kKindsNamed) + " more kinds";
  }
  std::string message =
      total == 1 ? "skipped 1 object of a kind that is not read: "
                 : "skipped " + std::to_string(total) + " objects of kinds that are not read: ";
  context.warnings.push_back({ErrorCode::kInvalidInput, std::move(message) + list});
  return kinds;
}

}  // namespace tessera::ingest
