// SPDX-License-Identifier: Apache-2.0
// What Tessera derives from the failures of a job's pods.
#include <gmock/gmock.h>

#include "server/kubernetes/acting/suspect_nodes.h"
#include "server/kubernetes/reading/job.h"
#include "tests/server/kubernetes/objects.h"

namespace tessera::test {
namespace {

std::int64_t backoff_seconds(const std::string& job) {
  return kubernetes::job_of({"batch", "v1", "Job", "jobs"}, {"ml", "j"}, parsed(job), "tessera",
                            kubernetes::KueueState::kAbsent)
             .backoff /
         1'000'000'000;
}

TEST(JobBackoff, DoublesWithEachFailureUpToTenMinutes) {
  EXPECT_EQ(backoff_seconds("{status: {}}"), 0);
  EXPECT_EQ(backoff_seconds("{status: {failed: 1}}"), 10);
  EXPECT_EQ(backoff_seconds("{status: {failed: 2, uncountedTerminatedPods: {failed: [a]}}}"), 40);
  EXPECT_EQ(backoff_seconds("{status: {failed: 99}}"), 600);
  EXPECT_EQ(backoff_seconds("{status: {failed: 2, conditions: [{type: Failed, status: 'True'}]}}"),
            0);
}

TEST(JobBackoff, IsTheLongestIfAPolicyIgnoresSomeFailures) {
  const auto with_action = [](const std::string& action) {
    return backoff_seconds("{spec: {podFailurePolicy: {rules: [{action: " + action +
                           "}]}}, status: {failed: 1}}");
  };
  EXPECT_EQ(with_action("Count"), 10);
  EXPECT_EQ(with_action("Ignore"), 600);
}

TEST(SuspectNodes, AreTheLatest64) {
  core::GangFacts facts;
  for (int node = 0; node < 70; ++node) kubernetes::add_suspects({std::to_string(node)}, facts);
  ASSERT_THAT(facts.suspect_nodes, testing::SizeIs(64));
  EXPECT_EQ(facts.suspect_nodes.front(), "6");
  EXPECT_EQ(facts.suspect_nodes.back(), "69");
}

}  // namespace
}  // namespace tessera::test
