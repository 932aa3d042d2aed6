// SPDX-License-Identifier: Apache-2.0
// Metrics: what a server tells Prometheus (docs/reference/metrics.md). prometheus-cpp stays behind
// this header.
//
// Any thread. Counters move only when their row is durable. Gauges are made anew for each scrape,
// so a queue that is gone leaves no series.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "model/engine_counters.h"
#include "server/scheduler/life_event.h"
#include "server/views/queue_usage.h"
#include "server/views/survey.h"

namespace tessera::server {

class Metrics {
 public:
  enum class Timed : std::uint8_t { kCycle, kPlan, kFsync };
  struct Gauges {
    std::map<std::string, QueueUsage> queues;
    std::vector<FreeRoom> room;
    bool per_domain = false, writable = true, reloaded = true;
    std::map<std::string, std::int64_t> mailboxes;  // by actor
    std::vector<core::AccountShare> accounts = {};
    std::int64_t now = 0;  // This is on the clock of note_gang().
  };

  /// A gang that holds nodes without working.
  struct IdleGang {
    std::string queue;
    std::int64_t since = 0;  // This is a wall time.
  };

  explicit Metrics(std::string version);
  ~Metrics();

  void time(Timed what, std::int64_t nanoseconds);
  void count(const LifeEvent& event);
  /// Follows a gang of a cluster, as StallMeter::note() does.
  void note_gang(const live::GangPtr& before, const live::GangPtr& after, std::int64_t now);
  /// Counts what one engine has done between two readings.
  void count_work(const core::EngineCounters& before, const core::EngineCounters& now);
  void count_effect(bool acknowledged);
  // Of the Kubernetes connector. `code`: 0 if no answer came.
  void count_request(const std::string& verb, int code);
  void count_relist(const std::string& resource);
  void time_release(std::int64_t nanoseconds);
  /// Without a value, the gang of that key works or has no nodes.
  void set_idle_gang(const std::string& key, std::optional<IdleGang> gang);
  /// A standby leaves out the gauges about the cluster, so that sums over replicas are right.
  void set_role(ClusterRole role);
  /// Both name resources. The ages are those of their watches, in nanoseconds.
  void set_sources(std::map<std::string, std::int64_t> ages, std::set<std::string> unavailable);
  /// The text format.
  std::string text(const Gauges& gauges) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace tessera::server
