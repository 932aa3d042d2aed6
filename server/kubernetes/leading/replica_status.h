// SPDX-License-Identifier: Apache-2.0
// ReplicaStatus: what a replica in a cluster reports about itself. A value.
#pragma once

#include <string>

namespace tessera::kubernetes {

struct ReplicaStatus {
  std::string role;     // "leader", "standby" or "observer"
  std::string leader;   // the holder of the Lease, if it is known
  std::string trouble;  // why the replica is not ready; it is empty if the replica is ready
};

}  // namespace tessera::kubernetes
