// SPDX-License-Identifier: Apache-2.0
#include "server/objects/gang_life.h"

#include "ingest/workloads/workload_admission.h"
#include "model/grown.h"
#include "model/resize.h"
#include "model/slots.h"
#include "model/surplus.h"
#include "server/objects/members.h"

namespace tessera::live {
namespace {

using Phase = core::WorkloadState::Phase;
using PodsByHost = std::map<topology::Symbol, std::int64_t, topology::ByText>;

void begin_transition(const char* name, core::WorkloadState& gang,
                      std::initializer_list<Phase> from) {
  if (std::count(from.begin(), from.end(), gang.phase()) == 0) gang.wrong_transition = name;
}

bool can_use_its_promise(const core::WorkloadState& gang) {
  if (gang.deactivated || gang.runs) return false;
  return !gang.promise->grows || (gang.admission && !gang.evicting);
}

void drop_useless_promise(core::WorkloadState& gang) {
  if (gang.promise && !can_use_its_promise(gang)) gang.promise = nullptr;
}

/// Each new admission makes the orders for the previous one void.
void hold(core::WorkloadState& gang, AdmissionPtr admission) {
  gang.admission = std::move(admission);
  gang.moves.clear();
  ++gang.admissions;
}

void hold_slots(core::WorkloadState& gang, AdmissionPtr held, AdmissionPtr lost) {
  gang.cluster_queue = held->cluster_queue;
  hold(gang, std::move(held));
  gang.shed = std::move(lost);
  settle_slots(gang);
}

void hold_decision(core::WorkloadState& gang, AdmissionPtr admission) {
  hold(gang, std::move(admission));
  gang.theirs = false;
}

void hold_planned(core::WorkloadState& gang, AdmissionPtr admission) {
  hold_decision(gang, std::move(admission));
  if (gang.managed) settle_slots(gang);
  gang.promise = nullptr;
  gang.growth_reason = core::Reason::kNone;
}

void forget_eviction(core::WorkloadState& gang) {
  gang.eviction.reset();
  gang.preempted.reset();
  gang.promise = nullptr;
}

void forget_reason(core::WorkloadState& gang) {
  gang.reason = core::Reason::kNone;
  gang.message.clear();
}

void list_as_lost(const PodsByHost& hosts, core::WorkloadState& gang) {
  for (const auto& [host, pods] : hosts)
    gang.broken.push_back(
        {.host = host, .cause = core::BrokenHost::Cause::kListed, .pods = pods, .lost = true});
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

/// The pods of a pod set that is gone need not be stopped any more.
void forget_removed_surplus(core::WorkloadState& gang, const core::Workload& workload) {
  if (!gang.shed) return;
  const auto shed = std::make_shared<core::Admission>(*gang.shed);
  std::erase_if(shed->pod_sets,
                [&](const auto& each) { return !ingest::find_pod_set(workload, each.name); });
  gang.shed = workload.is_made_of_pods() && shed->pods() > 0 ? shed : nullptr;
}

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

}  // namespace

std::string_view broken_invariant(const core::WorkloadState& gang) {
  if (gang.wrong_transition != nullptr) return gang.wrong_transition;
  const bool holds = gang.admission != nullptr, loses_pods = gang.evicting || gang.shed;
  const std::pair<bool, std::string_view> invariants[] = {
      {holds || !(loses_pods || gang.started || gang.theirs || !gang.broken.empty()),
       "only a gang with an admission starts, or loses pods or hosts"},
      {!holds || !(gang.finished() || gang.runs), "a finished or unqueued gang holds nothing"},
      {!gang.stopped || loses_pods, "only a gang that loses pods is stopped"},
      {!gang.evicting || gang.eviction, "an eviction has a reason"},
      {!holds || gang.evicting || !gang.eviction, "an admission ends the last eviction"},
      {!gang.promise || can_use_its_promise(gang), "a gang can use its promise"},
      {gang.in_repair || !core::is_continued(gang.predecessor), "a successor is in repair"},
  };
  for (const auto& [is_true, invariant] : invariants) {
    if (!is_true) return invariant;
  }
  return {};
}

bool will_preempt_for_repair(const core::WorkloadState& gang) {
  return gang.admission && gang.reason == core::Reason::kPatience;
}

void admit(core::WorkloadState& gang, const core::Admitted& admitted, std::int64_t now) {
  begin_transition("admit", gang, {Phase::kWaiting});
  hold_planned(gang, admitted.admission);
  forget_reason(gang);
  forget_eviction(gang);
  gang.checks = admitted.waits_for_checks;
  gang.racks = admitted.racks;
  gang.cluster_queue = admitted.admission->cluster_queue;
  gang.since = now;
  gang.requeue_at = INT64_MIN;
  gang.avoid.clear();
  // In a cluster, the admission may still be withdrawn, so the connector says when it runs.
  if (!gang.in_repair || !gang.managed) end_repair(gang);
  if (gang.managed) gang.facts.admitted_limit = gang.workload->limit;
  // This saves the connector a report before it releases the pods.
  if (gang.admission->pods() >= gang.workload->total_pods()) gang.facts.never_preempts = false;
}

void accept(core::WorkloadState& gang, const core::WorkloadStatus& shown, std::int64_t now) {
  release(gang, now);
  if (!shown.admission) return;
  hold(gang, std::make_shared<core::Admission>(*shown.admission));
  forget_eviction(gang);
  gang.cluster_queue = gang.admission->cluster_queue;
  gang.theirs = true;
  if (shown.admitted_at != INT64_MIN) gang.since = shown.admitted_at;
}

void adopt(core::WorkloadState& gang, const core::GangOrder& record, std::int64_t now) {
  gang.avoid = record.avoid;
  set_active(gang, record.active);
  gang.in_repair = record.in_repair && record.active;
  gang.predecessor =
      core::is_continued(record.predecessor) == gang.in_repair ? record.predecessor : nullptr;
  gang.requeues = record.requeues;
  gang.requeue_at = record.requeue_at;
  if (record.admission) {
    release(gang, now);
    forget_eviction(gang);
  }
  if (record.facts) gang.facts = *record.facts;
  if (record.admitted_at > 0) gang.since = std::min(record.admitted_at, now);
  if (!record.admission) return set_promise(gang, record.promise);
  gang.runs = false;
  forget_reason(gang);
  gang.started = record.started;
  gang.evicting = record.evicting;
  gang.preempted = record.preempted;
  if (record.evicting) {
    gang.eviction = record.reason;
    gang.eviction_began = now;
  }
  const auto workload = std::make_shared<core::Workload>(*gang.workload);
  if (record.terms) restore_terms(*record.terms, *record.admission, *workload);
  if (workload->is_made_of_pods()) restore_pod_sets(*workload, *record.admission);
  gang.workload = workload;
  gang.promise = record.promise;
  hold_slots(gang, record.admission, record.shed);
  drop_useless_promise(gang);
}

void take_back(core::WorkloadState& gang, const core::TakeBack& order, std::int64_t now) {
  // The engine hears of a gang whose workload is another object.
  gang.workload = std::make_shared<core::Workload>(*gang.workload);
  const std::int64_t since = gang.since, lost_since = gang.lost_since;
  release(gang, now);
  forget_eviction(gang);
  hold(gang, order.admission);
  gang.requeue_at = order.requeue_at;
  if (!order.admission) return;
  gang.theirs = true;
  gang.since = since;
  if (!order.has_unhealthy_nodes) return;
  gang.lost_since = lost_since;
  take_unhealthy_nodes(gang, *gang.workload, now);
}

void succeed(core::WorkloadState& slice, core::WorkloadState& replaced, std::int64_t now) {
  begin_transition("succeed", slice, {Phase::kWaiting});
  if (replaced.admission) {
    hold(slice,
         std::make_shared<core::Admission>(core::cut_to(*slice.workload, *replaced.admission)));
    forget_eviction(slice);
    slice.cluster_queue = replaced.cluster_queue;
    slice.checks = replaced.checks;
    slice.started = replaced.started;
    slice.since = now;
    slice.reason = core::Reason::kNone;
  }
  const auto finished = std::make_shared<core::Workload>(*replaced.workload);
  finished->status.finished = true;
  release(replaced, now);
  replaced.workload = finished;
  replaced.replaced = true;
}

void inherit(core::WorkloadState& heir, const core::WorkloadState& ending, std::int64_t now) {
  begin_transition("inherit", heir, {Phase::kWaiting});
  heir.in_repair = ending.in_repair;
  heir.requeues = ending.requeues;
  heir.requeue_at = ending.requeue_at;
  if (ending.phase() != Phase::kAdmitted) return;
  hold(heir, ending.admission);
  forget_reason(heir);
  heir.cluster_queue = ending.cluster_queue;
  heir.checks = ending.checks;
  heir.broken = ending.broken;
  heir.lost_since = ending.lost_since;
  heir.since = now;
  heir.started =
      true;  // It restarts, and keeps its nodes while its controller holds its pods back.
  heir.facts.never_preempts = false;
}

void grow(core::WorkloadState& gang, const core::Admission& added) {
  begin_transition("grow", gang, {Phase::kAdmitted, Phase::kShedding});
  hold_planned(gang, std::make_shared<core::Admission>(core::merged(*gang.admission, added)));
}

void revise(core::WorkloadState& gang, AdmissionPtr held, AdmissionPtr lost) {
  begin_transition("revise", gang, {Phase::kAdmitted, Phase::kShedding, Phase::kEvicting});
  hold_slots(gang, std::move(held), std::move(lost));
}

void shrink(core::WorkloadState& gang, const core::Workload& resized, const core::Admission& rest) {
  begin_transition("shrink", gang, {Phase::kAdmitted, Phase::kShedding});
  if (rest.pods() < gang.admission->pods()) ++gang.admissions;
  forget_removed_surplus(gang, resized);
  gang.admission = std::make_shared<core::Admission>(core::cut_to(resized, rest));
  gang.moves.clear();
}

void rename_pod_sets(core::WorkloadState& gang, const core::Workload& old) {
  begin_transition("rename_pod_sets", gang, {Phase::kAdmitted, Phase::kShedding, Phase::kEvicting});
  gang.admission =
      std::make_shared<core::Admission>(core::with_new_names(old, *gang.workload, *gang.admission));
  forget_removed_surplus(gang, *gang.workload);
  ++gang.admissions;
}

void replace_hosts(core::WorkloadState& gang, const core::Replacement& replacement,
                   std::int64_t now) {
  // One cycle can repair a gang and then preempt it, and its evictions are stored first.
  begin_transition("replace_hosts", gang, {Phase::kAdmitted, Phase::kShedding, Phase::kEvicting});
  const bool is_second_pass = gang.admission->is_delayed();
  AdmissionPtr held = replacement.admission;
  if (gang.shed) {
    gang.shed = std::make_shared<core::Admission>(core::last_ranks(*held, *gang.shed));
    held = std::make_shared<core::Admission>(core::unmerged(*held, *gang.shed));
  }
  hold_decision(gang, std::move(held));
  forget_reason(gang);
  std::erase_if(gang.broken, [](const core::BrokenHost& each) { return each.lost; });
  gang.lost_since = INT64_MIN;
  if (is_second_pass) {
    gang.since = now;
  } else {
    gang.moves = replacement.moves;
  }
}

void move_to_pods(core::WorkloadState& gang, AdmissionPtr moved) {
  begin_transition("move_to_pods", gang, {Phase::kAdmitted});
  gang.admission = std::move(moved);
}

void settle_slots(core::WorkloadState& gang) {
  gang.admission = std::make_shared<core::Admission>(
      core::with_all_runs(*gang.workload, gang.facts, *gang.admission));
  gang.broken.clear();
  if (gang.promise && !needs_promise(gang)) gang.promise = nullptr;
  if (!gang.admission->has_open_slots()) return forget_reason(gang);
  PodsByHost open;
  for (const core::Slot& slot : core::slots_of(*gang.admission)) {
    if (slot.wanted) ++open[slot.host];
  }
  list_as_lost(open, gang);
}

void take_unhealthy_nodes(core::WorkloadState& gang, const core::Workload& workload,
                          std::int64_t now) {
  gang.broken.clear();
  const std::vector<std::string>& listed = workload.status.unhealthy_nodes;
  PodsByHost lost;
  for (const core::PodSetAssignment& pod_set : gang.admission->pod_sets) {
    if (listed.empty() || !pod_set.names_hosts()) continue;
    for (const auto domain : pod_set.domains) {
      if (std::count(listed.begin(), listed.end(), domain.values.back().view()) > 0)
        lost[domain.values.back()] += domain.pods;
    }
  }
  list_as_lost(lost, gang);
  if (lost.empty() || gang.lost_since == INT64_MIN)
    gang.lost_since = lost.empty() ? INT64_MIN : now;
}

void outdate_orders(core::WorkloadState& gang) {
  if (gang.admissions > 0) ++gang.admissions;
  gang.moves.clear();
}

void start(core::WorkloadState& gang) {
  begin_transition("start", gang, {Phase::kAdmitted, Phase::kShedding});
  gang.started = true;
}

void choose_as_victim(core::WorkloadState& gang, core::PreemptedBy preemptor) {
  begin_transition("choose_as_victim", gang,
                   {Phase::kAdmitted, Phase::kShedding, Phase::kEvicting});
  gang.preempted = std::move(preemptor);
}

void shed(core::WorkloadState& gang, const AdmissionPtr& pods) {
  begin_transition("shed", gang, {Phase::kAdmitted});
  gang.shed = gang.managed
                  ? std::make_shared<core::Admission>(core::last_ranks(*gang.admission, *pods))
                  : pods;
  hold_decision(gang,
                std::make_shared<core::Admission>(core::unmerged(*gang.admission, *gang.shed)));
}

void end_shedding(core::WorkloadState& gang) {
  begin_transition("end_shedding", gang, {Phase::kShedding});
  gang.shed = nullptr;
  gang.preempted.reset();
  gang.stopped = false;
}

void begin_eviction(core::WorkloadState& gang, const core::LifeChange& change, std::int64_t now) {
  begin_transition("begin_eviction", gang, {Phase::kAdmitted, Phase::kShedding});
  gang.stopped = false;
  gang.evicting = true;
  drop_useless_promise(gang);
  gang.eviction = change.reason;
  gang.eviction_began = now;
  if (!gang.in_repair || !gang.managed) end_repair(gang);
  if (core::is_loss_of_node(change.reason, *gang.workload, gang.facts.repair)) begin_repair(gang);
  gang.requeues = change.requeues + (change.reason == core::EvictionReason::kBindTimeout ? 1 : 0);
  gang.requeue_at = change.requeue_at;
}

void cancel_eviction(core::WorkloadState& gang) {
  begin_transition("cancel_eviction", gang, {Phase::kShedding, Phase::kEvicting});
  // Otherwise the same timeout would evict it again at once.
  gang.started = gang.started || gang.eviction == core::EvictionReason::kPodsReadyTimeout;
  gang.unready_since = gang.requeue_at = INT64_MIN;
  gang.evicting = false;
  forget_eviction(gang);
  const core::Admission lost = gang.shed ? *gang.shed : core::Admission();
  hold_slots(gang, std::make_shared<core::Admission>(core::merged(*gang.admission, lost)), nullptr);
}

void confirm_stop(core::WorkloadState& gang) { gang.stopped = gang.evicting || gang.shed; }

void release(core::WorkloadState& gang, std::int64_t now) {
  gang.admission = gang.shed = nullptr;
  drop_useless_promise(gang);
  gang.facts.max_exec_time = gang.facts.admitted_limit = 0;
  gang.facts.budgets.clear();
  gang.facts.repair = {};
  gang.facts.lost_slots = 0;
  gang.facts.is_empty = false;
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

void set_promise(core::WorkloadState& gang, std::shared_ptr<const core::Promise> promise) {
  gang.promise = std::move(promise);
  drop_useless_promise(gang);
}

void set_unqueued(core::WorkloadState& gang, bool runs) {
  gang.runs = runs;
  drop_useless_promise(gang);
}

void set_active(core::WorkloadState& gang, bool active) {
  gang.deactivated = !active;
  drop_useless_promise(gang);
}

void forget_backoff(core::WorkloadState& gang) {
  gang.requeues = 0;
  gang.requeue_at = INT64_MIN;
}

void begin_repair(core::WorkloadState& gang) { gang.in_repair = true; }

void end_repair(core::WorkloadState& gang) {
  gang.in_repair = false;
  gang.predecessor = nullptr;
}

void follow_predecessor(core::WorkloadState& gang, core::PredecessorPtr predecessor) {
  begin_transition("follow_predecessor", gang, {Phase::kWaiting});
  // The engine hears of a gang whose workload is another object.
  gang.workload = std::make_shared<core::Workload>(*gang.workload);
  gang.in_repair = core::is_continued(predecessor);
  gang.predecessor = std::move(predecessor);
}

}  // namespace tessera::live
