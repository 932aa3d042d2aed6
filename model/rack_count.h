// SPDX-License-Identifier: Apache-2.0
// RackCount: how many domains of a level a gang has, and how few would do on the empty cluster.
#pragma once

#include <cstdint>

namespace tessera::core {

struct RackCount {
  std::int64_t used = 0, fewest = 0;  // Both are 0 for a gang on one node, or without racks.

  bool is_known() const { return used > 0; }
  double ratio() const { return static_cast<double>(used) / static_cast<double>(fewest); }
  friend bool operator==(const RackCount&, const RackCount&) = default;
};

}  // namespace tessera::core
