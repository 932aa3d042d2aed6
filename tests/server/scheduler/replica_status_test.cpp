// SPDX-License-Identifier: Apache-2.0
// A new status of a LeaderWorkerSet is read only for the replicas that it concerns.
#include <gtest/gtest.h>

#include <random>
#include <set>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

/// A new `note` has the whole object read again.
std::string set_with_status(std::size_t ready, std::size_t surge, int note) {
  return "{apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, metadata: {name: l, "
         "annotations: {note: n" +
         std::to_string(note) +
         "}}, spec: {replicas: 4, rolloutStrategy: {rollingUpdateConfiguration: {maxSurge: 2}}, "
         "leaderWorkerTemplate: {size: 1, workerTemplate: {spec: {containers: [{name: c, "
         "resources: {limits: {nvidia.com/gpu: 4}}}]}}}}, status: {readyReplicas: " +
         std::to_string(ready) + ", replicas: " + std::to_string(4 + surge) + "}}";
}

std::string replicas_text(const Served& served) {
  std::string text;
  for (int i = 0; i < 6; ++i) {
    const std::string name = "leaderworkerset-l-" + std::to_string(i);
    const live::GangPtr gang = served.gang(name);
    text += !gang ? "none, " : (gang->runs ? "runs " : "") + served.nodes(name) + ", ";
  }
  return text;
}

TEST(ReplicaStatus, GivesTheGangsOfAFullReading) {
  const std::string pod =
      "{apiVersion: v1, kind: Pod, metadata: {name: l-3, labels: "
      "{leaderworkerset.sigs.k8s.io/name: "
      "l, leaderworkerset.sigs.k8s.io/group-index: '3'}}, spec: {containers: [{name: c}]}}";
  std::set<std::string> seen;
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::mt19937 random(seed);
    Served partly, fully;
    for (Served* each : {&partly, &fully}) each->write(node_yaml(0));
    for (int step = 0; step < 30; ++step) {
      const std::size_t what = random() % 10, ready = random() % 7, surge = random() % 6 / 5;
      for (Served* each : {&partly, &fully}) {
        if (what == 0) each->write(pod);
        if (what == 1) each->remove(pod);
        if (what == 2) each->restart();
        each->write(set_with_status(ready, surge, each == &fully ? step : 0), {.facts = true});
      }
      ASSERT_EQ(replicas_text(partly), replicas_text(fully)) << "seed " << seed << ", " << step;
      seen.insert(replicas_text(partly));
    }
  }
  EXPECT_GT(seen.size(), 8U);
}

}  // namespace
}  // namespace tessera::test
