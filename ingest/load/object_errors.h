// SPDX-License-Identifier: Apache-2.0
// Errors of an object whose metadata is not read yet. Used by the loader only.
#pragma once

#include <optional>
#include <string>

#include "ingest/kinds/registry.h"
#include "model/document/sink.h"

namespace tessera::ingest {

Error error_at(const reader::Object& object, reader::Value at, std::string field,
               std::string message);

/// Nothing if the kind is not known, or is known in this version.
std::optional<Error> wrong_version(const reader::Object& object, const KindReader* kind,
                                   const ObjectHeader& header);

}  // namespace tessera::ingest
