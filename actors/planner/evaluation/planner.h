// SPDX-License-Identifier: Apache-2.0
// Planner: one evaluation of one workload against given books: flavors, quota, placement, partial
// admission.
//
// Called on the current books by the orders of planning, and on copies and other worlds by
// explain/never.h and explain/remedies.h. Changes nothing that it is given. A flavor whose
// placement fails is passed over and the next one tried (rounds: Sequential). When no flavor is
// left, the first placement that failed is the first cause of the refusal.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "actors/cache/cluster_usage.h"
#include "actors/flavors/flavors.h"
#include "actors/planner/evaluation/request_fault.h"
#include "actors/planner/evaluation/tree_placing.h"
#include "config/profile.h"
#include "model/attempt.h"

namespace tessera::core {

/// How many steps (solver/choice/steps.h) all searches of an evaluation may take together, and how
/// many they took.
struct Allowance {
  std::int64_t most = INT64_MAX;
  std::int64_t spent = 0;
  bool over = false;  // a search ended without an answer

  /// The options of the next search.
  solver::SearchOptions limit(solver::SearchOptions options) const {
    options.max_steps = most - spent;
    return options;
  }
  /// Counts the steps of an answer, and hands it on.
  solver::Answer pay(solver::Answer answer) {
    spent += std::visit([](const auto& each) { return each.steps; }, answer);
    over = std::holds_alternative<solver::OutOfSteps>(answer);
    return answer;
  }
};

class Planner {
 public:
  /// All three outlive the planner. `flavors` and `topologies` are those of the input.
  Planner(std::span<const Flavor> flavors, std::span<const topology::TopologySpec> topologies,
          const config::Profile& profile, bool provisions = true);

  /// `queue`: the queue of the workload.
  Attempt evaluate(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
                   QuotaRule rule) const {
    Allowance unlimited;
    return evaluate(workload, queue, books, rule, unlimited);
  }
  /// If the allowance is over, the attempt means nothing.
  Attempt evaluate(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
                   QuotaRule rule, Allowance& allowance) const;

  /// What a gang tree gets beyond its minimum, when it holds `held`. The pod
  /// sets of the attempt have only what is added. Not placed: nothing more fits.
  Attempt grow(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
               const Admission& held, QuotaRule rule, Allowance& allowance) const;

  /// A gang tree with all that fits of it at once, for orders in which gangs do not grow.
  Attempt evaluate_whole(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
                         QuotaRule rule) const;

  /// For explanations: a gang, as a tree if it is flat, and the problem that its search solves.
  struct TreeProblem {
    solver::Gang gang;
    PosedTree tree;
  };
  /// On the first flavors that it would get; nothing if there is no search. `held`: what the gang
  /// holds already.
  std::optional<TreeProblem> tree_problem(const Workload& workload, const PlanQueue& queue,
                                          ClusterUsage& books, QuotaRule rule,
                                          const Admission* held = nullptr) const;

  /// Places all pod sets of a flat gang on the topology flavors of `choice`.
  solver::Answer place(const Workload& workload, std::span<const std::int64_t> counts,
                       const FlavorChoice& choice, ClusterUsage& books,
                       topology::Basis basis) const {
    Allowance unlimited;
    return place(workload, counts, choice, books, basis, unlimited);
  }
  solver::Answer place(const Workload& workload, std::span<const std::int64_t> counts,
                       const FlavorChoice& choice, ClusterUsage& books, topology::Basis basis,
                       Allowance& allowance) const;
  /// The same planner, but pod sets on different flavors are placed in spec order too, not flavor
  /// by flavor: for whoever tries them in other orders (actors/feasibility/any_order.h).
  Planner in_spec_order() const;
  /// Returns a planner whose options() and tree_rules() are those of the gang's profile.
  Planner for_gang(const Workload& workload) const;
  /// Returns a planner whose evaluate() refuses a placement that has a scattering() (locality.h).
  Planner insisting() const;
  bool gives_flavor_without_requests() const { return flavor_without_requests_; }

  /// Which counts of its pod sets a workload may get.
  PodCounts pod_counts(const Workload& workload) const {
    return {workload, partial_admission_, options_.slice_remainder};
  }
  /// Why the workload is Invalid, whatever is free (request_fault.h).
  std::optional<FlavorRejection> fault(const Workload& workload, const PlanQueue& queue) const {
    return request_fault(workload, queue, flavors_, pod_counts(workload));
  }
  /// True if slices that do not divide a count are cut off as in Kueue: then they are no fault.
  bool cuts_remainders() const {
    return options_.slice_remainder == topology::SliceRemainder::kKueue;
  }

  topology::LeaderFilters leader_filters() const { return options_.leader_filters; }

  const TreeRules& tree_rules() const { return tree_rules_; }
  const solver::SearchOptions& options() const { return options_; }
  /// True if these flavors have an admission check that is yet to provision their nodes.
  bool delays(const FlavorProblem& problem, const FlavorChoice& choice) const;
  std::vector<solver::PodSetTarget> targets_of(std::span<const std::int64_t> counts,
                                               const FlavorChoice& choice,
                                               const Cluster& cluster) const;
  FlavorRejection rejection_of(solver::Refusal refusal, const FlavorChoice& choice) const;
  std::vector<PodSetDecision> decide(std::span<const std::int64_t> counts,
                                     const FlavorChoice& choice, solver::Placement placement,
                                     const Cluster& cluster) const;

 private:
  Attempt evaluate_on_good_nodes(const Workload& workload, const PlanQueue& queue,
                                 ClusterUsage& books, QuotaRule rule, Allowance& allowance) const;
  Attempt evaluate_on_any_nodes(const Workload& workload, const PlanQueue& queue,
                                ClusterUsage& books, QuotaRule rule, Allowance& allowance) const;
  Attempt evaluate_counts(const Workload& workload, std::span<const std::int64_t> counts,
                          const PlanQueue& queue, ClusterUsage& books, QuotaRule rule,
                          Allowance& allowance) const;
  std::optional<Attempt> evaluate_partially(const Workload& workload, const PodCounts& counts,
                                            const PlanQueue& queue, ClusterUsage& books,
                                            QuotaRule rule, Allowance& allowance) const;

  /// With `held`: what a gang tree gets beyond that.
  Attempt evaluate_tree(const Workload& workload, const PlanQueue& queue, ClusterUsage& books,
                        QuotaRule rule, solver::TreePart part, const Admission* held,
                        Allowance& allowance) const;
  /// A gang tree on one choice of flavors.
  Attempt tree_attempt(const FlavorProblem& problem, TreeCase of, solver::TreePart part,
                       Allowance& allowance) const;
  /// All pods of a gang tree, with their quota and without nodes.
  Attempt delayed_tree(const FlavorProblem& problem, FlavorChoice choice,
                       const Cluster& cluster) const;
  /// Adds what refused every flavor to an attempt.
  static void add_refusal(const FlavorRefusal& refusal, Attempt& attempt);

  std::span<const Flavor> flavors_;
  TreeRules tree_rules_;
  solver::SearchOptions options_;
  bool partial_admission_, provisions_;
  bool flavor_without_requests_;
  bool insists_ = false;
  const config::Profile* with_rules_;  // It is null if all gangs get the same options.
};

/// What a pod set holds lies on flavors, and what it gets besides must lie on the same ones.
PassedOver flavors_not_held(const Admission* held, std::span<const Flavor> flavors);

}  // namespace tessera::core
