// SPDX-License-Identifier: Apache-2.0
// BrokenHost: a host of an admission on which the gang's pods cannot stay.
//
// Found by the server and by the commands that read files. Pure. Whether and when the pods move is
// for the caller to decide.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/inventory.h"

namespace tessera::core {

/// The key of the taint by which `tessera drain --evict` moves pods. Its value is their grace
/// period in seconds. No toleration covers it.
inline constexpr std::string_view kDrainTaint = "tessera.dev/drain";

struct BrokenHost {
  /// The first that applies counts.
  enum class Cause : std::uint8_t {
    kGone,
    kNotReady,
    kTaint,  // one that is not tolerated
    kDrain,
    kListed,  // in status.unhealthyNodes
    kCordon,
    kTimedTaint,  // one that is tolerated only for `seconds`
  };
  Symbol host;
  Cause cause = Cause::kGone;
  std::int64_t pods = 0;
  /// After this time the pods must go, even if they run.
  std::optional<std::int64_t> seconds = {};
  // Only the server knows these.
  std::int64_t since = INT64_MIN;  // when it first saw `seconds`
  bool lost = false;               // the pods are to be replaced
  friend bool operator==(const BrokenHost&, const BrokenHost&) = default;
};

/// "not ready"
std::string_view cause_text(BrokenHost::Cause cause);

/// Gives the node of a hostname, or null if there is none.
using NodeOfHost = std::function<const topology::NodeRecord*(Symbol)>;

/// In the order of the admission, each once. Only pod sets whose domains are hosts count.
std::vector<BrokenHost> broken_hosts(const Workload& workload, const Admission& admission,
                                     std::span<const FlavorRecord> flavors,
                                     const NodeOfHost& node_of);

/// Null if the node is not drained.
const topology::Taint* drain_taint(const topology::NodeRecord& node);

}  // namespace tessera::core
