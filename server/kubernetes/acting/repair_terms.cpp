// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/repair_terms.h"

#include "actors/slots/gang_rules.h"
#include "ingest/kinds/registry.h"

namespace tessera::kubernetes {
namespace {

/// The slots preempt only for pods that exist, and only if the gang then has its minimum.
core::RepairTerms::Stage stage_of_preemption(const SlotTracker& slots, const Census& pods,
                                             bool restarts) {
  using enum core::RepairTerms::Stage;
  const core::Workload& workload = *slots.view().workload;
  const core::SlotReview& review = slots.result();
  std::vector<std::int64_t> repaired = review.sound;
  for (const core::Slot& slot : review.slots) repaired[slot.pod_set] += slot.wanted ? 1 : 0;
  const std::vector<core::ObservedPod>& seen = slots.view().pods;
  const bool has_held_pod =
      std::any_of(seen.begin(), seen.end(), [](const auto& each) { return each.held; });
  if (has_held_pod || !core::meets_minimum(workload.gang, slots.facts(), repaired)) return kHolds;
  // A StatefulSet may create a pod only after the previous one is ready. In a restart, that one
  // waits for the open slots even if it has a host.
  const auto awaits_open_slot = [](core::PodStep step) {
    return step == core::PodStep::kAwaitHost || step == core::PodStep::kAwaitSlice;
  };
  const bool has_blocked_pod =
      restarts ? pods.seated > 0
               : std::any_of(review.steps.begin(), review.steps.end(), awaits_open_slot);
  const bool creates_rest_later = !makes_all_pods_at_once(workload) &&
                                  !workload.is_made_of_pods() && !pods.terminating &&
                                  slots.outsiders().empty() && has_blocked_pod;
  return pods.seated == pods.slots || creates_rest_later ? kPreempts : kAwaitsPods;
}

}  // namespace

core::RepairTerms repair_terms(const SlotTracker& slots, const Census& pods,
                               const core::GangCondition& condition,
                               const core::GangProgress& progress, const config::Profile& profile,
                               std::int64_t now) {
  using enum core::RepairTerms::Stage;
  const core::SlotReview& review = slots.result();
  const bool is_damaged =
      (condition.runs || condition.restarts) && condition.lacks_slots &&
      std::any_of(review.slots.begin(), review.slots.end(),
                  [](const core::Slot& each) { return each.wanted != nullptr; });
  core::RepairTerms terms{.without_failure = (condition.lacks_slots || condition.lacks_members) &&
                                             !condition.in_repair};
  if (!is_damaged || profile.open_slots == config::OpenSlots::kMove) return terms;
  terms.stage = kHolds;
  const std::int64_t since = progress.since(core::Wait::kSlots);
  const bool is_late =
      since != 0 && profile.replacement_max_wait > 0 && now - since >= profile.replacement_max_wait;
  if (is_late && condition.runs && condition.keeps_pods && !condition.awaits_victims) {
    terms.stage = kOverdue;
  } else if (since != 0 && !review.changed && profile.open_slots == config::OpenSlots::kPreempt) {
    terms.stage = stage_of_preemption(slots, pods, condition.restarts);
  }
  if (condition.restarts) {
    const std::vector<core::ObservedPod>& seen = slots.view().pods;
    terms.moves_whole =
        !pods.terminating &&
        std::none_of(seen.begin(), seen.end(), std::mem_fn(&core::ObservedPod::has_own_nodes));
    return terms;
  }
  terms.stopped = review.stopped;
  const bool pods_start_singly =
      terms.stage == kOverdue || ingest::control_of(*slots.view().workload).has_stable_pods;
  if (pods_start_singly) terms.independent = review.awaited_by_pods;
  return terms;
}

}  // namespace tessera::kubernetes
