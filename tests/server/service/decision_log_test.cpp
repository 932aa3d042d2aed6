// SPDX-License-Identifier: Apache-2.0
#include "server/service/decision_log.h"

#include <gmock/gmock.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

struct LoggedDecisions : testing::Test, Served {
  LoggedDecisions() { write(node_yaml(0) + node_yaml(1) + node_yaml(2) + job_yaml("a", 2)); }

  std::vector<std::string> lines;
  server::DecisionLog log{[this](const std::string& line) { lines.push_back(line); }};
};

TEST_F(LoggedDecisions, EachAdmissionReplacementAndEvictionHasOneLine) {
  remove(node_yaml(1));
  edit("job-a", R"({"spec":{"active":false}})");
  for (const server::LifeEvent& event : events) log.add(event, 0);
  EXPECT_THAT(lines, testing::ElementsAre(
                         "workload default/job-a is admitted with 2 pods in queue q after 0s",
                         "workload default/job-a gets a replacement: 1 pod moves from n1 to n2",
                         "workload default/job-a is evicted with 2 pods: Deactivated"));
}

TEST_F(LoggedDecisions, ThoseBeyondTheLimitAreCounted) {
  for (int i = 0; i < 1000; ++i) log.add(events.at(0), i);
  EXPECT_EQ(std::ssize(lines), server::DecisionLog::kLinesPerPeriod);
  lines.clear();
  log.add(events.at(0), server::DecisionLog::kPeriod);
  EXPECT_THAT(lines, testing::ElementsAre(testing::StartsWith("800 more decisions"),
                                          testing::HasSubstr("is admitted")));
}

}  // namespace
}  // namespace tessera::test
