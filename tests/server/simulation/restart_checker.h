// SPDX-License-Identifier: Apache-2.0
// RestartChecker: verifies guarantee 9 as an operator would. A Job that has run keeps its nodes
// through a restart, but not for ever, and it runs again in time if its queue's policy allows that.
#pragma once

#include "tests/server/simulation/cluster_past.h"

namespace tessera::simulation {

class RestartChecker {
 public:
  /// From now on it looks at each Job once a second.
  RestartChecker(Network& network, Workloads& workloads, ClusterPast& past);

 private:
  /// What is known of a Job whose pods have all run at the same time.
  struct Run {
    std::int64_t stopped = kStill;        // Its last pod stopped running at this time.
    std::int64_t due = kStill;            // It must run again by this time.
    std::int64_t left = kStill;           // Its last admission ended at this time, if it has none.
    bool was_behind_reservation = false;  // Each wait counts once, however long it lasts.
    // These are about its present admission.
    std::int64_t whole_since = kStill;
    bool was_whole = false;
    std::int64_t whole_size = 0;        // The ranks above this size have never run.
    std::int64_t incomplete_time = 0;   // It has lacked a pod for this long, apart from backoffs.
    std::int64_t had_unbound = kNever;  // A released pod was not bound.
    std::int64_t empty_time = 0;        // It has had no pod since it last ran whole for kMaxWait.
    std::int64_t paused_time = 0;   // This is the like, while its controller may have backed off.
    std::int64_t backoff_time = 0;  // Its controller may have backed off for this long in all.
    bool was_evicted_for_node = false;
  };

  void look();
  void follow(const std::string& resource, const Json& before, const Json& after);
  void note_admitted(const Json& job, const Json& gang, Run& run);
  void check_end(const Json& before, const Json& after, const Run& run);
  void check_return(const Json& job, const Json& gang, Run& run);
  /// Returns the time within which the Job can have a rack, or nothing if that is not certain.
  std::optional<std::int64_t> time_to_return(const Json& job, const Run& run);
  std::optional<std::set<std::string>> victims_on(const std::string& node, const Json& job);
  bool may_evict(const Json& job, const Json& gang);

  Network& network_;
  EventLoop& loop_ = network_.loop;
  FakeApiServer& server_ = network_.server;
  Workloads& workloads_;
  ClusterPast& past_;
  std::map<std::string, Run> runs_;                            // by Job
  std::map<std::string, std::int64_t> admitted_at_, left_at_;  // by Gang
  std::set<std::string> recovering_;                           // The Gangs of these Jobs say so.
};

}  // namespace tessera::simulation
