// SPDX-License-Identifier: Apache-2.0
// The admitted gangs of an inventory that have pods on broken hosts. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "model/broken_hosts.h"

namespace tessera::core {

struct BrokenGang {
  std::size_t workload = 0;  // position in Inventory::workloads
  /// `since` is that of a node that is not ready.
  std::vector<BrokenHost> hosts;

  std::int64_t pods() const;
};

/// `only`: the one workload to look at. An inventory without nodes says nothing about them.
std::vector<BrokenGang> broken_gangs(const Inventory& inventory,
                                     std::optional<std::size_t> only = std::nullopt);

}  // namespace tessera::core
