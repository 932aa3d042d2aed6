// SPDX-License-Identifier: Apache-2.0
// Ranks: the pods of an admitted pod set in the order of their ranks. Some are kept where they are.
// The others are open: their node is lost, or they have never had one.
//
// Start here. Every search of this folder takes Ranks, and answers with the leaves of the open
// ranks in the order of those ranks. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "solver/gang/answer.h"
#include "solver/gang/gang.h"
#include "topology/domain_tree.h"

namespace tessera::solver {

/// Consecutive ranks.
struct RankRun {
  std::int64_t pods = 0;
  bool open = false;
  /// Of kept pods, their leaf. Of lost pods, the domain above their host, if that is still known.
  std::optional<topology::DomainId> domain = {};
};
using Ranks = std::vector<RankRun>;

std::int64_t all_pods(const Ranks& ranks);
std::int64_t open_pods(const Ranks& ranks);
/// The leaf of the first kept pod.
std::optional<topology::DomainId> first_kept(const Ranks& ranks);

/// Consecutive open ranks that are whole slices of the layer `depth` and of all finer layers.
struct Gap {
  std::int64_t begin = 0, pods = 0;
  /// They share their slice of each coarser layer with the kept pod on leaf `beside`.
  std::size_t depth = 0;
  std::optional<topology::DomainId> beside = {};
  /// Where they were, or else the leaf of the nearest kept rank.
  std::optional<topology::DomainId> near = {};
};
/// In the order of ranks.
std::vector<Gap> gaps_of(const Ranks& ranks, std::span<const SliceLayer> layers);

/// The leaves of all ranks. `added` has those of the open ones.
PodSetPlacement filled(const topology::DomainTree& tree, const Ranks& ranks,
                       const PodSetPlacement& added);
/// Each leaf once, as Kueue merges an assignment. Pods may get other ranks by it.
PodSetPlacement in_path_order(const PodSetPlacement& leaves);

}  // namespace tessera::solver
