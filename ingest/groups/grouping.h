// SPDX-License-Identifier: Apache-2.0
// Start here: the grouping step. Finds the objects that head workloads, runs the rule of each one's
// kind, and gives each pod its gang and leaf.
//
// Called by the linking step when all objects and topologies are known. It goes down from each
// object without an owner, so a workload counts once, however many objects stand for it. Errors of
// one workload never touch another.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "ingest/drafts/reading.h"
#include "ingest/groups/keep.h"

namespace tessera::ingest {

struct Grouping {
  static constexpr std::size_t kNone = SIZE_MAX;

  std::deque<GangDraft> gangs;
  std::vector<RefusedPod> refused;  // their errors are in the context too
  DraftStore store;

  // What the gangs point into. Moved here by the linking step.
  std::vector<JobObject> jobs, references;
  std::vector<PodObject> pods;
  std::vector<PodGroupObject> pod_groups;
  std::vector<std::size_t> workload_of_pod;  // position in Inventory::workloads, or kNone
};

void group_objects(ReadContext& context, const OwnerForest& owners,
                   const config::KindSettings& settings, Keep keep, Grouping& out);

}  // namespace tessera::ingest
