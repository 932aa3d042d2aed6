// SPDX-License-Identifier: Apache-2.0
// A plan on its way: reservation and commit.
#include "actors/cycle/pipeline.h"

#include <gtest/gtest.h>

#include "tests/support/fake_ports.h"

namespace tessera::core {
namespace {

/// A plan of gangs, asked of `shards` shards.
std::shared_ptr<PlanReply> plan_of(const std::vector<std::uint64_t>& gangs, std::uint32_t shards) {
  auto reply = std::make_shared<PlanReply>();
  for (const std::uint64_t gang : gangs)
    reply->plan.admitted.push_back({GangId{gang}, nullptr, nullptr, {}});
  for (std::uint32_t s = 0; s < shards; ++s) {
    reply->shards[ShardId{s}] = std::make_shared<const ShardStep>();
  }
  return reply;
}

std::shared_ptr<CycleRecord> record_of(CycleNumber cycle, std::uint64_t inputs = 1) {
  auto record = std::make_shared<CycleRecord>();
  record->cycle = cycle;
  record->first_input = cycle;
  record->inputs.resize(inputs, Advance{});
  return record;
}

struct Line {
  test::FakePorts ports;
  EngineCounters counters;
  Pipeline pipeline{ports, counters};
};

TEST(Pipeline, TheShortestAcceptedPrefixCounts) {
  Line line;
  ASSERT_FALSE(line.pipeline.begin(5, record_of(5), plan_of({1, 2, 3}, 3)));
  EXPECT_FALSE(line.pipeline.to_owners().has_value());
  EXPECT_FALSE(line.pipeline.on_owner({5, UINT32_MAX}).has_value());
  EXPECT_FALSE(line.pipeline.on_owner({5, 1}).has_value());
  line.ports.take_told();
  const std::optional<Settlement> done = line.pipeline.on_owner({5, 2});
  ASSERT_TRUE(done.has_value());
  EXPECT_EQ(done->accepted, 1u);
  EXPECT_EQ(line.ports.take_told(), "settle 5 from 1");
  EXPECT_TRUE(line.pipeline.is_free());
}

TEST(Pipeline, NothingIsGivenBackWhereAllIsAccepted) {
  Line line;
  line.pipeline.begin(5, record_of(5), plan_of({1, 2}, 1));
  line.pipeline.to_owners();
  line.ports.take_told();
  EXPECT_EQ(line.pipeline.on_owner({5, UINT32_MAX})->accepted, 2u);
  EXPECT_EQ(line.ports.take_told(), "");
}

TEST(Pipeline, NodesMoveBeforeOwnersAreAsked) {
  Line line;
  const auto plan = plan_of({}, 1);
  plan->moves.resize(2);
  EXPECT_TRUE(line.pipeline.begin(5, record_of(5), plan));
  EXPECT_TRUE(line.pipeline.changes_owners());
  EXPECT_FALSE(line.pipeline.on_moved().has_value());
  EXPECT_EQ(line.ports.take_told(), "move, move");
  EXPECT_FALSE(line.pipeline.on_moved().has_value());
  EXPECT_EQ(line.ports.take_told(), "shard 0");
}

TEST(Pipeline, ACycleOfNothingIsNotPublished) {
  Line line;
  line.pipeline.begin(1, record_of(1, 0), plan_of({}, 0));
  line.pipeline.close(*line.pipeline.to_owners());
  EXPECT_EQ(line.ports.take_told(), "");
}

}  // namespace
}  // namespace tessera::core
