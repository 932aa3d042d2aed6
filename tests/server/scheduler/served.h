// SPDX-License-Identifier: Apache-2.0
// Served: a Scheduler that tests write YAML to, with its journal in memory and virtual time.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "server/scheduler/scheduler.h"
#include "server/views/watch_cache.h"

namespace tessera::test {

/// Node i of racks of four, with 4 GPUs.
std::string node_yaml(int i);
/// Pods of 4 GPUs in one rack. `metadata`: more keys, each after a comma.
std::string job_yaml(const std::string& name, int pods, const std::string& metadata = "");
/// A ready pod of that Job.
std::string pod_yaml(const std::string& name, const std::string& job, const std::string& node);
/// A KAI Queue "k", and a PodGroup in it whose pods prefer one rack.
std::string kai_queue_yaml(int gpus);
std::string pod_group_yaml(const std::string& name, int min_member);
/// A pod of 4 GPUs of that PodGroup. `node`: empty: it waits.
std::string member_yaml(const std::string& group, int i, const std::string& node = "");
/// Topology, flavor, ClusterQueue and LocalQueue.
std::vector<std::string> queue_yamls(int quota);

struct Served {
  explicit Served(bool behind_actors = false, const std::string& settings = "",
                  const std::string& profile = "default");

  /// These give the HTTP code of the last object.
  int write(const std::string& yaml, const api::Write& like = {});
  int remove(const std::string& yaml) { return write(yaml, {api::Write::Verb::kDelete}); }
  int edit(const std::string& workload, const std::string& patch, bool by_operator = true);
  void settle();
  bool acknowledge_evict(const server::LifeEvent& event) const;
  void take_snapshot();
  /// Forgets all but `snapshot` and `tail`, and recovers.
  void restart();
  live::GangPtr gang(const std::string& name) const {
    return scheduler->objects().gangs().find("default/" + name);
  }
  /// "n0 n1 "; empty if it holds nothing.
  std::string nodes(const std::string& name) const;
  /// All objects as clients see them.
  std::string dump() const;
  std::uint64_t hash() const { return catalogue->mark().hash; }

  server::MakeEngine make;
  server::Setup setup;
  std::unique_ptr<server::Scheduler> scheduler;
  std::unique_ptr<server::WatchCache> catalogue;  // fed as a server feeds it
  server::Rows snapshot, tail, journal;
  std::vector<server::LifeEvent>
      events;  // since the last start, which begins with the open effects
  std::int64_t now = 1'800'000'000'000'000'000;
  bool acknowledges_evicts = true;  // at once
  bool settles = true;              // after each write
};

}  // namespace tessera::test
