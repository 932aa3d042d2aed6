// SPDX-License-Identifier: Apache-2.0
// Answers about a ClusterState: why a gang waits, and what could start.
//
// Any thread. They use a second engine, as `tessera explain` does, so the live one
// never waits for them. Building one takes about half a second on 100,000 nodes.
//
// The engine is built anew when a node is deleted, when the live engine rebuilds, after a change of
// definitions, settings or an exclusive gang, and after more than 16,384 other changes. A new node
// is added to the counts of its domains. One that moves makes the engine count all hosts again, or
// start anew if gangs have pods on it. The first broken or cordoned node makes it build a copy of
// the cluster in which all nodes are healthy.
// It plans only the gang in question and those that have a reservation or victims in the live
// engine. In a StrictFIFO queue, with a base gang, and in Kueue's rounds it plans all that wait.
// Except in those rounds, the others search for no victims: the live engine has done so in vain.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/explain/evidence.h"
#include "output/json/map_json.h"
#include "server/api/api_error.h"
#include "server/views/summary.h"
#include "server/views/watch_cache.h"

namespace tessera::server {

/// Of one rack, for pods that take all GPUs of a host.
struct FreeRoom {
  std::string topology, domain;
  std::int64_t slots = 0;                     // hosts that can take such a pod
  std::array<std::int64_t, 4> segments = {};  // of output::kSegments hosts that can start
};

using QueuePositions = std::map<std::string, core::QueuePosition>;

struct DrainQuestion {
  std::vector<std::string> objects;  // Each is NODE or LEVEL/DOMAIN.
  bool evict = false;
};

/// An engine with a copy of a state, which follows later changes. One owner.
class Survey {
 public:
  /// `now`: nanoseconds since the epoch.
  Survey(const ClusterState& state, std::int64_t now);
  ~Survey();
  /// Of the state's last row.
  std::uint64_t seq() const { return seq_; }
  /// False: it cannot follow, and must not be used any more.
  bool follow(const StateChanges& changes, std::int64_t now);
  /// `kind: Explanation`, or the lines of `tessera explain`.
  api::Answer<std::string> explain(const std::string& key, bool json, std::int64_t now);
  Summaries summarize(const std::set<std::string>& keys);
  /// As output::brief_explanation_json(). Null: the gang does not wait.
  nlohmann::ordered_json brief_explanation(const std::string& key);
  /// Returns the summaries of all waiting gangs, without their texts.
  Summaries reasons();
  /// Returns the position of each waiting gang in its queue, by its key.
  QueuePositions positions();
  std::vector<FreeRoom> free_room();
  /// As drain_preview(). With `evict`, this must be the only use of the survey.
  api::Answer<std::string> preview_drain(const DrainQuestion& question);
  /// Counts what map() shows, unless that is up to date.
  void count_hosts();
  /// As output::map_json().
  std::optional<nlohmann::ordered_json> map(const output::MapScope& scope);

 private:
  struct Planned;
  std::uint64_t seq_;
  std::unique_ptr<Planned> planned_;
};

}  // namespace tessera::server
