// SPDX-License-Identifier: Apache-2.0
#include "model/gang_facts.h"

#include "model/slots.h"

namespace tessera::core {

const FinishedPods& GangFacts::finished_of(const std::string& pod_set) const {
  static const FinishedPods kNone;
  const auto found =
      std::partition_point(finished.begin(), finished.end(),
                           [&](const FinishedPods& each) { return each.pod_set < pod_set; });
  return found != finished.end() && found->pod_set == pod_set ? *found : kNone;
}

void leave_out_finished(const GangFacts& facts, const Admission* held, solver::Gang& gang) {
  std::vector<std::int64_t> fewer;
  for (solver::PodSet& pods : gang.pod_sets) {
    const std::size_t p = fewer.size();
    const std::int64_t slice = held == nullptr ? slice_size(pods) : 1;
    const std::int64_t kept =
        held != nullptr && p < held->pod_sets.size() ? held->pod_sets[p].count : 0;
    const std::int64_t count =
        std::max(kept, pods.count - facts.finished_of(pods.name).count / slice * slice);
    fewer.push_back(std::max<std::int64_t>(0, pods.count - count));
    if (std::exchange(pods.count, count) != count) pods.pods.clear();
    if (pods.min_count) pods.min_count = std::min(*pods.min_count, count);
  }
  std::vector<std::int64_t> below(gang.groups.size());
  for (std::size_t g = gang.groups.size(); g-- > 0;) {
    solver::GangGroup& group = gang.groups[g];
    bool has_pods = false;
    for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p) {
      below[g] += fewer[p];
      has_pods = has_pods || gang.pod_sets[p].count > 0;
    }
    group.min_pods =
        std::max<std::int64_t>(has_pods && group.min_pods > 0 ? 1 : 0, group.min_pods - below[g]);
    if (g > 0) below[group.parent] += below[g];
  }
}

}  // namespace tessera::core
