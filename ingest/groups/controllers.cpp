// SPDX-License-Identifier: Apache-2.0
#include "ingest/groups/controllers.h"

#include "ingest/kinds/registry.h"
#include "ingest/objects/job_parts.h"

namespace tessera::ingest {
namespace {

bool owns(const ObjectHeader::Owner& owner, Owns what) {
  const WorkloadKind* kind =
      find_workload_kind(split_api_version(owner.api_version).group, owner.kind);
  return kind != nullptr && kind->owns == what;
}

}  // namespace

bool is_job_kind(const ObjectHeader::Owner& owner) { return owns(owner, Owns::kGangs); }

bool places_pods_alone(const ObjectHeader::Owner& owner) {
  return owns(owner, Owns::kPods) || (owner.api_version == "v1" && owner.kind == "Node");
}

std::string owner_text(const ObjectHeader::Owner& owner) {
  return core::Origin{owner.api_version, owner.kind, owner.name, owner.uid}.display();
}

std::string absent_owner(const ObjectHeader& pod) {
  const ObjectHeader::Owner* owner = controller_of(pod);
  if (owner != nullptr) {
    const std::string_view group = split_api_version(owner->api_version).group;
    if (!group.empty() && group != "apps") return owner_text(*owner);
  }
  const std::string annotated(pod.annotation(kWorkloadAnnotation));
  return annotated.empty() ? annotated : "workload/" + annotated;
}

std::string lone_pods_warning(const std::string& kind) {
  return "its pods request GPUs and are placed one by one, so they may start in different racks or "
         "not all at once: to make them a gang, add a ResourceInterface for " +
         kind;
}

}  // namespace tessera::ingest
