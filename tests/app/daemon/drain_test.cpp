// SPDX-License-Identifier: Apache-2.0
// `tessera drain` on a server, and `schedule --replace` on a copy of its state.
#include <gmock/gmock.h>

#include <regex>

#include "tests/app/daemon/running_server.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;

/// Racks n0 to n3 and n4 to n7; job a holds n0 to n2.
struct Drain : testing::Test {
  void SetUp() override {
    ASSERT_TRUE(server.start());
    ASSERT_EQ(server.run({"apply", "-f", "-"}, rack_nodes(8) + rack_job("a", 3)).exit, 0);
  }
  std::string held() const { return server.run({"get", "workloads", "-o", "wide"}).out; }
  RunningServer server;
};

TEST_F(Drain, ADryRunTellsWhatARealOneDoes) {
  const std::string before = held();
  const Answer dry = server.run({"drain", "n1", "--evict", "--dry-run"});
  EXPECT_THAT(dry.out, HasSubstr("1/3   moves to r0: n3"));
  EXPECT_THAT(held(), HasSubstr("n[0-2]"));
  const Answer real = server.run({"drain", "n1", "--evict", "--reason", "fan swap"});
  EXPECT_EQ(lines_of(real.out).back(), lines_of(dry.out).back());
  EXPECT_THAT(held(), HasSubstr("n[0,2-3]"));
  EXPECT_THAT(server.run({"get", "nodes", "-o", "wide"}).out, HasSubstr("fan swap"));
  EXPECT_EQ(server.run({"uncordon", "n1"}).exit, 0);
  EXPECT_THAT(server.run({"get", "node", "n1", "-o", "json"}).out,
              testing::Not(HasSubstr("tessera.dev/drain")));
}

TEST_F(Drain, ARackKeepsItsGangsUnlessTheyAreToBeEvicted) {
  EXPECT_THAT(server.run({"drain", "rack/r0"}).out, HasSubstr("runs on"));
  EXPECT_EQ(server.run({"drain", "rack/r0", "--evict", "--grace", "1h"}).exit, 0);
  EXPECT_THAT(held(), HasSubstr("n[0-2]"));
  EXPECT_EQ(server.run({"drain", "rack/r0", "--evict"}).exit, 0);
  EXPECT_THAT(held(), HasSubstr("n[4-6]"));
}

TEST_F(Drain, CordonAndUncordonTakeWhatDrainTakes) {
  const auto nodes = [&] { return server.run({"get", "nodes", "-o", "json"}).out; };
  server.run({"drain", "rack/r0", "--evict", "--grace", "1h"});
  EXPECT_THAT(nodes(), HasSubstr("tessera.dev/drain"));
  EXPECT_EQ(lines_of(server.run({"uncordon", "rack/r0"}).out).size(), 4U);
  EXPECT_THAT(nodes(), testing::Not(testing::ContainsRegex("tessera.dev/drain|unschedulable")));

  EXPECT_EQ(server.run({"cordon", "n3", "rack/r9"}).exit, 4);
  EXPECT_THAT(nodes(), testing::Not(HasSubstr("unschedulable")));
  server.run({"cordon", "n3", "rack/r1"});
  server.run({"apply", "-f", "-"}, rack_job("b", 1));
  EXPECT_THAT(server.run({"explain", "job", "b"}).out, HasSubstr("5 cordoned: n[3-7]"));
}

TEST_F(Drain, AnUnknownNameChangesNothing) {
  EXPECT_THAT(server.run({"drain", "n0", "rack/r9", "--evict"}).err, HasSubstr("no rack \"r9\""));
  EXPECT_THAT(held(), HasSubstr("n[0-2]"));
}

TEST_F(Drain, APreviewNeitherSeesNorLeavesEarlierStates) {
  server.run({"drain", "n0", "--dry-run"});
  server.run({"delete", "job/a"});
  server.run({"apply", "-f", "-"}, rack_job("b", 2));
  const std::string plain = server.run({"drain", "rack/r0", "n1", "--dry-run"}).out;
  EXPECT_THAT(plain, HasSubstr("4 nodes would be drained"));
  EXPECT_THAT(plain, HasSubstr("2/2   runs on"));
  EXPECT_THAT(plain, testing::Not(HasSubstr("job/a")));
  EXPECT_THAT(server.run({"drain", "rack/r0", "--evict", "--dry-run"}).out,
              HasSubstr("moves to r1"));
  EXPECT_EQ(server.run({"drain", "rack/r0", "n1", "--dry-run"}).out, plain);
}

TEST_F(Drain, CommandsThatReadTheStateNameTheBrokenNodeAndItsReplacement) {
  server.run({"cordon", "n1"});
  EXPECT_THAT(server.run({"schedule"}).err, HasSubstr("job/a 1 on n1 (cordoned)"));
  EXPECT_THAT(server.run({"explain", "job/a"}).out, HasSubstr("1 of 3 pods: n1 cordoned"));
  const Answer replaced = server.run({"schedule", "--replace", "-o", "json"});
  EXPECT_EQ(replaced.exit, 0);
  EXPECT_THAT(replaced.out, HasSubstr(R"({\"rank\":1,\"from\":\"n1\",\"to\":\"n3\"})"));
  server.run({"cordon", "n2"});
  const Answer failed = server.run({"schedule", "--replace"});
  EXPECT_EQ(failed.exit, 7);
  EXPECT_THAT(failed.out,
              HasSubstr("2 pods need a new place in rack r0, which has room for only 1"));
}

TEST_F(Drain, TakesTheShortNameThatTablesShow) {
  const std::string nodes = std::regex_replace(rack_nodes(8), std::regex(R"(\br(\d)\b)"),
                                               "7a3f0c1e-$1b2d-4e9a-8c47-0d1e2f3a4b5c.32766");
  ASSERT_EQ(server.run({"apply", "-f", "-"}, nodes).exit, 0);
  EXPECT_THAT(server.run({"rackmap"}).out, HasSubstr("\n7a3f0c1e-1  "));
  EXPECT_THAT(server.run({"drain", "rack/7a3f0c1e"}).err, HasSubstr("may mean"));
  EXPECT_THAT(server.run({"drain", "rack/7a3f0c1e-0"}).out, HasSubstr("runs on"));
  EXPECT_EQ(lines_of(server.run({"uncordon", "rack/7a3f0c1e-0b2d"}).out).size(), 4U);
}

}  // namespace
}  // namespace tessera::app_test
