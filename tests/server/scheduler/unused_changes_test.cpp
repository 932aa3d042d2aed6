// SPDX-License-Identifier: Apache-2.0
// Changes that the server puts off, because no decision depends on them yet.
#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

std::string class_yaml(const std::string& name, int value, const std::string& more = "") {
  return "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: " + name +
         "}, value: " + std::to_string(value) + more + "}";
}

TEST(UnusedChanges, APriorityClassReachesTheGangsThatAskedForIt) {
  for (const bool restarts : {false, true}) {
    Served served;
    std::string job = job_yaml("named", 1), group = pod_group_yaml("g", 1);
    job.insert(job.find("containers"), "priorityClassName: high, ");
    group.insert(group.find("minMember"), "priorityClassName: other, ");
    for (const std::string& each : {job, job_yaml("plain", 1), member_yaml("g", 0), group})
      ASSERT_EQ(served.write(each), 200);
    if (restarts) served.take_snapshot(), served.restart();
    const auto priorities = [&] {
      std::vector<std::int64_t> out;
      for (const char* name : {"job-named", "job-plain", "podgroup-g"})
        out.push_back(served.gang(name)->workload->priority);
      return out;
    };
    served.write(class_yaml("unused", 1));
    EXPECT_EQ(priorities(), (std::vector<std::int64_t>{0, 0, 50}));
    served.write(class_yaml("high", 7));
    EXPECT_EQ(priorities(), (std::vector<std::int64_t>{7, 0, 50}));
    served.write(class_yaml("other", 9));
    served.write(class_yaml("usual", 3, ", globalDefault: true"));
    EXPECT_EQ(priorities(), (std::vector<std::int64_t>{7, 3, 9}));
    served.remove(class_yaml("usual", 3));
    served.remove(class_yaml("high", 7));
    EXPECT_EQ(priorities(), (std::vector<std::int64_t>{0, 0, 9}));
  }
}

TEST(UnusedChanges, TheFirstGangOfALocalQueueFindsIt) {
  Served served;
  const std::vector<std::string> queues = queue_yamls(100);
  for (const std::string& each : queues) served.write(each);
  served.write(node_yaml(0));
  served.remove(queues.back());
  served.write(job_yaml("a", 1));
  EXPECT_EQ(served.gang("job-a")->reason, core::Reason::kQueueMissing);
  served.remove(job_yaml("a", 1));
  served.write(queues.back());
  served.write(job_yaml("a", 1));
  EXPECT_EQ(served.nodes("job-a"), "n0 ");
}

TEST(UnusedChanges, PodsOfALargeGroupWaitForOneTurnUntilTheyCompleteIt) {
  Served served;
  served.write(pod_group_yaml("g", 80));
  const auto add = [&](int from, int to) {
    for (int i = from; i < to; ++i) served.write(member_yaml("g", i));
    return served.gang("podgroup-g")->workload->total_pods();
  };
  EXPECT_EQ(add(0, 70), 63);
  EXPECT_FALSE(served.catalogue->mark().settled);
  served.now += 1'000'000'000;
  served.settle();
  EXPECT_EQ(add(70, 75), 70);
  served.restart();
  EXPECT_EQ(add(75, 79), 75);
  EXPECT_EQ(add(79, 80), 80);
  EXPECT_TRUE(served.catalogue->mark().settled);
}

}  // namespace
}  // namespace tessera::test
