// SPDX-License-Identifier: Apache-2.0
// Refit: finds nodes for the pods that an admitted gang lacks, and leaves its other pods where they
// are. Replacement, the second pass and the growth of a flat gang use it.
//
// It chooses the search (solver/replace/ranks.h): fill_gaps() if one pod set of a flat gang lacks
// pods, and otherwise the search of trees. Does not know quota. Leaves the books as they were.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "actors/planner/evaluation/plan_context.h"
#include "solver/replace/ranks.h"

namespace tessera::core {

class Refit {
 public:
  /// The pods of `held` on the hosts of `lost` and those of its delayed pod sets are open. All
  /// arguments outlive the refit.
  Refit(const PlanContext& context, const Workload& workload, const Admission& held,
        std::span<const Symbol> lost = {});

  /// Opens further ranks behind those of a pod set.
  void add(std::size_t pod_set, std::int64_t pods, const PodSetFlavors& flavors);

  /// Lets search() pass over kept pods outside their flavor, such as the submitter of a RayJob on a
  /// CPU node, unless an open rank must share a domain with them.
  void ignore_unrelated_hosts();

  /// Replaces the ranks of a pod set that has a flavor.
  void set_ranks(std::size_t pod_set, solver::Ranks ranks) {
    ranks_[pod_set] = std::move(ranks);
    unknown_[pod_set] = hidden_[pod_set] = std::nullopt;
  }

  /// By pod set of the workload.
  const std::vector<solver::Ranks>& ranks() const { return ranks_; }
  const FlavorChoice& choice() const { return choice_; }
  const topology::DomainTree& tree(std::size_t pod_set) const {
    return targets_[pod_set].view->tree();
  }
  std::optional<topology::DomainId> rack_of(const topology::DomainTree& tree, Symbol host) const;
  /// True if kept pods are on a domain that takes no pods.
  bool is_stale() const {
    return std::any_of(hidden_.begin(), hidden_.end(),
                       [](const auto& each) { return each.has_value(); });
  }
  /// Returns true if it is not stale, and the filters of its pods accept all kept hosts.
  bool can_use_its_hosts() const;
  /// The gang as it is now, as a decision would give it. Open ranks have no leaves.
  std::vector<PodSetDecision> decided() const;

  /// The leaves of the open ranks.
  solver::Answer search();
  /// The same by Kueue's rules for one lost host. Only for a flat gang.
  solver::Answer search_as_kueue();

 private:
  void take(std::size_t pod_set, const PodSetAssignment& held, std::span<const Symbol> lost);
  void use(std::size_t pod_set, FlavorId flavor, bool open);
  std::optional<solver::Answer> search_flat(std::span<const std::int64_t> counts);
  std::optional<solver::Answer> search_one(std::size_t pod_set);
  solver::Answer search_tree(const solver::Gang& tree);

  const PlanContext& context_;
  const Workload& workload_;
  const Admission& held_;
  ClusterUsage& books_;
  FlavorChoice choice_;
  std::vector<solver::PodSetTarget> targets_;
  std::vector<solver::Ranks> ranks_;
  /// By pod set: the first domain with kept pods that is no leaf, or that takes no pods now.
  std::vector<std::optional<Symbol>> unknown_, hidden_;
};

solver::Refusal stale_refusal(std::size_t pod_set, Symbol domain);

}  // namespace tessera::core
