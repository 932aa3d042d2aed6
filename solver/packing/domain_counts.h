// SPDX-License-Identifier: Apache-2.0
// DomainCounts: what the domains offer a gang before its search places anything: how many pods of
// each class they take, and which of them the gang runs in.
//
// Belongs to one search. Reads the index where the problem has its counts, else counts a domain
// once. The numbers are the same either way, so counting costs no steps.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "solver/packing/tree_problem.h"

namespace tessera::solver {

/// One domain of one topology. Without a level: the whole cluster, in the order of that topology.
struct Scope {
  TreeLevel level{0, -1};
  std::uint32_t domain = 0;
  friend auto operator<=>(const Scope&, const Scope&) = default;  // NOLINT(*-nullptr)
};

/// In path order.
std::span<const std::uint32_t> hosts_of(const TreeProblem& problem, Scope scope);
/// The domains of a level of the scope's topology that have hosts in the scope.
topology::DomainRange domains_of(const TreeProblem& problem, Scope scope, int level);
/// The domains of these hosts, ascending, each once.
std::vector<std::uint32_t> domains_holding(const TreeProblem& problem, TreeLevel level,
                                           std::span<const std::uint32_t> hosts);

class DomainCounts {
 public:
  explicit DomainCounts(const TreeProblem& problem);

  /// Pods of a class that fit into the scope.
  std::int64_t fits(std::uint32_t pod_class, Scope scope) {
    const CountedPods& known = problem_->classes[pod_class].counted;
    return known.has(scope.level) ? known.in(scope.level, scope.domain) : count(pod_class, scope);
  }
  /// How many groups of so many pods fit into these domains of a level, each group into one.
  std::int64_t groups_in(std::uint32_t pod_class, std::int64_t pods, TreeLevel level,
                         topology::DomainRange domains);
  /// Hosts on which pods of the gang run, ascending.
  std::span<const std::uint32_t> running() const { return running_; }
  /// Their domains, ascending. Valid as long as this object.
  const std::vector<std::uint32_t>& running_in(TreeLevel level);

 private:
  std::int64_t count(std::uint32_t pod_class, Scope scope);
  std::int64_t on_host(std::uint32_t pod_class, std::uint32_t host) const;

  const TreeProblem* problem_;
  /// By class and level, then by domain; below 0: not counted yet.
  std::map<std::pair<std::uint32_t, TreeLevel>, std::vector<std::int64_t>> counted_;
  std::vector<std::uint32_t> running_;
  std::map<TreeLevel, std::vector<std::uint32_t>> running_in_;
};

/// Sorts, and leaves each number once.
void sort_unique(std::vector<std::uint32_t>& numbers);

}  // namespace tessera::solver
