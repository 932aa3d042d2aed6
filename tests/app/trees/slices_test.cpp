// SPDX-License-Identifier: Apache-2.0
// Slices that the flat search does not place: a smaller last one, even ones, and those of a leaf.
// And the spares of a rack.
#include <gmock/gmock.h>

#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;

const Annotations kSlicesOfFour{{"kueue.x-k8s.io/podset-slice-required-topology", "rack"},
                                {"kueue.x-k8s.io/podset-slice-size", "4"}};
const Annotations kEven{{"tessera.dev/balance", "rack"}};
constexpr const char* kSmallerLast = "sliceRemainder: SmallerLast";

TEST(SmallerLast, HasTheLastRanksWhereverItLies) {
  TreeScene scene{{2, 4, 4}, indexed_job("j", 10, kSlicesOfFour), kSmallerLast};
  EXPECT_EQ(scene.placed(), "j/main r2:4 r3:4 r1:2");
  scene.host_level = false;
  EXPECT_EQ(scene.placed(), "j/main r2:4 r3:4 r1:2");
}

TEST(SmallerLast, IsWholeToo) {
  const TreeScene scene{{5, 5}, indexed_job("j", 10, kSlicesOfFour), kSmallerLast};
  EXPECT_EQ(scene.run({"schedule"}).exit, 6);
  EXPECT_THAT(scene.run({"explain", "j"}).out,
              HasSubstr("beside 2 of its 3 slices: the best, b1/r1, has room for 1"));
}

