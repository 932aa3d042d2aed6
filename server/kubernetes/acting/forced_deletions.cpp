// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/forced_deletions.h"

#include <nlohmann/json.hpp>

#include "ingest/fields/timestamp.h"
#include "server/api/api_json.h"

namespace tessera::kubernetes {
namespace {

constexpr const char* kForcedReason = "ForcefullyDeleted";

bool is_due_for_force(const StuckPod& pod, const NodeRoom& nodes, std::int64_t wall_time) {
  constexpr std::int64_t kAfterGracePeriod = 60 * kSecond;
  const topology::NodeRecord* node = nodes.find_bare(pod.node);
  return node != nullptr && wall_time - pod.ends_at >= kAfterGracePeriod &&
         std::any_of(node->taints.begin(), node->taints.end(), [](const topology::Taint& each) {
           return each.key.view() == "node.kubernetes.io/unreachable";
         });
}

/// A Job's controller counts a pod only once that has ended, and its finalizer keeps the pod until
/// then. The versions make sure that the pod still has its annotation.
Request forced_request(const StuckPod& pod, const std::string& why, std::int64_t wall_time) {
  const std::string path = pod_resource().path(pod.name.namespace_name, pod.name.name);
  const api::Json same_pod{{"uid", pod.uid}, {"resourceVersion", pod.version}};
  api::Json failure{{"metadata", same_pod}, {"status", {{"phase", "Failed"}}}};
  failure["status"]["conditions"][0] = {{"type", "DisruptionTarget"},
                                        {"status", "True"},
                                        {"reason", kForcedReason},
                                        {"message", why},
                                        {"lastTransitionTime", ingest::timestamp_text(wall_time)}};
  Request request =
      pod.has_ended
          ? Request{"delete", "pods", path,
                    api::text_of({{"gracePeriodSeconds", 0}, {"preconditions", same_pod}})}
          : Request{"patch", "pods/status", path + "/status", api::text_of(failure),
                    "application/strategic-merge-patch+json"};
  request.lane = Lane::kBackground;
  return request;
}

}  // namespace

void force_stuck_pods(const Mirror& mirror, Calls& calls,
                      const std::function<void(Event)>& announce) {
  const std::int64_t now = calls.runtime().wall_time();
  calls.sweep();
  for (const auto& [key, pod] : mirror.stuck_pods().all()) {
    if (!is_due_for_force(pod, mirror.nodes(), now) || !calls.may_send(pod.uid)) continue;
    const Event event{pod.name.namespace_name,
                      {"v1", "Pod", pod.name.name, pod.uid},
                      kForcedReason,
                      "the pod is deleted by force, as its annotation allows, because node " +
                          pod.node + " is unreachable a minute after its grace period",
                      true,
                      "tessera-forced-" + pod.uid};
    // A request without a response may have taken effect.
    const auto answered = [announce, event](const Answer& answer) {
      const bool is_refused = answer.code >= 400 && answer.code < 500;
      if (!is_refused) announce(event);
    };
    calls.send(pod.uid, {forced_request(pod, event.note, now), &pod_resource(), pod.name,
                         pod.has_ended, answered});
  }
}

}  // namespace tessera::kubernetes
