// SPDX-License-Identifier: Apache-2.0
// The size of a job in one partition: its number of nodes and what it takes of each, with the
// defaults and limits of slurm.conf applied.
//
// What Slurm would refuse or never start throws Fault. What is not honoured is added to the job.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ingest/slurm/machines.h"

namespace tessera::ingest::slurm {

/// The nodes of a partition.
struct Pool {
  struct Node {
    const topology::NodeRecord* record = nullptr;
    bool idle = false;  // as far as the state of the node tells
  };

  std::string name;
  const Partition* partition = nullptr;
  const Layout* layout = nullptr;
  bool is_everything = false, tainted = false;
  std::vector<Node> nodes = {};
  JobRules rules = {};                            // its own, else those of the cluster
  Amounts largest = {};                           // of any node, resource by resource
  std::int64_t least_gpus = 0, least_memory = 0;  // of any node
  std::int64_t cpus_per_core = 1;                 // divides that of each node
};

/// The rules of the cluster fill in what the partition does not set.
JobRules rules_in_force(const Site& site, const Partition& partition);

class JobSizes {
 public:
  explicit JobSizes(Site& site) : site_(site) {}

  /// Sets the count and the request of `pods`, whose filter is that of the job. `listed`: the
  /// number of hosts in --nodelist.
  void set_size(Job& job, const Pool& pool, std::int64_t listed, solver::PodSet& pods);

  /// True if the pool has a node for each pod, among its idle nodes or among all.
  bool holds(const Pool& pool, const solver::PodSet& pods, bool idle);

 private:
  std::int64_t nodes_of(Job& job, const Pool& pool, std::int64_t listed, solver::PodSet pods);
  void leave_out_memory(const Job& job, const Pool& pool, solver::PodSet& pods);

  Site& site_;
  /// For holds(). When they are used up it says yes, so a job gets its first choice.
  std::int64_t node_tests_left_ = 20'000'000;
};

}  // namespace tessera::ingest::slurm
