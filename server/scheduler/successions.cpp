// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/successions.h"

#include "server/objects/gang_life.h"

namespace tessera::server {
namespace {

bool is_held_by_user(const core::WorkloadState& gang) {
  return gang.deactivated || !gang.workload->active;
}

/// Returns true if the gang has run, and has a right to its room.
bool has_room_to_leave(const core::WorkloadState& gang, const SuccessionTurn& turn) {
  if (is_held_by_user(gang) || gang.eviction == core::EvictionReason::kPreempted) return false;
  const std::int64_t limit =
      core::smaller_limit(gang.workload->limit, gang.facts.enforced_limit(gang.workload->limit));
  if (gang.admission && core::has_reached_limit(limit, gang.since, turn.now)) return false;
  if (gang.in_repair && !gang.predecessor) return true;
  return gang.may_start() && !gang.evicting && (gang.started || !turn.reports_starts);
}

/// Tessera suspends a job only while it evicts the gang, so any other suspension is a user's.
bool has_stopped(const core::WorkloadState& before, const live::GangPtr& after) {
  if (!after || after->workload->uid != before.workload->uid) return true;
  const bool was_suspended = after->suspended && !before.suspended && !after->evicting;
  return (after->finished() && !before.finished()) || is_held_by_user(*after) || was_suspended;
}

bool is_protected_waiter(const live::GangPtr& gang, const live::WorkloadStore& gangs,
                         const config::Profile& profile) {
  const bool is_scheduled_here = gang && (gang->managed || !gangs.awaits_orders());
  return is_scheduled_here && gang->waits() && !is_held_by_user(*gang) &&
         gang->workload->invalid.empty() && core::uses_handovers(*gang->workload, profile);
}

std::vector<core::Handover> offer_handovers(core::Handovers& handovers, live::WorkloadStore& gangs,
                                            const SuccessionTurn& turn) {
  std::vector<live::GangPtr> all = gangs.unadmitted();
  std::erase_if(all,
                [&](const auto& each) { return !is_protected_waiter(each, gangs, turn.profile); });
  std::vector<core::ProtectedWaiter> waiting;
  waiting.reserve(all.size());
  for (const live::GangPtr& gang : all)
    waiting.push_back({gang->workload.get(), gang->queued_since(), gang->in_repair});
  std::vector<core::Handover> taken = handovers.offer(waiting, turn.profile, turn.now);
  for (std::size_t i = 0; i < all.size(); ++i) {
    const core::PredecessorPtr &offered = waiting[i].offered, &known = all[i]->predecessor;
    if (offered && (!known || *known != *offered))
      live::follow_predecessor(gangs.edit(all[i]->workload->key()), offered);
  }
  return taken;
}

}  // namespace

core::HandoverList hand_over(core::Handovers& handovers, live::WorkloadStore& gangs,
                             const SuccessionTurn& turn) {
  core::HandoverList changed;
  if (turn.profile.successor_window == 0) return changed;
  bool may_be_taken = turn.has_new_handovers;
  for (const auto& [key, before] : gangs.touched()) {
    const live::GangPtr after = gangs.find(key);
    if (before && core::uses_handovers(*before->workload, turn.profile) &&
        has_room_to_leave(*before, turn) && has_stopped(*before, after))
      changed.handovers.push_back(handovers.leave(*before->workload, turn.now));
    may_be_taken = may_be_taken || (is_protected_waiter(after, gangs, turn.profile) &&
                                    handovers.has_untaken(*after->workload));
  }
  if (!may_be_taken && changed.handovers.empty()) return changed;
  for (core::Handover& each : offer_handovers(handovers, gangs, turn))
    changed.handovers.push_back(std::move(each));
  return changed;
}

void inherit_handovers(core::Handovers& handovers, const core::HandoverList& earlier,
                       const live::WorkloadStore& gangs) {
  std::map<std::string, core::Handover> by_run;
  for (const core::Handover& each : earlier.handovers) by_run[each.run] = each;
  for (const auto& [key, gang] : gangs.all()) {
    if (!gang->admission && !gang->predecessor) continue;
    const auto own = by_run.find(core::run_of(*gang->workload));
    if (own == by_run.end()) continue;
    // A Gang has its times in whole seconds.
    const std::int64_t ended = own->second.ended - own->second.ended % config::kNanosPerSecond;
    const bool continues =
        core::is_continued(gang->predecessor) && gang->predecessor->ended >= ended;
    if (continues || (gang->admission && gang->since >= ended)) own->second.is_taken = true;
  }
  for (const auto& [run, handover] : by_run) handovers.put(handover);
}

}  // namespace tessera::server
