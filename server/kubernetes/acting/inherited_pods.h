// SPDX-License-Identifier: Apache-2.0
// Fences the waiting pods that a new leader finds. All calls come from actors that share a thread.
#pragma once

#include <map>
#include <string>
#include <unordered_map>

#include "server/kubernetes/acting/calls.h"
#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

/// Tracks the pods that an earlier leader may still release. The actor of a gang fences its own
/// pods while it keeps their nodes booked. A gang that is deleted or finished books no nodes, so
/// its pods must be fenced before any other pod is released.
class InheritedPods {
 public:
  /// `gangs` must outlive this object. Its keys are those of the records.
  InheritedPods(const Mirror& mirror, const std::unordered_map<std::string, live::GangPtr>& gangs,
                std::shared_ptr<Calls> calls, std::int64_t term);
  /// Fences the pods whose nodes are not booked, and returns true once none is left.
  bool fence_unbooked();

 private:
  struct Entry {
    std::string version, record;
  };

  const Mirror& mirror_;
  const std::unordered_map<std::string, live::GangPtr>& gangs_;
  const std::shared_ptr<Calls> calls_;
  const std::int64_t term_, started_at_;
  std::map<std::string, Entry> pods_;  // by Name::key()
};

}  // namespace tessera::kubernetes
