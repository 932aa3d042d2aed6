// SPDX-License-Identifier: Apache-2.0
#include "model/wants_more.h"

namespace tessera::core {

bool wants_more(const Workload& workload, const Admission& held) {
  if ((!workload.gang.is_tree() && !workload.elastic) || held.is_delayed()) return false;
  return held.pods() < workload.total_pods() && !held.has_open_slots();
}

std::vector<std::int64_t> missing_pods(const solver::Gang& gang, const Admission& held) {
  std::vector<std::int64_t> pods(gang.pod_sets.size());
  for (std::size_t p = 0; p < pods.size(); ++p) {
    const std::int64_t has = p < held.pod_sets.size() ? held.pod_sets[p].count : 0;
    pods[p] = std::max<std::int64_t>(0, gang.pod_sets[p].count - has);
  }
  return pods;
}

}  // namespace tessera::core
