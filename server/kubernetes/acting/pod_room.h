// SPDX-License-Identifier: Apache-2.0
// Says whether a node has room for a pod that is about to be released, and which pods of other
// schedulers must go for it. It counts allocated devices too. It is pure.
#pragma once

#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

struct PodRoom {
  core::NodeSpace space = core::NodeSpace::kNever;
  std::vector<const Pod*> victims = {};
  bool is_outranked = false;  // There is no room, and a pod yields to others but not to this one.
};

/// Returns what the pod needs of a node, without its locks.
topology::Amounts needs_of(const Pod& pod);
/// `taken` counts as used too.
PodRoom room_for_pod(const Mirror& mirror, const Pod& pod, const std::string& node,
                     const topology::Amounts& taken);

}  // namespace tessera::kubernetes
