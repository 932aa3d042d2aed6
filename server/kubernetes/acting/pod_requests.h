// SPDX-License-Identifier: Apache-2.0
// The writes to pods, and Events (docs/reference/kubernetes.md). Pure.
#pragma once

#include <map>
#include <span>
#include <string>

#include "model/workload.h"
#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/reading/pod.h"

namespace tessera::kubernetes {

/// The next request that releases the pod to `node`: a patch or a binding. A pod that Tessera binds
/// first needs a patch if it has the gate or lacks the tolerations of its flavor.
Request release_request(const Pod& pod, const std::string& node,
                        const std::map<std::string, std::string>& annotations,
                        std::span<const topology::Toleration> tolerations);
Request binding_request(const Pod& pod, const std::string& node,
                        const std::map<std::string, std::string>& annotations = {});

/// Gives the pod a new version, so that no release that is still on its way can arrive.
Request fence_request(const Pod& pod, std::int64_t term);
/// Gives the pod of that name a new version, whichever pod it is.
Request touch_request(const Name& pod, std::int64_t term, std::int64_t wall_time);
Request evict_request(const Pod& pod);
/// The pod gets its grace period, but no disruption budget is asked.
Request delete_request(const Pod& pod);
/// Sets PodScheduled to False. `lacks_capacity`: an autoscaler should add nodes for the pod.
Request condition_request(const Pod& pod, const std::string& message, bool lacks_capacity,
                          std::int64_t wall_time);
Request nominate_request(const Pod& pod, const std::string& node);

struct Event {
  std::string namespace_name;  // empty for an object outside namespaces
  core::Origin regarding;
  std::string reason = {}, note = {};
  bool warning = true;
  std::string name = {};  // An Event with a fixed name exists only once, even after a failover.
};
Request event_request(const Event& event, const std::string& reporter, std::int64_t wall_time);

}  // namespace tessera::kubernetes
