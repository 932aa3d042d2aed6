// SPDX-License-Identifier: Apache-2.0
// Start here. TestInput: the nodes, queues and gangs that one load test sends to a server.
//
// Every object has the label tessera.dev/loadtest, and the name of the run in its own name or
// namespace. Test nodes have a taint, and test gangs select only these nodes. idle_racks.h and
// cluster_copy.h make one. Any thread may call its functions. Times are nanoseconds of the test.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "app/client/remote.h"

namespace tessera::app {

/// Beside real nodes, test nodes offer their resources under names that begin with this.
inline constexpr std::string_view kTestResources = "tessera.dev/loadtest-";

struct TestGang {
  std::int64_t gpus = 0, priority = 0;
  std::vector<std::int64_t> gpus_of_pod = {};  // by pod set
  std::int64_t fewest_racks = 0;               // It is 0 for a gang on one node.
  /// After each admission, it starts for `start`, and then runs. An eviction loses the run since
  /// the last checkpoint.
  std::int64_t start = 0, run = INT64_MAX, checkpoint = 0;
};

struct TestInput {
  struct Submission {
    std::string line;
    TestGang gang;
  };
  struct NodeChange {
    std::int64_t time = 0, node = 0;
    bool fails = false;  // Otherwise it comes back.
  };

  std::string run, name;  // The second is that of the namespace.
  std::int64_t nodes = 0, gpus = 0;
  std::vector<std::string> definitions = {};  // Each is one line of JSON.
  RemoteKind gang_kind = {};
  std::vector<NodeChange> node_changes = {};  // by time

  std::function<std::string(std::int64_t node)> node_name = {};
  std::function<std::string(std::int64_t node, bool has_failed)> node_line = {};
  /// Returns a number for the rack of a host of the test.
  std::function<std::int64_t(std::string_view host)> rack_of = {};
  /// The name of the object is RowCluster::job_name() of the number.
  std::function<Submission(std::int64_t number)> submission = {};
};

}  // namespace tessera::app
