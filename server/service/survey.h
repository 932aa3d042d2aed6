// SPDX-License-Identifier: Apache-2.0
// Answers about a ClusterState: why a gang waits, what could start, what each queue holds.
//
// Any thread. All but queue_usage() use a second engine, as `tessera explain` does, so the live one
// never waits for them. Building one takes about half a second on 100,000 nodes.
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

#include "output/json/map_json.h"
#include "server/api/api_error.h"
#include "server/service/watch_cache.h"

namespace tessera::server {

/// One sentence with numbers for each of these gangs that waits and was evaluated, by key.
using Summaries = std::map<std::string, std::string>;

/// Why gangs can never fit, by their keys. The live engine does not tell that from waiting.
using NeverReasons = std::map<std::string, core::Reason>;

/// Of one domain of the level above the host, for pods that take all GPUs of a host.
struct FreeRoom {
  std::string topology, domain;
  std::int64_t slots = 0;                     // hosts that can take such a pod
  std::array<std::int64_t, 4> segments = {};  // of output::kSegments hosts that can start
};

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
  NeverReasons never_fit(const std::vector<live::GangPtr>& waiting);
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

struct QueueUsage {
  /// Engine units. `used` leaves out workloads whose admission checks are not ready.
  struct Quota {
    std::int64_t used = 0, reserved = 0;
    std::optional<std::int64_t> nominal;
  };
  void add_nominal(const std::vector<core::ResourceGroup>& groups);

  std::int64_t admitted = 0, waiting_gpus = 0;
  std::map<std::string, std::int64_t> pending;                  // by reason
  std::map<std::pair<std::string, std::string>, Quota> quotas;  // by flavor and resource
};
/// Without queues, users choose the names. One that no object could have is shown as "(other)".
const std::string& shown_queue(const std::string& name);
/// By ClusterQueue. Workloads whose queue is missing stand under "". Needs no nodes and no pods.
std::map<std::string, QueueUsage> queue_usage(const ClusterState& state);

}  // namespace tessera::server
