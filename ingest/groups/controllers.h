// SPDX-License-Identifier: Apache-2.0
// What the owner of a job or pod makes of it, when that owner is not in the input.
//
// Called by the grouping and the linking step. Pure; looks at the names of kinds only.
#pragma once

#include <string>

#include "ingest/drafts/owner_forest.h"

namespace tessera::ingest {

/// True if the owner makes gangs of what it owns.
bool is_job_kind(const ObjectHeader::Owner& owner);

/// True if the owner's pods are placed each on its own, as Kueue and KAI do. Pods of
/// any other kind may be a gang, so they wait for their owner.
bool places_pods_alone(const ObjectHeader::Owner& owner);

/// "jobset/js"
std::string owner_text(const ObjectHeader::Owner& owner);

/// The workload that a pod belongs to though the input lacks it: "job/x". Empty for a pod of a
/// DaemonSet, a ReplicaSet or a Node (a static pod): it runs beside workloads.
std::string absent_owner(const ObjectHeader& pod);

/// Returns the warning about an owner of several pods with GPUs, whose kind has no rule.
std::string lone_pods_warning(const std::string& kind);

}  // namespace tessera::ingest
