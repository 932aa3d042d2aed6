// SPDX-License-Identifier: Apache-2.0
// A released pod has annotations with its place in the gang.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct PodPlace : ClusterFixture, testing::WithParamInterface<Way> {
  /// Returns "RANK SEGMENT" for each index of the Job.
  std::vector<std::string> places(std::int64_t pods) {
    std::vector<std::string> all;
    for (std::int64_t i = 0; i < pods; ++i) {
      const Json& own = field(server.get("pods", pod("train", i)), {"metadata", "annotations"});
      EXPECT_TRUE(own.contains("tessera.dev/gang-path"));
      all.push_back(text(own, {"tessera.dev/rank"}) + " " +
                    text(own, {"tessera.dev/segment-index"}));
    }
    return all;
  }
};
INSTANTIATE_TEST_SUITE_P(Each, PodPlace, testing::Values(Way::kGate, Way::kBind, Way::kSuspend));

TEST_P(PodPlace, APodOfASliceKnowsItsSegmentAndSoDoesItsReplacement) {
  serve();
  add_job({.name = "train", .pods = 4, .way = GetParam(), .slice = 2});
  run(10);
  EXPECT_THAT(places(4), ElementsAre("0 0", "1 0", "2 1", "3 1"));
  fail_over();
  server.delete_pod(pod("train", 2));
  run(30);
  EXPECT_THAT(places(4), ElementsAre("0 0", "1 0", "2 1", "3 1"));
}

TEST_P(PodPlace, APodWithoutAnIndexTakesTheRankOfItsSlot) {
  serve();
  Json job = job_manifest({"train", 3, GetParam()});
  job["spec"]["completionMode"] = "NonIndexed";
  server.put("jobs", job);
  run(10);
  std::multiset<std::string> ranks;
  for (const std::string& name : running("train")) {
    const Json& own = field(server.get("pods", name), {"metadata", "annotations"});
    ranks.insert(text(own, {"tessera.dev/rank"}));
    EXPECT_FALSE(own.contains("tessera.dev/segment-index"));
  }
  EXPECT_THAT(ranks, ElementsAre("0", "1", "2"));
}

}  // namespace
}  // namespace tessera::simulation
