// SPDX-License-Identifier: Apache-2.0
// `tessera loadtest` against a server in another process.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <nlohmann/json.hpp>

#include "tests/app/daemon/running_server.h"

namespace tessera::app_test {
namespace {

Answer short_load(const RunningServer& server, std::vector<std::string> more = {}) {
  more.insert(more.begin(), {"loadtest", "--racks", "4", "--rate", "1000", "--duration", "20ms",
                             "--warmup", "5ms", "--hold", "0s", "-o", "json"});
  return server.run(more);
}

TEST(Loadtest, CountsEveryGangAndLeavesNothing) {
  RunningServer server;
  ASSERT_TRUE(server.start());
  const api::Json before = server.get("/statez")["hash"];
  const std::string bounds = server.scratch.file(
      "t.yaml", "thresholds: [{metric: failed, max: 0}, {metric: admitted, min: 21}]");
  for (const char* batch : {"1", "7"}) {
    const Answer answer = short_load(server, {"--batch", batch, "--thresholds", bounds, "--report",
                                              server.scratch.path("r.html")});
    EXPECT_EQ(answer.exit, 12) << answer.err;
    const api::Json figures = api::json_of(answer.out);
    for (const char* key : {"offered", "submitted", "admitted"}) EXPECT_EQ(figures[key], 20) << key;
    EXPECT_EQ(figures["thresholds"][0]["holds"], true);
    EXPECT_EQ(figures["thresholds"][1]["holds"], false);
    EXPECT_EQ(server.get("/statez")["hash"], before);
  }
  EXPECT_THAT(read_file(server.scratch.path("r.html")),
              testing::HasSubstr("Latency by percentile"));
}

TEST(Loadtest, NeedsConsentBesideRealWorkAndLeavesThatAlone) {
  // The second Job waits for more GPUs than there are, and tolerates every taint.
  const std::string greedy =
      R"({"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"greedy"},"spec":{"parallelism":9,"template":)"
      R"({"spec":{"tolerations":[{"operator":"Exists"}],"containers":[{"name":"c","resources":{"limits":{"nvidia.com/gpu":4}}}]}}}})";
  const std::string with_queues =
      tessera({"generate", "cluster", "--racks", "2", "--trays", "4", "--queues", "1"}).out;
  for (const std::string& cluster : {rack_nodes(8), with_queues}) {
    RunningServer server;
    ASSERT_TRUE(server.start());
    ASSERT_EQ(server.run({"apply", "-f", "-"}, cluster + rack_job("real", 2) + greedy).exit, 0);
    const api::Json before = server.get("/statez")["hash"];
    const Answer refused = short_load(server);
    EXPECT_EQ(refused.exit, 8);
    EXPECT_THAT(refused.err, testing::HasSubstr("--allow-loadtest"));
    server.end(SIGTERM);
    ASSERT_TRUE(
        server.start({TESSERA_BINARY, "serve", "--config", server.config, "--allow-loadtest"}));
    const Answer allowed = short_load(server);
    EXPECT_EQ(api::json_of(allowed.out)["admitted"], 20) << allowed.err;
    EXPECT_EQ(server.get("/statez")["hash"], before);
  }
}

TEST(Loadtest, ACopyOfAClusterKeepsItsQueuesAndStaysApartFromRealWork) {
  const std::string cluster = tessera({"generate", "cluster", "--racks", "2", "--trays", "4",
                                       "--queues", "2", "--preemption"})
                                  .out;
  for (const bool has_real_work : {false, true}) {
    RunningServer server;
    ASSERT_TRUE(
        server.start({TESSERA_BINARY, "serve", "--config", server.config, "--allow-loadtest"}));
    if (has_real_work) server.run({"apply", "-f", "-"}, cluster + rack_job("real", 2));
    const api::Json before = server.get("/statez")["hash"];
    // The cluster has 32 GPUs, so two of these gangs run, and outlast the test.
    const Answer answer = server.run(
        {"loadtest", "-C", server.scratch.file("c.jsonl", cluster), "--speed", "100", "-o", "json",
         "--trace",
         server.scratch.file("t.csv",
                             "time,runSeconds,gpus,queue\n0,999999,16,team-0\n"
                             "0,999999,16,team-1\n1,999999,16,team-0\n2,999999,16,team-1\n")});
    ASSERT_EQ(answer.exit, 0) << answer.err;
    const api::Json figures = api::json_of(answer.out);
    EXPECT_EQ(figures["submitted"], 4);
    EXPECT_EQ(figures["admitted"], 2);
    EXPECT_EQ(figures["waiting"], 2);
    EXPECT_EQ(server.get("/statez")["hash"], before);
  }
}

TEST(Loadtest, CleanupDeletesOnlyItsRun) {
  RunningServer server;
  ASSERT_TRUE(server.start());
  const auto node = [](const std::string& run) {
    return R"({"apiVersion":"v1","kind":"Node","metadata":{"name":")" + run +
           R"(","labels":{"tessera.dev/loadtest":")" + run + "\"}}}\n";
  };
  ASSERT_EQ(server.run({"apply", "-f", "-"}, rack_nodes(1) + node("r1") + node("r2")).exit, 0);
  EXPECT_EQ(server.run({"loadtest", "--cleanup", "r1,a!=b"}).exit, 2);
  EXPECT_EQ(server.run({"loadtest", "--cleanup", "r1"}).out, "1 object deleted\n");
  EXPECT_EQ(server.get("/api/v1/nodes")["items"].size(), 2u);
}

}  // namespace
}  // namespace tessera::app_test
