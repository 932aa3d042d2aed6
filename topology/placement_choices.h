// SPDX-License-Identifier: Apache-2.0
// The choices of how pods are placed that a profile offers and the solver follows.
//
// Named here once, since config may not include solver nor the other way round, and both may
// include topology. Plain values; the rule named beside each choice says what its values do.
#pragma once

#include <array>
#include <cstdint>

namespace tessera::topology {

enum class Algorithm : std::uint8_t { kBestFit, kLeastFreeCapacity, kMostFreeCapacity, kCompact };
/// These are the names of the algorithms in a profile, in the same order.
inline constexpr std::array kAlgorithmNames = {"BestFit", "LeastFreeCapacity", "MostFreeCapacity",
                                               "Compact"};
enum class BalancedPlacement : std::uint8_t { kOff, kWhenFewer, kKueue };
enum class LeaderFilters : std::uint8_t { kOwn, kWorkers };  // Kueue issue 15373
enum class SliceRemainder : std::uint8_t { kReject, kKueue, kSmallerLast };
/// How a slice beyond the minimum of a gang tree is placed.
enum class ElasticSlices : std::uint8_t { kWhole, kPartial };

/// Which of the domains that could take a group of a gang tree is tried first
/// (docs/internals/solver.md).
enum class DomainChoice : std::uint8_t {
  kTightest,       // the one that the group fills most
  kLoosest,        // the one that it fills least
  kFewestDomains,  // one that the gang uses already, else the one that it fills least
  kWholePrice,     // the one where it breaks the fewest domains that nobody uses yet
  kLowestId,       // the first in path order
  kCompact,        // the tightest of those that hold the most pods in the fewest preferred domains
};

}  // namespace tessera::topology
