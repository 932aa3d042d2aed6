// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/old_pods.h"

#include "ingest/kinds/registry.h"

namespace tessera::kubernetes {

void OldPods::put(const Pod& pod, reader::Value object) {
  if (!pods_.empty()) erase(pod.name);
  if (!pod.terminating) return;
  for (auto owner = object["metadata"]["ownerReferences"].first(); owner; owner = owner.next()) {
    if (ingest::control_of(owner["apiVersion"].text(), owner["kind"].text()).counts_old_pods)
      pods_[pod.name.key()] = {std::string(owner["uid"].text()), pod.node, pod.ends_at};
  }
}

std::string OldPods::awaited_by(const Job& job, const NodeRoom& nodes,
                                std::int64_t wall_time) const {
  if (!job.suspended || !job.control->counts_old_pods) return {};
  const std::string prefix = job.name.namespace_name + "/";
  for (auto at = pods_.lower_bound(prefix); at != pods_.end() && at->first.starts_with(prefix);
       ++at) {
    const Entry& pod = at->second;
    if (pod.owner_uid == job.uid && (wall_time < pod.ends_at || nodes.is_ready(pod.node)))
      return at->first.substr(prefix.size());
  }
  return {};
}

}  // namespace tessera::kubernetes
