// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/inherited_pods.h"

#include <unordered_set>

#include "server/kubernetes/acting/pod_requests.h"

namespace tessera::kubernetes {

InheritedPods::InheritedPods(const Mirror& mirror,
                             const std::unordered_map<std::string, live::GangPtr>& gangs,
                             std::shared_ptr<Calls> calls, std::int64_t term)
    : mirror_(mirror),
      gangs_(gangs),
      calls_(std::move(calls)),
      term_(term),
      started_at_(calls_->now()) {
  // An admitted gang was deleted in these namespaces.
  std::unordered_set<std::string> with_orphans;
  for (const auto& [key, record] : mirror.records()) {
    if (record.has_admission && !gangs.contains(key))
      with_orphans.insert(Name::of_key(key).namespace_name);
  }
  for (const auto& [key, pod] : mirror.waiting()) pods_[key].version = pod->version;
  for (const auto& [key, gang] : gangs) {
    const core::Workload& workload = *gang->workload;
    const GangRecord* record = mirror.record(Name::of_key(key));
    // The pods of a deleted job form gangs of their own, which are held unless they were orphaned.
    const bool lost_its_job =
        mirror.job(workload) == nullptr &&
        (!workload.held_by.empty() || with_orphans.contains(workload.namespace_name));
    // The adoption may have opened or moved a slot to which a release is still in flight. A
    // PodGroup also loses the slots of a subgroup that is removed.
    const bool has_left_nodes =
        workload.is_made_of_pods() || !gang->broken.empty() || !gang->moves.empty();
    for (const auto& [name, pod] : mirror.members(workload.uid)) {
      const auto entry = pods_.find(pod->name.key());
      if (entry == pods_.end()) continue;
      if (record != nullptr && record->has_admission) {
        if (!has_left_nodes) entry->second.record = key;
      } else if (!lost_its_job) {
        pods_.erase(entry);
      }
    }
  }
}

/// A pod that cannot be written must not hold up the whole cluster. The wait therefore ends with a
/// denial, or after the default request timeout of the API server.
bool InheritedPods::fence_unbooked() {
  constexpr std::int64_t kLongestWait = 60 * kSecond;
  if (calls_->now() >= started_at_ + kLongestWait) pods_.clear();
  bool done = true;
  std::erase_if(pods_, [&](const auto& each) {
    const auto found = mirror_.waiting().find(each.first);
    if (found == mirror_.waiting().end() || found->second->version != each.second.version)
      return true;
    const auto gang = gangs_.find(each.second.record);
    if (gang != gangs_.end() && gang->second->admission && !gang->second->finished()) return false;
    done = false;
    const auto answered = [this, key = each.first](const Answer& answer) {
      if (answer.rejected() || answer.code == 403) pods_.erase(key);
    };
    if (const Pod& pod = *found->second; calls_->may_send(pod.uid))
      calls_->send(pod.uid,
                   {fence_request(pod, term_), &pod_resource(), pod.name, false, answered});
    return false;
  });
  return done;
}

}  // namespace tessera::kubernetes
