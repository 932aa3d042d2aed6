// SPDX-License-Identifier: Apache-2.0
// Tracks the terminating pods that a controller would count as failed if its job were resumed.
// Such a pod has often ended already, so the mirror no longer has it.
#pragma once

#include <map>
#include <string>

#include "server/kubernetes/reading/job.h"
#include "server/kubernetes/reading/node_room.h"
#include "server/kubernetes/reading/pod.h"

namespace tessera::kubernetes {

class OldPods {
 public:
  void put(const Pod& pod, reader::Value object);
  void erase(const Name& name) { pods_.erase(name.key()); }
  /// Returns the name of a pod that the job must wait for, or an empty text. Nobody waits for a pod
  /// that is past its grace period on a node that is not ready.
  std::string awaited_by(const Job& job, const NodeRoom& nodes, std::int64_t wall_time) const;

 private:
  struct Entry {
    std::string owner_uid, node;
    std::int64_t ends_at = 0;
  };

  std::map<std::string, Entry> pods_;  // by Name::key()
};

}  // namespace tessera::kubernetes
