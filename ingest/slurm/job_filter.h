// SPDX-License-Identifier: Apache-2.0
// Which nodes a job accepts: --constraint, types of GRES, --nodelist and --exclude.
//
// What sbatch would refuse throws Fault.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ingest/slurm/machines.h"

namespace tessera::ingest::slurm {

class JobFilters {
 public:
  JobFilters(Site& site, const Machines& machines);

  /// For all but its partition and --nodelist. Adds to the job what is not honoured.
  topology::NodeFilter filter_of(Job& job);

  /// The hostname labels of a host list, each once. It may hold block{NAME}, blockwith{NODE} and
  /// the same for switch, ring and torus, and feature{NAME}.
  std::vector<topology::AskedText> hosts_of(const Field& list);

 private:
  Hosts expand_function(const Field& list, std::string function, const std::string& argument);

  Site& site_;
  const Machines& machines_;
  std::optional<std::vector<std::string>> features_, types_;  // sorted; nothing: no node says
};

/// The filter accepts only these hosts, or with kNotIn only others.
void narrow(topology::NodeFilter& filter, topology::LabelOperator op,
            const std::vector<topology::AskedText>& hosts);

}  // namespace tessera::ingest::slurm
