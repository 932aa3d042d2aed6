// SPDX-License-Identifier: Apache-2.0
// The fields of inputs in the canonical text, and the key under which each kind stands: see
// fields.h.
#pragma once

#include "model/codec/decision_fields.h"
#include "model/input.h"

namespace tessera::core {

/// An input is an object with one key, this one.
template <class T>
inline constexpr std::string_view kInputName{};
template <>
inline constexpr std::string_view kInputName<Submit> = "submit";
template <>
inline constexpr std::string_view kInputName<Started> = "started";
template <>
inline constexpr std::string_view kInputName<Finish> = "finish";
template <>
inline constexpr std::string_view kInputName<Evict> = "evict";
template <>
inline constexpr std::string_view kInputName<PodsGone> = "podsGone";
template <>
inline constexpr std::string_view kInputName<Suspend> = "suspend";
template <>
inline constexpr std::string_view kInputName<Resume> = "resume";
template <>
inline constexpr std::string_view kInputName<Advance> = "advance";
template <>
inline constexpr std::string_view kInputName<NodeUpdate> = "nodeUpdate";
template <>
inline constexpr std::string_view kInputName<NodeDelete> = "nodeDelete";
template <>
inline constexpr std::string_view kInputName<PodUpdate> = "podUpdate";
template <>
inline constexpr std::string_view kInputName<PodDelete> = "podDelete";
template <>
inline constexpr std::string_view kInputName<Redefine> = "redefine";
template <>
inline constexpr std::string_view kInputName<Update> = "update";
template <>
inline constexpr std::string_view kInputName<Hold> = "hold";

template <>
inline constexpr std::string_view kInputName<Unready> = "unready";
template <>
inline constexpr std::string_view kInputName<Replace> = "replace";
template <>
inline constexpr std::string_view kInputName<BudgetUpdate> = "budgetUpdate";

template <>
inline constexpr auto kFields<Unready> = fields<Unready>(field("gang", &Unready::gang),
                                                         field("since", &Unready::since));
template <>
inline constexpr auto kFields<Replace> = fields<Replace>(field("gang", &Replace::gang),
                                                         field("hosts", &Replace::hosts),
                                                         field("slots", &Replace::slots),
                                                         field("terms", &Replace::terms));
template <>
inline constexpr auto kFields<Submit> = fields<Submit>(field("gang", &Submit::gang),
                                                       field("holds", &Submit::holds),
                                                       field("workload", &Submit::workload));
template <>
inline constexpr auto kFields<Update> = fields<Update>(field("gang", &Update::gang),
                                                       field("workload", &Update::workload));

template <>
inline constexpr auto kFields<Hold> = fields<Hold>();

template <>
inline constexpr auto kFields<Started> = fields<Started>(field("gang", &Started::gang));

template <>
inline constexpr auto kFields<Finish> = fields<Finish>(field("gang", &Finish::gang));

template <>
inline constexpr auto kFields<Evict> = fields<Evict>(
    field("gang", &Evict::gang), field("podsRun", &Evict::pods_run),
    field("reason", &Evict::reason), field("requeueAt", &Evict::requeue_at, INT64_MIN));

template <>
inline constexpr auto kFields<PodsGone> = fields<PodsGone>(field("gang", &PodsGone::gang));

template <>
inline constexpr auto kFields<Suspend> = fields<Suspend>(field("gang", &Suspend::gang));

template <>
inline constexpr auto kFields<Resume> = fields<Resume>(field("gang", &Resume::gang));

template <>
inline constexpr auto kFields<Advance> = fields<Advance>(field("now", &Advance::now));

template <>
inline constexpr auto kFields<NodeUpdate> = fields<NodeUpdate>(field("node", &NodeUpdate::record));

template <>
inline constexpr auto kFields<NodeDelete> = fields<NodeDelete>(field("name", &NodeDelete::name));

template <>
inline constexpr auto kFields<PodUpdate> = fields<PodUpdate>(field("pod", &PodUpdate::record));

template <>
inline constexpr auto kFields<PodDelete> = fields<PodDelete>(field("name", &PodDelete::name),
                                                             field("namespace",
                                                                   &PodDelete::namespace_name));

template <>
inline constexpr auto kFields<BudgetUpdate> = fields<BudgetUpdate>(left_out(&BudgetUpdate::counts));

template <>
inline constexpr auto kFields<Redefine> =
    fields<Redefine>(field("definitions", &Redefine::definitions),
                     field("sameBooks", &Redefine::same_books), left_out(&Redefine::past_use));

}  // namespace tessera::core
