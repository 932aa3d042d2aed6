// SPDX-License-Identifier: Apache-2.0
// Grace periods and checkpoints of preempted gangs in `simulate`.
#include <gmock/gmock.h>

#include "tests/app/small_simulation.h"

namespace tessera::app_test {
namespace {

constexpr const char* kPreemptingQueue = R"(
{apiVersion: kueue.x-k8s.io/v1beta2, kind: ResourceFlavor, metadata: {name: f}}
---
{apiVersion: kueue.x-k8s.io/v1beta2, kind: WorkloadPriorityClass, metadata: {name: high}, value: 9}
---
{apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: q}, spec: {clusterQueue: q}}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: {name: q}
spec:
  namespaceSelector: {}
  preemption: {withinClusterQueue: LowerPriority}
  resourceGroups:
  - coveredResources: [nvidia.com/gpu]
    flavors: [{name: f, resources: [{name: nvidia.com/gpu, nominalQuota: 8}]}]
)";

/// A gang of 8 GPUs runs for 1,000 s. From 50 s on, one of higher priority wants them for 10 s.
nlohmann::json preempted(int grace, int checkpoint) {
  nlohmann::json low = job("low", 2), high = job("high", 2);
  low["metadata"]["labels"] = high["metadata"]["labels"] = {{"kueue.x-k8s.io/queue-name", "q"}};
  low["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = grace;
  high["metadata"]["labels"]["kueue.x-k8s.io/priority-class"] = "high";
  nlohmann::json first = nlohmann::json::parse(line(0, 1000, low));
  if (checkpoint > 0) first["checkpointSeconds"] = checkpoint;
  const Scratch scratch;
  const Answer run = tessera(simulate(
      scratch, first.dump() + "\n" + line(50, 10, high),
      {"-o", "json", "-C", scratch.file("q.yaml", "---" + std::string(kPreemptingQueue))}));
  EXPECT_EQ(run.exit, 0) << run.err;
  return nlohmann::json::parse(run.out);
}

TEST(SimulatedPreemption, AVictimHoldsItsNodesForItsGracePeriodAndStartsFromNothing) {
  const nlohmann::json report = preempted(5, 0);
  EXPECT_EQ(report["evictionsByReason"], nlohmann::json({{"InClusterQueue", 1}}));
  EXPECT_EQ(report["makespanSeconds"], 50 + 5 + 10 + 1000);
  EXPECT_EQ(report["lostGpuSeconds"], 8 * 55);
}

TEST(SimulatedPreemption, AVictimKeepsTheWorkUpToItsLastCheckpoint) {
  const nlohmann::json report = preempted(0, 20);
  EXPECT_EQ(report["makespanSeconds"], 50 + 10 + 960);
  EXPECT_EQ(report["lostGpuSeconds"], 8 * 10);
}

TEST(SimulatedPreemption, AnElasticGangLosesOnlyPodsAndGetsThemBack) {
  nlohmann::json low = job("low", 4), high = job("high", 1);
  low["metadata"]["labels"] = high["metadata"]["labels"] = {{"kueue.x-k8s.io/queue-name", "gpu"}};
  high["metadata"]["labels"]["kueue.x-k8s.io/priority-class"] = "high";
  low["metadata"]["annotations"]["kai.scheduler/batch-min-member"] = "1";
  const Scratch scratch;
  const Answer run = tessera({"simulate", "-C", source_file("examples/preemption/nodes.jsonl"),
                              "-C", source_file("examples/preemption/queue.yaml"), "--trace",
                              scratch.file("t.jsonl", line(0, 1000, low) + line(50, 10, high)),
                              "--decisions", scratch.path("log")});
  ASSERT_EQ(run.exit, 0) << run.err;
  std::istringstream log(read_file(scratch.path("log")));
  std::string events;
  for (std::string text; std::getline(log, text);) {
    const nlohmann::json each = nlohmann::json::parse(text);
    events +=
        each["time"].dump() + " " + each["event"].get<std::string>() + each["gang"].dump() + ", ";
  }
  EXPECT_EQ(events,
            "0 Admitted1, 0 Admitted1, 80 Shrunk1, 80 Admitted2, 90 Finished2, 90 Admitted1, 1000 "
            "Finished1, ");
}

TEST(SimulatedPreemption, TheProfileBoundsTheGracePeriod) {
  EXPECT_EQ(preempted(9999, 0)["makespanSeconds"], 50 + 600 + 10 + 1000);
}

}  // namespace
}  // namespace tessera::app_test
