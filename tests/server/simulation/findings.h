// SPDX-License-Identifier: Apache-2.0
// Findings: the first violation of a history, and how each of its checks ended.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace tessera::simulation {

/// A reason for which a check passes. An exemption has a cap below 100.
struct Verdict {
  std::string_view check, reason;
  double cap = 100;  // This is its largest allowed share of that check's verdicts, in percent.

  bool operator<(const Verdict& other) const {
    return std::pair(check, reason) < std::pair(other.check, other.reason);
  }
};

struct Findings {
  std::string violation;  // It begins with "guarantee N", "invariant" or "crash", or is empty.
  std::map<Verdict, std::int64_t> verdicts;
  std::int64_t stopped_pods = 0;
};

}  // namespace tessera::simulation
