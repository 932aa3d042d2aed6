// SPDX-License-Identifier: Apache-2.0
// The transitions of a gang (docs/internals/engine.md). No other code changes what a gang holds or
// is promised, its eviction, or whether it is active. They are pure.
//
// Each names the phases in which it may begin. In any other phase it still has its effect, and
// broken_invariant() reports it.
#pragma once

#include <string_view>

#include "model/gang_order.h"
#include "model/preemption.h"
#include "model/workload_state.h"

namespace tessera::live {

using AdmissionPtr = std::shared_ptr<const core::Admission>;

/// Returns the first invariant that does not hold at the end of a turn, or an empty text. Tests
/// call this. The server does not, because older journals contain such gangs.
std::string_view broken_invariant(const core::WorkloadState& gang);
/// Returns true if the open slots of an admitted gang will preempt once their pods exist.
bool will_preempt_for_repair(const core::WorkloadState& gang);

// These begin an admission.

void admit(core::WorkloadState& gang, const core::Admitted& admitted, std::int64_t now);
/// The gang holds what its Workload shows, which may be nothing.
void accept(core::WorkloadState& gang, const core::WorkloadStatus& shown, std::int64_t now);
/// The gang continues where an earlier leader has left it.
void adopt(core::WorkloadState& gang, const core::GangOrder& record, std::int64_t now);
/// The gang drops a decision that its Workload does not show, and will not.
void take_back(core::WorkloadState& gang, const core::TakeBack& order, std::int64_t now);
/// The workload slice gets what the other gang holds, and that one finishes.
void succeed(core::WorkloadState& slice, core::WorkloadState& replaced, std::int64_t now);
/// The new gang replaces one that a controller is ending, and gets its nodes and its repair.
void inherit(core::WorkloadState& heir, const core::WorkloadState& ending, std::int64_t now);

// These change an admission.

void grow(core::WorkloadState& gang, const core::Admission& added);
void revise(core::WorkloadState& gang, AdmissionPtr held, AdmissionPtr lost);
/// The gang keeps what `resized` needs of `rest`.
void shrink(core::WorkloadState& gang, const core::Workload& resized, const core::Admission& rest);
/// The gang has other pod sets than `old`.
void rename_pod_sets(core::WorkloadState& gang, const core::Workload& old);
void replace_hosts(core::WorkloadState& gang, const core::Replacement& replacement,
                   std::int64_t now);
/// Another scheduler has chosen these nodes for its pods.
void move_to_pods(core::WorkloadState& gang, AdmissionPtr moved);
/// The admission describes each slot, and the hosts of open slots count as lost.
void settle_slots(core::WorkloadState& gang);
/// The hosts that Kueue has put into the Workload's unhealthyNodes count as lost.
void take_unhealthy_nodes(core::WorkloadState& gang, const core::Workload& workload,
                          std::int64_t now);
/// No order applies that was made before this call.
void outdate_orders(core::WorkloadState& gang);
void start(core::WorkloadState& gang);

// These end an admission, or a part of it.

void choose_as_victim(core::WorkloadState& gang, core::PreemptedBy preemptor);
void shed(core::WorkloadState& gang, const AdmissionPtr& pods);
void end_shedding(core::WorkloadState& gang);
void begin_eviction(core::WorkloadState& gang, const core::LifeChange& change, std::int64_t now);
void cancel_eviction(core::WorkloadState& gang);
/// No pod that the gang loses runs any more.
void confirm_stop(core::WorkloadState& gang);
/// The gang gives back what it holds.
void release(core::WorkloadState& gang, std::int64_t now);

// These concern a gang with or without an admission.

/// A null promise withdraws the present one.
void set_promise(core::WorkloadState& gang, std::shared_ptr<const core::Promise> promise);
/// Says whether its pods run without an admission.
void set_unqueued(core::WorkloadState& gang, bool runs);
void set_active(core::WorkloadState& gang, bool active);
void forget_backoff(core::WorkloadState& gang);
/// The repair outlasts the admission. An eviction for a lost node begins one too.
void begin_repair(core::WorkloadState& gang);
void end_repair(core::WorkloadState& gang);
/// The waiting gang has taken a handover, which begins a repair, or it has missed one.
void follow_predecessor(core::WorkloadState& gang, core::PredecessorPtr predecessor);

}  // namespace tessera::live
