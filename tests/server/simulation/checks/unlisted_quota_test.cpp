// SPDX-License-Identifier: Apache-2.0
// Quota still holds while a new leader cannot list queues, flavors or topologies.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

using UnlistedKinds = ClusterFixture;

TEST_F(UnlistedKinds, DoNotChangeTheFlavorOfSlots) {
  add_queue("a", 8);
  add_job({"first", 2});
  serve();
  refuse({"kueue.x-k8s.io/v1beta2/"}, 403);
  fail_over();
  add_job({"second", 2});
  run(60);
  EXPECT_EQ(text(gang_status("first"), {"admission", "podSetAssignments", "flavors", kGpu}), "gpu");
  allow_all();
  run(120);
  EXPECT_THAT(running("first"), SizeIs(2));
  EXPECT_THAT(says("second"), StartsWith("Waiting Quota"));
}

TEST_F(UnlistedKinds, PreventGrowthWhenFlavorsAreListedBeforeQueues) {
  add_queue("a", 12);
  add_job({.name = "train", .pods = 2, .minimum = 1});
  serve().terminate();
  workloads.resize("train", 4);
  run(5);
  refuse({"kueue.x-k8s.io/v1beta2/"}, 403);
  serve();
  refuse({"kueue.x-k8s.io/v1beta2/", "queues"}, 403);
  run(60);
  EXPECT_THAT(running("train"), SizeIs(2));
  allow_all();
  run(60);
  EXPECT_THAT(running("train"), SizeIs(3));
}

/// A new leader cannot list the kinds whose path contains the parameter.
struct UnlistedQuota : ClusterFixture, testing::WithParamInterface<const char*> {
  void fail_over_after(const std::function<void()>& change) {
    serve().terminate();
    refuse({"kueue.x-k8s.io/v1beta2/", GetParam()}, 403);
    change();
    serve();
    run(60);
    allow_all();
    run(120);
  }
};
INSTANTIATE_TEST_SUITE_P(Slots, UnlistedQuota,
                         testing::Values("kueue", "queues", "clusterqueues", "localqueues",
                                         "resourceflavors", "topologies"));

TEST_P(UnlistedQuota, IsNotExceededByGrowth) {
  add_queue("a", 12);
  add_job({.name = "train", .pods = 2, .minimum = 1});
  fail_over_after([this] { workloads.resize("train", 4); });
  EXPECT_THAT(running("train"), SizeIs(3));
}

TEST_P(UnlistedQuota, IsNotExceededBesideAdoptedPods) {
  add_queue("a", 8);
  add_stateful_set({"db", 2});
  fail_over_after([this] {
    workloads.orphan("db");
    add_job({"next", 2});
  });
  EXPECT_THAT(running("db"), SizeIs(2));
  EXPECT_THAT(says("next"), StartsWith("Waiting Quota"));
}

TEST_P(UnlistedQuota, IsNotExceededBesideThePodsOfALostGang) {
  add_queue("a", 8);
  add_job({"first", 2});
  fail_over_after([this] {
    server.erase("gangs", server.all("gangs").begin()->first);
    add_job({"next", 2});
  });
  EXPECT_THAT(running("first"), SizeIs(2));
  EXPECT_EQ(says("first"), "Admitted : ");
  EXPECT_THAT(says("next"), StartsWith("Waiting Quota"));
}

TEST_P(UnlistedQuota, IsNotExceededBesideOrphansWithoutAGang) {
  add_queue("a", 8);
  add_job({"first", 2});
  fail_over_after([this] {
    workloads.orphan("first");
    server.erase("gangs", server.all("gangs").begin()->first);
    add_job({"next", 2});
  });
  EXPECT_THAT(running("first"), SizeIs(2));
  EXPECT_THAT(says("next"), StartsWith("Waiting Quota"));
}

TEST_P(UnlistedQuota, OfAnotherNamespaceIsNotTakenByEditedAnnotations) {
  add_queue("a", 8);
  add_queue("b", 8);
  server.erase("localqueues", "b");
  add_job({"first", 2});
  fail_over_after([this] {
    for (const std::string& name : running("first"))
      server.patch("pods", name,
                   {{"metadata", {{"annotations", {{"tessera.dev/cluster-queue", "b"}}}}}});
    server.erase("gangs", server.all("gangs").begin()->first);
  });
  EXPECT_EQ(text(gang_status("first"), {"admission", "clusterQueue"}), "a");
}

TEST_P(UnlistedQuota, IsNotExceededByARoll) {
  add_queue("a", 6);
  add_stateful_set({"db", 3, Way::kBind, "a", 1});
  fail_over_after([this] { workloads.roll("db", 4); });
  EXPECT_THAT(running("db"), ElementsAre("db-0", "db-2"));
}

}  // namespace
}  // namespace tessera::simulation
