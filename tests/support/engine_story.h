// SPDX-License-Identifier: Apache-2.0
// Story: Jobs and node failures on racks of four nodes, as manifests for the simulator or a server.
// Each pod takes a whole node, and times are seconds.
#pragma once

#include <string>
#include <vector>

#include "app/simulate/simulation.h"

namespace tessera::test {

struct StoryJob {
  int at = 0, pods = 1, run = 1'000'000;
  int priority = 0;  // The classes have the values 0, 50, 100 and 150. The last never preempts.
  int queue = 0;
  int least = 0;  // If this is positive, the job is elastic.
  int limit = 0, checkpoint = 0, start = 0, grace = 30;
  bool in_rack = false, is_urgent = false, recovers_from_memory = false;
  int user = 0;
  int chain = 0;  // If this is positive, it is the label tessera.dev/run.
  bool prefers_rack = false;
};

struct StoryEvent {
  int at = 0;
  /// "starts", "grows", "loses", "moves", "must shrink", "shrinks", "evicted", "released" or "ends"
  std::string what;
  std::size_t job = 0;
  std::vector<int> nodes = {};  // The job holds these afterwards.
  int by = -1;                  // This is the preemptor, if there is one.
  bool is_displaced = false;    // It is evicted with the reason Repair.
};
using StoryLog = std::vector<StoryEvent>;

/// "0 starts j0, 10 evicted j0, ". A filter keeps one kind of events.
std::string text_of(const StoryLog& log, const std::string& only = "");
std::vector<int> nodes_of(const core::Admission& admission);
/// Returns N for "default/job-jN".
int job_number(const std::string& key);

struct Story {
  struct Failure {
    int at = 0, node = 0, down = 0;
    bool is_drained = false;
  };

  std::vector<StoryJob> jobs;
  std::string profile = {};        // These are keys of the profile `story`.
  std::vector<int> quotas = {99};  // The queues form one cohort, and these count nodes.
  std::vector<Failure> failures = {};
  int nodes = 4, borrowing_limit = 99;
  bool is_kai = false, shares_fairly = false;
  std::string fair_use = {};             // This is the value of admissionFairSharing.
  std::vector<int> weights = {1, 1, 1};  // by queue
  std::vector<int> user_weights = {};  // Each user has a competing LocalQueue in each ClusterQueue.
  std::string policy = "preemption: {withinClusterQueue: LowerPriority, reclaimWithinCohort: Any}";
  /// The queues then list a flavor without GPUs first, and the second rack is a flavor of its own.
  /// Each queue has its quota in both flavors with GPUs.
  bool has_flavors = false;
  /// A further rack is the flavor of the queue kLab, which has a cohort of its own.
  bool has_lab = false;
  int protected_nodes = 0;          // This is `replacement.protectedGpus`, in nodes.
  int successor_window = 0;         // It needs `protected_nodes`.
  bool repairs_as_cluster = false;  // Only simulate() heeds this.
  static constexpr int kLab = 3;
  std::string own_queues = {}, own_profile = {};  // A rule gives the matching queues these keys.

  int flavor_of(int node) const {
    return node >= nodes ? kLab : has_flavors && node / 4 == 1 ? 1 : 0;
  }
  std::string settings() const;
  std::string node(int number, bool is_ready = true) const;
  std::string cluster() const;
  std::string job(std::size_t number) const;
  StoryLog simulate(core::SimulationResult* result = nullptr) const;
};

}  // namespace tessera::test
