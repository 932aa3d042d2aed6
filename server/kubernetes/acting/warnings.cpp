// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/warnings.h"

#include "actors/planner/evaluation/sharing.h"
#include "ingest/groups/controllers.h"
#include "model/delegation.h"

namespace tessera::kubernetes {

std::vector<Event> Warnings::check(const std::shared_ptr<const core::Inventory>& definitions) {
  if (definitions != definitions_ || runtime_.now() >= risks_expire_) risks_.reset();
  definitions_ = definitions;
  std::vector<Event> all;
  add_pods_without_gang(all);
  add_lone_pods(all);
  add_unsuspended_jobs(all);
  add_delegation_risks(all);
  const auto before = std::exchange(sent_, {});
  std::erase_if(all, [&](const Event& each) {
    return before.contains(*sent_.emplace(each.regarding.uid, each.note).first);
  });
  return all;
}

void Warnings::add_pods_without_gang(std::vector<Event>& all) const {
  for (const auto& [key, pod] : mirror_.waiting()) {
    if (!pod->gang.empty() || runtime_.now() - pod->since < 10 * kSecond) continue;
    all.push_back({pod->name.namespace_name,
                   {"v1", "Pod", pod->name.name, pod->uid},
                   "Gated",
                   "the pod belongs to no gang: Tessera cannot read its owner or its pod group, or "
                   "has not seen it"});
  }
}

void Warnings::add_lone_pods(std::vector<Event>& all) const {
  std::unordered_map<std::string_view, int> pods_of_owner;
  for (const auto& [key, gang] : gangs_) {
    const core::Workload& workload = *gang->workload;
    if (!gang->managed || workload.origin.kind != "Pod" || workload.total_gpus() == 0) continue;
    const Pod* pod = mirror_.pod({workload.namespace_name, workload.origin.name});
    if (pod == nullptr || !pod->unread_owner || pod->terminating) continue;
    const core::Origin& owner = *pod->unread_owner;
    const int pods = ++pods_of_owner[owner.uid];
    if (pods == 2)
      all.push_back({workload.namespace_name, owner, "ManifestWarning",
                     ingest::lone_pods_warning(owner.kind)});
  }
}

/// A job is reported at the second call, because an admission policy may gate its pods.
void Warnings::add_unsuspended_jobs(std::vector<Event>& all) {
  const auto before = std::exchange(unsuspended_, {});
  for (const auto& [key, gang] : gangs_) {
    if (gang->managed || gang->stored || gang->finished()) continue;
    const Job* job = mirror_.job(*gang->workload);
    if (job == nullptr || !job->queued || job->suspended || job->managed) continue;
    if (unsuspended_.insert(job->uid).second && before.contains(job->uid))
      all.push_back({job->name.namespace_name, gang->workload->origin, "NotSuspended",
                     "the job has a queue label, but was created without suspend: true, so its "
                     "pods run without quota and without a placement"});
  }
}

void Warnings::add_delegation_risks(std::vector<Event>& all) {
  for (const core::ClusterQueueRecord& queue : definitions_->cluster_queues) {
    const QueueCatalog::QueueObject* object = mirror_.queues().object_of(queue.name);
    if (core::delegate_of(queue) != scheduler_name_ || object == nullptr) continue;
    if (!risks_) {
      risks_.emplace(*definitions_);
      risks_expire_ = runtime_.now() + 300 * kSecond;
      mirror_.nodes().for_each([&](const topology::NodeRecord& node) { risks_->add_node(node); });
    }
    std::vector<std::string> own = risks_->of(queue, scheduler_name_);
    own.insert(own.end(), object->unsupported.begin(), object->unsupported.end());
    if (std::string text = core::sharing_warning(queue, fair_use_); !text.empty())
      own.push_back(std::move(text));
    for (const std::string& risk : own)
      all.push_back(
          {"", object->origin, "UnsafeDelegation", "the queue is delegated, but " + risk});
  }
}

}  // namespace tessera::kubernetes
