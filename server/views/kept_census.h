// SPDX-License-Identifier: Apache-2.0
// KeptCensus: the censuses of a survey's engine. It counts only the hosts that have changed, so a
// scrape after a small change is cheap in a cluster of any size. The survey owns it.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "actors/engine/offline_scheduler.h"
#include "output/text/topology_census.h"

namespace tessera::server {

class KeptCensus {
 public:
  explicit KeptCensus(const core::OfflineScheduler& engine) : engine_(engine) {}

  /// Takes a new record of a known node before the engine does.
  void note(topology::NodeId id, const topology::NodeRecord& node);
  void count();
  /// Returns the result of the last count().
  const std::vector<output::Census>& all() const { return censuses_; }

 private:
  void add_joined_nodes();

  const core::OfflineScheduler& engine_;
  output::Shape shape_;
  std::vector<output::Census> censuses_;
  std::set<topology::CellId> changed_;
  std::size_t nodes_ = 0;  // The censuses know so many nodes.
  std::uint64_t rebuilds_ = 0;
  /// This version of the capacity was counted. Without one, all hosts must be counted.
  std::optional<std::uint64_t> version_;
};

}  // namespace tessera::server
