// SPDX-License-Identifier: Apache-2.0
// ResultFiles: the figures of simulations, one file for each, in the folder of `tune --results`.
//
// A file is named by a hash of all that decides its figures, so several machines may share the
// folder. It is a cache: a missing or damaged file is simulated again. Any thread.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "app/session.h"
#include "app/simulate/tune/race.h"

namespace tessera::app {

class ResultFiles {
 public:
  /// Without a folder nothing is kept. Throws if the folder cannot be made.
  ResultFiles(std::string folder, const Session& session, std::size_t samples);

  /// Of the gangs and their times, not of their spelling or their file.
  std::string trace_hash() const;
  std::optional<Figures> find(const Cell& cell) const;
  /// Throws if the file cannot be written.
  void keep(const Cell& cell, const Figures& figures);

 private:
  std::string name_of(const Cell& cell) const;

  std::string folder_;
  /// For each way to read the input, a hash of each sample with cluster, settings and version.
  std::vector<std::pair<config::Profile, std::vector<std::uint64_t>>> readings_;
  std::uint64_t trace_ = 0;
  std::mutex writing_;
};

}  // namespace tessera::app
