// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/object_errors.h"

#include <algorithm>

#include "ingest/fields/field_text.h"

namespace tessera::ingest {
namespace {

/// "kueue.x-k8s.io/v1beta1, kueue.x-k8s.io/v1beta2"
std::string known_versions(const KindReader& kind) {
  std::string text;
  for (const std::string_view version : kind.versions) {
    if (!text.empty()) text += ", ";
    if (!kind.group.empty()) text.append(kind.group).append("/");
    text += version;
  }
  return text;
}

}  // namespace

Error error_at(const reader::Object& object, reader::Value at, std::string field,
               std::string message) {
  const reader::Position position = at.position();
  return {ErrorCode::kInvalidInput,
          std::move(message),
          {std::string(object.file), static_cast<int>(position.line),
           static_cast<int>(position.column), "", std::move(field)}};
}

std::optional<Error> wrong_version(const reader::Object& object, const KindReader* kind,
                                   const ObjectHeader& header) {
  if (kind == nullptr || kind->versions.empty() ||
      std::find(kind->versions.begin(), kind->versions.end(), header.version) !=
          kind->versions.end())
    return std::nullopt;
  return error_at(object, object.root["apiVersion"], "apiVersion",
                  ingest::in_quotes(header.api_version) + " is not a known version of " +
                      header.kind + " (right: " + known_versions(*kind) + ")");
}

}  // namespace tessera::ingest
