// SPDX-License-Identifier: Apache-2.0
// One whole search for victims: by the policy of the profile, and then reduced to the gangs and
// pods that the preemptor needs. It leaves the overlay empty.
#pragma once

#include "actors/preemption/search.h"

namespace tessera::core {

struct VictimChoice {
  Preemption found;  // It has the victims and the placement, and is empty if there are none.
  SearchEnd end = SearchEnd::kPlain;
};

/// The rules are those of the contest. With `shrinks`, victims keep the pods that they can.
VictimChoice choose_victims(const Contest& contest, Rules& rules, const config::Profile& profile,
                            bool shrinks);

}  // namespace tessera::core
