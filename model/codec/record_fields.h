// SPDX-License-Identifier: Apache-2.0
// The fields of the record of a cycle in the canonical text: see fields.h.
#pragma once

#include "model/codec/input_fields.h"
#include "model/gang_order.h"
#include "model/stored_object.h"
#include "model/use_ledger.h"
#include "model/workload_state.h"

namespace tessera::core {

template <>
inline constexpr auto kNames<AccountName::Kind> = kAccountKinds;
template <>
inline constexpr auto kFields<AccountName> = fields<AccountName>(field("kind", &AccountName::kind),
                                                                 field("name", &AccountName::name));
template <>
inline constexpr auto kFields<UseEntry> =
    fields<UseEntry>(field("account", &UseEntry::account), field("deleted", &UseEntry::is_deleted),
                     field("gpuNanoseconds", &UseEntry::gpu_nanoseconds),
                     field("gpuSeconds", &UseEntry::gpu_seconds), field("gpus", &UseEntry::gpus),
                     field("held", &UseEntry::held), field("parent", &UseEntry::parent),
                     field("since", &UseEntry::since), field("time", &UseEntry::time),
                     field("use", &UseEntry::use), field("weight", &UseEntry::weight, kUseUnit));
template <>
inline constexpr auto kFields<UseRecord> = fields<UseRecord>(
    field("entries", &UseRecord::entries), field("halfLife", &UseRecord::half_life),
    field("holders", &UseRecord::holders), field("lastEvent", &UseRecord::last_event),
    field("resumesAt", &UseRecord::resumes_at), field("shift", &UseRecord::shift));

template <>
inline constexpr auto kFields<CycleRecord> = fields<CycleRecord>(
    field("admitted", &CycleRecord::admitted), field("changes", &CycleRecord::changes),
    field("cycle", &CycleRecord::cycle), field("evicted", &CycleRecord::evicted),
    field("finished", &CycleRecord::finished), field("firstInput", &CycleRecord::first_input),
    left_out(&CycleRecord::starts), left_out(&CycleRecord::not_grown), left_out(&CycleRecord::use),
    left_out(&CycleRecord::overdue), left_out(&CycleRecord::inputs),
    field("now", &CycleRecord::now, INT64_MIN), field("planned", &CycleRecord::planned),
    field("refused", &CycleRecord::refused), field("replacements", &CycleRecord::replacements));

template <>
inline constexpr auto kFields<GangEdits> = fields<GangEdits>(
    field("active", &GangEdits::active, true), field("priority", &GangEdits::priority),
    field("status", &GangEdits::status), field("text", &GangEdits::text));
template <>
inline constexpr std::array<std::string_view, 7> kNames<BrokenHost::Cause> = {
    "Gone", "NotReady", "Taint", "Drain", "Listed", "Cordon", "TimedTaint"};
static_assert(kNames<BrokenHost::Cause>.size() == values_up_to(BrokenHost::Cause::kTimedTaint));

template <>
inline constexpr auto kFields<BrokenHost> = fields<BrokenHost>(
    field("cause", &BrokenHost::cause), field("host", &BrokenHost::host),
    field("lost", &BrokenHost::lost), field("pods", &BrokenHost::pods),
    field("seconds", &BrokenHost::seconds), field("since", &BrokenHost::since, INT64_MIN));

template <>
inline constexpr auto kFields<PreemptedBy> = fields<PreemptedBy>(
    field("isSuccessor", &PreemptedBy::is_successor), field("origin", &PreemptedBy::origin),
    field("reason", &PreemptedBy::reason), field("workload", &PreemptedBy::workload));

template <>
inline constexpr auto kFields<FinishedPods> = fields<FinishedPods>(
    field("count", &FinishedPods::count), field("podSet", &FinishedPods::pod_set),
    field("ranks", &FinishedPods::ranks));

template <>
inline constexpr auto kFields<GangFacts> = fields<GangFacts>(
    field("admittedLimit", &GangFacts::admitted_limit),
    field("awaitsPods", &GangFacts::awaits_pods), field("budgets", &GangFacts::budgets),
    field("finished", &GangFacts::finished), field("heldBy", &GangFacts::held_by),
    field("isEmpty", &GangFacts::is_empty), field("lostSlots", &GangFacts::lost_slots),
    field("maxExecTime", &GangFacts::max_exec_time),
    field("neverPreempts", &GangFacts::never_preempts), field("obstacle", &GangFacts::obstacle),
    field("protection", &GangFacts::protection), field("repair", &GangFacts::repair),
    field("suspectNodes", &GangFacts::suspect_nodes));

template <>
inline constexpr auto kFields<AdmittedTerms> = fields<AdmittedTerms>(
    field("levels", &AdmittedTerms::levels), field("priority", &AdmittedTerms::priority),
    field("priorityClass", &AdmittedTerms::priority_class), field("queue", &AdmittedTerms::queue),
    field("queueIsKai", &AdmittedTerms::queue_is_kai));

template <>
inline constexpr auto kFields<WorkloadState> = fields<WorkloadState>(
    field("admission", &WorkloadState::admission), field("admissions", &WorkloadState::admissions),
    field("avoid", &WorkloadState::avoid), field("broken", &WorkloadState::broken),
    field("checks", &WorkloadState::checks), field("clusterQueue", &WorkloadState::cluster_queue),
    field("deactivated", &WorkloadState::deactivated), field("edits", &WorkloadState::edits),
    field("evicting", &WorkloadState::evicting), field("eviction", &WorkloadState::eviction),
    field("evictionBegan", &WorkloadState::eviction_began, INT64_MIN),
    field("expired", &WorkloadState::expired), field("facts", &WorkloadState::facts),
    field("generation", &WorkloadState::generation, 1), field("given", &WorkloadState::given),
    field("growthReason", &WorkloadState::growth_reason),
    field("lostNode", &WorkloadState::in_repair),
    field("lostSince", &WorkloadState::lost_since, INT64_MIN),
    field("managed", &WorkloadState::managed), field("message", &WorkloadState::message),
    field("moves", &WorkloadState::moves), field("ofPods", &WorkloadState::of_pods),
    field("overdue", &WorkloadState::overdue), field("passedCheck", &WorkloadState::passed_check),
    field("predecessor", &WorkloadState::predecessor),
    field("preempted", &WorkloadState::preempted), field("promise", &WorkloadState::promise),
    field("queuedAt", &WorkloadState::queued_at, INT64_MIN),
    field("readyWithdrawn", &WorkloadState::ready_withdrawn),
    field("reason", &WorkloadState::reason), field("replaced", &WorkloadState::replaced),
    field("requeueAt", &WorkloadState::requeue_at, INT64_MIN),
    field("requeues", &WorkloadState::requeues), field("runs", &WorkloadState::runs),
    field("shed", &WorkloadState::shed), field("since", &WorkloadState::since),
    field("source", &WorkloadState::source), field("startIsGuess", &WorkloadState::start_is_guess),
    field("started", &WorkloadState::started),
    field("startsAt", &WorkloadState::starts_at, INT64_MIN),
    field("stopped", &WorkloadState::stopped), field("stored", &WorkloadState::stored),
    field("suspended", &WorkloadState::suspended), field("theirs", &WorkloadState::theirs),
    field("unreadySince", &WorkloadState::unready_since, INT64_MIN),
    field("version", &WorkloadState::version), field("workload", &WorkloadState::workload),
    left_out(&WorkloadState::racks), left_out(&WorkloadState::wrong_transition));
template <>
inline constexpr std::array<std::string_view, 13> kNames<GangOrder::What> = {
    "Adopt",  "Evict",  "Stopped", "Activate",  "Deactivate", "AvoidNothing", "Report",
    "Revise", "Cancel", "Started", "Recovered", "PassCheck",  "EndPromise"};
static_assert(kNames<GangOrder::What>.size() == values_up_to(GangOrder::What::kEndPromise));
template <>
inline constexpr auto kFields<BudgetCount> =
    fields<BudgetCount>(field("allowed", &BudgetCount::allowed), field("name", &BudgetCount::name));
template <>
inline constexpr auto kFields<GangOrder> = fields<GangOrder>(
    field("active", &GangOrder::active, true), field("admission", &GangOrder::admission),
    field("admissions", &GangOrder::admissions),
    field("admittedAt", &GangOrder::admitted_at, INT64_MIN), field("avoid", &GangOrder::avoid),
    field("check", &GangOrder::check), field("evicting", &GangOrder::evicting),
    field("facts", &GangOrder::facts), field("lostNode", &GangOrder::in_repair),
    field("predecessor", &GangOrder::predecessor), field("preempted", &GangOrder::preempted),
    field("promise", &GangOrder::promise), field("reason", &GangOrder::reason),
    field("requeueAt", &GangOrder::requeue_at, INT64_MIN), field("requeues", &GangOrder::requeues),
    field("shed", &GangOrder::shed), field("started", &GangOrder::started),
    field("terms", &GangOrder::terms), field("uid", &GangOrder::uid),
    field("what", &GangOrder::what), field("workload", &GangOrder::workload));
template <>
inline constexpr auto kFields<InheritedUse> = fields<InheritedUse>(field("use",
                                                                         &InheritedUse::use));
template <>
inline constexpr auto kFields<BudgetChanges> = fields<BudgetChanges>(field("budgetCounts",
                                                                           &BudgetChanges::counts));
template <>
inline constexpr auto kFields<Handover> = fields<Handover>(
    field("ended", &Handover::ended), field("gpus", &Handover::gpus),
    field("origin", &Handover::origin), field("pods", &Handover::pods),
    field("podsEnd", &Handover::pods_end), field("priority", &Handover::priority, INT64_MAX),
    field("run", &Handover::run), field("taken", &Handover::is_taken));
template <>
inline constexpr auto kFields<HandoverList> = fields<HandoverList>(field("handovers",
                                                                         &HandoverList::handovers));
template <>
inline constexpr auto kFields<StoredObject> = fields<StoredObject>(
    field("anew", &StoredObject::anew), field("apiVersion", &StoredObject::api_version),
    field("created", &StoredObject::created), field("deleted", &StoredObject::deleted),
    field("edit", &StoredObject::edit), field("fact", &StoredObject::fact),
    field("generation", &StoredObject::generation), field("kind", &StoredObject::kind),
    field("name", &StoredObject::name), field("namespace", &StoredObject::namespace_name),
    field("node", &StoredObject::node), field("pod", &StoredObject::pod),
    field("ready", &StoredObject::ready), field("resizes", &StoredObject::resizes),
    field("sizes", &StoredObject::sizes), field("ties", &StoredObject::ties),
    field("uid", &StoredObject::uid), field("version", &StoredObject::version));

}  // namespace tessera::core
