// SPDX-License-Identifier: Apache-2.0
// BudgetCounts: how many disruptions each PodDisruptionBudget allows. All gangs under a budget
// share its count, so that a new count changes none of them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace tessera::core {

struct BudgetCount {
  std::string name;  // This is "namespace/name".
  std::int64_t allowed = 0;
};

/// A budget that allows nothing is absent.
using BudgetCounts = std::map<std::string, std::int64_t>;
using BudgetCountsPtr = std::shared_ptr<const BudgetCounts>;

inline std::int64_t count_of(const BudgetCounts& counts, const std::string& name) {
  const auto found = counts.find(name);
  return found == counts.end() ? 0 : found->second;
}

inline void set_count(const BudgetCount& count, BudgetCounts& counts) {
  counts[count.name] = count.allowed;
  if (count.allowed == 0) counts.erase(count.name);
}

}  // namespace tessera::core
