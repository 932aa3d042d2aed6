// SPDX-License-Identifier: Apache-2.0
#include "actors/gangs/handovers.h"

#include <gtest/gtest.h>

namespace tessera::core {
namespace {

Workload job_of_run(const std::string& namespace_name, const std::string& queue,
                    const std::string& name, const std::string& label = "") {
  Workload workload;
  workload.namespace_name = namespace_name;
  workload.queue = queue;
  workload.origin = {"batch/v1", "Job", name, ""};
  workload.run = label;
  return workload;
}

TEST(Handovers, BelongToOneNamespaceOneQueueAndOneNameOrLabel) {
  Handovers handovers;
  handovers.leave(job_of_run("ml", "q", "train"), 1);
  handovers.leave(job_of_run("ml", "q", "first", "llm"), 1);
  EXPECT_TRUE(handovers.has_untaken(job_of_run("ml", "q", "train")));
  EXPECT_TRUE(handovers.has_untaken(job_of_run("ml", "q", "second", "llm")));
  Workload of_kai = job_of_run("ml", "q", "train");
  of_kai.queue_is_kai = true;
  for (const Workload& other :
       {of_kai, job_of_run("other", "q", "train"), job_of_run("other", "q", "first", "llm"),
        job_of_run("ml", "r", "train"), job_of_run("ml", "q", "first"),
        job_of_run("ml", "q", "x", "job/train"), job_of_run("ml", "q", "train", "other")})
    EXPECT_FALSE(handovers.has_untaken(other)) << run_of(other);
}

TEST(Handovers, AreFewAndTheOldestAreDropped) {
  Handovers handovers;
  for (int i = 0; i < 1000; ++i) handovers.leave(job_of_run("ml", "q", std::to_string(i / 2)), i);
  EXPECT_EQ(handovers.all().size(), Handovers::kMost);
  EXPECT_TRUE(handovers.has_untaken(job_of_run("ml", "q", "244")));
  EXPECT_FALSE(handovers.has_untaken(job_of_run("ml", "q", "243")));
  handovers.leave(job_of_run("ml", "q", "late"), 49 * config::kNanosPerHour);
  EXPECT_EQ(handovers.all().size(), 1U);
}

}  // namespace
}  // namespace tessera::core
