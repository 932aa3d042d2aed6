// SPDX-License-Identifier: Apache-2.0
// Training: the long Jobs of a history, which fill most of a rack or two, lose nodes and crash.
#pragma once

#include "tests/server/simulation/cluster.h"

namespace tessera::simulation {

class Training {
 public:
  struct Ports {
    /// Runs an event within that time, unless the faults have stopped by then.
    std::function<void(std::function<void()>, std::int64_t within)> sometime;
    /// Lets one of these nodes fail in some way.
    std::function<void(const std::vector<std::string>&)> harm_node;
  };

  Training(Cluster& cluster, Ports ports) : cluster_(cluster), ports_(std::move(ports)) {}

  /// Submits the Jobs, and plans their failures.
  void start(std::int64_t racks, std::int64_t rack_size);
  /// As start(), but the Job arrives first, and small Jobs take the nodes that it leaves.
  void start_beside_small_jobs(std::int64_t racks, std::int64_t rack_size);
  /// The first Job loses a node or restarts about once a minute, until the faults stop.
  void keep_failing();

 private:
  JobSpec spec_of(const std::string& name, std::int64_t pods);
  void submit(const JobSpec& job);
  void harm_nodes(std::int64_t times);
  void start_rivals(std::int64_t rack_size);
  void restart_slowly(std::int64_t times);
  void crash_repeatedly(std::int64_t times);
  std::vector<std::string> nodes_of(const std::string& name);

  Cluster& cluster_;
  EventLoop& loop_ = cluster_.loop;
  const Ports ports_;
};

}  // namespace tessera::simulation
