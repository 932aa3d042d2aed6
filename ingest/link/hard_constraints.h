// SPDX-License-Identifier: Apache-2.0
// The hard constraints of a pod template that placement does not read by itself. They apply in
// every mode, to the workloads that wait, unless the profile has `podConstraints: false`.
#pragma once

#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// This follows the name of the annotation gpu-fraction or gpu-memory.
inline constexpr const char* kSharedGpuRefusal =
    ": Tessera does not share GPUs between pods: request whole GPUs";

/// Adds the node selectors and tolerations of the pods' RuntimeClasses. Makes the workload Invalid
/// if it asks for something that Tessera cannot give.
void settle_hard_constraints(const ReadContext& context, core::Workload& workload);

}  // namespace tessera::ingest
