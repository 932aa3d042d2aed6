// SPDX-License-Identifier: Apache-2.0
// Order: what the Kubernetes connector tells the scheduler. It is a value, and the journal stores
// it. Times are nanoseconds since the epoch.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "model/assignment.h"
#include "model/gang_facts.h"
#include "model/handover.h"
#include "model/life_change.h"
#include "model/promise.h"
#include "model/use_ledger.h"

namespace tessera::core {

struct GangOrder {
  enum class What : std::uint8_t {
    kAdopt,    // take over what an earlier leader recorded
    kEvict,    // the gang keeps its nodes until kStopped
    kStopped,  // no pod that the gang has lost runs or can still be released
    kActivate,
    kDeactivate,
    kAvoidNothing,
    kReport,      // Only the facts change.
    kRevise,      // The gang holds `admission` and `shed` from now on, or nothing if both are null.
    kCancel,      // The gang keeps the pods that it was to lose.
    kStarted,     // Its pods count as ready.
    kRecovered,   // Its repair ends, because it runs again or its pods have changed.
    kPassCheck,   // WorkloadState::passed_check becomes `check`.
    kEndPromise,  // Its preemption is aborted.
  };

  What what = What::kAdopt;
  // The order is void if the gang of that key has another uid or has been admitted since.
  std::string workload, uid;
  std::int64_t admissions = 0;

  // kAdopt and kEvict.
  EvictionReason reason = EvictionReason::kRequested;
  std::int64_t requeue_at = INT64_MIN;
  std::vector<std::string> avoid = {};  // names of nodes
  // kAdopt, and in part kRevise.
  std::shared_ptr<const Admission> admission = {}, shed = {};
  std::shared_ptr<const Promise> promise = {};
  std::int64_t requeues = 0;
  std::int64_t admitted_at = INT64_MIN;  // Without an admission, it began to wait at this time.
  bool evicting = false, started = false, active = true;
  std::optional<AdmittedTerms> terms = {};
  std::optional<GangFacts> facts = {};  // Any order may carry them.
  bool in_repair = false;               // With kReport and kRevise, this begins a repair.
  std::optional<WorkloadCheck> check = {};
  PredecessorPtr predecessor = {};  // Only kAdopt has this and the next.
  std::optional<PreemptedBy> preempted = {};
};

/// The gang of a delegated Workload holds exactly what that shows, which may be nothing.
struct TakeBack {
  std::string workload = {}, uid = {};  // These three are as in a GangOrder.
  std::int64_t admissions = 0;
  std::shared_ptr<const Admission> admission = {};
  bool has_unhealthy_nodes = false;  // Those of its status must still be replaced.
  std::int64_t requeue_at = INT64_MIN;
};

/// The ledger of an earlier leader.
struct InheritedUse {
  std::shared_ptr<const UseRecord> use;
};

/// It has at least one count.
struct BudgetChanges {
  std::vector<BudgetCount> counts;
};

/// A HandoverList comes from an earlier leader, and is not empty.
using Order = std::variant<GangOrder, TakeBack, InheritedUse, BudgetChanges, HandoverList>;

inline BudgetChanges order_with(const BudgetCounts& counts) {
  BudgetChanges order;
  for (const auto& [name, allowed] : counts) order.counts.push_back({name, allowed});
  return order;
}

}  // namespace tessera::core
