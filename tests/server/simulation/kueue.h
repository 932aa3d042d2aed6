// SPDX-License-Identifier: Apache-2.0
// Kueue: a model of Kueue without its scheduler. It refuses each waiting Workload, starts and stops
// the pods of admitted ones, and reports unhealthy nodes. Its Workloads have no jobs.
#pragma once

#include "tests/server/simulation/cluster.h"

namespace tessera::simulation {

inline std::vector<std::string> hosts_of(const Json& workload) {
  return hosts_in(admission_of(workload));
}

class Kueue {
 public:
  explicit Kueue(Cluster& cluster);

  /// A null value gives the queue back.
  void delegate(const std::string& queue, const Json& to = "tessera");
  /// With Way::kSuspend, the pods do not name Tessera.
  Json manifest(const JobSpec& job, std::int64_t priority = 0);
  void submit(const JobSpec& job, std::int64_t priority = 0) {
    server_.put("workloads", manifest(job, priority));
  }
  /// Does what Kueue's own scheduler would do, for one pod on each host.
  void admit(const std::string& name, const std::vector<std::string>& hosts);
  void set_condition(const std::string& name, const std::string& type, bool holds,
                     const std::string& reason = "ByKueue");
  const Json& workload(const std::string& name) { return server_.get("workloads", name); }
  /// Returns the node or the quota that the admissions exceed, or an empty text.
  std::string overbooking();

  /// A refusal is written after at most this time, whatever has become of the Workload.
  std::int64_t refusal_delay = 200 * kMillisecond;

 private:
  void queue(const std::string& name);
  void sync(const std::string& name);
  void refuse(const std::string& name);
  void take_admission_back(const std::string& name, const std::string& reason);
  void run_pods(const Json& workload);

  Cluster& cluster_;
  FakeApiServer& server_;
  std::set<std::string> queued_, refusing_;
  std::int64_t pods_created_ = 0;
};

}  // namespace tessera::simulation
