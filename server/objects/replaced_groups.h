// SPDX-License-Identifier: Apache-2.0
// A LeaderWorkerSet with `groupIdentity: Hash` gives a group a new name when it restarts. This
// finds the gangs that new groups replace. Called by ObjectStore in a cluster.
#pragma once

#include "server/objects/family_reader.h"
#include "server/objects/workload_store.h"

namespace tessera::live {

struct ReplacedGroup {
  std::string heir;  // This is the identity_of() the new gang.
  core::WorkloadState gang;
};

/// Pairs each new group with a gang that has lost its leader. It also takes those groups without a
/// leader out of `linked` that need no gang any more.
std::vector<ReplacedGroup> take_replaced_groups(const WorkloadStore& gangs, Linked& linked);

}  // namespace tessera::live
