// SPDX-License-Identifier: Apache-2.0
// Candidates: the domains where a group could be if it were alone, in the order in which it tries
// them.
//
// Domains near the running pods of the gang come first; then the profile decides (DomainChoice);
// then the path. The order decides where a gang goes, never whether it fits. Belongs to one search,
// where equal groups in one scope share a list.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "solver/packing/tree_state.h"
#include "solver/trees/tree_bounds.h"

namespace tessera::solver {

struct RankedDomain {
  std::uint32_t domain = 0;
  /// The least is tried first: levels up to a domain where the gang runs; whole domains that it
  /// breaks, or optional pods that it leaves out; its load in the order of the profile.
  std::uint16_t distance = 0;
  std::int64_t price = 0;
  std::int64_t rank = 0;
  std::int64_t load = 0;  // TreeBounds::load()
};

/// Sorted as far as somebody has asked.
class Candidates {
 public:
  explicit Candidates(std::vector<RankedDomain> list);
  std::size_t size() const { return list_.size(); }
  /// The i-th, i < size().
  RankedDomain at(std::size_t i);
  std::span<const RankedDomain> unsorted() const { return list_; }

 private:
  std::vector<RankedDomain> list_;  // a heap, and behind it what was taken out, the last one first
  std::size_t taken_ = 0;
};

class CandidateLists {
 public:
  /// Both outlive this.
  CandidateLists(const TreeProblem& problem, const TreeShapes& shapes)
      : problem_(&problem), shapes_(&shapes) {}

  /// The number of the list of a group with a level, inside the domains of the groups above.
  std::uint32_t list_of(std::uint32_t group, TreeState& state, Steps& steps);
  /// Valid until the next list is made.
  Candidates& operator[](std::uint32_t list) { return lists_[list]; }

 private:
  const TreeProblem* problem_;
  const TreeShapes* shapes_;
  std::map<std::pair<std::uint32_t, Scope>, std::uint32_t> numbers_;  // by shape and scope
  std::vector<Candidates> lists_;
};

/// True if another gang keeps the exclusive group from owning this domain.
bool is_foreign(const TreeProblem& problem, std::uint32_t group, Scope owned);

}  // namespace tessera::solver
