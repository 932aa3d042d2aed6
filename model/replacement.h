// SPDX-License-Identifier: Apache-2.0
// Replacement: the result of one search for the pods that an admitted gang lacks: those of its lost
// hosts, or all pods if its topology was delayed. A value, part of CycleRecord.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/assignment.h"
#include "model/decision.h"
#include "model/gang_id.h"

namespace tessera::core {

/// Pods of consecutive ranks that go from one host to another.
struct Move {
  std::string pod_set;
  std::int64_t rank = 0, pods = 0;
  Symbol from, to;  // `from` is empty in a second pass
};

struct Replacement {
  enum class Result : std::uint8_t {
    kReplaced,
    kKept,  // no pod of it can move, or none is on these hosts
    kFailed,
  };
  GangId gang{};
  Result result = Result::kKept;
  std::vector<Symbol> hosts = {};                   // the lost ones
  std::shared_ptr<const Admission> admission = {};  // kReplaced: all that the gang holds now
  std::vector<Move> moves = {};                     // kReplaced: by pod set and rank
  std::optional<FlavorRejection> rejection = {};    // kFailed
  bool evicts = false;                              // the gang does not wait for these hosts
  std::int64_t dropped = 0;                         // The gang has given up this many surplus pods.
  /// The gang has victims, but waits for its pods.
  bool will_preempt = false;
  std::int64_t retry_at = INT64_MAX;  // From then on it may be allowed to preempt.

  /// How many pods of that assignment from before the search needed a node.
  std::int64_t lacking(const PodSetAssignment& before) const {
    std::int64_t pods = before.delayed ? before.count : 0;
    for (const DomainList::Domain domain : before.domains) {
      if (std::find(hosts.begin(), hosts.end(), domain.values.back()) != hosts.end())
        pods += domain.pods;
    }
    return pods;
  }

  /// Returns how many pods of that assignment stay where they are.
  std::int64_t kept(const PodSetAssignment& before) const {
    if (dropped == 0) return before.count - lacking(before);
    std::int64_t pods = 0;
    for (const PodSetAssignment& each : admission->pod_sets)
      pods += each.name == before.name ? each.count : 0;
    for (const Move& each : moves) pods -= each.pod_set == before.name ? each.pods : 0;
    return pods;
  }
};

inline constexpr std::array<std::string_view, 3> kReplacementResults = {"Replaced", "Kept",
                                                                        "Failed"};

}  // namespace tessera::core
