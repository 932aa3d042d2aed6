// SPDX-License-Identifier: Apache-2.0
// The options of sbatch, in a script or on a command line, and the Job that they ask for.
//
// An option that could change where or when a job runs is honoured or named. What sbatch would
// refuse makes the job Invalid. Nothing of a script is run.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ingest/slurm/site.h"

namespace tessera::ingest::slurm {

class SbatchOptions {
 public:
  /// Returns the first word that is no option, which names the script; else empty.
  std::string add(const std::vector<std::string>& words, int line);
  /// Adds the variables SBATCH_* of this process that can change where a job runs.
  void add_environment();
  void add_script(const Site& site, Lines script);
  /// Those of the command line go before those of the script.
  void add_defaults(const SbatchOptions& script);

  /// Adds the job to the site. It is named after the file `script` if no option names it.
  Job& submit(Site& site, const std::string& script, int line) const;
  bool names_job() const { return record_["jobname"].given(); }

 private:
  std::size_t add_option(const std::vector<std::string>& words, std::size_t at, int line);

  Record record_;
  std::map<std::string, std::string> variables_;  // See Job::variables.
  std::set<std::string> not_honoured_;
  std::optional<Error> fault_;
};

/// Returns true if this entry of Job::not_honoured can change the number or the choice of nodes.
bool may_change_nodes(std::string_view phrase);
/// Returns true if it can make the job wait although its nodes are free.
bool may_delay_start(std::string_view phrase);

/// Of the file that is being read.
Job& add_job(Site& site, Job job, std::string name, int line);
/// Adds "gpu:h100:4" to one of the job's amounts.
void add_gres(const Site& site, const Field& list, Amounts Job::*per, Job& job);

}  // namespace tessera::ingest::slurm
