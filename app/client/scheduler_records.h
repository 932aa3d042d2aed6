// SPDX-License-Identifier: Apache-2.0
// Reads what a scheduler has recorded about workloads, which `explain` must not contradict.
//
// Only the main thread calls this, and every failure is thrown as a CommandError.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "app/client/live_cluster.h"
#include "app/client/remote.h"
#include "output/text/wait_record.h"

namespace tessera::app {

struct RecordedGang {
  output::WaitRecord record;
  std::string namespace_name, name, queue;
  bool in_repair = false;

  /// Returns true if it stands in a queue, and could take room that comes free.
  bool competes() const;
};

/// The Gangs of a cluster that the user may read.
class ClusterGangs {
 public:
  /// A user who may not read the whole cluster gets the Gangs and Workloads of that namespace, or
  /// of the kubeconfig's if it is empty.
  ClusterGangs(const LiveFlags& flags, const std::string& namespace_name);

  bool may_read_cluster() const { return may_read_cluster_; }
  /// These two return null if there is no such Gang.
  const RecordedGang* of(const core::Workload& workload) const;
  const RecordedGang* named(const std::string& name, const std::string& namespace_name) const;
  /// Returns a sentence about a job without a Gang.
  std::string why_absent() const;

 private:
  enum class Listing : std::uint8_t { kRead, kDenied, kNoSuchKind };

  Listing list(Remote& cluster, const std::string& namespace_name);
  void add_workloads(Remote& cluster, const std::string& namespace_name);

  std::map<std::string, RecordedGang> gangs_;  // by namespace and name
  Listing listing_ = Listing::kRead;
  bool may_read_cluster_ = true;
};

struct ServerRecord {
  std::optional<output::WaitRecord> wait = {};  // It is absent if the workload does not wait there.
  std::string open_effect = {};                 // This sentence is empty if there is none.
};
ServerRecord record_of_server(const ServerFlags& flags, const core::Workload& workload);

}  // namespace tessera::app
