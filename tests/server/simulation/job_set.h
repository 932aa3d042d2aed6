// SPDX-License-Identifier: Apache-2.0
// JobSet: one JobSet, with a model of its controller and of the controller of its Jobs.
//
// A Job fails only when its last pod has ended, and is then deleted in the foreground. A pod on a
// dead node therefore holds up the restart.
#pragma once

#include "tests/server/simulation/workloads.h"

namespace tessera::simulation {

class JobSet {
 public:
  enum class Restart : std::uint8_t {
    kAllJobs,
    kFailedJob,  // Each slice is a Job, and the action RestartJob creates only that one again.
  };
  struct Shape {
    Json job;                       // The workers are like the pods of this Job.
    std::int64_t initializers = 0;  // These roles need no GPU, and complete before the workers.
    Restart restart = Restart::kAllJobs;
  };
  /// This is the label `app` of the initializers. That of the workers is the name of the JobSet.
  static constexpr const char* kInitializer = "prepare";

  JobSet(EventLoop& loop, FakeApiServer& server, Workloads& workloads, const Shape& shape);

 private:
  void queue();
  void sync();
  void sync_job(const std::string& name);
  void create_job(const Json& role, std::int64_t index);
  void end_jobs(const std::string& only = {});
  std::vector<std::string> pods_of(const std::string& job);

  EventLoop& loop_;
  FakeApiServer& server_;
  Workloads& workloads_;
  const std::string name_;
  const Restart restart_;
  std::set<std::string> jobs_;
  bool is_queued_ = false;
};

}  // namespace tessera::simulation
