// SPDX-License-Identifier: Apache-2.0
// Compares the levels that an object requires anywhere with those that its gangs have, so that no
// rule of a kind can drop one. A level that is missing makes the gang Invalid.
#pragma once

#include <span>

#include "ingest/drafts/reading.h"

namespace tessera::ingest {

/// Sets GangDraft::unmet_levels of each gang of the reading, whose texts must still exist.
void find_unmet_levels(Reading& in);

/// Returns the levels that these annotations require, and that no group or pod set of the gang has.
std::vector<Error> unmet_levels(const ReadContext& context, const ObjectHeader& header,
                                const solver::Gang& gang);

}  // namespace tessera::ingest
