// SPDX-License-Identifier: Apache-2.0
// The replicated jobs of a JobSet, for the kinds that make one.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ingest/kinds/batch_job.h"

namespace tessera::ingest {

struct ReplicatedJob {
  Cursor at;
  std::string name;
  std::int64_t replicas = 1;
  JobSize size;
  Cursor metadata;  // of its Job template
  TemplateParts pods;
  Cursor scheduling;  // If it is present, each child job is a group of the gang API of Kubernetes.
};

/// `spec`: a JobSetSpec. Also adds the groups of its `scheduling` to the reading.
std::vector<ReplicatedJob> read_replicated_jobs(Reading& in, const Cursor& spec);

/// Role i is of job i. All jobs are reserved together, whatever dependsOn and startupPolicy say.
GangShape jobset_shape(Reading& in, const std::vector<ReplicatedJob>& jobs);

/// "<name>-<replicated job>-<job index>-<i>"
std::string jobset_pod_name(const core::Origin& origin, const solver::PodSet& pods,
                            std::int64_t rank);

}  // namespace tessera::ingest
