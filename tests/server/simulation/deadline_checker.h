// SPDX-License-Identifier: Apache-2.0
// DeadlineChecker: verifies guarantee 5 from above. No Gang may stay in a state of the table of
// deadlines for longer than its row says (docs/reference/guarantees.md). RestartChecker has the row
// of restarts.
#pragma once

#include "tests/server/simulation/cluster_past.h"
#include "tests/server/simulation/replica.h"

namespace tessera::simulation {

class DeadlineChecker {
 public:
  /// From now on it looks at each Gang once a second.
  DeadlineChecker(Network& network, Workloads& workloads, ClusterPast& past,
                  ReplicaOptions options);

 private:
  /// The pods of one Gang.
  struct Pods {
    std::int64_t live = 0, released = 0, bound = 0, running = 0, ready = 0, terminating = 0;
    std::int64_t leaving = 0;  // These terminate, and are not overdue yet.
    std::string released_uids = {};
  };
  struct Row {
    std::string_view state;
    bool applies = false;
    std::int64_t limit = 0;
    std::string mark = {};   // The wait begins again when this changes.
    bool is_paused = false;  // The controller may be backing off.
  };
  struct Wait {
    std::int64_t time = 0;  // It does not include the time of faults.
    std::string mark;
  };
  /// What is known of the present admission of a Gang.
  struct Admission {
    std::string admitted_at;
    bool had_released_pod = false, was_ready = false;
    std::set<std::int64_t> open_ranks = {};
    std::int64_t repairs = 0;
    std::map<std::string_view, Wait> waits = {};
  };

  void look();
  void follow(const std::string& resource, const Json& before, const Json& after);
  Admission& note(const Json& gang, const Pods& pods);
  Pods pods_of(const Json& gang);
  std::vector<Row> rows_of_start(const Json& gang, const Pods& pods, const Admission& own);
  std::vector<Row> rows_of_damage(const Json& gang, const Pods& pods, const Admission& own);
  bool has_candidate(const Json& gang);
  bool has_broken_replica(const Pods& pods);
  std::vector<Row> rows_of_stop(const Json& gang, const Pods& pods);
  std::vector<Row> rows_of_request(const Json& gang);
  void check(const std::string& gang, const Row& row, Wait& wait);

  Network& network_;
  FakeApiServer& server_ = network_.server;
  Workloads& workloads_;
  ClusterPast& past_;
  const ReplicaOptions options_;
  std::map<std::string, Admission> admissions_;  // by Gang
};

}  // namespace tessera::simulation
