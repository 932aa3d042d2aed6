// SPDX-License-Identifier: Apache-2.0
// LoadObjects: the nodes, queues and Jobs of one load test on a server, and their removal.
//
// Every object has the label tessera.dev/loadtest. Test nodes have a taint, and offer a resource of
// their own in place of GPUs, so a real gang cannot use them even if it tolerates every taint. They
// have the labels of the server's topology, so the topology stays as it is. Main thread only, but
// for jobs(). Every failure is thrown as a CommandError.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "app/client/remote.h"
#include "app/console/terminal.h"
#include "app/simulate/generated_trace.h"

namespace tessera::app {

inline constexpr std::int64_t kMostTestRacks = 200'000;
inline constexpr std::size_t kMostInBatch = 4096;

class LoadObjects {
 public:
  /// Reads the server's state, and changes nothing. `racks`: 0 for enough to hold `at_once` gangs.
  LoadObjects(const ServerFlags& server, std::string run, const Mix& mix, std::int64_t racks,
              double at_once);

  std::int64_t nodes() const { return std::ssize(cluster_.racks) * cluster_.rack_trays; }
  /// Stops early at an Interruption.
  void add_cluster(Remote& remote, Progress& progress) const;
  /// As clean_up(), but need not list the nodes.
  void remove(Remote& remote, Progress& progress) const;
  /// The request that submits these gangs. Any thread.
  http::Request jobs(std::int64_t first, std::int64_t count);
  /// At most kMostInBatch. Returns how many of them were admitted.
  std::int64_t delete_jobs(Remote& remote, const std::vector<std::int64_t>& gangs) const;

 private:
  std::string node_name(std::int64_t number) const { return name_ + "-n" + std::to_string(number); }
  std::string node_text(std::int64_t number) const;
  std::string definitions_text() const;
  std::string metadata_text(const std::string& name, const std::string& more_labels = "") const;

  std::string run_, name_;  // the second: of the namespace, the flavor and the queues
  ingest::RowCluster cluster_;
  bool has_queues_ = false, has_flavors_ = false;
  std::function<ingest::TraceRow()> next_gang_;
  std::mutex drawing_;
};

/// Deletes all objects of that run, and returns their number.
std::int64_t clean_up(Remote& remote, const std::string& run);

}  // namespace tessera::app
