// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/gang_labels.h"

#include "model/packed_labels.h"
#include "model/siblings.h"

namespace tessera::ingest {
namespace {

/// Returns the job whose replica this object is, or an empty text. The revisions of a Deployment
/// are one job.
std::string owning_job(const ObjectHeader& object) {
  if (object.kind == "Workload") {
    const std::string_view uid = object.label("kueue.x-k8s.io/job-uid");
    return uid.empty() || !object.owners.empty() ? "" : "Workload/" + std::string(uid);
  }
  const bool is_part =
      object.kind == "Pod" || object.kind == "PodGang" || object.kind == "PodGroup";
  if (!is_part || object.owners.empty()) return {};
  const ObjectHeader::Owner& owner = object.owners[0];
  const std::string_view hash = object.label("pod-template-hash");
  const bool is_of_deployment = owner.kind == "ReplicaSet" && !hash.empty() &&
                                owner.name.size() > hash.size() && owner.name.ends_with(hash);
  return is_of_deployment
             ? "Deployment/" + owner.name.substr(0, owner.name.size() - hash.size() - 1)
             : owner.kind + "/" + owner.name;
}

}  // namespace

std::string packed_labels(const TextMap& labels) {
  std::string packed;
  for (const auto& [key, value] : labels) core::add_label(key, value, packed);
  return packed;
}

topology::AskedText job_labels(const ObjectHeader& job) {
  std::string packed;
  if (const std::string owner = owning_job(job); !owner.empty())
    core::add_label(core::kJobKey, owner, packed);
  if (job.kind != "Pod") packed += packed_labels(job.labels);
  return topology::AskedText(packed);
}

void add_role_labels(const std::string& pod_set, const topology::AskedText& labels,
                     core::Workload& workload) {
  if (workload.gang.pod_sets.empty()) workload.labels.of_pods = labels;
  if (labels != workload.labels.of_pods) workload.labels.roles.push_back({pod_set, labels});
}

bool is_of_node(const ObjectHeader& pod) {
  return !pod.owners.empty() && (pod.owners[0].kind == "DaemonSet" || pod.owners[0].kind == "Node");
}

core::SiblingLabels labels_of_bound_pod(const ObjectHeader& pod, const core::Workload* gang) {
  const topology::AskedText own(packed_labels(pod.labels));
  if (gang == nullptr) return {job_labels(pod), own};
  std::string packed;
  core::add_label(core::kJobKey, core::job_of(*gang), packed);
  core::add_label(core::kGangKey, gang->origin.display(), packed);
  return {topology::AskedText(packed.append(gang->labels.of_job.view())), own};
}

}  // namespace tessera::ingest
