// SPDX-License-Identifier: Apache-2.0
// The hard constraints of a pod template that placement does not read by itself. They apply in
// every mode, to the workloads that wait, unless the profile has `podConstraints: false`.
#pragma once

#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// This follows the name of the annotation gpu-fraction or gpu-memory.
inline constexpr const char* kSharedGpuRefusal =
    ": Tessera does not share GPUs between pods: request whole GPUs";

/// Call it once, before the pods are linked. Gives each waiting pod the nodes of its volumes, and
/// each bound pod the rules that keep others away.
void settle_constraints_of_pods(ReadContext& context);

/// Gives the gang a rule for each of its ReadWriteOncePod claims, also if it is admitted.
void add_volume_rules(const ReadContext& context, core::Workload& workload);

/// Adds the nodes of the pods' volumes, and the node selectors and tolerations of their
/// RuntimeClasses. Makes the workload Invalid
/// if it asks for something that Tessera cannot give.
void settle_hard_constraints(const ReadContext& context, core::Workload& workload);

}  // namespace tessera::ingest
