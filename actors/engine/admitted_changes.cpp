// SPDX-License-Identifier: Apache-2.0
#include "actors/engine/admitted_changes.h"

#include <algorithm>
#include <map>

#include "actors/explain/broken_gangs.h"
#include "actors/explain/never.h"
#include "actors/planner/evaluation/refit.h"
#include "actors/planner/policies/growth.h"
#include "actors/queues/admission_checks.h"
#include "model/resize.h"
#include "model/wants_more.h"

namespace tessera::core {

std::vector<Input> replace_inputs(const Definitions& definitions, const config::Profile& profile,
                                  bool listed) {
  std::map<std::size_t, std::vector<Symbol>> lost;  // by position
  for (const BrokenGang& gang : broken_gangs(*definitions.inventory)) {
    const Workload& workload = definitions.inventory->workloads[gang.workload];
    std::vector<Symbol>& hosts = lost[gang.workload];
    for (const std::string& host : workload.status.unhealthy_nodes) hosts.emplace_back(host);
    for (const BrokenHost& each : gang.hosts) {
      if (std::find(hosts.begin(), hosts.end(), each.host) == hosts.end())
        hosts.push_back(each.host);
    }
    if (profile.replaced_nodes == config::ReplacedNodes::kFirst) hosts.resize(1);
  }
  std::vector<Input> inputs;
  for (const auto& [held, position] : held_at_start(definitions.inventory)) {
    if (held.workload->status.unhealthy_nodes.empty() == listed) continue;
    const auto queue = definitions.directory.queues().find(held.admission->cluster_queue);
    const bool second_pass = held.admission->is_delayed() && !held.workload->status.evicted &&
                             queue != definitions.directory.queues().end() &&
                             open_checks(*held.workload, queue->second, *held.admission).empty();
    if (second_pass || lost.contains(position))
      inputs.emplace_back(Replace{held.gang, std::move(lost[position])});
  }
  return inputs;
}

std::shared_ptr<const Workload> as_successor(const PlanContext& context, const Workload& slice,
                                             const Admitted& old) {
  const Directory::Entry entry = context.definitions->directory.enter(slice);
  if (!slice.active || entry.reason != Reason::kNone || old.workload->status.evicted ||
      old.admission->is_delayed() || !differs_only_in_size(*old.workload, slice))
    return nullptr;
  const auto successor = std::make_shared<Workload>(slice);
  successor->elastic = true;
  successor->name = old.workload->name;  // the bound pods name that one
  successor->status.admission = cut_to(slice, *old.admission);
  return Refit(context, *successor, *successor->status.admission).is_stale() ? nullptr : successor;
}

Decision slice_decision(const PlanContext& context, const Admitted& slice,
                        const CycleRecords& records) {
  const Workload& workload = *slice.workload;
  const PlanQueue& queue = *context.definitions->directory.enter(workload).queue;
  Decision decision;
  decision.cluster_queue = slice.admission->cluster_queue;
  if (!wants_more(workload, *slice.admission)) {
    decision.outcome = Outcome::kPlaced;
    decision.pod_sets = Refit(context, workload, *slice.admission).decided();
    if (context.options->profile.replaced_nodes == config::ReplacedNodes::kFirst) {
      for (PodSetDecision& pod_set : decision.pod_sets)
        pod_set.placement = solver::in_path_order(pod_set.placement);
    }
    return decision;
  }
  Attempt attempt = evaluate_growth(context, workload, queue, *slice.admission);
  decision.reason = attempt.rejections.empty() && !attempt.uncovered
                        ? Reason::kBehindHead
                        : plain_reason(queue, context.worlds->current().ledger(), attempt);
  if (attempt.invalid()) decision.outcome = Outcome::kInvalid;
  decision.failed_pod_set = attempt.failed_pod_set;
  decision.rejections = std::move(attempt.rejections);
  decision.grows_from = slice.admission->pods();
  for (const auto& record : records) {
    for (const RefusedWorkload& each : record->refused) {
      if (each.gang == slice.gang) decision.preemption = each.preemption;
    }
  }
  if (decision.preemption) decision.reason = Reason::kPreempting;
  return decision;
}

std::map<std::size_t, std::shared_ptr<const Workload>> outdated_slices(
    const Inventory& inventory, const std::vector<std::size_t>& positions) {
  std::map<std::string_view, std::map<std::pair<std::int64_t, std::string_view>, std::size_t>>
      rivals;
  for (const std::size_t position : positions) {
    const Workload& each = inventory.workloads[position];
    if (!each.replaces.empty() && each.active && each.invalid.empty())
      rivals[each.replaces][{each.created, each.name}] = position;
  }
  std::map<std::size_t, std::shared_ptr<const Workload>> outdated;
  for (auto& [replaced, by_age] : rivals) {
    const Workload& latest = inventory.workloads[by_age.extract(std::prev(by_age.end())).mapped()];
    for (const auto& [age, position] : by_age) {
      const auto gated = std::make_shared<Workload>(inventory.workloads[position]);
      gated->held_by =
          "workload/" + latest.name + ", a later slice that also replaces " + latest.replaces;
      outdated[position] = gated;
    }
  }
  return outdated;
}

}  // namespace tessera::core
