// SPDX-License-Identifier: Apache-2.0
// WorkloadStore: the gangs of a server by "namespace/name", their bound pods, and which of them
// changed in this turn.
//
// One owner: ObjectStore. The first change of a gang in a turn makes a copy, so what was handed out
// never changes. It moves a gang where pods or objects decide: all pods are ready, the last one is
// gone, the gang is deactivated. Admissions and timeouts come from the engine.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "model/workload_state.h"
#include "server/objects/hash_map.h"

namespace tessera::live {

using GangPtr = std::shared_ptr<const core::WorkloadState>;

/// The gang gives back what it holds.
void release(core::WorkloadState& gang, std::int64_t now);

class WorkloadStore {
 public:
  /// Null: there is none.
  GangPtr find(const std::string& key) const;
  const auto& all() const { return gangs_; }
  /// Keys of the gangs that were read from that object.
  std::vector<std::string> of_source(const std::string& source) const;
  /// Those that hold nothing and have not finished, in no order.
  std::vector<GangPtr> unadmitted() const;
  /// Keys of the gangs whose admission names one of these hosts.
  std::set<std::string> on_hosts(const std::unordered_set<topology::Symbol>& hosts);

  /// A gang of a snapshot. It does not count as touched.
  GangPtr restore(core::WorkloadState gang);
  /// Adds or replaces a gang.
  void put(core::WorkloadState gang);
  /// To change anything but its name and its source.
  core::WorkloadState& edit(const std::string& key);
  void erase(const std::string& key);
  /// A bound pod of that gang came (1) or went (-1). The gang need not be known.
  void count_pod(const std::string& key, bool ready, int sign);
  bool has_pods(const std::string& key) const { return pods_.contains(key); }

  /// Makes the moves that are due. Returns the sources of the gangs that wait again.
  std::vector<std::string> move_on(std::int64_t now);
  bool settled() const { return due_.empty(); }

  /// Each gang that changed in this turn, as it was before; null: it is new.
  const std::map<std::string, GangPtr>& touched() const { return touched_; }
  void end_turn();

 private:
  enum class Move : std::uint8_t { kNone, kStart, kEvict, kRelease };
  struct Pods {
    std::int64_t bound = 0, ready = 0;
  };
  Move next_move(const std::string& key) const;
  void index(const std::string& key, const GangPtr& before, const GangPtr& after);
  void index_hosts(const std::string& key, const GangPtr& before, const GangPtr& after);

  HashMap<std::string, std::shared_ptr<core::WorkloadState>> gangs_;
  HashMap<std::string, std::set<std::string>> by_source_;
  HashMap<std::string, Pods> pods_;
  std::map<std::string, GangPtr> touched_;
  std::set<std::string> due_;
  // As of the last end_turn(). The second is made when it is first needed.
  std::unordered_set<std::string> unadmitted_;
  std::optional<std::unordered_map<topology::Symbol, std::set<std::string>>> by_host_;
};

}  // namespace tessera::live
