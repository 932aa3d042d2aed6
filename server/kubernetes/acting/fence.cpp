// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/fence.h"

#include "server/kubernetes/acting/pod_requests.h"

namespace tessera::kubernetes {

void Fence::stop(const Pod& pod) {
  if (!calls_.may_send(pod.uid)) return;
  calls_.send(pod.uid, {fence_request(pod, term_), &pod_resource(), pod.name, false,
                        [this, uid = pod.uid](const Answer& answer) {
                          if (answer.ok() && unfenced_) unfenced_->erase(uid);
                        }});
}

bool Fence::stop_inherited(const Members& members) {
  if (!inherited_) return true;
  // A pod that comes later cannot be released by the earlier leader, whose confirmation would fail.
  if (!unfenced_) {
    unfenced_.emplace();
    for (const auto& [name, pod] : members) unfenced_->insert(pod->uid);
  }
  inherited_ = false;
  for (const auto& [name, pod] : members) {
    if (pod->released() || !unfenced_->contains(pod->uid)) continue;
    inherited_ = true;
    stop(*pod);
  }
  if (!inherited_) unfenced_.reset();
  return !inherited_;
}

bool Fence::stop_all(const Members& members) {
  bool done = stop_inherited(members);
  for (const auto& [name, pod] : members) {
    if (pod->released()) continue;
    if (!pod->nominated.empty() && calls_.may_send(pod->status_purpose()))
      calls_.send(pod->status_purpose(), {nominate_request(*pod, ""), &pod_resource(), pod->name});
    if (pod->claim.empty()) continue;
    done = false;
    stop(*pod);
  }
  return done;
}

}  // namespace tessera::kubernetes
