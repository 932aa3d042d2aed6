// SPDX-License-Identifier: Apache-2.0
// The search for victims, with its two policies (docs/internals/preemption.md). Both leave the
// overlay empty.
#pragma once

#include "actors/preemption/rules.h"

namespace tessera::core {

struct Chosen {
  std::vector<Candidate> victims;  // none: no set was found
  bool bounded = false;
};

/// Takes candidates in the order of the rules until the preemptor fits, and then puts back each
/// that it can spare, the latest first.
Chosen victims_as_kueue(Rules& rules, Overlay& overlay);

/// The fewest gangs, then the least work lost by `now`, then the most racks left empty. Among more
/// than 16 candidates that matter, it tests twice as many sets as the other policy, and `steps`
/// more.
Chosen fewest_victims(Rules& rules, Overlay& overlay, std::int64_t now, std::int64_t steps);

}  // namespace tessera::core
