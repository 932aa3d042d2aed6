// SPDX-License-Identifier: Apache-2.0
// HostWatch: marks the broken hosts of admitted gangs, and decides when their pods are lost
// (docs/guide/node-failures.md). The engine then replaces those pods. In a cluster, the connector
// opens their slots instead.
//
// One owner: Scheduler. The marks are part of each gang's state, and this keeps only their
// deadlines. A turn looks only at the gangs that its changes concern.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "server/objects/object_store.h"

namespace tessera::server {

class HostWatch {
 public:
  /// After ObjectStore::derive(). `all`: a new engine starts, so every gang is looked at.
  void mark(live::ObjectStore& objects, const live::ClusterChanges& changes, std::int64_t now,
            bool all);
  /// After the engine has decided: a new admission may have a taint that it tolerates for a time.
  void note_admissions(live::ObjectStore& objects, std::int64_t now);
  /// INT64_MAX: none.
  std::int64_t next_deadline() const { return due_.empty() ? INT64_MAX : due_.begin()->first; }

 private:
  void mark(const std::string& key, live::ObjectStore& objects, const live::ClusterChanges& changes,
            std::int64_t now);

  std::set<std::pair<std::int64_t, std::string>> due_;  // some may be void
};

}  // namespace tessera::server
