// SPDX-License-Identifier: Apache-2.0
// The hard constraints of a pod that depend on other objects, or that the scheduler does not read.
// Each is written into the trimmed copy in a form that the solver knows, or is refused
// (docs/reference/guarantees.md).
//
// The mirror keeps the text of such a waiting pod, so that it can make the copy again without a
// request.
#pragma once

#include "server/kubernetes/reading/job.h"
#include "server/kubernetes/reading/neighbors.h"
#include "server/kubernetes/reading/node_room.h"
#include "server/kubernetes/reading/volumes.h"
#include "server/kubernetes/reading/yielding_pods.h"
#include "server/objects/object.h"

namespace tessera::kubernetes {

struct Surroundings {
  Volumes& volumes;
  Neighbors& neighbors;
  YieldingPods& yielding;
  const NodeRoom& nodes;
  const std::string& scheduler_name;
  bool has_locks = true;  // The profile has podConstraints.
};

/// Takes a pod that `has_min_domains`. Returns true if Tessera can bind it in place of
/// kube-scheduler.
bool can_be_bound(const Pod& pod, const NodeRoom& nodes);

/// Returns the copy of an object. Its argument says why the object cannot start, or is empty.
using Trim = std::function<live::Manifest(const std::string& refusal)>;

/// Also sets the refusal and the own nodes of a waiting pod. Its key is the reader of what it
/// depends on.
live::Manifest constrained_pod(const Surroundings& around, Pod& pod, reader::Value object,
                               const Trim& trim);
/// Returns why the waiting pod cannot start in this gang, or an empty text. A constraint that was
/// added to the pod after its template was read is no rule of the gang.
std::string_view refusal_of(const Pod& pod, const core::Workload& gang);
/// Does what constrained_pod() does for each pod template of a job.
live::Manifest constrained_job(const Surroundings& around, Job& job, const std::string& reader,
                               reader::Value object, const Trim& trim);

}  // namespace tessera::kubernetes
