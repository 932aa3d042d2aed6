// SPDX-License-Identifier: Apache-2.0
#include "server/objects/gang_orders.h"

#include "model/grown.h"
#include "model/slots.h"
#include "server/objects/members.h"

namespace tessera::live {
namespace {

using OrderKind = core::GangOrder::What;

void restore_terms(const core::AdmittedTerms& terms, const core::Admission& held,
                   core::Workload& workload) {
  workload.queue = terms.queue;
  workload.queue_is_kai = terms.queue_is_kai;
  if (workload.priority_class == terms.priority_class || workload.priority_class.empty())
    workload.priority = terms.priority;
  if (workload.gang.is_tree() || terms.levels.size() != held.pod_sets.size()) return;
  for (solver::PodSet& pods : workload.gang.pod_sets) {
    for (std::size_t i = 0; i < terms.levels.size(); ++i) {
      if (held.pod_sets[i].name == pods.name) pods.topology = terms.levels[i];
    }
  }
}

void adopt_record(const core::GangOrder& order, core::WorkloadState& gang, std::int64_t now) {
  gang.avoid = order.avoid;
  gang.deactivated = !order.active;
  gang.lost_node = order.lost_node && order.active;
  gang.requeues = order.requeues;
  gang.requeue_at = order.requeue_at;
  if (order.admission) release(gang, now);
  if (order.admitted_at > 0) gang.since = std::min(order.admitted_at, now);
  gang.promise = order.promise;
  if (!order.admission) return;
  gang.runs = false;
  gang.reason = core::Reason::kNone;
  gang.message.clear();
  gang.started = order.started;
  gang.evicting = order.evicting;
  if (!order.evicting) return;
  gang.eviction = order.reason;
  gang.eviction_began = now;
}

void hold_slots(std::shared_ptr<const core::Admission> held,
                std::shared_ptr<const core::Admission> shed, core::WorkloadState& gang) {
  gang.cluster_queue = held->cluster_queue;
  gang.admission = std::move(held);
  gang.shed = std::move(shed);
  gang.moves.clear();
  ++gang.admissions;
  settle_slots(gang);
}

/// The gang drops a decision that its Workload does not show, and will not.
void take_back_decision(const core::GangOrder& order, core::WorkloadState& gang, std::int64_t now) {
  const std::int64_t since = gang.since, lost_since = gang.lost_since;
  release(gang, now);
  gang.promise = nullptr;
  gang.eviction.reset();
  gang.preempted.reset();
  gang.requeue_at = order.requeue_at;
  ++gang.admissions;
  if (!order.admission) return;
  gang.admission = order.admission;
  gang.theirs = true;
  gang.since = since;
  if (!order.lost_node) return;
  gang.lost_since = lost_since;
  take_unhealthy_nodes(gang, *gang.workload, now);
}

void cancel_eviction(core::WorkloadState& gang) {
  // Otherwise the same timeout would evict it again at once.
  gang.started = gang.started || gang.eviction == core::EvictionReason::kPodsReadyTimeout;
  gang.unready_since = gang.requeue_at = INT64_MIN;
  gang.evicting = false;
  gang.eviction.reset();
  gang.preempted.reset();
  gang.promise = nullptr;
  hold_slots(std::make_shared<core::Admission>(
                 core::merged(*gang.admission, gang.shed ? *gang.shed : core::Admission())),
             nullptr, gang);
}

/// A gang with open slots does not grow, and one without them needs no repair.
bool needs_promise(const core::WorkloadState& gang) {
  if (!gang.promise->grows) return true;
  if (gang.admission->has_open_slots()) return gang.promise->repairs;
  std::int64_t wanted = 0;
  for (const solver::PodSet& each : gang.workload->gang.pod_sets)
    wanted += each.count - gang.facts.finished_of(each.name).count;
  return !gang.promise->repairs && gang.admission->pods() < wanted;
}

}  // namespace

bool applies_to(const core::GangOrder& order, const core::WorkloadState& gang) {
  if (gang.workload->uid != order.uid || gang.admissions != order.admissions || gang.finished())
    return false;
  if (order.what != OrderKind::kRevise && order.what != OrderKind::kCancel) return true;
  return gang.admission && gang.evicting == order.evicting && !gang.stopped;
}

void follow_order(const core::GangOrder& order, core::WorkloadState& gang, std::int64_t now) {
  const auto workload = std::make_shared<core::Workload>(*gang.workload);
  gang.workload = workload;  // The engine hears of a gang whose workload is another object.
  if (gang.stored) return take_back_decision(order, gang, now);
  if (order.what == OrderKind::kAdopt) adopt_record(order, gang, now);
  if (order.facts) gang.facts = *order.facts;
  switch (order.what) {
    case OrderKind::kAdopt:
      if (!order.admission) return;
      if (order.terms) restore_terms(*order.terms, *order.admission, *workload);
      if (workload->is_made_of_pods()) restore_pod_sets(*workload, *order.admission);
      return hold_slots(order.admission, order.shed, gang);
    case OrderKind::kRevise:
      if (order.admission) return hold_slots(order.admission, order.shed, gang);
      gang.runs = true;
      return release(gang, now);
    case OrderKind::kCancel:
      return cancel_eviction(gang);
    case OrderKind::kStopped:
      gang.stopped = gang.evicting || gang.shed;
      return;
    case OrderKind::kActivate:
    case OrderKind::kDeactivate:
      gang.deactivated = order.what == OrderKind::kDeactivate;
      gang.lost_node = false;
      gang.requeues = 0;
      gang.requeue_at = INT64_MIN;
      return;
    case OrderKind::kEvict:
    case OrderKind::kAvoidNothing:
      gang.avoid = order.avoid;
      return;
    case OrderKind::kRecovered:
      gang.lost_node = false;
      return;
    case OrderKind::kPassCheck:
      gang.passed_check = order.check;
      return;
    case OrderKind::kStarted:
    case OrderKind::kReport:
      return;
  }
}

void settle_slots(core::WorkloadState& gang) {
  gang.admission = std::make_shared<core::Admission>(
      core::with_all_runs(*gang.workload, gang.facts, *gang.admission));
  gang.broken.clear();
  if (gang.promise && !needs_promise(gang)) gang.promise = nullptr;
  if (!gang.admission->has_open_slots()) {
    gang.reason = core::Reason::kNone;
    return gang.message.clear();
  }
  std::map<topology::Symbol, std::int64_t, topology::ByText> open;
  for (const core::Slot& slot : core::slots_of(*gang.admission)) {
    if (slot.wanted) ++open[slot.host];
  }
  for (const auto& [host, pods] : open)
    gang.broken.push_back(
        {.host = host, .cause = core::BrokenHost::Cause::kListed, .pods = pods, .lost = true});
}

void take_unhealthy_nodes(core::WorkloadState& gang, const core::Workload& workload,
                          std::int64_t now) {
  gang.broken.clear();
  const std::vector<std::string>& listed = workload.status.unhealthy_nodes;
  std::map<topology::Symbol, std::int64_t, topology::ByText> lost;
  for (const core::PodSetAssignment& pod_set : gang.admission->pod_sets) {
    if (listed.empty() || !pod_set.names_hosts()) continue;
    for (const auto domain : pod_set.domains) {
      if (std::count(listed.begin(), listed.end(), domain.values.back().view()) > 0)
        lost[domain.values.back()] += domain.pods;
    }
  }
  for (const auto& [host, pods] : lost)
    gang.broken.push_back(
        {.host = host, .cause = core::BrokenHost::Cause::kListed, .pods = pods, .lost = true});
  if (lost.empty() || gang.lost_since == INT64_MIN)
    gang.lost_since = lost.empty() ? INT64_MIN : now;
}

void release(core::WorkloadState& gang, std::int64_t now) {
  gang.admission = gang.shed = nullptr;
  if (gang.promise && gang.promise->grows) gang.promise = nullptr;
  gang.facts.max_exec_time = gang.facts.admitted_limit = 0;
  gang.facts.budgets.clear();
  gang.facts.repair = {};
  gang.facts.lost_slots = 0;
  gang.growth_reason = core::Reason::kNone;
  gang.checks.clear();
  gang.passed_check.reset();
  gang.broken.clear();
  gang.moves.clear();
  gang.unready_since = gang.lost_since = INT64_MIN;
  gang.ready_withdrawn = gang.overdue = false;
  gang.theirs = gang.started = gang.evicting = gang.stopped = false;
  gang.since = now;
}

}  // namespace tessera::live