TEST(SmallerLast, IsRefusedForGoodIfNotEvenItsPodsFit) {
  const TreeScene scene{{5}, indexed_job("j", 2'000'000'001, kSlicesOfFour), kSmallerLast};
  EXPECT_THAT(scene.run({"schedule"}).out, HasSubstr("the cluster has room for 5"));
}

TEST(SmallerLast, HoldsInEachLayer) {
  const Annotations layers{{"kueue.x-k8s.io/podset-slice-required-topology-constraints",
                            R"([{"topology":"block","size":4},{"topology":"rack","size":2}])"}};
  EXPECT_EQ((TreeScene{{1, 2, 2, 2}, indexed_job("j", 7, layers), kSmallerLast}.placed()),
            "j/main r3:2 r4:2 r2:2 r1:1");
}

TEST(SmallerLast, StaysInsideTheRequiredDomain) {
  const TreeScene scene{{4, 1, 2, 5}, indexed_job("j", 6, kSlicesOfFour), kSmallerLast};
  EXPECT_EQ(scene.placed({"--required", "block"}), "j/main r4:4 r3:2");
}

TEST(Balance, DividesEvenlyOverTheFewestRacksThatPromiseEnough) {
  for (const auto& [pods, racks] : std::map<int, std::string>{{16, "r1:16"},
                                                              {17, "r1:9 r2:8"},
                                                              {24, "r1:12 r2:12"},
                                                              {36, "r1:12 r2:12 r3:12"},
                                                              {48, "r1:16 r2:16 r3:16"}}) {
    EXPECT_EQ(
        (TreeScene{{18, 18, 18, 18}, indexed_job("j", pods, kEven), "", "spares: 2"}.placed()),
        "j/main " + racks);
  }
  EXPECT_EQ((TreeScene{{18, 18, 18}, indexed_job("j", 36)}.placed({"--slice", "rack:auto"})),
            "j/main r1:18 r2:18");
}

TEST(Balance, WaitsRatherThanGoingUneven) {
  const TreeScene scene{{18, 18}, indexed_job("a", 7) + indexed_job("j", 24, kEven)};
  EXPECT_EQ(scene.placed(), "a/main r1:7");
  EXPECT_EQ(scene.run({"schedule"}).exit, 7);
  EXPECT_THAT(scene.run({"explain", "j"}).out,
              HasSubstr("beside 1 of its 2 slices: the best, b1/r1, has room for 11"));
}

TEST(Balance, KeepsChildGroupsWhole) {
  const TreeScene scene{{7, 7}, pod_group("g", {{"a", 2}, {"b", 2}, {"c", 2}, {"d", 2}}, kEven)};
  EXPECT_EQ(scene.placed(), "g/a r1:2; g/b r1:2; g/c r2:2; g/d r2:2");
}

TEST(Balance, PutsAReplacementWhereOneLacks) {
  const TreeScene scene{{3, 3, 3},
                        pod_group("g", {{"a", 4}}, {{"balance.tessera.dev/a", "rack"}}, "{}",
                                  {{"a-0", "r2-n01"}, {"a-1", "r2-n02"}, {"a-2", "r3-n01"}})};
  EXPECT_EQ(scene.placed(), "g/a r3:1");
}

TEST(Balance, IsCheckedByVerify) {
  const std::string uneven =
      TreeScene{{3, 3}, indexed_job("j", 4)}.run({"schedule", "-o", "pods"}).out;
  const TreeScene scene{{3, 3}, indexed_job("j", 4, kEven)};
  EXPECT_THAT(scene.run({"verify", "--answer", Scratch().file("answer", uneven)}).out,
              HasSubstr("Balance: "));
}

TEST(ElasticSlices, StartWholeUnlessTheProfileSaysPartial) {
  const ScenePods sliced{
      "w", 12, 4,
      R"({"topologyRequest":{"podSetSliceRequiredTopology":"rack","podSetSliceSize":4}})"};
  TreeScene scene{{4, 4, 3}, tree_workload("g", {sliced}, R"({"podSets":["w"],"minPods":4})")};
  EXPECT_EQ(scene.placed(), "g/w r1:4 r2:4");
  scene.profile = "elasticSlices: Partial";
  EXPECT_EQ(scene.placed(), "g/w r1:4 r2:4 r3:3");
}

TEST(Spares, ThatAreSoftMayBeUsed) {
  EXPECT_EQ((TreeScene{{18}, indexed_job("j", 18), "", "spares: 2"}.placed()), "j/main r1:18");
}

TEST(Spares, ThatAreHeldGoToNobody) {
  const TreeScene scene{{18},
                        indexed_job("a", 17) + indexed_job("b", 16) + pod_group("g", {{"a", 17}}),
                        "",
                        "spares: 2, sparePolicy: Hold"};
  EXPECT_EQ(scene.placed(), "b/main r1:16");
  EXPECT_THAT(scene.run({"explain", "a"}).out, HasSubstr("2 held spare: r1-n[17-18]"));
}

TEST(Spares, StayHeldForTheGangOnTheBrokenHost) {
  TreeScene scene{{3}, indexed_job("j", 2), "", "spares: 1, sparePolicy: Hold"};
  scene.down = "r1-n01";
  EXPECT_EQ(scene.placed(), "j/main r1:2");
  scene.state = TreeScene{{1}, indexed_job("runs", 1)}.run({"schedule", "-o", "json"}).out;
  EXPECT_EQ(scene.run({"schedule"}).exit, 7);
}

TEST(Spares, StandInForBrokenHosts) {
  TreeScene scene{{6, 6}, "", "", "spares: 2, sparePolicy: Hold"};
  scene.down = "r2-n02";
  EXPECT_THAT(scene.run({"rackmap"}).out,
              testing::AllOf(HasSubstr(" ....rr "), HasSubstr(" .x...r ")));
  scene.gangs = indexed_job("j", 8);
  EXPECT_EQ(scene.placed(), "j/main r1:4 r2:4");
}

TEST(SliceRemainder, IsASmallerLastSliceUnlessTheProfileRejectsIt) {
  const std::string job = indexed_job("j", 7,
                                      {{"kueue.x-k8s.io/podset-slice-required-topology", "rack"},
                                       {"kueue.x-k8s.io/podset-slice-size", "2"}});
  EXPECT_EQ((TreeScene{{4, 4}, job}.run({"schedule"}).exit), 0);
  const Answer refused = TreeScene{{4, 4}, job, "sliceRemainder: Reject"}.run({"schedule"});
  EXPECT_EQ(refused.exit, 3);
  EXPECT_THAT(refused.out + refused.err,
              testing::HasSubstr(
                  "podset-slice-size 2 does not divide 7 pods (a profile with sliceRemainder"));
}

}  // namespace
}  // namespace tessera::app_test
