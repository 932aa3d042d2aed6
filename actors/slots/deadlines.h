// SPDX-License-Identifier: Apache-2.0
// Three tables say when an admission is withdrawn at once, how long a gang may hold nodes without
// working, and how its pods are stopped (docs/reference/guarantees.md). GangTable keeps the
// deadline of waitForPodsReady.
//
// They are pure. Times are nanoseconds since the epoch.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "config/profile.h"
#include "model/life_change.h"

namespace tessera::core {

enum class Wait : std::uint8_t { kPods, kBinding, kSlots, kStop, kRestart, kBackoff };
/// The Gang records the last two waits together with the other times of restarts.
inline constexpr std::array<std::string_view, 4> kWaitNames = {"pods", "binding", "slots", "stop"};

/// What the deadlines of one admission depend on. The Gang records it, so a failover restarts none.
struct GangProgress {
  std::array<std::int64_t, kWaitNames.size() + 2> waits{};  // Each is when that wait began, or 0.
  /// The number of slots with which the gang was admitted or last ran. Later slots never cause its
  /// eviction.
  std::int64_t size = 0;
  std::int64_t former_size = 0;  // A flat gang that has shrunk had this many slots before.
  /// Earlier restarts, and earlier backoffs of its controller, have taken this long. Both are
  /// forgotten if the gang then runs whole for WaitLimits::restart_time, counted from
  /// `whole_since`.
  std::int64_t restart_time = 0, backoff_time = 0, whole_since = 0;
  /// By pod set, this is the hash of the node selectors with which all its pods last ran.
  std::map<std::string, std::uint32_t> selectors = {};
  bool ran = false;  // All pods that had a slot were bound at the same time.

  std::int64_t& since(Wait wait) { return waits.at(static_cast<std::size_t>(wait)); }
  std::int64_t since(Wait wait) const { return waits.at(static_cast<std::size_t>(wait)); }
  friend bool operator==(const GangProgress&, const GangProgress&) = default;
};

/// Each of these ends an admission at once.
struct WithdrawalCondition {
  bool was_suspended = false, was_resumed_without_gate = false;  // Somebody else has done so.
  bool has_other_scheduler = false;
  bool is_denied = false;  // No pod runs, and the API server denies the writes that start it.
  bool was_scaled_from_zero = false;
  bool has_lost_room = false;  // No pod runs, and pods that were to yield have kept a node.
  bool is_dead_pod = false;  // It is one pod, which stays Terminating on a node that is not ready.
};

/// What an admitted gang waits for, while none of its pods is being stopped.
struct GangCondition {
  bool is_past_time_limit = false;

  bool runs = false;     // A pod is released, and does not terminate.
  bool may_run = false;  // The node of a pod was deleted, but may register again.
  /// It has run, none of its pods does now, and it keeps the rights of repair.
  bool restarts = false;
  bool has_terminating_pods = false;  // It may move as a whole once they are gone.
  bool may_be_scaled_away = false;    // It is a PodGroup, whose pods alone show that it is wanted.
  bool lacks_pods = false;            // Too few pods exist for it to start.
  bool lacks_ranks = false;     // It is a Job that is below its minimum, at least for the moment.
  bool has_idle_slots = false;  // It runs, and can do without the slots whose pods do not appear.
  bool lacks_slots = false;  // It is below its minimum, because slots are missing, open or held up.
  bool lacks_members =
      false;  // It is a PodGroup or Job that runs below its minimum, because pods are gone.
  bool has_broken_group = false;  // The same holds for an optional subgroup that still has pods.
  /// The gang may stay below its minimum for this long, in place of WaitLimits::max_wait.
  std::optional<std::int64_t> grace_period = {};
  bool tried_moving = false;   // The planner has found no hosts for its open slots.
  bool lost_for_good = false;  // The node of an open slot was deleted or drained.
  bool lost_node = false;
  bool is_only_degraded = false;  // Its lost nodes are ready, so Kueue would see no failure.
  bool will_preempt = false, awaits_victims = false;  // These are about its open slots.
  bool keeps_pods = false;  // It is a service, or its pods cannot all be stopped.
  bool most_nodes_unready = false;

  bool has_unbound = false;  // It has released pods that a controller would create again.
  bool unbound_on_broken_node = false;
  bool can_suspend = false, recall_fails_job = false, has_added_pods = false;

  bool in_repair = false;
  bool has_stuck_pod = false;  // It stays Terminating on a node that is not ready.
  /// Its controller may wait this long after a failure before it creates the missing pods.
  std::int64_t backoff = 0;
  bool awaits_controller = false;  // Pods are missing that the controller creates again.
  bool has_failed_again = false;   // A further pod is gone, so the controller's wait begins anew.
};

/// The state of a gang that is being evicted, or loses some pods.
struct StopCondition {
  bool stops = false;  // Some of those pods still run.
  bool can_suspend = false;
  bool stop_is_needed = true, stop_is_blocked = false, stop_is_requested = false;
  bool may_delete_pods = false;  // A budget blocks the return of borrowed quota, and must yield.
};

struct WaitLimits {
  std::int64_t bind_timeout = 0;
  std::int64_t max_wait = 0;  // 0 means no limit.
  bool evicts_on_failure = false;
  std::int64_t restart_time = 0;  // All restarts of the gang share it.
};

inline WaitLimits wait_limits(const config::Profile& profile, std::int64_t bind_timeout) {
  return {bind_timeout, profile.replacement_max_wait,
          profile.replacement_failure == config::ReplacementFailure::kEvict,
          profile.bounded_max_wait()};
}

enum class GangStep : std::uint8_t {
  kGoOn,
  kHandOver,  // It gives its nodes back, and is not queued again.
  kGiveBack,  // It is queued again, and backs off if this keeps happening.
  kDeactivate,
  kPlaceAnew,  // It gives its nodes back, and stops no pod.
  kBackOff,    // It is evicted, and placed anew after a backoff.
  kFreeIdleSlots,
  kStopBrokenGroups,  // Their idle slots are freed too.
  kRecall,            // Its unbound pods are evicted, and their slots move.
  kEvict,             // It is queued again without a backoff.
  kUseEvictionApi,
  kDeletePods,
  kCancel,
};

/// What users read when an admission ends.
struct AdmissionEnd {
  /// This follows the sentence.
  enum class Detail : std::uint8_t { kNone, kDenial, kSlots, kUnboundPod };

  EvictionReason reason = EvictionReason::kWithdrawn;
  std::string_view sentence = {};
  Detail detail = Detail::kNone;
};

struct NextStep {
  GangStep step = GangStep::kGoOn;
  std::optional<AdmissionEnd> end = {};  // It is set if the step ends the admission.
  std::int64_t due = INT64_MAX;          // The answer can change by itself at this time.
};

NextStep withdrawal_step(const WithdrawalCondition& gang);
/// Starts and ends the waits of `progress`. The caller restarts a wait by setting it to 0.
NextStep next_step(const GangCondition& gang, const WaitLimits& limits, std::int64_t now,
                   GangProgress& progress);
/// Starts or ends the wait for the stop, and ends all others.
NextStep stop_step(const StopCondition& gang, const WaitLimits& limits, std::int64_t now,
                   GangProgress& progress);

/// Returns what users read about an eviction that the scheduler or an earlier leader has begun.
std::string_view eviction_sentence(EvictionReason reason);

}  // namespace tessera::core
