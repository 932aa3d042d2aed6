// SPDX-License-Identifier: Apache-2.0
// GroupRoom: an estimate of how many pods of a group a domain holds. It is exact for equal pods.
//
// It only orders domains, so an error never changes whether a gang fits. It belongs to one search.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <tuple>

#include "solver/choice/steps.h"
#include "solver/packing/domain_counts.h"
#include "solver/trees/tree_shapes.h"

namespace tessera::solver {

class GroupRoom {
 public:
  /// `pods_of` says how many pods of a leaf count. The other arguments outlive this.
  GroupRoom(const TreeProblem& problem, const TreeShapes& shapes, std::uint32_t group,
            DomainCounts& counts, const std::function<std::int64_t(std::uint32_t)>& pods_of);

  /// Returns how many pods of the class fit, in whole subgroups.
  std::int64_t of_class(std::uint32_t pod_class, Scope domain);
  /// Returns the class with the most pods. The group has pods.
  std::uint32_t main_class() const;

  struct Share {
    std::int64_t pods = 0;
    std::int64_t load = 0;  // TreeBounds::load() describes this.
  };
  /// Returns what fits of all classes together, within the quota.
  Share of_all(Scope domain);
  /// Returns the steps that the calls since the last call of this have taken.
  std::int64_t take_steps() { return steps_of_pass(std::exchange(reads_, 0)); }

 private:
  /// These are `size` pods that share a domain of `level`, or all pods that need not share one.
  struct Part {
    TreeLevel level;
    std::int64_t size = 1;
    bool is_divisible = false;
    friend auto operator<=>(const Part&, const Part&) = default;  // NOLINT(*-nullptr)
  };
  struct Pods {
    std::map<Part, std::int64_t> parts;  // with their numbers
    std::int64_t count = 0, affordable = 0;
  };

  std::int64_t of_parts(std::uint32_t pod_class, const Part& part, std::int64_t number,
                        Scope domain);

  const TreeProblem& problem_;
  DomainCounts& counts_;
  std::map<std::uint32_t, Pods> classes_;
  std::int64_t reads_ = 0;
};

/// Returns how many of so many pods the quota pays for, and takes them from it.
std::int64_t take_quota(const Need& one, std::int64_t pods, std::vector<std::int64_t>& quota);

}  // namespace tessera::solver
