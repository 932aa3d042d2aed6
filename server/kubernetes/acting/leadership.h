// SPDX-License-Identifier: Apache-2.0
// Leadership: what the actors of all gangs share. They run on the thread of the mirror.
#pragma once

#include "server/kubernetes/acting/calls.h"
#include "server/kubernetes/acting/inherited_pods.h"
#include "server/kubernetes/acting/pod_requests.h"
#include "server/kubernetes/acting/summaries.h"
#include "server/kubernetes/leading/lease.h"
#include "server/kubernetes/reading/mirror.h"
#include "server/service/metrics.h"

namespace tessera::kubernetes {

class GangActor;
class Preemptions;

struct Leadership {
  const config::ServerSettings& settings;
  Runtime& runtime;
  ApiClient& api;
  Sources& sources;
  Mirror& mirror;
  Feed& feed;
  Lease& lease;
  Summaries summaries;
  server::Metrics& metrics;
  /// Sends an Event about a pod.
  std::function<void(Event)> announce;
  config::Profile profile = {};
  bool waits_for_ready = false;  // waitForPodsReady is configured.
  std::int64_t term = 0;
  std::optional<InheritedPods> inherited_pods = {};  // It is set when this replica starts to lead.
  /// These Gangs were inactive and had no gang at the takeover.
  std::vector<Name> inactive_records = {};
  /// Ends the actor of that record, which has nothing left to do.
  std::function<void(const Name&)> idle = {};
  /// Returns true if the gang of that uid has a recorded admission.
  std::function<bool(const std::string&)> is_recorded = {};
  /// Returns the quota or the node that the gang's admission overbooks, or an empty text.
  std::function<std::string(const core::WorkloadState&)> overbooked_by = {};
  Preemptions* preemptions = nullptr;
  std::uint64_t leads_from = 0;  // This is the Mirror::tick() at which it began to lead.
  std::map<std::string, GangActor*> blocked = {};  // They wait for room on a node.
  /// Each pair has the queue and the priority of an admitted gang.
  std::multiset<std::pair<std::string, std::int64_t>> priorities = {};

  /// Returns INT64_MAX if the queue has no admitted gang.
  std::int64_t lowest_priority(const std::string& queue) const {
    const auto lowest = priorities.lower_bound({queue, INT64_MIN});
    return lowest != priorities.end() && lowest->first == queue ? lowest->second : INT64_MAX;
  }
  bool has_lower_priority(const core::WorkloadState& gang) const {
    return lowest_priority(gang.cluster_queue) < gang.workload->priority;
  }
};

}  // namespace tessera::kubernetes
