// SPDX-License-Identifier: Apache-2.0
// Fence: makes the releases of a gang fail that may still be on their way, by giving their pods new
// versions. The answers show which of them arrived first. One owner: the gang's actor.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "server/kubernetes/acting/calls.h"
#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

class Fence {
 public:
  /// `inherited`: an earlier leader may have sent releases.
  Fence(Calls& calls, std::int64_t term, bool inherited)
      : calls_(calls), term_(term), inherited_(inherited) {}

  /// Until those of the earlier leader are fenced.
  bool inherited() const { return inherited_; }
  /// True if no release of an earlier leader can arrive any more.
  bool stop_inherited(const Members& members);
  /// The same for all releases. It also takes back the nodes that pods were nominated for.
  bool stop_all(const Members& members);
  void stop(const Pod& pod);

 private:
  Calls& calls_;
  const std::int64_t term_;
  bool inherited_;
  std::optional<std::set<std::string>> unfenced_;  // uids of the inherited pods
};

}  // namespace tessera::kubernetes
