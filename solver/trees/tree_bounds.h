// SPDX-License-Identifier: Apache-2.0
// TreeBounds: what can be said of a group and a domain before anything is placed: whether the group
// could fit there if it were alone, and how full it would make the domain.
//
// A view of the parts of one search, on its thread. Never says no where a placement exists.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "solver/packing/domain_counts.h"
#include "solver/trees/tree_shapes.h"

namespace tessera::solver {

class TreeBounds {
 public:
  static constexpr std::int64_t kWhole = std::int64_t{1} << 20, kNoFit = -1;

  /// All three outlive this.
  TreeBounds(const TreeProblem& problem, const TreeShapes& shapes, DomainCounts& counts)
      : problem_(problem), shapes_(shapes), counts_(counts) {}

  /// How much of the domain the group would take, in parts of kWhole: the sum over its leaves of
  /// their share of the room. kNoFit: it does not fit.
  std::int64_t load(std::uint32_t group, Scope domain);
  /// How many groups like this one the domain could take at once; never too few, at most kWhole.
  std::int64_t copies(std::uint32_t group, Scope domain);
  /// False if the pods of the group cannot all be in the domain: by the sum of a resource, or since
  /// each larger pod takes the place of a smaller one.
  bool fit_together(std::uint32_t group, Scope domain);
  /// What every placement of the group takes, by row.
  std::vector<std::int64_t> takes(std::uint32_t group) const;
  /// What pods of this gang can use of a domain, by row. Looks at every host.
  std::vector<std::int64_t> sums(Scope domain);
  /// Steps that the calls since the last call of this took.
  std::int64_t take_steps() { return std::exchange(reads_, 0) / kReadsInAStep + 1; }

 private:
  static constexpr std::int64_t kReadsInAStep = 8;

  std::int64_t load_of_children(std::uint32_t group, Scope domain);
  std::int64_t copies_inside(std::uint32_t group, Scope domain);
  std::int64_t most_pods(std::uint32_t group, Scope domain);

  const TreeProblem& problem_;
  const TreeShapes& shapes_;
  DomainCounts& counts_;
  std::int64_t reads_ = 0;  // of counts
};

/// Equal for domains of one level that look alike to the gang: a hash of 64 bits over what is free
/// and allowed on each host, domain by domain. `running`: DomainCounts::running(). Any thread.
std::uint64_t look_of(const TreeProblem& problem, std::span<const std::uint32_t> running,
                      Scope domain);

}  // namespace tessera::solver
