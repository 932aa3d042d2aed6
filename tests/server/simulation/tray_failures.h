// SPDX-License-Identifier: Apache-2.0
// TrayFailures: a long job in a full cluster, whose trays fail as real ones do. The deadlines and
// the waits of its controllers have their real lengths.
//
// The job has two slices, and owns their quota. Jobs of one pod take all other trays. The site
// always lets the job run again, so it must never lose its admission.
#pragma once

#include "tests/server/simulation/cluster.h"
#include "tests/server/simulation/job_set.h"

namespace tessera::simulation {

class TrayFailures {
 public:
  enum class Kind : std::uint8_t { kJob, kJobSet, kJobSetWithInitializers, kJobForEachSlice };
  enum class Room : std::uint8_t {
    kSpare,      // Each rack has one.
    kOtherRack,  // No rack has a spare, but the backlog has a third rack.
    kNone,       // The job must wait for its tray, which returns after a while.
  };
  enum class Right : std::uint8_t { kReclaims, kDisplaces };
  enum class Harm : std::uint8_t { kDeath, kTaint, kLabel, kResourceSlice, kCondition, kDrain };
  struct Site {
    Kind kind = Kind::kJob;
    Room room = Room::kSpare;
    Right right = Right::kReclaims;
    bool has_cpu_nodes = false, has_gpu_taints = false;
  };
  static constexpr const char* kName = "train";
  static constexpr std::int64_t kSlice = 4, kRanks = 2 * kSlice;

  /// Builds the site, and sets the options that its replicas need.
  TrayFailures(Cluster& cluster, const Site& site, ReplicaOptions& options);

  /// Starts the job, and then the backlog. A replica must be running.
  void start();
  /// Harms the tray of a rank, and returns its name.
  std::string harm(Harm harm);
  void mend(const std::string& node);
  /// Harms a tray and waits for the job. Returns what went wrong, or an empty text.
  std::string fail_and_recover(Harm harm);

 private:
  void add_nodes_and_queues();
  void publish_channel(const std::string& node);
  Json long_job() const;
  std::set<std::string> running_backlog();
  std::string misplaced_pod(const std::string& broken);
  bool runs_without(const std::set<std::string>& old);

  Cluster& cluster_;
  EventLoop& loop_ = cluster_.loop;
  FakeApiServer& server_ = cluster_.server;
  const Site site_;
  std::optional<JobSet> job_set_;
  std::int64_t trays_ = 0;
  bool is_broken_ = false;  // A tray was harmed, and has not been mended since.
};

}  // namespace tessera::simulation
