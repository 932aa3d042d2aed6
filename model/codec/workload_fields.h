// SPDX-License-Identifier: Apache-2.0
// The fields of workloads and of what they hold in the canonical text: see fields.h.
#pragma once

#include "model/codec/definition_fields.h"

namespace tessera::core {

template <>
inline constexpr std::array<std::string_view, 4> kNames<CheckState> = {"Pending", "Ready", "Retry",
                                                                       "Rejected"};
static_assert(kNames<CheckState>.size() == values_up_to(CheckState::kRejected));

template <>
inline constexpr std::array<std::string_view, 7> kNames<ErrorCode> = {
    "InvalidInput", "Usage", "NotFound", "Limit", "NoRoom", "Conflict", "Internal"};
static_assert(kNames<ErrorCode>.size() == values_up_to(ErrorCode::kInternal));

template <>
inline constexpr auto kFields<Error> = fields<Error>(field("code", &Error::code),
                                                     field("message", &Error::message),
                                                     field("where", &Error::where));

template <>
inline constexpr auto kFields<Origin> = fields<Origin>(field("apiVersion", &Origin::api_version),
                                                       field("kind", &Origin::kind),
                                                       field("name", &Origin::name),
                                                       field("replica", &Origin::replica),
                                                       field("uid", &Origin::uid));

template <>
inline constexpr auto kFields<WorkloadCheck::Update> =
    fields<WorkloadCheck::Update>(field("filter", &WorkloadCheck::Update::filter),
                                  field("podSet", &WorkloadCheck::Update::pod_set));

template <>
inline constexpr auto kFields<WorkloadCheck> = fields<WorkloadCheck>(
    field("name", &WorkloadCheck::name), field("state", &WorkloadCheck::state),
    field("updates", &WorkloadCheck::updates));

template <>
inline constexpr auto kFields<solver::SliceLayer> = fields<solver::SliceLayer>(
    field("level", &solver::SliceLayer::level), field("size", &solver::SliceLayer::size));

template <>
inline constexpr auto kFields<solver::TopologyRequest> = fields<solver::TopologyRequest>(
    field("balance", &solver::TopologyRequest::balance),
    field("layers", &solver::TopologyRequest::layers),
    field("preferred", &solver::TopologyRequest::preferred),
    field("required", &solver::TopologyRequest::required),
    field("unconstrained", &solver::TopologyRequest::unconstrained));

template <>
inline constexpr auto kFields<solver::IndexRule> = fields<solver::IndexRule>(
    field("label", &solver::IndexRule::label), field("offset", &solver::IndexRule::offset),
    field("subCount", &solver::IndexRule::sub_count),
    field("subLabel", &solver::IndexRule::sub_label));

template <>
inline constexpr auto kFields<solver::PodSet> = fields<solver::PodSet>(
    field("count", &solver::PodSet::count), field("filter", &solver::PodSet::filter),
    field("index", &solver::PodSet::index), field("minCount", &solver::PodSet::min_count),
    field("name", &solver::PodSet::name), field("pods", &solver::PodSet::pods),
    field("request", &solver::PodSet::request), field("topology", &solver::PodSet::topology),
    field("unit", &solver::PodSet::unit));

template <>
inline constexpr auto kFields<solver::GroupTopology> =
    fields<solver::GroupTopology>(field("preferred", &solver::GroupTopology::preferred),
                                  field("required", &solver::GroupTopology::required),
                                  field("topology", &solver::GroupTopology::topology));

template <>
inline constexpr auto kNames<solver::ExclusiveScope> = solver::kScopeNames;

template <>
inline constexpr auto kFields<solver::GroupExclusive> = fields<solver::GroupExclusive>(
    field("level", &solver::GroupExclusive::level), field("scope", &solver::GroupExclusive::scope));

template <>
inline constexpr auto kFields<solver::GroupSpread> = fields<solver::GroupSpread>(
    field("level", &solver::GroupSpread::level), field("most", &solver::GroupSpread::most, 1));

template <>
inline constexpr auto kFields<solver::GroupMaxDomains> =
    fields<solver::GroupMaxDomains>(field("level", &solver::GroupMaxDomains::level),
                                    field("most", &solver::GroupMaxDomains::most, 1));

template <>
inline constexpr auto kFields<solver::GangGroup> = fields<solver::GangGroup>(
    field("balance", &solver::GangGroup::balance), field("end", &solver::GangGroup::end),
    field("exclusive", &solver::GangGroup::exclusive),
    field("maxDomains", &solver::GangGroup::max_domains),
    field("minChildren", &solver::GangGroup::min_children),
    field("minPods", &solver::GangGroup::min_pods), field("name", &solver::GangGroup::name),
    field("parent", &solver::GangGroup::parent), field("podsBegin", &solver::GangGroup::pods_begin),
    field("podsEnd", &solver::GangGroup::pods_end), field("running", &solver::GangGroup::running),
    field("spread", &solver::GangGroup::spread), field("topology", &solver::GangGroup::topology));

template <>
inline constexpr auto kFields<solver::Gang> = fields<solver::Gang>(
    field("groups", &solver::Gang::groups), field("podSets", &solver::Gang::pod_sets));

template <>
inline constexpr auto kFields<PodShape> = fields<PodShape>(field("filter", &PodShape::filter),
                                                           field("quota", &PodShape::quota),
                                                           field("request", &PodShape::request));

template <>
inline constexpr auto kFields<SlotRun> = fields<SlotRun>(field("charged", &SlotRun::charged),
                                                         field("count", &SlotRun::count),
                                                         field("rank", &SlotRun::rank),
                                                         field("wanted", &SlotRun::wanted));

template <>
inline constexpr std::array<std::string_view, 4> kNames<Protection> = {"None", "LastResort", "Full",
                                                                       "UnlessReclaimed"};
static_assert(kNames<Protection>.size() == values_up_to(Protection::kUnlessReclaimed));

template <>
inline constexpr auto kFields<BudgetUse> = fields<BudgetUse>(
    field("allowed", &BudgetUse::allowed), field("canSuspend", &BudgetUse::can_suspend),
    field("exceeded", &BudgetUse::is_exceeded), field("name", &BudgetUse::name),
    field("pods", &BudgetUse::pods), field("yieldsToReclaim", &BudgetUse::yields_to_reclaim));

template <>
inline constexpr auto kFields<PodSetAssignment> = fields<PodSetAssignment>(
    field("count", &PodSetAssignment::count), field("delayed", &PodSetAssignment::delayed),
    field("domains", &PodSetAssignment::domains), field("flavors", &PodSetAssignment::flavors),
    field("levels", &PodSetAssignment::levels), field("name", &PodSetAssignment::name),
    field("slots", &PodSetAssignment::slots), field("usage", &PodSetAssignment::usage));

template <>
inline constexpr auto kFields<Admission> = fields<Admission>(
    field("clusterQueue", &Admission::cluster_queue), field("podSets", &Admission::pod_sets));

template <>
inline constexpr auto kFields<WorkloadCondition> = fields<WorkloadCondition>(
    field("message", &WorkloadCondition::message), field("reason", &WorkloadCondition::reason),
    field("since", &WorkloadCondition::since, INT64_MIN),
    field("status", &WorkloadCondition::status), field("type", &WorkloadCondition::type));

template <>
inline constexpr auto kFields<ReclaimablePods> = fields<ReclaimablePods>(
    field("asked", &ReclaimablePods::asked), field("askedMin", &ReclaimablePods::asked_min),
    field("count", &ReclaimablePods::count), field("podSet", &ReclaimablePods::pod_set));

template <>
inline constexpr auto kFields<Promise> = fields<Promise>(field("admission", &Promise::admission),
                                                         field("grows", &Promise::grows),
                                                         field("repairs", &Promise::repairs),
                                                         field("waitsFor", &Promise::waits_for));

template <>
inline constexpr std::array<std::string_view, 5> kNames<RepairTerms::Stage> = {
    "Undamaged", "Holds", "AwaitsPods", "Preempts", "Overdue"};
static_assert(kNames<RepairTerms::Stage>.size() == values_up_to(RepairTerms::Stage::kOverdue));

template <>
inline constexpr auto kFields<RepairTerms> = fields<RepairTerms>(
    field("independent", &RepairTerms::independent), Retired{R"("maxWait":)"},
    field("movesWhole", &RepairTerms::moves_whole), Retired{R"("since":)"},
    field("stage", &RepairTerms::stage), field("stopped", &RepairTerms::stopped),
    field("withoutFailure", &RepairTerms::without_failure));

template <>
inline constexpr auto kNames<Predecessor::Outcome> = Predecessor::kOutcomeNames;
template <>
inline constexpr auto kFields<Predecessor> = fields<Predecessor>(
    field("displacesOlderFrom", &Predecessor::displaces_older_from),
    field("ended", &Predecessor::ended), field("gpus", &Predecessor::gpus),
    field("origin", &Predecessor::origin), field("outcome", &Predecessor::outcome),
    field("priority", &Predecessor::priority, INT64_MAX),
    field("yieldsUntil", &Predecessor::yields_until));

template <>
inline constexpr auto kFields<WorkloadStatus> = fields<WorkloadStatus>(
    left_out(&WorkloadStatus::holds_reservation),  // WorkloadState::starts_at stores it.
    field("admission", &WorkloadStatus::admission),
    field("admittedAt", &WorkloadStatus::admitted_at, INT64_MIN),
    field("backsOff", &WorkloadStatus::backs_off), field("budgets", &WorkloadStatus::budgets),
    field("checks", &WorkloadStatus::checks), field("conditions", &WorkloadStatus::conditions),
    field("evicted", &WorkloadStatus::evicted), field("failed", &WorkloadStatus::failed),
    field("finished", &WorkloadStatus::finished), field("isEmpty", &WorkloadStatus::is_empty),
    field("limitIsEnforced", &WorkloadStatus::limit_is_enforced),
    field("lostNode", &WorkloadStatus::in_repair),
    field("lostSince", &WorkloadStatus::lost_since, INT64_MIN),
    field("podsReady", &WorkloadStatus::pods_ready),
    field("predecessor", &WorkloadStatus::predecessor), field("promise", &WorkloadStatus::promise),
    field("protection", &WorkloadStatus::protection),
    field("queuedSince", &WorkloadStatus::queued_since, INT64_MIN),
    field("quotaReserved", &WorkloadStatus::quota_reserved),
    field("reclaimable", &WorkloadStatus::reclaimable), field("repair", &WorkloadStatus::repair),
    field("replacesPods", &WorkloadStatus::replaces_pods),
    field("requeueAt", &WorkloadStatus::requeue_at, INT64_MIN),
    field("requeues", &WorkloadStatus::requeues), field("shed", &WorkloadStatus::shed),
    field("sparesOthers", &WorkloadStatus::spares_others),
    field("suspectNodes", &WorkloadStatus::suspect_nodes),
    field("unhealthyNodes", &WorkloadStatus::unhealthy_nodes),
    field("unreadySince", &WorkloadStatus::unready_since, INT64_MIN));

template <>
inline constexpr auto kFields<Replica> = fields<Replica>(field("podSets", &Replica::pod_sets),
                                                         field("slice", &Replica::slice));

template <>
inline constexpr auto kFields<Workload> = fields<Workload>(
    field("active", &Workload::active, true),
    field("admissionGatedBy", &Workload::admission_gated_by),
    field("baseGang", &Workload::base_gang),
    field("checkpointInterval", &Workload::checkpoint_interval),
    field("claimedDomain", &Workload::claimed_domain),
    field("claimedNodes", &Workload::claimed_nodes), field("claimsGpus", &Workload::claims_gpus),
    field("computeDomain", &Workload::compute_domain),
    field("created", &Workload::created, INT64_MIN), field("elastic", &Workload::elastic),
    field("gang", &Workload::gang),
    field("graceSeconds", &Workload::grace_seconds, kUsualGraceSeconds),
    field("heldBy", &Workload::held_by), field("heldByTemplate", &Workload::held_by_template),
    field("invalid", &Workload::invalid), field("isDelegated", &Workload::is_delegated),
    field("isService", &Workload::is_service), field("jobUid", &Workload::job_uid),
    left_out(&Workload::jobs), field("keepsSurplus", &Workload::keeps_surplus),
    field("labels", &Workload::labels), field("limit", &Workload::limit),
    field("localityWait", &Workload::locality_wait, -1), field("made", &Workload::made, INT64_MIN),
    field("maxPatience", &Workload::max_patience, INT64_MAX), field("name", &Workload::name),
    field("namespace", &Workload::namespace_name),
    field("neverPreempts", &Workload::never_preempts),
    field("notHonoured", &Workload::not_honoured), field("ofPodGroup", &Workload::of_pod_group),
    field("origin", &Workload::origin), field("originLabel", &Workload::origin_label),
    field("podPriorityClass", &Workload::pod_priority_class),
    field("preemptible", &Workload::preemptible),
    field("preemptionDelay", &Workload::preemption_delay), field("priority", &Workload::priority),
    field("priorityClass", &Workload::priority_class), field("queue", &Workload::queue),
    field("queueIsKai", &Workload::queue_is_kai), field("quotaRequests", &Workload::quota_requests),
    field("replaces", &Workload::replaces), field("replicas", &Workload::replicas),
    field("resourcesFault", &Workload::resources_fault), field("run", &Workload::run),
    field("settled", &Workload::settled), field("siblingRules", &Workload::sibling_rules),
    field("status", &Workload::status), field("templates", &Workload::templates),
    field("uid", &Workload::uid), field("unmovable", &Workload::is_unmovable),
    field("where", &Workload::where));

}  // namespace tessera::core
