// SPDX-License-Identifier: Apache-2.0
// Gives a derived topology the levels that the loaded workloads name (topology/named_levels.h).
//
// Called by the loader at its end, and by `schedule` again for the levels of its flags.
#pragma once

#include "ingest/load/loaded.h"
#include "ingest/load/what_if.h"

namespace tessera::ingest {

/// Does nothing unless the topology is derived. Adds to the warnings what they do not say yet.
void add_asked_levels(Loaded& loaded, const WhatIf& what_if = {});

}  // namespace tessera::ingest
