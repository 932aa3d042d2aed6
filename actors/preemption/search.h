// SPDX-License-Identifier: Apache-2.0
// The search for victims, with its three policies (docs/internals/preemption.md). All leave the
// overlay empty.
//
// Fewest drops the candidates that rank above Kueue's set, or hold nothing that the gang lacks. In
// its branch-and-bound search, all are off the books at first, and a branch ends when the gang no
// longer fits or cannot cost less than the best set. That lower bound comes from the GPUs that the
// whole cluster lacks.
#pragma once

#include "actors/preemption/rules.h"

namespace tessera::core {

enum class SearchEnd : std::uint8_t {
  kPlain,
  kByRacks,          // Only the search by racks has found victims.
  kBorrowersInVain,  // There are none: a reclaim would free the quota, but not the room.
};

struct Chosen {
  std::vector<Candidate> victims;  // none: no set was found
  bool bounded = false;
  bool borrows = true;  // the attempt of the rules in which they were found
  SearchEnd end = SearchEnd::kPlain;
};

/// Takes candidates in the order of the rules until the preemptor fits, and then puts back each
/// that it can spare, the latest first.
Chosen victims_as_kueue(Rules& rules, Overlay& overlay);

/// The same, but a reclaim that has failed and has left candidates in place then searches by racks.
Chosen least_at_risk_victims(Rules& rules, Overlay& overlay);

/// Takes the lowest sufficient rank, then the fewest gangs, then the least work lost by `now`, and
/// then the most racks left empty. Among more than 16 candidates that matter, it tests twice as
/// many sets as victims_as_kueue(), and `steps` more. In any case it ends when the solver has taken
/// twice the steps of that, and 256 times `steps` more.
Chosen fewest_victims(Rules& rules, Overlay& overlay, std::int64_t now, std::int64_t steps);

/// Leaves each victim with pods beyond its minimum as many pods as the preemptor can do without.
void spare_pods(Chosen& chosen, Overlay& overlay);

}  // namespace tessera::core
