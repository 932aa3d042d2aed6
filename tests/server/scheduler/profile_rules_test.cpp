// SPDX-License-Identifier: Apache-2.0
// A server places the gangs of a queue by the profile of their rule.
#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

/// Node n4 is alone in its rack, so the best fit is there.
std::string placed_with_rule_for(const std::string& queue) {
  Served served(false,
                "profiles: [{name: own, algorithm: {required: MostFreeCapacity}}]\n"
                "profileRules: [{queue: " +
                    queue + ", profile: own}]\n");
  for (const std::string& each : queue_yamls(99)) served.write(each);
  for (int i = 0; i < 5; ++i) served.write(node_yaml(i));
  served.restart();
  served.write(job_yaml("a", 1));
  return served.nodes("job-a");
}

TEST(ServedProfileRules, OnlyTheNamedQueueHasItsOwnAlgorithm) {
  EXPECT_EQ(placed_with_rule_for("q"), "n0 ");
  EXPECT_EQ(placed_with_rule_for("other"), "n4 ");
}

TEST(ServedProfileRules, AJournalOfAServerThatIgnoredRulesIsReadWithoutThem) {
  const Served served(false,
                      "profiles: [{name: own, localityWait: 1m}]\n"
                      "profileRules:\n- {queue: q, profile: own}\n");
  const auto row = std::ranges::find_if(
      served.journal, [](const auto& each) { return each.body.contains("followsRules"); });
  ASSERT_NE(row, served.journal.end());
  std::string body = row->body;
  EXPECT_TRUE(server::Setup::of_row(body).configuration.contains("queue: q"));
  body.replace(body.find("followsRules"), 1, "x");
  EXPECT_FALSE(server::Setup::of_row(body).configuration.contains("queue: q"));
}

}  // namespace
}  // namespace tessera::test
