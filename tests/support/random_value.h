// SPDX-License-Identifier: Apache-2.0
// Random values for tests of the canonical text: any value in any field, whether it
// makes sense or not.
//
// The tables of fields fill them, so that a new field is filled as soon as it is in its table. The
// same dice give the same value.
#pragma once

#include "model/stored_object.h"
#include "model/workload_state.h"
#include "tests/support/random_world.h"

namespace tessera::test {

/// A WorkloadState or a StoredObject. `filled`: percent of the fields that have another value than
/// their default.
template <class T>
T random_value(Dice& dice, int filled);

}  // namespace tessera::test
