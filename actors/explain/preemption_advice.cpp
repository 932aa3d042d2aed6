// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/preemption_advice.h"

#include "actors/planner/as_planned.h"
#include "actors/planner/backfill.h"
#include "actors/planner/nomination.h"
#include "actors/planner/patience.h"

namespace tessera::core {

namespace {

void note_no_victims(Evidence& evidence) {
  const auto unknown = std::find_if(evidence.blockers.begin(), evidence.blockers.end(),
                                    [](const Blocker& each) { return !each.gang; });
  evidence.preempts_in_vain = unknown == evidence.blockers.end();
  if (!evidence.preempts_in_vain)
    evidence.preemption_limit = "gangs that run without an admission, such as " + unknown->name +
                                ", were not considered as victims";
}

PatientWait patient_wait(const PlanContext& context, const Waiting& gang, const Preemption& found) {
  const Patience patience = patience_of(context, *gang.workload, found);
  PatientWait out{patience.cost(gang.queued_since) / 3600, patience.end(gang.queued_since),
                  topology::saturating_add(gang.queued_since, patience.longest)};
  for (const Victim& victim : found.victims) out.victims.push_back(victim.held.workload);
  return out;
}

}  // namespace

void add_preemption_advice(const PlanContext& context, const Waiting& gang,
                           const Decision& decision, Evidence& evidence) {
  const Workload& workload = *gang.workload;
  const Directory::Entry entry = context.definitions->directory.enter(workload);
  const bool is_behind = decision.reason == Reason::kBehindHead;
  if (entry.reason != Reason::kNone || !entry.queue->quota || context.options->ignore_quota ||
      decision.grows_from || (decision.rejections.empty() && !is_behind))
    return;
  PlanQueue queue = *entry.queue;
  Preemptor preemptor(context);
  const bool may_preempt = preemptor.may_preempt(queue);
  const bool is_patient = decision.reason == Reason::kPatience;
  if (preemptor.is_forbidden(workload)) {
    if (may_preempt) evidence.preemption_limit = "its PriorityClass has preemptionPolicy: Never";
    return;
  }
  if (is_behind ? !may_preempt
                : !is_patient && (queue.is_kai || queue.preemption.within_queue !=
                                                      PreemptionPolicy::Whom::kNever)) {
    if (may_preempt) note_no_victims(evidence);
    return;
  }
  if (!is_behind && !is_patient)
    queue.preemption.within_queue = PreemptionPolicy::Whom::kLowerPriority;
  const AsPlanned planned(workload, queue, context);
  std::optional<Preemption> found;
  context.backfill->without_reserved(context.backfill->borrower(gang.order(), INT64_MAX), [&] {
    const Preemptor::Gone gone(preemptor, *planned, preemptor.claimed());
    found = Nominator(*context.planner, context.definitions->flavors, context.rule(), &preemptor)
                .preempt(*planned, queue, context.worlds->current());
  });
  if (may_preempt && !found) note_no_victims(evidence);
  if (!found || found->victims.empty()) return;
  if (is_patient) {
    evidence.patient = patient_wait(context, gang, *found);
    return;
  }
  Remedy& remedy = evidence.remedies.emplace_back();
  remedy.kind = is_behind ? Remedy::Kind::kHead : Remedy::Kind::kPolicy;
  remedy.subject = is_behind ? queue.name : "withinClusterQueue";
  remedy.enough = true;
  for (const Victim& victim : found->victims) remedy.evicts.push_back(victim.held.workload);
}

}  // namespace tessera::core
