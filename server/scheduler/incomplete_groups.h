// SPDX-License-Identifier: Apache-2.0
// IncompleteGroups: tells which new pods need no turn of their own.
//
// A turn reads all pods of a PodGroup again and records its whole gang. While a large group cannot
// reach its minimum, that changes no decision, so its pods may wait for a later turn. For
// Scheduler.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "server/objects/object_store.h"

namespace tessera::server {

class IncompleteGroups {
 public:
  /// Counts a new, unbound pod of that PodGroup. True: the group is large and still lacks pods.
  bool add_pod(const live::WorkloadStore& gangs, const std::string& namespace_name,
               const std::string& pod_group);
  /// A turn has read the pods.
  void clear() { unread_.clear(); }

 private:
  std::map<std::string, std::int64_t> unread_;  // by the key of the PodGroup
};

}  // namespace tessera::server
