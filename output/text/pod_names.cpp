// SPDX-License-Identifier: Apache-2.0
#include "output/text/pod_names.h"

#include <algorithm>

#include "ingest/drafts/shapes.h"
#include "ingest/kinds/registry.h"

namespace tessera::output {

std::string pod_name(const core::Workload& workload, std::size_t pod_set, std::int64_t rank) {
  const core::Origin& origin = workload.origin;
  const auto* kind =
      ingest::find_workload_kind(ingest::split_api_version(origin.api_version).group, origin.kind);
  return ingest::name_of_pod(kind, origin, workload.gang.pod_sets[pod_set], rank);
}

std::string group_name(const core::Workload& workload, std::size_t pod_set) {
  const std::vector<solver::PodSet>& pod_sets = workload.gang.pod_sets;
  const std::vector<solver::GangGroup>& groups = workload.gang.groups;
  if (groups.empty()) return pod_sets[pod_set].name;
  // Groups and pod sets have the same order: the last group that does not begin behind.
  const auto behind = std::upper_bound(
      groups.begin(), groups.end(), pod_set,
      [](std::size_t i, const solver::GangGroup& group) { return i < group.pods_begin; });
  const solver::GangGroup& group = *(behind - 1);
  return group.name.empty() ? pod_sets[group.pods_begin].name : group.name;
}

}  // namespace tessera::output
