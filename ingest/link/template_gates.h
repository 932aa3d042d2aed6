// SPDX-License-Identifier: Apache-2.0
// Holds a gang in a cluster whose pod template has another controller's scheduling gate. Only its
// pods show when that controller removes the gate. Pure.
#pragma once

#include "model/workload.h"

namespace tessera::ingest {

struct GangDraft;

/// Does nothing once the gang has a pod.
void hold_for_template_gates(const GangDraft& gang, core::Workload& workload);

}  // namespace tessera::ingest
