// SPDX-License-Identifier: Apache-2.0
// The linking step: turns the jobs, Workload objects and pods that were read one by one into the
// workloads and pods of the Inventory.
//
// Called by Batch (ingest/link/batch.h). A job, its Workload and its pods are one workload:
// the Workload object if there is one, else a gang that the grouping step made. Bound unfinished
// pods become use of their nodes. An unbound pod becomes a gang of one pod if it belongs to no
// workload or pod group. Sets names and priorities. The result does not depend on the order of the
// input.
#pragma once

#include <string>
#include <vector>

#include "ingest/groups/grouping.h"
#include "ingest/link/priorities.h"
#include "ingest/objects/read_context.h"
#include "model/gang_seat.h"

namespace tessera::ingest {

/// What its objects say of a workload besides its request.
struct JobMarks {
  bool active = false, suspended = false;  // as of JobProgress
  bool managed = false;                    // Tessera schedules it in a Kubernetes cluster
  bool lacks_priority_class = false;       // It names one that does not exist.
  /// If this is set, the workload uses only the nodes of that node pool of KAI. An empty name
  /// stands for the nodes without a pool.
  std::optional<std::string> node_pool = {};
  bool has_random_name = false, is_ending = false;  // GangDraft describes these.
  bool starts_in_turn = false;                      // GangShape describes this.
};

/// What the pod of a seat asks for, before its claims are counted.
struct SeatedPod {
  std::size_t workload = 0;
  std::shared_ptr<const PodSetReading>
      asked;  // It is null for a pod that Tessera does not schedule.
  topology::Amounts in_use;
  bool terminating = false, has_own_pod_set = false;
  std::shared_ptr<const PodNeeds> needs = {};  // These name the claims that were made for it.
};

/// Positions in inventory.workloads, ascending.
struct LinkedWorkloads {
  std::vector<std::size_t>
      to_place;  // workloads of -f that are neither admitted, running nor finished
  std::vector<std::size_t> waiting_state;    // the same of -C
  std::vector<std::string> notes;            // what a user should know and no warning says
  std::vector<std::size_t> settled_request;  // the other workloads of -f
  std::shared_ptr<Grouping> grouping;        // null with Keep::kNothing
  std::vector<JobMarks> marks;               // of each workload
  std::vector<core::GangSeat> seats;         // of the pods of managed gangs
  bool has_pods = false;                     // in any phase
  std::vector<SeatedPod> seated = {};        // There is one for each seat.
};

/// Fills inventory.workloads and inventory.pods, sorted; empties jobs, workload_objects and pods.
/// `priorities` may serve several calls: a trace links line by line.
LinkedWorkloads link_objects(ReadContext& context, Priorities& priorities,
                             const config::KindSettings& settings, Keep keep = Keep::kNothing);

}  // namespace tessera::ingest
