// SPDX-License-Identifier: Apache-2.0
#include "output/text/state_text.h"

#include <algorithm>
#include <set>
#include <vector>

#include "topology/text/hostlist.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

/// The nodes of the workload's bound pods; without such pods the domains that its admission names.
std::set<std::string> places_of(const core::Inventory& inventory, const core::Workload& workload) {
  std::set<std::string> places;
  const std::string key = workload.key();
  for (const core::PodRecord& pod : inventory.pods) {
    if (pod.workload == key) places.insert(pod.node.str());
  }
  if (!places.empty() || !workload.status.admission) return places;
  for (const core::PodSetAssignment& pod_set : workload.status.admission->pod_sets) {
    const bool hosts =
        !pod_set.levels.empty() && pod_set.levels.back() == topology::hostname_label();
    for (const auto domain : pod_set.domains) {
      std::string path;
      for (const topology::Symbol value : domain.values) {
        path = hosts || path.empty() ? value.str() : path + "/" + value.str();
      }
      places.insert(std::move(path));
    }
  }
  return places;
}

/// Empty if each pod has a node, or if the input shows none that has. The inventory keeps only
/// bound pods, so it cannot tell one that waits from one that has ended.
std::string unbound_text(const core::Inventory& inventory, const core::Workload& workload) {
  std::int64_t all = workload.total_pods();
  if (workload.status.admission) {
    all = 0;
    for (const core::PodSetAssignment& each : workload.status.admission->pod_sets)
      all += each.count;
  }
  const std::string key = workload.key();
  const std::int64_t bound =
      std::count_if(inventory.pods.begin(), inventory.pods.end(),
                    [&](const core::PodRecord& pod) { return pod.workload == key; });
  if (bound == 0 || bound >= all) return {};
  return "; only " + std::to_string(bound) + " of its " + std::to_string(all) + " pods " +
         (bound == 1 ? "has" : "have") +
         " a node: " + counted(all - bound, "pod waits or has ended", "pods wait or have ended");
}

}  // namespace

std::string state_text(const core::Inventory& inventory, std::size_t workload, bool fold) {
  const core::Workload& asked = inventory.workloads[workload];
  std::string out;
  if (asked.status.finished)
    return asked.status.failed ? "is finished: its job has failed" : "is finished";
  if (asked.status.admission && asked.status.evicted) {
    out = "is being evicted, and keeps its nodes until its pods are gone";
  } else if (asked.status.admission) {
    const std::string& queue = asked.status.admission->cluster_queue;
    out = queue.empty() ? "is admitted" : "is admitted in ClusterQueue " + queue;
  } else {
    out = "runs already";
  }
  const std::set<std::string> places = places_of(inventory, asked);
  if (!places.empty()) {
    std::vector<std::string> names(places.begin(), places.end());
    out += ", on " + (fold ? fold_hosts(std::move(names)) : joined(names, ","));
  }
  return printable(out + unbound_text(inventory, asked));
}

}  // namespace tessera::output
