// SPDX-License-Identifier: Apache-2.0
// The annotations that tell a released pod its place in the gang, and the request that has ordered
// its node (docs/reference/annotations.md). Pure.
#pragma once

#include <map>
#include <string>

#include "model/workload.h"
#include "server/kubernetes/reading/pod.h"
#include "server/kubernetes/reading/provisioning_attempt.h"

namespace tessera::kubernetes {

using Annotations = std::map<std::string, std::string>;

/// `pod_set` is a position in the gang, and `rank` counts within that pod set.
void add_place(const Pod& pod, const solver::Gang& gang, std::size_t pod_set, std::int64_t rank,
               Annotations& annotations);
void add_provisioning(const Pod& pod, const solver::PodSet& pods,
                      const ProvisioningAttempt& attempt, Annotations& annotations);

}  // namespace tessera::kubernetes
