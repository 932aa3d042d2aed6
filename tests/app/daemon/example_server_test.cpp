// SPDX-License-Identifier: Apache-2.0
// What a new user types beside a server that holds the example cluster.
#include <gmock/gmock.h>

#include "tests/app/daemon/running_server.h"

namespace tessera::app_test {
namespace {

struct ExampleServer : testing::Test {
  void SetUp() override {
    ASSERT_TRUE(server.start());
    const Answer applied = server.run({"apply", "-f", source_file("examples/gb200/cluster"), "-f",
                                       source_file("examples/gb200/jobs")});
    ASSERT_EQ(applied.exit, 0) << applied.err;
  }
  RunningServer server;
};

TEST_F(ExampleServer, GetTakesTheWordsOfKubectl) {
  const std::string workloads = server.run({"get", "workloads", "-A", "-o", "name"}).out;
  EXPECT_THAT(workloads, testing::HasSubstr("pretrain"));
  EXPECT_EQ(server.run({"get", "gangs", "-A", "-o", "name"}).out, workloads);
  EXPECT_EQ(server.run({"get", "queues", "-A", "-o", "name"}).out,
            "clusterqueue.kueue.x-k8s.io/research\nlocalqueue.kueue.x-k8s.io/gpu\n");
}

TEST_F(ExampleServer, DeleteDoesNotWidenTheWordQueues) {
  server.run({"delete", "queues", "--all", "--force"});
  EXPECT_THAT(server.run({"get", "cq"}).out, testing::HasSubstr("research"));
}

TEST_F(ExampleServer, MetricsGiveEachQueuesQuotaAndUse) {
  const std::string metrics = server.call({"GET", "/metrics"}).body;
  EXPECT_THAT(metrics,
              testing::ContainsRegex("resource_nominal_quota[^\n]*research[^\n]*gpu\"} 320\n"));
  EXPECT_THAT(metrics, testing::HasSubstr("admitted_active_workloads{queue=\"research\"} 4\n"));
}

TEST_F(ExampleServer, TheRootLeadsToThePage) { EXPECT_EQ(server.call({"GET", "/"}).code, 302); }

}  // namespace
}  // namespace tessera::app_test
