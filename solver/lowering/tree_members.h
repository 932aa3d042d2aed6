// SPDX-License-Identifier: Apache-2.0
// What the minima of a gang tree say of its pods: which groups have too few, and which pods every
// placement has.
//
// Asked by the planner before a search, and by whoever explains a refusal. Pure. Looks at the gang
// alone: not at nodes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "solver/gang/gang.h"

namespace tessera::solver {

struct ShortGroup {
  std::uint32_t group = 0;
  std::int64_t need = 0, have = 0;  // pods; of a group with too few child groups, child groups
  bool children = false;
};

/// The deepest group that keeps `group` from being met; nothing if there are pods enough.
std::optional<ShortGroup> short_of_pods(const Gang& gang, std::uint32_t group = 0);

/// Pods of a pod set that the minimum of its group cannot do without. `surplus`: how many more pods
/// the group has than it needs.
inline std::int64_t certain_pods(std::int64_t waiting, std::int64_t surplus) {
  return std::clamp<std::int64_t>(waiting - surplus, 0, waiting);
}

/// By pod set: pods that every placement of the minimum has.
std::vector<std::int64_t> forced_counts(const Gang& gang);

}  // namespace tessera::solver
