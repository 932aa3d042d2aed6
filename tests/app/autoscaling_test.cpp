// SPDX-License-Identifier: Apache-2.0
// What the offline commands say about the examples of autoscaling and of two levels.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/app/run_tessera.h"

namespace tessera::app_test::autoscaling_test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr int kNeverFits = 6;

TEST(AutoscalingExample, ADelayedGangIsNotToldThatItsFlavorLacksATopology) {
  const std::string queues = source_file("examples/autoscaling/queues.yaml"),
                    job = source_file("examples/autoscaling/job.yaml");
  const Answer table = tessera({"schedule", "-C", queues, "-f", job});
  EXPECT_THAT(table.out, HasSubstr("admission waits for check nodes"));
  const Answer text = tessera({"explain", "job/burst", "-C", queues, "-f", job});
  EXPECT_THAT(text.out, HasSubstr("its nodes are assigned when they have been provisioned"));
  EXPECT_THAT(table.out + table.err + text.out + text.err, Not(HasSubstr("no topology")));
}

/// Each rack has two nodes, and each block has two racks.
TEST(TwoLevelsExample, TheWorkersNeedOneRackAndAllPodsOneBlock) {
  const auto exit_with = [](const std::string& from, const std::string& to) {
    std::string text = read_file(source_file("examples/kinds/jobset-in-block.yaml"));
    text.replace(text.find(from), from.size(), to);
    return tessera({"schedule", "-C", source_file("examples/trees/cluster.yaml"), "-f", "-"}, text)
        .exit;
  };
  const std::string evaluator = "- name: evaluator";
  EXPECT_EQ(exit_with(evaluator, evaluator + "\n    replicas: 2"), 0);
  EXPECT_EQ(exit_with(evaluator, evaluator + "\n    replicas: 3"), kNeverFits);
  EXPECT_EQ(
      exit_with("parallelism: 2\n        completions: 2", "parallelism: 3\n        completions: 3"),
      kNeverFits);
}

}  // namespace
}  // namespace tessera::app_test::autoscaling_test
