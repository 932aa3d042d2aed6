// SPDX-License-Identifier: Apache-2.0
// The role of a leaf whose pods do not exist yet: from templatePath, metadataPath and requests.
//
// Called by declared_trees.h. A wrong value throws DeclaredFault.
#pragma once

#include <cstdint>
#include <string>

#include "ingest/kinds/declared/scope.h"

namespace tessera::ingest {

PodRole& add_declared_role(Scope& scope, const GroupRule& leaf, GangShape& shape,
                           const std::string& name, std::int64_t count, bool may_name_queue);

}  // namespace tessera::ingest
