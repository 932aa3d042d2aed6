// SPDX-License-Identifier: Apache-2.0
// The fields of what was decided, and of refusals with their evidence, in the canonical text: see
// fields.h.
#pragma once

#include "model/codec/workload_fields.h"
#include "model/cycle_record.h"

namespace tessera::core {

/// The names that reason_name() gives, as a table.
struct ReasonNames {
  static constexpr std::size_t size() { return static_cast<std::size_t>(Reason::kEnd); }
  std::string_view operator[](std::size_t i) const { return reason_name(static_cast<Reason>(i)); }
};
template <>
inline constexpr ReasonNames kNames<Reason> = {};

template <>
inline constexpr std::array<std::string_view, 14> kNames<FlavorRejection::Kind> = {
    "Missing",      "NotTopologyAware", "OnlyTopologyAware",
    "UnknownLevel", "NoTopology",       "Taint",
    "Affinity",     "OverMaximum",      "NoUnusedQuota",
    "Placement",    "NoTopologyFlavor", "SeveralTopologyFlavors",
    "Uncovered",    "NotNominated"};
static_assert(kNames<FlavorRejection::Kind>.size() ==
              values_up_to(FlavorRejection::Kind::kNotNominated));

template <>
inline constexpr std::array<std::string_view, 4> kNames<Severity> = {"TopologyPlacement", "Quota",
                                                                     "Maximum", "Flavor"};
static_assert(kNames<Severity>.size() == values_up_to(Severity::kFlavor));

template <>
inline constexpr std::array<std::string_view, 23> kNames<solver::Obstacle> = {
    "NoneFits",       "SomeFit",           "LayersShort",       "NoDomains",
    "UnknownLevel",   "UnknownSliceLevel", "SliceAboveRequest", "SliceSizeMissing",
    "NoLevel",        "UnknownLayerLevel", "LayerNotLower",     "LayerNotDividing",
    "SliceRemainder", "LeaderDoesNotFit",  "GroupShape",        "StaleDomain",
    "DomainShort",    "Overbooked",        "Scattered",         "TreeDoesNotFit",
    "TreeBounded",    "TreeShortOfPods",   "TreeUnknownLevel"};
static_assert(kNames<solver::Obstacle>.size() == values_up_to(solver::Obstacle::kTreeUnknownLevel));

template <>
inline constexpr std::array<std::string_view, 5> kNames<solver::CauseCount::Kind> = {
    "Resource", "Taint", "NodeSelector", "Affinity", "Domain"};
static_assert(kNames<solver::CauseCount::Kind>.size() ==
              values_up_to(solver::CauseCount::Kind::kDomain));

template <>
inline constexpr std::array<std::string_view, 6> kNames<LifeChange::Kind> = {
    "Started", "Suspended", "Resumed", "Evicting", "Shrunk", "Spared"};
static_assert(kNames<LifeChange::Kind>.size() == values_up_to(LifeChange::Kind::kSpared));

template <>
inline constexpr std::array<std::string_view, 9> kNames<EvictionReason> = {
    "Requested",         "Deactivated", "PodsReadyTimeout", "NodeFailures", "ClusterQueueStopped",
    "LocalQueueStopped", "BindTimeout", "Preempted",        "Withdrawn"};
static_assert(kNames<EvictionReason>.size() == values_up_to(EvictionReason::kWithdrawn));

template <>
inline constexpr auto kFields<solver::CauseCount> = fields<solver::CauseCount>(
    field("detail", &solver::CauseCount::detail), field("kind", &solver::CauseCount::kind),
    field("leaves", &solver::CauseCount::leaves));

template <>
inline constexpr auto kFields<solver::LayerCount> = fields<solver::LayerCount>(
    field("fits", &solver::LayerCount::fits), field("level", &solver::LayerCount::level),
    field("need", &solver::LayerCount::need));

/// Without the steps that the search took: the same refusal may take more or fewer.
template <>
inline constexpr auto kFields<solver::Refusal> = fields<solver::Refusal>(
    field("causes", &solver::Refusal::causes), field("fits", &solver::Refusal::fits),
    field("group", &solver::Refusal::group), field("layers", &solver::Refusal::layers),
    field("leaves", &solver::Refusal::leaves), field("level", &solver::Refusal::level, -1),
    field("levelA", &solver::Refusal::level_a), field("levelB", &solver::Refusal::level_b),
    field("need", &solver::Refusal::need), field("obstacle", &solver::Refusal::obstacle),
    field("podSet", &solver::Refusal::pod_set), field("sizeA", &solver::Refusal::size_a),
    field("sizeB", &solver::Refusal::size_b), field("sliceSize", &solver::Refusal::slice_size, 1),
    left_out(&solver::Refusal::steps));

template <>
inline constexpr auto kFields<FlavorRejection> = fields<FlavorRejection>(
    field("flavor", &FlavorRejection::flavor), field("kind", &FlavorRejection::kind),
    field("level", &FlavorRejection::level), field("limit", &FlavorRejection::limit),
    field("limitingQueue", &FlavorRejection::limiting_queue),
    field("missing", &FlavorRejection::missing), field("podSet", &FlavorRejection::pod_set),
    field("previous", &FlavorRejection::previous), field("refusal", &FlavorRejection::refusal),
    field("request", &FlavorRejection::request), field("resource", &FlavorRejection::resource),
    field("taint", &FlavorRejection::taint), field("used", &FlavorRejection::used));

/// Only the members that a refusal fills. Where pods go stands in an Admission, by names.
template <>
inline constexpr auto kFields<Attempt> = fields<Attempt>(
    left_out(&Attempt::placed), left_out(&Attempt::pod_sets),
    field("failedPodSet", &Attempt::failed_pod_set), field("rejections", &Attempt::rejections),
    field("uncovered", &Attempt::uncovered));

template <>
inline constexpr auto kFields<RoundOutcome> = fields<RoundOutcome>(
    field("inadmissible", &RoundOutcome::inadmissible), field("lost", &RoundOutcome::lost),
    field("overlaps", &RoundOutcome::overlaps), field("round", &RoundOutcome::round),
    field("severity", &RoundOutcome::severity));

template <>
inline constexpr auto kFields<Admitted> = fields<Admitted>(
    left_out(&Admitted::workload), left_out(&Admitted::since), left_out(&Admitted::racks),
    field("admission", &Admitted::admission), field("gang", &Admitted::gang),
    field("grows", &Admitted::grows), field("waitsForChecks", &Admitted::waits_for_checks));

template <>
inline constexpr auto kNames<PreemptionReason> = kPreemptionReasons;

template <>
inline constexpr auto kFields<Victim> = fields<Victim>(field("already", &Victim::already),
                                                       field("held", &Victim::held),
                                                       field("promise", &Victim::promise),
                                                       field("reason", &Victim::reason),
                                                       field("shed", &Victim::shed));

template <>
inline constexpr auto kFields<Withdrawal> =
    fields<Withdrawal>(field("admissions", &Withdrawal::admissions),
                       field("gang", &Withdrawal::gang), field("growth", &Withdrawal::growth));

template <>
inline constexpr auto kFields<Preemption> = fields<Preemption>(
    left_out(&Preemption::pod_sets), field("bounded", &Preemption::bounded),
    field("held", &Preemption::is_held), field("promise", &Preemption::promise),
    field("victims", &Preemption::victims), field("withdrawals", &Preemption::withdrawals));

/// The workload stands in the input that submitted it. The time that its evaluation took is no
/// part of the record.
template <>
inline constexpr auto kFields<RefusedWorkload> = fields<RefusedWorkload>(
    left_out(&RefusedWorkload::workload), left_out(&RefusedWorkload::nanoseconds),
    field("attempt", &RefusedWorkload::attempt),
    field("clusterQueue", &RefusedWorkload::cluster_queue),
    field("detail", &RefusedWorkload::detail), field("gang", &RefusedWorkload::gang),
    field("grows", &RefusedWorkload::grows), field("placedBefore", &RefusedWorkload::placed_before),
    field("preemption", &RefusedWorkload::preemption), field("reason", &RefusedWorkload::reason),
    field("round", &RefusedWorkload::round));

template <>
inline constexpr std::array<std::string_view, 3> kNames<Replacement::Result> = kReplacementResults;

template <>
inline constexpr auto kFields<Move> = fields<Move>(field("from", &Move::from),
                                                   field("podSet", &Move::pod_set),
                                                   field("pods", &Move::pods),
                                                   field("rank", &Move::rank),
                                                   field("to", &Move::to));

template <>
inline constexpr auto kFields<Replacement> = fields<Replacement>(
    field("admission", &Replacement::admission), field("dropped", &Replacement::dropped),
    field("evicts", &Replacement::evicts), field("gang", &Replacement::gang),
    field("hosts", &Replacement::hosts), field("moves", &Replacement::moves),
    field("rejection", &Replacement::rejection), field("result", &Replacement::result),
    field("retryAt", &Replacement::retry_at, INT64_MAX),
    field("willPreempt", &Replacement::will_preempt));

template <>
inline constexpr auto kFields<LifeChange> = fields<LifeChange>(
    field("gang", &LifeChange::gang), field("kind", &LifeChange::kind),
    field("reason", &LifeChange::reason), field("requeueAt", &LifeChange::requeue_at, INT64_MIN),
    field("requeues", &LifeChange::requeues));

}  // namespace tessera::core
