// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/workload_index.h"

#include <algorithm>
#include <numeric>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/job_parts.h"

namespace tessera::ingest {

std::string replica_of_workload(const ObjectHeader& workload) {
  return std::string(workload.annotation(annotation::kComponentIndex));
}

std::string WorkloadIndex::Reference::key() const {
  return std::string(group)
      .append("/")
      .append(kind)
      .append("/")
      .append(namespace_name)
      .append("/")
      .append(name);
}

WorkloadIndex::WorkloadIndex(const ReadContext& context, const OwnerForest& owners)
    : owners_(owners) {
  // The Workload of a replica stands for the whole owner only if no other does.
  std::vector<std::size_t> order(context.workload_objects.size());
  std::iota(order.begin(), order.end(), 0);
  std::stable_partition(order.begin(), order.end(), [&](std::size_t i) {
    return replica_of_workload(context.workload_objects[i].first).empty();
  });
  for (const std::size_t i : order) {
    const ObjectHeader& header = context.workload_objects[i].first;
    by_key_.emplace(header.namespace_name + "/" + header.name, i);
    for (const ObjectHeader::Owner& owner : header.owners) {
      const Reference reference{split_api_version(owner.api_version).group, owner.kind,
                                header.namespace_name, owner.name, owner.uid};
      for (const std::string& replica : {replica_of_workload(header), std::string()}) {
        if (!owner.uid.empty()) by_owner_uid_.emplace(owner.uid + "/" + replica, i);
        by_owner_name_[reference.key() + "/" + replica].push_back({i, owner.uid});
        if (replica.empty()) break;
      }
    }
  }
}

WorkloadIndex::Found WorkloadIndex::named(const std::string& namespace_name,
                                          std::string_view name) const {
  if (name.empty()) return std::nullopt;
  const auto found = by_key_.find((namespace_name + "/").append(name));
  return found == by_key_.end() ? Found() : found->second;
}

WorkloadIndex::Found WorkloadIndex::owned_by(const Reference& owner,
                                             const std::string& replica) const {
  if (by_owner_name_.empty()) return std::nullopt;
  const auto by_uid = by_owner_uid_.find(std::string(owner.uid) + "/" + replica);
  if (by_uid != by_owner_uid_.end()) return by_uid->second;
  const auto found = by_owner_name_.find(owner.key() + "/" + replica);
  if (found == by_owner_name_.end()) return std::nullopt;
  for (const Target& target : found->second) {
    if (target.uid.empty() || owner.uid.empty()) return target.position;
  }
  return std::nullopt;
}

WorkloadIndex::Found WorkloadIndex::made_for(const ObjectHeader& owner,
                                             const std::string& replica) const {
  return owned_by({owner.group, owner.kind, owner.namespace_name, owner.name, owner.uid}, replica);
}

WorkloadIndex::Found WorkloadIndex::of_pod(const ObjectHeader& pod) const {
  for (const std::string_view name :
       {pod.annotation(kWorkloadAnnotation), pod.label(kPodGroupNameLabel)}) {
    if (const Found found = named(pod.namespace_name, name)) return found;
  }
  return made_for(pod);
}

WorkloadIndex::Found WorkloadIndex::at_or_above(OwnerForest::Node node,
                                                const std::string& replica) const {
  if (by_owner_name_.empty()) return std::nullopt;
  for (int i = 0; node != OwnerForest::kNone && i < OwnerForest::kMostOwners;
       ++i, node = owners_.trees().parent(node)) {
    const ObjectHeader& header = owners_.header(node);
    if (const Found found = made_for(header, replica)) return found;
    for (const ObjectHeader::Owner& owner : header.owners) {
      const Reference reference{split_api_version(owner.api_version).group, owner.kind,
                                header.namespace_name, owner.name, owner.uid};
      if (const Found found = owned_by(reference, replica)) return found;
    }
    for (const WorkloadKind& kind : workload_kinds()) {
      const std::string_view name = kind.named_by == nullptr ? "" : kind.named_by(header);
      if (name.empty() || header.refers_to(kind.kind, name) ||
          (kind.kind == header.kind && name == header.name))
        continue;
      if (const Found found =
              owned_by({kind.group, kind.kind, header.namespace_name, name, ""}, replica))
        return found;
    }
  }
  return std::nullopt;
}

WorkloadIndex::Found WorkloadIndex::of_gang(const GangDraft& gang) const {
  if (by_key_.empty()) return std::nullopt;
  const core::Origin& origin = gang.origin;
  const std::string& namespace_name = gang.header->namespace_name;
  const std::string replica = gang.is_whole_object() ? "" : origin.replica;
  Found found = owned_by({split_api_version(origin.api_version).group, origin.kind, namespace_name,
                          origin.name, origin.uid},
                         replica);
  if (!found) found = named(namespace_name, gang.header->label(kPrebuiltLabel));
  for (std::size_t i = 0; !found && i < gang.members.size(); ++i)
    found = of_pod(gang.members[i].pod->header);
  if (found) return found;
  // A pod of a Deployment is not one of the replicas that were placed before it had pods.
  const JobObject* job = owners_.job(gang.node);
  const bool of_replicas = job != nullptr && origin.kind == "Pod" && made_for(job->header);
  return of_replicas ? Found() : at_or_above(gang.node, replica);
}

}  // namespace tessera::ingest
