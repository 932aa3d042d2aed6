// SPDX-License-Identifier: Apache-2.0
// Applies a ResourceInterface to one owner: its gangs, and the leaf of each pod.
//
// Called by the grouping step in place of the rule of a kind. A fault of the owner is an error of
// the context, and gives no gang. A fault of a pod refuses that pod alone.
#pragma once

#include "ingest/drafts/reading.h"
#include "ingest/kinds/declared/resource_interface.h"

namespace tessera::ingest {

/// Returns the pods that no classifier took, unless the document holds them.
PodList add_declared_gangs(Reading& in, const ResourceInterface& document);

}  // namespace tessera::ingest
