// SPDX-License-Identifier: Apache-2.0
// The texts of a job that the scheduler reads. Any other text may be a secret, such as an
// environment variable, a command line or a Secret in an AppWrapper, and is not stored. Pure.
#pragma once

#include <string_view>

#include "ingest/kinds/declared/declared_fields.h"
#include "model/document/value.h"

namespace tessera::kubernetes {

/// Returns how much the rules of kinds and the built-in ResourceInterfaces read of a field with
/// this key, at any depth of an object of this kind.
ingest::DeclaredFields::Extent built_in_extent(std::string_view kind, std::string_view key);

/// Returns nothing for a ResourceInterface with a fault.
ingest::DeclaredFields fields_of_interface(reader::Value object);

}  // namespace tessera::kubernetes
