// SPDX-License-Identifier: Apache-2.0
// The promises that the built-in profiles keep between teams.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/app/run_tessera.h"

namespace tessera::app_test::default_profile_test {
namespace {

TEST(Reservations, OfABorrowerHoldBackNoGangWithinItsOwnQuota) {
  const Scratch scratch;
  const std::string cluster = tessera({"generate", "cluster", "--racks", "2", "--queues", "2"}).out;
  // The second job borrows, and is due in any profile when the third one arrives.
  const std::string log = scratch.file("jobs.csv",
                                       "time,runSeconds,gpus,limitSeconds,team\n"
                                       "0,900000,16,900000,team-0\n"
                                       "60,3600,128,3600,team-0\n"
                                       "700000,600,16,,team-1\n");
  for (const std::string profile : {"default", "general"}) {
    const Answer answer = tessera({"simulate", "-C", scratch.file("cluster.jsonl", cluster),
                                   "--trace", log, "--columns", "queue=team", "--profile", profile,
                                   "--decisions", scratch.path("decisions")});
    ASSERT_EQ(answer.exit, 0) << answer.err;
    std::vector<double> starts;
    for (const std::string& line : lines_of(read_file(scratch.path("decisions")))) {
      const nlohmann::json decision = nlohmann::json::parse(line);
      if (decision.value("event", "") == "Admitted") starts.push_back(decision["time"]);
    }
    EXPECT_THAT(starts, testing::ElementsAre(0, 700'000, 900'000)) << profile;
  }
}

}  // namespace
}  // namespace tessera::app_test::default_profile_test
