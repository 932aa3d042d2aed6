// SPDX-License-Identifier: Apache-2.0
// What an operator does around a running server: restores, limits, pruning and upgrades.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/app/daemon/running_server.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;

struct Operation : testing::Test, RunningServer {
  void SetUp() override {
    ASSERT_TRUE(start()) << log;
    ASSERT_EQ(run({"apply", "-f", "-"}, rack_nodes(8) + rack_job("a", 4)).exit, 0);
  }
  std::uint64_t seq() const { return get("/statez")["seq"]; }
};

TEST_F(Operation, NoNumberIsGivenOutAgainAfterARestore) {
  ASSERT_EQ(run({"snapshot", "save", scratch.path("backup")}).exit, 0);
  for (int restores = 0; restores < 2; ++restores) {
    run({"apply", "-f", "-"}, rack_job("lost", 1));
    const std::uint64_t seen = seq();
    end(SIGKILL);
    std::filesystem::remove_all(data);
    ASSERT_EQ(tessera({"snapshot", "load", scratch.path("backup"), "--data-dir", data}).exit, 0);
    ASSERT_TRUE(start()) << log;
    const api::Json first = api::json_of(lines_of(run({"log", "export"}).out).at(0));
    EXPECT_GT(first["seq"], seen);
    EXPECT_EQ(call({"GET",
                    "/apis/batch/v1/jobs",
                    {{"watch", "true"}, {"resourceVersion", std::to_string(seen)}}})
                  .code,
              410);
  }
}

TEST_F(Operation, TheJournalStaysWithinItsSize) {
  configure("", "store: {maxJournalBytes: 2Mi, dataDir: " + data + "}\n");
  ASSERT_EQ(run({"reload"}).exit, 0);
  const auto oldest = [&] {
    return api::json_of(call({"GET", "/-/journal", {{"limit", "1"}}}).body)["seq"];
  };
  for (int i = 0; i < 2000 && oldest() == 1; ++i) {
    const std::string note = std::to_string(i) + std::string(100'000, 'x');
    call({"PATCH",
          "/api/v1/nodes/n0",
          {},
          R"({"metadata":{"annotations":{"a":")" + note + "\"}}}",
          "application/merge-patch+json"});
  }
  EXPECT_GT(oldest(), 20);
  const api::Json hash = get("/statez")["hash"];
  end(SIGKILL);
  ASSERT_TRUE(start()) << log;
  EXPECT_EQ(get("/statez")["hash"], hash);
}

TEST_F(Operation, PruningDropsWhatAFreshListLacksButNothingAfterABadOne) {
  const auto nodes = [&] { return get("/api/v1/nodes")["items"].size(); };
  for (const std::string& bad : {std::string(), rack_job("b", 1), rack_nodes(2) + "{"}) {
    EXPECT_THAT(run({"apply", "--prune", "nodes", "-f", "-"}, bad).err,
                HasSubstr("nothing is pruned"));
    EXPECT_EQ(nodes(), 8U);
  }
  EXPECT_THAT(run({"apply", "--prune", "nodes", "--dry-run", "-f", "-"}, rack_nodes(7)).out,
              HasSubstr("node/n7 deleted (server dry run)"));
  EXPECT_EQ(run({"apply", "--facts", "--prune", "nodes", "-f", "-"}, rack_nodes(6)).exit, 0);
  EXPECT_EQ(nodes(), 6U);
  EXPECT_EQ(run({"apply", "--prune", "jobs", "-f", "-"}, rack_job("a", 4)).out,
            "job.batch/a unchanged\njob.batch/b deleted\n");
}

TEST_F(Operation, EffectsOutliveAStartWithoutTheirUrlUnlessTheyAreDropped) {
  configure("", "effects: {url: 'http://" + host + ":7273/'}\n");
  run({"reload"});
  run({"apply", "-f", "-"}, rack_job("b", 1));
  end(SIGTERM);
  configure("", "");
  ASSERT_TRUE(start());
  EXPECT_THAT(log, HasSubstr("keeps 1 open effect and all new ones"));
  run({"apply", "-f", "-"}, rack_job("c", 1));
  end(SIGTERM);
  ASSERT_TRUE(start());
  EXPECT_THAT(log, HasSubstr("keeps 2 open effects and all new ones"));
  end(SIGTERM);
  ASSERT_TRUE(start({TESSERA_BINARY, "serve", "--config", config, "--drop-effects"}));
  EXPECT_THAT(log, HasSubstr("gives up 2 open effects"));
  end(SIGTERM);
  log.clear();
  ASSERT_TRUE(start());
  EXPECT_EQ(log.find("effect"), std::string::npos) << log;
}

TEST_F(Operation, AnEncodedNulDoesNotCutAName) {
  EXPECT_EQ(call({.method = "DELETE",
                  .path = "/apis/batch/v1/namespaces/default/jobs/a%00b",
                  .encoded = true})
                .code,
            404);
  EXPECT_EQ(call({.method = "DELETE",
                  .path = "/apis/batch/v1/namespaces/default/jobs/%61",
                  .encoded = true})
                .code,
            200);
}

TEST_F(Operation, TheCheckRefusesADataFolderThatIsAFile) {
  for (const std::string& folder : {config, config + "/below"})
    EXPECT_EQ(tessera({"serve", "--check", "--config", config, "--data-dir", folder}).exit, 3);
}

}  // namespace
}  // namespace tessera::app_test
