// SPDX-License-Identifier: Apache-2.0
#include "actors/cycle/preemptions.h"

namespace tessera::core {
namespace {

/// The gang gives its room back at once, and goes on waiting as if it had not been admitted.
void withdraw(const Withdrawal& withdrawal, GangRouter& router, CycleRecord& record) {
  const GangId id = withdrawal.gang;
  if (!withdrawal.growth) {
    router.promises().overtake_followers(*router.gangs().find(id), router.gangs());
    LifeStep step = router.gangs().take(Evict{id});
    step.evicted = step.begins_eviction = false;  // Its patience does not begin again.
    record.evicted.push_back(id);
    return router.apply(step, record);
  }
  router.apply(router.gangs().begin_to_shed(id), record);
  router.gangs().shrink(id, *withdrawal.growth);
  router.next_request().shrunk.emplace_back(id, router.gangs().find(id)->admission);
  router.tracks().note_freed(router.gangs().find(id)->queue, withdrawal.growth.get());
  router.offer_growth(id);
}

}  // namespace

std::vector<GangId> take_promised_turns(Plan& plan, Promises& promises) {
  std::vector<GangId> ended;
  for (const QueueOutcomes& queue : plan.queues) {
    if (!queue.promised) continue;
    const TurnOutcome& outcome = queue.outcomes[0];
    if (outcome.turn == Turn::kNotReached) {
      promises.wake();
    } else if (outcome.turn != Turn::kPromised) {
      promises.forget(ended.emplace_back(outcome.gang));
      if (outcome.turn == Turn::kRefused) promises.note_lapse(outcome.gang);
    }
  }
  std::erase_if(plan.queues, [](const QueueOutcomes& each) { return each.promised; });
  return ended;
}

bool take_preemptions(const Plan& plan, GangRouter& router, CycleRecord& record) {
  bool has_victims = false;
  for (const RefusedWorkload& refused : plan.refused) {
    if (router.promises().is_for_repair(refused.gang)) router.end_promise(refused.gang);
    if (!refused.preemption) continue;
    // The plan may have ended before the promised gangs had their turn.
    if (refused.preemption->promise->repairs && !refused.preemption->victims.empty())
      router.tracks().touch(router.gangs().find(refused.gang)->queue);
    const bool is_held = refused.preemption->is_held;
    if (is_held)
      router.promises().give(refused.gang, refused.workload, refused.preemption->promise);
    if (is_held && !refused.grows && refused.preemption->victims.empty() &&
        refused.preemption->withdrawals.empty())
      router.promises().allow_overtaking(refused.gang);
    for (const Withdrawal& each : refused.preemption->withdrawals) {
      router.promises().note_history(each.gang, refused.gang);
      withdraw(each, router, record);
    }
    for (const Victim& victim : refused.preemption->victims) {
      const GangId id = victim.held.gang;
      if (router.promises().state().evicting.contains(id)) continue;
      router.promises().note_eviction(id, refused.gang, victim.shed);
      has_victims = true;
      if (is_held && router.order() == config::Rounds::kSequential)
        router.promises().allow_cancelling(id, *router.gangs().find(id));
      if (is_held) router.promises().note_history(id, refused.gang);
      if (is_held && victim.promise)
        router.promises().give(id, victim.held.workload, victim.promise);
      if (victim.shed) {
        router.apply(router.gangs().begin_to_shed(id), record);
      } else if (router.limits().evictions == CycleLimits::Evictions::kReal) {
        if (!is_held) router.promises().note_repeat(id, refused.gang);
        router.apply(router.gangs().take(Evict{id, INT64_MIN, true, EvictionReason::kPreempted}),
                     record);
      }
    }
  }
  return has_victims;
}

void spare_needless_victims(const Plan& plan, GangRouter& router, CycleRecord& record) {
  for (const Admitted& each : plan.admitted)
    router.promises().confirm_evicted_siblings(*each.workload);
  for (const RefusedWorkload& each : plan.refused) {
    if (each.preemption) router.promises().confirm_evicted_siblings(*each.workload);
  }
  for (const Replacement& each : record.replacements) {
    const Gang* moved = each.admission ? router.gangs().find(each.gang) : nullptr;
    if (moved != nullptr) router.promises().confirm_evicted_siblings(*moved->workload);
  }
  while (const auto victim = router.promises().cancel_needless_eviction()) {
    const auto& [id, before] = *victim;
    LifeStep step = router.gangs().spare(id, before);
    if (!router.limits().state_grows && before.workload->status.admission)
      step.next = LifeStep::Next::kStays;
    router.apply(step, record);
    router.repairs().wake();
    router.tracks().wake_sleepers();
    router.tracks().touch(before.queue);  // The promised gangs need another cycle.
  }
}

void end_shedding(GangId id, GangRouter& router, CycleRecord& record) {
  const auto shed = router.promises().state().shedding.find(id);
  if (shed == router.promises().state().shedding.end()) return;
  const Gang& gang = *router.gangs().find(id);
  router.tracks().note_freed(gang.queue, shed->second.get());
  LifeStep step = router.gangs().shrink(id, *shed->second);
  if (!router.limits().state_grows) step.next = LifeStep::Next::kStays;
  router.next_request().shrunk.emplace_back(id, gang.admission);
  router.promises().end_eviction(id);
  router.promises().wake();
  router.apply(step, record);
}

}  // namespace tessera::core
