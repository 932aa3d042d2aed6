// SPDX-License-Identifier: Apache-2.0
// DomainOrder: all that the search of flat gangs knows about an Algorithm. No other file tests for
// an algorithm by its name. Gang trees have their own order, in solver/trees/candidates.cpp. Pure.
#pragma once

#include "solver/choice/options.h"
#include "solver/counting/count_table.h"

namespace tessera::solver {

/// Which of two domains comes first. The last tie is always broken by their paths.
enum class First : std::uint8_t { kTighter, kRoomier };

struct DomainOrder {
  /// This chooses among the domains that can each take all pods.
  First alone = First::kTighter;
  /// If the pods need several domains, they are filled in the order of their free slices, and then
  /// of their free pods.
  First by_slices = First::kRoomier, by_pods = First::kTighter;
  /// The last pods then go to the tightest domain that takes them, instead of the next one.
  bool ends_with_best_fit = false;
  /// Before all that, a gang takes the fewest domains of its preferred level (search/compact.h).
  bool takes_fewest = false;

  /// The buckets of the count index find only the tightest domain. Other orders scan all domains.
  constexpr bool can_use_buckets() const { return alone == First::kTighter; }
};

/// The build fails if an algorithm has no case.
constexpr DomainOrder order_of(Algorithm algorithm) {
  using enum First;
  switch (algorithm) {
    case Algorithm::kBestFit:
      return {kTighter, kRoomier, kTighter, true};
    case Algorithm::kLeastFreeCapacity:
      return {kTighter, kTighter, kTighter, false};
    case Algorithm::kMostFreeCapacity:
      return {kRoomier, kRoomier, kRoomier, false};
    case Algorithm::kCompact:
      return {kTighter, kRoomier, kTighter, true, true};
  }
  return {};
}

/// Takes the free amounts of two domains, which must differ.
constexpr bool comes_first(First first, std::int64_t a, std::int64_t b) {
  switch (first) {
    case First::kTighter:
      return a < b;
    case First::kRoomier:
      break;
  }
  return a > b;
}

struct Ordering : DomainOrder {
  bool affinity = false;  // Some domain may have a score, and a higher score comes first.
};

/// Returns true if `a` is chosen before `b`, when each can take all pods.
inline bool chosen_before(const Counts& a, const Counts& b, const Ordering& ordering) {
  if (ordering.affinity && a.score != b.score) return a.score > b.score;
  if (a.slices_with_leader != b.slices_with_leader)
    return comes_first(ordering.alone, a.slices_with_leader, b.slices_with_leader);
  return a.pods_with_leader != b.pods_with_leader &&
         comes_first(ordering.alone, a.pods_with_leader, b.pods_with_leader);
}

}  // namespace tessera::solver
