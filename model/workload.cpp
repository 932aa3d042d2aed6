// SPDX-License-Identifier: Apache-2.0
#include "model/workload.h"

#include <algorithm>
#include <cctype>
#include <span>

#include "topology/nodes/locks.h"
#include "topology/text/wording.h"

namespace tessera::core {
namespace {

/// Returns the GPUs of that many pods, if the pods with the fewest GPUs are taken first.
std::int64_t gpus_of_smallest_pods(std::span<const solver::PodSet> pod_sets, std::int64_t pods) {
  if (pods <= 0) return 0;
  std::vector<std::pair<std::int64_t, std::int64_t>> sizes;  // GPUs of a pod, and number of pods
  for (const solver::PodSet& each : pod_sets)
    sizes.emplace_back(each.request.get(topology::gpu_resource()), each.count);
  std::sort(sizes.begin(), sizes.end());
  std::int64_t gpus = 0;
  for (const auto& [per_pod, count] : sizes) {
    const std::int64_t taken = std::min(count, pods);
    gpus = topology::saturating_add(gpus, topology::saturating_mul(per_pod, taken));
    pods -= taken;
  }
  return gpus;
}

/// A group needs its smallest children, and also its smallest pods.
std::int64_t least_gpus_of_tree(const solver::Gang& tree) {
  std::vector<std::int64_t> least(tree.groups.size());
  for (auto g = static_cast<std::uint32_t>(least.size()); g-- > 0;) {
    const solver::GangGroup& group = tree.groups[g];
    std::vector<std::int64_t> children;
    for (std::uint32_t c = g + 1; c < group.end; c = tree.groups[c].end)
      children.push_back(least[c]);
    std::sort(children.begin(), children.end());
    for (std::int64_t c = 0; c < std::min(group.min_children, std::ssize(children)); ++c)
      least[g] = topology::saturating_add(least[g], children[static_cast<std::size_t>(c)]);
    const auto below = std::span(tree.pod_sets)
                           .first(tree.groups[group.end - 1].pods_end)
                           .subspan(group.pods_begin);
    least[g] = std::max(least[g], gpus_of_smallest_pods(below, group.min_pods));
  }
  return least[0];
}

}  // namespace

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

std::int64_t Workload::least_gpus() const {
  if (gang.is_tree()) return least_gpus_of_tree(gang);
  std::int64_t gpus = 0;
  for (const solver::PodSet& each : gang.pod_sets) {
    const std::int64_t pods = std::min(each.count, each.min_count.value_or(each.count));
    gpus = topology::saturating_add(
        gpus, topology::saturating_mul(each.request.get(topology::gpu_resource()), pods));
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
