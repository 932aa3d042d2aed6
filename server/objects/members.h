// SPDX-License-Identifier: Apache-2.0
// An admitted PodGroup follows its groups and its member pods (docs/internals/slots.md). Its pod
// sets keep their names, because the admission refers to them. These functions are pure.
//
// A new pod takes an empty slot of its leaf group before it enlarges a pod set.
#pragma once

#include <set>

#include "model/gang_facts.h"

namespace tessera::live {

/// Gives `kept` the groups of `read`. The pod sets of leaf groups that are gone are removed.
void follow_groups(core::Workload& kept, const core::Workload& read);

/// In a cluster, this also gives `kept` the pods of `read`. A pod that is gone is still counted if
/// it has succeeded or left an empty slot. A new pod takes such a slot before the gang grows.
void follow_members(core::Workload& kept, const core::Workload& read, const core::Admission& held,
                    const core::GangFacts& facts);

/// Gives the workload the pod sets of an admission that an earlier leader has recorded.
void restore_pod_sets(core::Workload& workload, const core::Admission& held);

/// On a standalone server, this removes the pods by which a leaf group of `read` is smaller, down
/// to the minimum of that group. `bound` has the names of the pods that run. `held` has the pod
/// sets of `kept`.
void remove_members(core::Workload& kept, core::Admission& held, const core::Workload& read,
                    std::set<std::string> bound);

}  // namespace tessera::live
