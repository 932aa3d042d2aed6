// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/preemption_advice.h"

#include "actors/planner/as_planned.h"
#include "actors/planner/nomination.h"

namespace tessera::core {

void add_preemption_advice(const PlanContext& context, const Workload& workload,
                           const Decision& decision, Evidence& evidence) {
  const Directory::Entry entry = context.definitions->directory.enter(workload);
  const bool is_behind = decision.reason == Reason::kBehindHead;
  if (entry.reason != Reason::kNone || !entry.queue->quota || context.options->ignore_quota ||
      decision.grows_from || (decision.rejections.empty() && !is_behind))
    return;
  PlanQueue queue = *entry.queue;
  Preemptor preemptor(context);
  const bool may_preempt = preemptor.may_preempt(queue);
  if (is_behind ? !may_preempt
                : queue.is_kai || queue.preemption.within_queue != PreemptionPolicy::Whom::kNever) {
    evidence.preempts_in_vain = may_preempt;
    return;
  }
  if (!is_behind) queue.preemption.within_queue = PreemptionPolicy::Whom::kLowerPriority;
  const AsPlanned planned(workload, queue, context);
  const Preemptor::Gone gone(preemptor, *planned, preemptor.claimed());
  const std::optional<Preemption> found =
      Nominator(*context.planner, context.definitions->flavors, context.rule(), &preemptor)
          .preempt(*planned, queue, context.worlds->current());
  if (!found || found->victims.empty()) {
    evidence.preempts_in_vain = may_preempt && !found;
    return;
  }
  Remedy& remedy = evidence.remedies.emplace_back();
  remedy.kind = is_behind ? Remedy::Kind::kHead : Remedy::Kind::kPolicy;
  remedy.subject = is_behind ? queue.name : "withinClusterQueue";
  remedy.enough = true;
  for (const Victim& victim : found->victims) remedy.evicts.push_back(victim.held.workload);
}

}  // namespace tessera::core
