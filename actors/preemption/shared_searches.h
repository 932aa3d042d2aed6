// SPDX-License-Identifier: Apache-2.0
// SharedSearches: the victims that a request finds in other queues (docs/internals/preemption.md).
//
// Queues of one cohort that stay within their nominal quota have the same rights over the same
// borrowers, so one search answers for all of them. The planner owns this, and clears it whenever
// the usage, the promises, the evictions or the time change.
#pragma once

#include <functional>
#include <map>

#include "actors/preemption/victim_choice.h"

namespace tessera::core {

class SharedSearches {
 public:
  /// Everything besides the state of the cluster on which such a search depends.
  struct Key {
    /// The demand has a shape, and fits the nominal quota of a queue in a cohort. With
    /// `has_held_nodes`, open slots hold free nodes that only higher priorities may take.
    Key(const Demand& demand, const Ledger& ledger, PreemptionPolicy::Whom policy,
        std::vector<topology::CellId> closed_cells, bool has_held_nodes, std::string gang_profile);

    QuotaNode cohort;
    PreemptionPolicy::Whom whom;
    std::int64_t priority, created;
    std::string shape, profile;
    std::vector<QuotaColumn> contested;
    std::vector<std::int64_t> unlent;  // For each column, the free quota that the queue keeps.
    std::vector<topology::CellId> closed;

    // NOLINTNEXTLINE(modernize-use-nullptr): the 0 is in the comparison that the compiler writes
    friend auto operator<=>(const Key&, const Key&) = default;
  };

  /// Calls `search` unless the key is known. The result is valid until the next call.
  const VictimChoice& find(Key key, const std::function<VictimChoice()>& search);
  void clear() { known_.clear(); }

 private:
  std::map<Key, VictimChoice> known_;
};

}  // namespace tessera::core
