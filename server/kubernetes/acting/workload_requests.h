// SPDX-License-Identifier: Apache-2.0
// The writes to the status of a Workload of Kueue (docs/internals/delegation.md). These functions
// are pure. Each request names the version of the Workload, and `now` is a wall time.
#pragma once

#include <optional>

#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

/// Returns the admission that the Workload shows, or null.
std::shared_ptr<const core::Admission> admission_of(const KueueWorkload& workload);

Request reserve_request(const KueueWorkload& workload, const core::Admission& admission,
                        const Mirror& mirror, std::int64_t now);
/// Gives an admitted Workload the domains of `admission`. Returns nothing if it has them already.
std::optional<Request> assign_request(const KueueWorkload& workload,
                                      const core::Admission& admission, const Mirror& mirror);

struct WorkloadEviction {
  std::string reason, message;
  std::string preemption = {};  // This is the reason of the condition Preempted, if it gets one.
};
Request evict_request(const KueueWorkload& workload, const WorkloadEviction& eviction,
                      std::int64_t now);
Request finish_request(const KueueWorkload& slice, const KueueWorkload& successor,
                       std::int64_t now);

}  // namespace tessera::kubernetes
