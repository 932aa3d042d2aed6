// SPDX-License-Identifier: Apache-2.0
// By whose rules a workload is read: Kueue's or KAI's (docs/reference/workload-kinds.md). Pure.
#pragma once

#include "ingest/drafts/owner_forest.h"

namespace tessera::ingest {

/// For an object without an owner and all below it. The setting decides; else the family of their
/// annotations; else that of their labels and scheduler; else the default. Kueue wins a tie.
Dialect dialect_of(const OwnerForest& owners, OwnerForest::Node root,
                   const config::KindSettings& settings);

/// Returns true if Tessera has replaced KAI, and the object or anything below it names that
/// scheduler or has its keys.
bool is_meant_for_kai(const OwnerForest& owners, OwnerForest::Node root,
                      const config::KindSettings& settings);

}  // namespace tessera::ingest
