// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/preemption_advice.h"

#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/policies/backfill.h"
#include "actors/planner/policies/nomination.h"
#include "actors/planner/policies/patience.h"
#include "actors/preemption/displacement.h"
#include "topology/text/wording.h"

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

std::optional<Preemption> victims_for(const PlanContext& context, Preemptor& preemptor,
                                      const Waiting& gang, const PlanQueue& queue) {
  const AsPlanned planned(*gang.workload, queue, context);
  std::optional<Preemption> found;
  context.backfill->without_reserved(context.backfill->borrower(gang.order(), INT64_MAX), [&] {
    const Preemptor::Gone gone(preemptor, *planned, preemptor.claimed());
    found = Nominator(*context.planner, context.definitions->flavors, context.rule(), &preemptor)
                .preempt(*planned, queue, context.worlds->current());
  });
  return found;
}

/// A Workload that is read from a file or a server shows the loss only in its conditions.
bool has_lost_node(const Workload& workload) {
  const std::vector<WorkloadCondition>& all = workload.status.conditions;
  return workload.status.in_repair || std::any_of(all.begin(), all.end(), [](const auto& each) {
           return each.type == "Evicted" && each.status == "True" &&
                  each.reason == eviction_name(EvictionReason::kNodeFailures);
         });
}

/// Names the gangs in the way that a recovering gang may not displace.
std::string safe_blockers_text(const PlanContext& context, const Workload& gang,
                               const Evidence& evidence) {
  constexpr std::size_t kMostNamed = 5;
  const std::int64_t protected_gpus = context.options->profile.protected_gpus;
  std::vector<std::string> names;
  std::int64_t others = 0;
  for (const Blocker& each : evidence.blockers) {
    if (!each.gang) continue;
    const Workload& holder = *context.worlds->live().at(*each.gang).workload;
    if (is_displaceable(holder, gang, protected_gpus)) continue;
    const bool is_kept = holder.is_delegated || (holder.queue_is_kai && !holder.is_preemptible());
    const char* const why = holder.has_protected_size(protected_gpus)     ? " (protected size)"
                            : is_kept && holder.priority <= gang.priority ? " (not preemptible)"
                                                                          : " (higher priority)";
    names.size() < kMostNamed ? names.push_back(each.name + why) : void(++others);
  }
  if (others > 0) names.push_back(std::to_string(others) + " more");
  const std::string cause =
      is_continued(gang.status.predecessor) ? "it was submitted again" : "it has lost a node";
  return names.empty() ? "" : cause + ", but may not evict " + joined_with_and(names);
}

/// Says what the profile `general` would do, with a lower size if the gang is too small for it.
std::string displacement_advice(const PlanContext& context, Waiting gang, const PlanQueue& queue) {
  const std::int64_t built_in = config::general_profile().protected_gpus;
  const std::int64_t size = std::min(built_in, gang.workload->least_gpus());
  if (!may_displace(*gang.workload, size)) return {};
  gang.recovers = true;
  Preemptor preemptor(context);
  const std::optional<Preemption> found =
      preemptor.displacing(size, [&] { return victims_for(context, preemptor, gang, queue); });
  if (!found || found->victims.empty()) return {};
  return "it has lost a node, and with " +
         (size == built_in ? "the profile general"
                           : "replacement.protectedGpus: " + std::to_string(size)) +
         " it would evict " + counted(std::ssize(found->victims), "smaller gang", "smaller gangs") +
         " and start";
}

void add_policy_advice(const PlanContext& context, const Waiting& gang, const Decision& decision,
                       PlanQueue queue, Evidence& evidence) {
  const Workload& workload = *gang.workload;
  const bool is_behind = decision.reason == Reason::kBehindHead;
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
  const std::optional<Preemption> found = victims_for(context, preemptor, gang, queue);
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

}  // namespace

void add_preemption_advice(const PlanContext& context, const Waiting& gang,
                           const Decision& decision, Evidence& evidence) {
  const Directory::Entry entry = context.definitions->directory.enter(*gang.workload);
  const bool is_behind = decision.reason == Reason::kBehindHead;
  if (entry.reason != Reason::kNone || !entry.queue->quota || context.options->ignore_quota ||
      decision.grows_from || (decision.rejections.empty() && !is_behind))
    return;
  add_policy_advice(context, gang, decision, *entry.queue, evidence);
  if (!has_lost_node(*gang.workload) || !evidence.preemption_limit.empty()) return;
  const std::int64_t protected_gpus = context.options->profile.protected_gpus;
  if (protected_gpus == 0) {
    evidence.preemption_limit = displacement_advice(context, gang, *entry.queue);
  } else if (may_displace(*gang.workload, protected_gpus)) {
    evidence.preemption_limit = safe_blockers_text(context, *gang.workload, evidence);
  }
}

}  // namespace tessera::core
