// SPDX-License-Identifier: Apache-2.0
// fill_gaps(): finds leaves for the open ranks of one pod set, beside its kept pods.
//
// It reads the counts of the index, so it costs what it touches. It is exact: the pods are equal,
// so each slice that is placed takes exactly one from the count of every domain above it, whichever
// leaves it gets. The gaps with the narrowest domains go first. Leaves the capacity as it was.
#pragma once

#include <optional>

#include "solver/choice/options.h"
#include "solver/replace/ranks.h"
#include "solver/search/target.h"
#include "topology/capacity.h"

namespace tessera::solver {

class Index;

struct GapProblem {
  /// Its count does not matter. Its slices divide its ranks, and it is not balanced.
  const PodSet* pod_set = nullptr;
  const PodSetTarget* target = nullptr;
  const Ranks* ranks = nullptr;
  /// The leaf of a kept pod that shares the required domain, perhaps of another pod set.
  std::optional<topology::DomainId> pin = {};
  /// Pods go to the rack where they were if it has room, and else to the nearest one.
  bool stays_near = true;
};

/// A placement has one pod set.
Answer fill_gaps(const GapProblem& problem, topology::Capacity& capacity,
                 const SearchOptions& options, Index* live);

}  // namespace tessera::solver
