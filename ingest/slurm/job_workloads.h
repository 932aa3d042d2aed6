// SPDX-License-Identifier: Apache-2.0
// From jobs to workloads: the partition of each, and its gang there.
//
// A pod stands for the share of one node, so no node may take two pods of one job. A job whose
// share would fit twice also requests the lock for distinct nodes (topology/nodes/locks.h).
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "ingest/slurm/job_filter.h"
#include "ingest/slurm/job_size.h"

namespace tessera::ingest::slurm {

class JobWorkloads {
 public:
  /// The topologies of the inventory are settled.
  JobWorkloads(Site& site, const Machines& machines);

  /// Invalid if sbatch would refuse the job.
  core::Workload workload_of(Job& job);

  /// For a Workload object that was made of a job: nodes and queues get what it names.
  void expect(const core::Workload& workload);

  /// Gives the nodes the sizes that they lack. Where the cluster has several
  /// topologies, each becomes a flavor, and each partition a queue for its own.
  void finish();

 private:
  /// `asked`: empty for the default partition.
  const Pool& pool_named(const std::string& asked, bool of_history);
  Pool make_pool(const std::string& name, const Partition& partition) const;
  const Pool& pool_of(Job& job);
  int prospect_in(Job job, const Pool& pool);
  /// `listed`: gets the hosts of --nodelist, if they are only a part of the job.
  solver::PodSet pods_in(Job& job, const Pool& pool, std::vector<topology::AskedText>& listed);
  solver::Gang gang_in(Job& job, const Pool& pool);
  void add_queues() const;

  Site& site_;
  const Machines& machines_;
  JobFilters filters_;
  JobSizes sizes_;
  Layout of_labels_;  // without a topology of Slurm: the racks of the inventory as blocks
  std::map<std::string, Pool> pools_;
  Amounts largest_;  // of any job
};

}  // namespace tessera::ingest::slurm
