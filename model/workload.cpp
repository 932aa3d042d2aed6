// SPDX-License-Identifier: Apache-2.0
#include "model/workload.h"

#include <algorithm>
#include <cctype>

#include "topology/nodes/locks.h"
#include "topology/text/wording.h"

namespace tessera::core {

std::string Origin::display() const {
  return lower_case(kind) + "/" + name + (replica.empty() ? "" : "-" + replica);
}

std::string Workload::invalid_text() const {
  const Error& fault = invalid.front();
  return fault.where.field.empty() ? fault.message : fault.where.field + ": " + fault.message;
}

std::int64_t Workload::total_pods() const {
  std::int64_t pods = 0;
  for (const solver::PodSet& pod_set : gang.pod_sets) {
    pods = topology::saturating_add(pods, pod_set.count);
  }
  return pods;
}

std::int64_t Workload::total_gpus() const {
  std::int64_t gpus = 0;
  for (const solver::PodSet& pod_set : gang.pod_sets) {
    const std::int64_t per_pod = pod_set.request.get(topology::gpu_resource());
    gpus = topology::saturating_add(gpus, topology::saturating_mul(per_pod, pod_set.count));
  }
  return gpus;
}

bool tolerates_cordon(const Workload& workload) {
  const std::vector<solver::PodSet>& all = workload.gang.pod_sets;
  return std::any_of(all.begin(), all.end(),
                     [](const auto& each) { return each.filter.tolerates_cordon(); });
}

bool asks_for_locks(const Workload& workload) {
  const auto& all = workload.gang.pod_sets;
  return std::any_of(all.begin(), all.end(), [](const solver::PodSet& each) {
    return std::any_of(
        each.request.begin(), each.request.end(),
        [](const topology::Amount& amount) { return topology::is_lock(amount.resource); });
  });
}

}  // namespace tessera::core
