// SPDX-License-Identifier: Apache-2.0
// What a scheduler does for load tests, and for clusters that come in large batches.
#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

TEST(LoadTest, AGangOnTestNodesHasNoEffectsAndItsEvictionWaitsForNone) {
  Served served;
  served.setup.effects = true;
  served.acknowledges_evicts = false;
  served.restart();
  ASSERT_EQ(
      served.write(
          R"({apiVersion: v1, kind: Node, metadata: {name: t, labels: {kubernetes.io/hostname: t, tessera.dev/loadtest: r}},
      status: {allocatable: {pods: 9}, conditions: [{type: Ready, status: "True"}]}})"),
      200);
  ASSERT_EQ(served.write(R"({apiVersion: batch/v1, kind: Job, metadata: {name: a},
      spec: {template: {spec: {nodeSelector: {tessera.dev/loadtest: r}, containers: [{name: c}]}}}})"),
            200);
  EXPECT_EQ(served.nodes("job-a"), "t ");
  EXPECT_EQ(served.scheduler->open_effects(), 0u);
  served.edit("job-a", R"({"spec":{"active":false}})");
  EXPECT_EQ(served.nodes("job-a"), "");
  served.restart();
  EXPECT_EQ(served.scheduler->open_effects(), 0u);
}

TEST(LoadTest, LargeBatchesOfNodesStartOneEngineWhenTheyEnd) {
  for (const bool gang_comes : {false, true}) {
    Served served;
    int engines = 0;
    served.make = [&](auto state, const auto& setup) {
      ++engines;
      return server::local_engine(std::move(state), setup);
    };
    served.restart();
    engines = 0;
    for (int batch = 0; batch < 2; ++batch) {
      std::string nodes;
      for (int i = 0; i < 1000; ++i) nodes += node_yaml(1000 * batch + i) + "\n---\n";
      served.write(nodes);
    }
    EXPECT_EQ(engines, 0);
    if (!gang_comes) {
      served.now += 2'000'000'000;
      served.settle();
      EXPECT_EQ(engines, 1);
    }
    served.write(job_yaml("a", 2));
    EXPECT_EQ(served.nodes("job-a"), "n0 n1 ");
    EXPECT_EQ(engines, 1);
  }
}

}  // namespace
}  // namespace tessera::test
