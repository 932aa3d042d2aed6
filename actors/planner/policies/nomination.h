// SPDX-License-Identifier: Apache-2.0
// Nominator: one evaluation of a head in Kueue's rounds: what it would
// take, or what it waits for.
//
// Called by Rounds for every head on the books at the start of the round, and again for an entry
// that lost its domains. Leaves the books as they were.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "actors/flavors/flavor_scan.h"
#include "actors/planner/evaluation/planner.h"
#include "actors/planner/policies/preemptor.h"

namespace tessera::core {

/// Kueue's modes of an assignment.
enum class Mode : std::uint8_t { kNoFit, kPreempt, kFit };

struct Nomination {
  Mode mode = Mode::kNoFit;
  int level = 0;  // Ledger::borrowing_level(), the highest of all
  FlavorChoice choice;
  /// kFit: what it takes; kPreempt: what it takes once its victims are gone, or without
  /// any, what it would take if no workload held nodes.
  std::vector<PodSetDecision> pod_sets;
  /// What refused it, for messages and verdicts; filled unless kFit.
  Attempt attempt;
  std::optional<Severity> severity;
  ScanRecord record;
  Preemption preemption;  // kPreempt; without its pod sets

  bool can_start() const { return mode == Mode::kFit || !preemption.victims.empty(); }
};

class Nominator {
 public:
  /// All outlive the nominator. Without a preemptor, it finds no victims.
  /// `predicts`: the answer starts no pod, so it may be one of Kueue that leaves pods without
  /// nodes.
  Nominator(const Planner& planner, std::span<const Flavor> flavors, QuotaRule rule,
            Preemptor* preemptor = nullptr, bool predicts = false);

  Nomination nominate(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
                      const ScanRecord& from) const;
  /// Searches again from the first flavor. Each resource may take only the flavor that it was
  /// nominated with.
  Nomination nominate_again(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
                            const Nomination& lost) const;
  /// For the sequential order: the first flavors on which the gang can start, now or after
  /// evictions. Nothing: there are none.
  std::optional<Preemption> preempt(const Workload& workload, const PlanQueue& queue,
                                    ClusterUsage& books) const;

 private:
  struct Start {
    const ScanRecord& from;
    const FlavorChoice* pinned;
    std::optional<std::size_t> unplaced = {};  // a pod set that takes only quota
  };
  Nomination nominate_tree(const Workload& workload, const PlanQueue& queue,
                           ClusterUsage& books) const;
  void find_victims(const FlavorProblem& problem, std::span<const std::int64_t> placed,
                    const FlavorScan& scan, ClusterUsage& books, Nomination& nomination) const;
  Nomination search_counts(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
                           Start start) const;
  std::optional<Nomination> below_one_slice(const Workload& workload,
                                            std::vector<std::int64_t> counts,
                                            const PlanQueue& queue, ClusterUsage& books,
                                            Start start) const;
  Nomination evaluate(const Workload& workload, std::span<const std::int64_t> counts,
                      const PlanQueue& queue, ClusterUsage& books, Start start) const;

  const Planner* planner_;
  std::span<const Flavor> flavors_;
  QuotaRule rule_;
  Preemptor* preemptor_;
  bool predicts_;
};

}  // namespace tessera::core
