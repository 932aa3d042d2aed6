// SPDX-License-Identifier: Apache-2.0
#include "actors/queues/admission_checks.h"

#include <algorithm>

namespace tessera::core {

namespace {

template <class PodSets>
auto flavor_test(const PodSets& pod_sets) {
  return [&pod_sets](const std::string& flavor) {
    return std::any_of(pod_sets.begin(), pod_sets.end(), [&](const auto& pod_set) {
      return std::any_of(pod_set.flavors.begin(), pod_set.flavors.end(),
                         [&](const auto& entry) { return entry.flavor.view() == flavor; });
    });
  };
}

}  // namespace

std::vector<std::string> open_checks(const Workload& workload, const PlanQueue& queue,
                                     const std::vector<PodSetDecision>& pod_sets) {
  return open_checks(workload, queue, flavor_test(pod_sets));
}

std::vector<std::string> open_checks(const Workload& workload, const PlanQueue& queue,
                                     const Admission& held) {
  return open_checks(workload, queue, flavor_test(held.pod_sets));
}

std::vector<std::string> open_checks(const Workload& workload, const PlanQueue& queue,
                                     const std::function<bool(const std::string&)>& uses) {
  const auto is_ready = [&](const std::string& name) {
    return std::any_of(
        workload.status.checks.begin(), workload.status.checks.end(),
        [&](const auto& check) { return check.name == name && check.state == CheckState::kReady; });
  };
  std::vector<std::string> open;
  for (const auto& [name, flavors] : queue.checks) {
    if (!flavors.empty() && std::none_of(flavors.begin(), flavors.end(), uses)) continue;
    if (!is_ready(name)) open.push_back(name);
  }
  return open;
}

std::optional<PlanQueue> with_existing_nodes(const PlanQueue& queue,
                                             std::span<const Flavor> flavors) {
  if (queue.provisioning.empty()) return std::nullopt;
  const auto must_be_ordered = [&](FlavorId flavor) {
    return std::any_of(
        queue.provisioning.begin(), queue.provisioning.end(), [&](const auto& check) {
          const std::vector<std::string>& names = queue.checks.at(check);
          return names.empty() ||
                 std::count(names.begin(), names.end(), flavors[index(flavor)].record.name) > 0;
        });
  };
  PlanQueue existing = queue;
  std::size_t removed = 0;
  for (PlanGroup& group : existing.groups) {
    removed += std::erase_if(group.flavors, must_be_ordered);
    if (group.flavors.empty()) return std::nullopt;
  }
  return removed == 0 ? std::nullopt : std::optional(std::move(existing));
}

Decision unplanned(const Directory::Entry& entry) {
  Decision decision;
  if (entry.queue) decision.cluster_queue = entry.queue->name;
  decision.outcome = entry.reason == Reason::kInvalid ? Outcome::kInvalid : Outcome::kWaits;
  decision.reason = entry.reason;
  decision.detail = entry.detail;
  return decision;
}

}  // namespace tessera::core
