// SPDX-License-Identifier: Apache-2.0
// Leadership: what the actors of all gangs share. They run on the thread of the mirror.
#pragma once

#include <unordered_set>

#include "server/kubernetes/acting/calls.h"
#include "server/kubernetes/acting/inherited_pods.h"
#include "server/kubernetes/acting/pod_requests.h"
#include "server/kubernetes/acting/summaries.h"
#include "server/kubernetes/leading/lease.h"
#include "server/kubernetes/reading/mirror.h"
#include "server/service/metrics.h"

namespace tessera::kubernetes {

class GangActor;

enum class VictimStep : std::uint8_t { kStop, kWait, kCancel };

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
  /// Makes the preemptors of that victim back off.
  std::function<void(const core::WorkloadState&)> on_refused_eviction = {};
  /// Returns true if the disruption budgets allow stopping all victims of that victim's preemptor.
  std::function<bool(const core::WorkloadState&)> can_stop_all_victims = {};
  /// Returns true if the budgets do not allow that, and none of those victims has begun to stop.
  std::function<bool(const core::WorkloadState&)> would_begin_in_vain = {};
  /// A victim waits for the others of its preemptor that a budget may refuse, and is cancelled if
  /// one of those cannot be stopped.
  std::function<VictimStep(const core::WorkloadState&)> follow_other_victims = {};
  /// Returns true if the promise that awaits the victim is not recorded yet, or counts on another
  /// preemptor's eviction that can still be cancelled.
  std::function<bool(const core::WorkloadState&)> is_promise_uncertain = {};
  std::uint64_t leads_from = 0;  // This is the Mirror::tick() at which it began to lead.
  std::map<std::string, GangActor*> blocked = {};    // They wait for room on a node.
  std::unordered_multiset<std::string> queued = {};  // These are the keys of the queued gangs.
  /// Each pair has the keys of a victim and of a gang that waits for it.
  std::multiset<std::pair<std::string, std::string>> awaited = {};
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

  /// Returns true if the preemptor still needs the victim's room. Other gangs wait for that room
  /// too, but may have no right to it. They count only after a failover, when the preemptor is
  /// unknown. Without `preemption.hold`, a preemptor has no promise that names its victims.
  bool is_awaited(const core::WorkloadState& victim) const {
    if (!profile.hold) return !victim.preempted || queued.contains(victim.preempted->workload);
    if (!victim.preempted) return is_in_a_promise(victim);
    return awaited.contains({victim.workload->key(), victim.preempted->workload});
  }

  bool is_in_a_promise(const core::WorkloadState& victim) const {
    const std::string key = victim.workload->key();
    const auto any = awaited.lower_bound({key, ""});
    return any != awaited.end() && any->first == key;
  }
};

}  // namespace tessera::kubernetes
