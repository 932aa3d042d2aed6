// SPDX-License-Identifier: Apache-2.0
// Makes the rules about a gang's siblings from those of its pods (docs/guide/serving.md).
//
// Called by count_needs() (claims.h), once the gang has all its levels.
#pragma once

#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// A rule that does not suit the gang makes it Invalid, or is named as not honoured.
void add_sibling_rules(const ReadContext& context, core::Workload& workload);

}  // namespace tessera::ingest
