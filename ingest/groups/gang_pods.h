// SPDX-License-Identifier: Apache-2.0
// Fills the leaves of a gang tree with pods: equal pods that wait become a pod set, pods that run
// are noted by their nodes.
//
// Called by the linking step for each pod group. Pods of a leaf go by task priority, time and name,
// so that the order of the input does not matter.
#pragma once

#include <cstdint>
#include <vector>

#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// Members that wait for a node; more make the gang Invalid.
inline constexpr std::size_t kMostPodsOfGang = 100'000;
/// For Workload::held_by.
inline constexpr const char* kWithoutPods = "its pods, of which none is in the input";

/// A pod that has not ended, and the position of its leaf in Gang::groups.
struct GangPod {
  const PodObject* pod = nullptr;
  std::uint32_t leaf = 0;
};

/// `workload`: its gang has groups and no pod sets yet. If it names no queue, it gets that of its
/// first pod with one. Pods that are gated or being deleted are left out. True: nothing of it
/// waits.
bool add_gang_pods(ReadContext& context, const ObjectHeader& group, std::vector<GangPod> pods,
                   core::Workload& workload);

}  // namespace tessera::ingest
