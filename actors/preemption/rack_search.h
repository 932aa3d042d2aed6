// SPDX-License-Identifier: Apache-2.0
// The search by racks, for a reclaim whose victims in the order of the rules would use up the
// borrowed quota before any rack is free (docs/internals/preemption.md). It leaves the overlay
// empty.
#pragma once

#include "actors/preemption/rules.h"

namespace tessera::core {

/// Chooses the cheapest racks first, and then their gangs. `borrows` is the attempt of the rules.
/// The search is greedy, so it can return no victims although a set exists.
Candidates victims_by_racks(Rules& rules, Overlay& overlay, bool borrows);

}  // namespace tessera::core
