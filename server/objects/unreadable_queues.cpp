// SPDX-License-Identifier: Apache-2.0
#include "server/objects/unreadable_queues.h"

#include <algorithm>

#include "topology/text/wording.h"

namespace tessera::live {
namespace {

template <class Record>
const Record* record_named(const std::vector<Record>& records, const std::string& name) {
  const auto found = std::find_if(records.begin(), records.end(),
                                  [&](const Record& each) { return each.name == name; });
  return found == records.end() ? nullptr : &*found;
}

bool is_complete(const core::ClusterQueueRecord& queue, const core::Inventory& read,
                 const std::set<std::string>& unreadable) {
  const auto lacks = [&](const auto& records, const std::string& name, const std::string& plural) {
    return !name.empty() && unreadable.contains(plural + ".kueue.x-k8s.io") &&
           record_named(records, name) == nullptr;
  };
  for (const auto& [check, flavors] : queue.checks) {
    if (lacks(read.checks, check, "admissionchecks")) return false;
  }
  for (const core::ResourceGroup& group : queue.groups) {
    for (const core::FlavorQuotas& quotas : group.flavors) {
      const core::FlavorRecord* flavor = record_named(read.flavors, quotas.flavor);
      if (flavor == nullptr ? lacks(read.flavors, quotas.flavor, "resourceflavors")
                            : lacks(read.topologies, flavor->topology, "topologies"))
        return false;
    }
  }
  return !lacks(read.cohorts, queue.cohort, "cohorts");
}

bool has_known_queue(const core::Workload& workload, const core::Inventory& read,
                     const std::set<std::string>& unreadable) {
  if (workload.queue_is_kai) return record_named(read.kai_queues, workload.queue) != nullptr;
  for (const core::LocalQueueRecord& local : read.local_queues) {
    if (local.name != workload.queue || local.namespace_name != workload.namespace_name) continue;
    const core::ClusterQueueRecord* queue = record_named(read.cluster_queues, local.cluster_queue);
    return queue != nullptr && is_complete(*queue, read, unreadable);
  }
  return false;
}

}  // namespace

bool defines_queues(const ApiKind& kind) {
  using enum ingest::KindRole;
  const ingest::KindRole role = kind.reader.role;
  return role == kQueue || role == kFlavor || role == kTopology ||
         (kind.built_in && (kind.kind == "Cohort" || kind.kind == "AdmissionCheck"));
}

std::string unreadable_queue(const core::Workload& workload, const core::Inventory& read,
                             const std::set<std::string>& unreadable) {
  if (unreadable.empty() || workload.queue.empty() || has_known_queue(workload, read, unreadable))
    return {};
  return "queue " + workload.queue + ", which is not known while " + joined_with_and(unreadable) +
         " cannot be listed";
}

}  // namespace tessera::live
