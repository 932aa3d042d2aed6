// SPDX-License-Identifier: Apache-2.0
// Which documents speak for a kind, and in which order.
//
// settle_interfaces() runs once, when everything is read; the other functions need its order.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "ingest/kinds/declared/resource_interface.h"

namespace tessera::ingest {

using Interfaces = std::span<const std::shared_ptr<const ResourceInterface>>;

/// Drops the disabled documents, and with an error those that conflict. Sorts the rest.
void settle_interfaces(ReadContext& context);

/// Of any version: the higher priority first, then an exact version before "*".
Interfaces interfaces_of(const ReadContext& context, std::string_view group, std::string_view kind);

/// True if a document takes objects of this type.
bool is_declared(const ReadContext& context, std::string_view api_version, std::string_view kind);

}  // namespace tessera::ingest
