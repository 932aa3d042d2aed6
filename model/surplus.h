// SPDX-License-Identifier: Apache-2.0
// The pods that an admitted gang tree has beyond its minimum. A preemptor takes those before it
// evicts the gang (docs/guide/preemption.md). Pure. grown.h takes them off an admission, and puts
// them back.
#pragma once

#include "model/workload.h"

namespace tessera::core {

/// The first `pods` pods that the gang can spare, or more if that completes a slice or a group.
/// Single pods go first, from the last pod set and the highest rank, and then whole groups.
Admission surplus_of(const Workload& workload, const Admission& held,
                     std::int64_t pods = INT64_MAX);

/// The highest ranks of `held`: of each pod set as many as `like` has.
Admission last_ranks(const Admission& held, const Admission& like);

}  // namespace tessera::core
