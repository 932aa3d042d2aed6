// SPDX-License-Identifier: Apache-2.0
// GangOrder: what the Kubernetes connector tells the scheduler about one gang. A value; the journal
// stores it. Times are nanoseconds since the epoch.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/assignment.h"
#include "model/gang_facts.h"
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
    kReport,     // Only the facts change.
    kRevise,     // The gang holds `admission` and `shed` from now on, or nothing if both are null.
    kCancel,     // The gang keeps the pods that it was to lose.
    kStarted,    // Its pods count as ready.
    kRecovered,  // A pod runs again after the gang has lost a node.
    kPassCheck,  // WorkloadState::passed_check becomes `check`.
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

  /// An order with the ledger of an earlier leader concerns no single gang.
  std::shared_ptr<const UseRecord> use = {};
  /// With kAdopt, this is WorkloadState::lost_node. For a Workload of Kueue, it says that the
  /// unhealthy nodes of its status must still be replaced.
  bool lost_node = false;
  std::optional<WorkloadCheck> check = {};
  std::vector<BudgetCount> budget_counts = {};  // An order with these concerns no single gang.
};

inline GangOrder order_with(const BudgetCounts& counts) {
  GangOrder order;
  for (const auto& [name, allowed] : counts) order.budget_counts.push_back({name, allowed});
  return order;
}

}  // namespace tessera::core
