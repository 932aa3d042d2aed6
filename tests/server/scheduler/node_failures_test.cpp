// SPDX-License-Identifier: Apache-2.0
// Broken nodes under admitted gangs, gangs that change their size, the second pass, and pods that
// are not ready (docs/guide/node-failures.md, docs/guide/elastic.md).

#include <gmock/gmock.h>

#include "server/scheduler/replay.h"
#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

using testing::HasSubstr;

/// Racks n0 to n3 and n4 to n7. Each test ends with a replay of its journal, and with a restart
/// from a snapshot, which must change nothing.
struct Racks : testing::TestWithParam<bool>, Served {
  explicit Racks(const std::string& settings = "", const std::string& profile = "default")
      : Served(GetParam(), settings, profile) {
    for (const std::string& each : queue_yamls(99)) write(each);
    for (int i = 0; i < 8; ++i) write(node_yaml(i));
  }
  void TearDown() override {
    server::Replay replay(make, {"", ""}, {});
    ASSERT_TRUE(replay.take(journal, false));
    EXPECT_EQ(replay.counts().differences, 0U);
    const std::string before = dump();
    take_snapshot();
    restart();
    EXPECT_EQ(dump(), before);
  }

  void patch(const std::string& yaml, const std::string& text) {
    EXPECT_EQ(write(yaml, {.verb = api::Write::Verb::kPatch, .patch = text}), 200) << text;
  }
  void set_ready(int node, const std::string& status) {
    patch(node_yaml(node),
          R"({"status":{"conditions":[{"type":"Ready","status":")" + status + "\"}]}}");
  }
  void taint(int node, const std::string& effect, const std::string& key = "k") {
    patch(node_yaml(node),
          R"({"spec":{"taints":[{"key":")" + key + R"(","effect":")" + effect + "\"}]}}");
  }
  void pass(std::int64_t seconds) {
    now += seconds * 1'000'000'000;
    settle();
  }
  std::string effects() const {
    std::string text;
    for (const server::LifeEvent& each : events) text += std::string(each.name()) + " ";
    return text;
  }
};

struct NodeFailures : Racks {};

TEST_P(NodeFailures, PodsMoveInsideTheirRackAndKeepTheirRanks) {
  write(job_yaml("a", 2));
  set_ready(0, "False");
  EXPECT_EQ(nodes("job-a"), "n2 n1 ");
  restart();
  remove(node_yaml(1));
  EXPECT_EQ(nodes("job-a"), "n2 n3 ");
  EXPECT_EQ(effects(), "admit admit admit ");
}

TEST_P(NodeFailures, AGangWaitsForANodeThatMayReturnAndGetsFreedRoomFirst) {
  write(job_yaml("a", 3) + job_yaml("b", 1) + job_yaml("c", 4) + job_yaml("d", 1));
  set_ready(1, "Unknown");
  restart();
  EXPECT_EQ(nodes("job-a"), "n0 n1 n2 ");
  EXPECT_EQ(gang("job-a")->reason, core::Reason::kNodeHealth);
  EXPECT_THAT(dump(), HasSubstr(R"("unhealthyNodes":[{"name":"n1"}])"));
  remove(job_yaml("b", 1));
  EXPECT_EQ(nodes("job-a") + "| " + nodes("job-d"), "n0 n3 n2 | ");
  EXPECT_EQ(gang("job-a")->reason, core::Reason::kNone);
  set_ready(1, "True");
  EXPECT_EQ(nodes("job-d"), "n1 ");
}

TEST_P(NodeFailures, ANodeThatReturnsEndsTheWaitAndADeletedOneEvicts) {
  write(job_yaml("a", 4));
  set_ready(1, "False");
  set_ready(1, "True");
  EXPECT_TRUE(gang("job-a")->broken.empty());
  EXPECT_EQ(gang("job-a")->reason, core::Reason::kNone);
  set_ready(1, "False");
  remove(node_yaml(1));
  EXPECT_EQ(nodes("job-a"), "n4 n5 n6 n7 ");
  EXPECT_EQ(effects(), "admit evict admit ");
}

TEST_P(NodeFailures, TheWaitForANodeEndsAfterMaxWaitDespiteRestarts) {
  write(job_yaml("a", 4));
  set_ready(1, "False");
  pass(300);
  restart();
  pass(200);
  take_snapshot();
  restart();
  pass(99);
  EXPECT_EQ(nodes("job-a"), "n0 n1 n2 n3 ");
  pass(1);
  EXPECT_EQ(nodes("job-a"), "n4 n5 n6 n7 ");
}

TEST_P(NodeFailures, EachLossOfANodeHasItsOwnMaxWait) {
  write(job_yaml("a", 4));
  for (int loss = 0; loss < 2; ++loss) {
    set_ready(1, "False");
    pass(599);
    set_ready(1, "True");
  }
  pass(600);
  EXPECT_EQ(effects(), "admit ");
}

TEST_P(NodeFailures, APodThatRunsKeepsItsNode) {
  write(job_yaml("a", 2));
  write(pod_yaml("p", "a", "n0"));
  taint(0, "NoSchedule");
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  remove(pod_yaml("p", "a", "n0"));
  EXPECT_EQ(nodes("job-a"), "n2 n1 ");
}

TEST_P(NodeFailures, ACordonMovesNothingUntilThePodIsSeenToEnd) {
  write(job_yaml("a", 2));
  write(pod_yaml("p", "a", "n1"));
  for (const int node : {0, 1}) patch(node_yaml(node), R"({"spec":{"unschedulable":true}})");
  taint(2, "PreferNoSchedule");
  restart();
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  remove(pod_yaml("p", "a", "n1"));
  EXPECT_EQ(nodes("job-a"), "n0 n2 ");
}

TEST_P(NodeFailures, TolerationSecondsAreADeadlineThatSurvivesARestart) {
  std::string job = job_yaml("a", 2);
  write(job.insert(job.find("containers"),
                   "tolerations: [{key: k, operator: Exists, effect: NoExecute, "
                   "tolerationSeconds: 60}, {key: ever, operator: Exists}], "));
  taint(0, "NoExecute");
  taint(1, "NoExecute", "ever");
  pass(59);
  restart();
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  pass(1);
  EXPECT_EQ(nodes("job-a"), "n2 n1 ");
}

struct NodeFailuresAsKueue : Racks {
  NodeFailuresAsKueue()
      : Racks("profiles: [{name: k, replacement: {nodes: First, onFailure: Evict}}]", "k") {}
};

TEST_P(NodeFailuresAsKueue, OneNodeIsReplacedAndTwoEvict) {
  write(job_yaml("a", 2));
  set_ready(0, "False");
  EXPECT_EQ(nodes("job-a"), "n1 n2 ");
  settles = false;
  for (const int node : {1, 2}) set_ready(node, "False");
  set_ready(0, "True");
  settle();
  EXPECT_EQ(effects(), "admit admit evict admit ");
}

struct Recovery : Racks {
  Recovery() : Racks("profiles: [{name: p, replacement: {protectedGpus: 16}}]", "p") {
    write(job_yaml("long", 4) + job_yaml("peer", 4));
    for (const char* name : {"a", "b"}) write(job_yaml(name, 1));
    remove(node_yaml(0));
  }
};

TEST_P(Recovery, SurvivesARestartAndDisplacesOnlySmallerGangs) {
  EXPECT_EQ(nodes("job-long") + "| " + nodes("job-a"), "| n1 ");
  restart();
  take_snapshot();
  restart();
  write(node_yaml(0));
  EXPECT_EQ(nodes("job-long") + "| " + nodes("job-peer"), "n0 n1 n2 n3 | n4 n5 n6 n7 ");
  EXPECT_FALSE(gang("job-long")->in_repair);
}

TEST_P(Recovery, EndsWhenTheJobIsResubmitted) {
  remove(job_yaml("long", 4));
  write(job_yaml("long", 4) + node_yaml(0));
  EXPECT_EQ(nodes("job-long"), "");
}

struct Resubmission : Racks {
  Resubmission()
      : Racks("profiles: [{name: p, replacement: {protectedGpus: 16, successorWindow: 1h}}]", "p") {
    write(job_yaml("long", 4) + job_yaml("peer", 4));
    write(job_yaml("small", 1));
  }
};

TEST_P(Resubmission, GetsItsRackBackAfterARestart) {
  remove(job_yaml("long", 4));
  ASSERT_EQ(nodes("job-small"), "n0 ");
  restart();
  take_snapshot();
  restart();
  pass(3599);
  write(job_yaml("long", 4));
  EXPECT_EQ(nodes("job-long") + "| " + nodes("job-small"), "n0 n1 n2 n3 | ");
  EXPECT_EQ(gang("job-long")->predecessor, nullptr);
}

TEST_P(Resubmission, HasNoRightAfterTheWindow) {
  remove(job_yaml("long", 4));
  pass(3601);
  write(job_yaml("long", 4));
  EXPECT_EQ(nodes("job-long"), "");
  EXPECT_EQ(gang("job-long")->predecessor->outcome, core::Predecessor::Outcome::kExpired);
}

TEST_P(Resubmission, GoesToTheFirstJobOfTheRunThatAlreadyWaits) {
  const std::string label = R"({"metadata":{"labels":{"tessera.dev/run":"llm"}}})";
  for (const char* name : {"next", "third"}) {
    pass(1);
    write(job_yaml(name, 4));
  }
  for (const char* name : {"long", "next", "third"}) patch(job_yaml(name, 4), label);
  remove(job_yaml("long", 4));
  EXPECT_EQ(nodes("job-next") + "| " + nodes("job-small"), "n0 n1 n2 n3 | ");
  EXPECT_FALSE(gang("job-third")->in_repair);
}

TEST_P(Resubmission, IncludesTheSameJobAfterAResume) {
  edit("job-long", R"({"spec":{"active":false}})");
  ASSERT_EQ(nodes("job-small"), "n0 ");
  edit("job-long", R"({"spec":{"active":true}})");
  EXPECT_EQ(nodes("job-long"), "n0 n1 n2 n3 ");
}

const std::string kElastic = ", annotations: {kueue.x-k8s.io/elastic-job: 'true'}";

struct ElasticGangs : Racks {};

TEST_P(ElasticGangs, GrowInsideTheirRackAndShrinkFromTheHighestRank) {
  write(job_yaml("a", 2, kElastic) + job_yaml("b", 1));
  EXPECT_EQ(write(job_yaml("a", 4, kElastic)), 200);
  restart();
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  remove(job_yaml("b", 1));
  EXPECT_EQ(nodes("job-a"), "n0 n1 n2 n3 ");
  write(job_yaml("c", 4) + job_yaml("d", 3));
  EXPECT_EQ(write(job_yaml("a", 1, kElastic)), 200);
  EXPECT_EQ(nodes("job-a") + "| " + nodes("job-d"), "n0 | n1 n2 n3 ");
  EXPECT_EQ(write(job_yaml("c", 3)), 422);
}

TEST_P(ElasticGangs, GrowOnlyWithinQuota) {
  write(queue_yamls(8)[2]);
  write(job_yaml("a", 2, kElastic));
  write(job_yaml("a", 3, kElastic));
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  write(queue_yamls(12)[2]);
  EXPECT_EQ(nodes("job-a"), "n0 n1 n2 ");
}

TEST_P(ElasticGangs, ASliceTakesOverThePodsOfTheOneThatItReplaces) {
  const auto slice = [](const std::string& name, int pods, const std::string& more) {
    return "{apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: " + name +
           ", annotations: {kueue.x-k8s.io/elastic-job: 'true'" + more +
           "}}, spec: {queueName: q, podSets: [{name: main, count: " + std::to_string(pods) +
           ", topologyRequest: {unconstrained: true}, template: {spec: {containers: [{name: c, "
           "resources: {limits: {nvidia.com/gpu: 4}}}]}}}]}}";
  };
  write(job_yaml("first", 1));
  write(slice("old", 2, ""));
  remove(job_yaml("first", 1));
  write(slice("new", 3, ", kueue.x-k8s.io/workload-slice-replacement-for: default/old"));
  restart();
  EXPECT_EQ(nodes("new"), "n1 n2 n0 ");
  EXPECT_TRUE(gang("old")->finished());
  EXPECT_EQ(nodes("old"), "");
  write(slice("rival", 1, ", kueue.x-k8s.io/workload-slice-replacement-for: default/old"));
  EXPECT_EQ(nodes("new") + "and " + nodes("rival"), "and n1 ");
}

TEST_P(ElasticGangs, APodThatJoinsAnAdmittedPodGroupGetsANode) {
  write(kai_queue_yaml(99) + pod_group_yaml("g", 2) + member_yaml("g", 0) + member_yaml("g", 1));
  EXPECT_EQ(nodes("podgroup-g"), "n0 n1 ");
  write(member_yaml("g", 0, "n0"));
  write(member_yaml("g", 2));
  EXPECT_EQ(nodes("podgroup-g"), "n0 n1 n2 ");
}

TEST_P(ElasticGangs, DoNotGrowInTheCycleThatEvictsThemForALostNode) {
  const auto with_one_gpu = [](std::string yaml) {
    return yaml.replace(yaml.find("gpu: 4"), 6, "gpu: 1");
  };
  write(job_yaml("a", 4) + job_yaml("b", 3));
  write(kai_queue_yaml(99) + pod_group_yaml("g", 1) + member_yaml("g", 0) +
        with_one_gpu(member_yaml("g", 1)));
  ASSERT_EQ(nodes("podgroup-g"), "n7 ");
  events.clear();
  settles = acknowledges_evicts = false;
  remove(node_yaml(7));
  write(with_one_gpu(node_yaml(8)) + with_one_gpu(node_yaml(9)) +
        with_one_gpu(job_yaml("small", 1)));
  settle();
  EXPECT_EQ(effects(), "evict admit ");
  EXPECT_EQ(gang("podgroup-g")->admission->pods(), 1);
  EXPECT_NE(nodes("job-small"), "");
}

struct SecondPass : Racks {
  SecondPass() {
    write(
        "{apiVersion: kueue.x-k8s.io/v1beta2, kind: AdmissionCheck, metadata: {name: p}, spec: "
        "{controllerName: kueue.x-k8s.io/provisioning-request}, status: {conditions: [{type: "
        "Active, status: 'True'}]}}");
    patch(queue_yamls(99)[2],
          R"({"spec":{"admissionChecksStrategy":{"admissionChecks":[{"name":"p"}]}}})");
    write(job_yaml("a", 2));
  }
  void answer(const std::string& state, const std::string& more = "") {
    EXPECT_EQ(edit("job-a", R"({"status":{"admissionChecks":[{"name":"p","state":")" + state +
                                "\"" + more + "}]}}"),
              200);
  }
};

TEST_P(SecondPass, QuotaComesFirstAndNodesWhenTheCheckIsReady) {
  EXPECT_THAT(dump(), HasSubstr(R"("delayedTopologyRequest":"Pending")"));
  restart();
  EXPECT_EQ(nodes("job-a") + effects(), "");
  answer("Ready");
  EXPECT_EQ(nodes("job-a") + effects(), "n0 n1 admit ");
}

TEST_P(SecondPass, TakesTheProvisionedNodesAndBacksOffWhileTheyAreMissing) {
  answer("Ready",
         R"(,"podSetUpdates":[{"name":"main","nodeSelector":{"nvidia.com/gpu.clique":"r2"}}])");
  EXPECT_EQ(gang("job-a")->reason, core::Reason::kTopologyFit);
  write(node_yaml(8));
  pass(1);
  write(node_yaml(9));
  pass(1);
  EXPECT_EQ(nodes("job-a"), "");
  pass(1);
  EXPECT_EQ(nodes("job-a"), "n8 n9 ");
}

TEST_P(SecondPass, RetryAndRejectedGiveTheQuotaBack) {
  answer("Retry");
  EXPECT_EQ(gang("job-a")->admission, nullptr);
  answer("Pending");
  EXPECT_NE(gang("job-a")->admission, nullptr);
  answer("Rejected");
  EXPECT_EQ(gang("job-a")->admission, nullptr);
}

struct PodsNotReady : Racks {
  PodsNotReady()
      : Racks("waitForPodsReady: {timeout: 5m, blockAdmission: true, recoveryTimeout: 1m}") {}
};

TEST_P(PodsNotReady, BlockAdmissionUntilTheyAreReady) {
  write(job_yaml("a", 1) + job_yaml("b", 1) + job_yaml("c", 1));
  restart();
  EXPECT_EQ(nodes("job-a") + nodes("job-b"), "n0 ");
  write(pod_yaml("p", "a", "n0"));
  EXPECT_EQ(nodes("job-b") + nodes("job-c"), "n1 ");
  remove(job_yaml("b", 1));
  EXPECT_EQ(nodes("job-c"), "n1 ");
}

TEST_P(PodsNotReady, EvictTheirGangIfItDoesNotRecoverInTime) {
  write(job_yaml("a", 1));
  for (const int seconds : {59, 60}) {
    write(pod_yaml("p", "a", "n0"));
    pass(600);
    patch(pod_yaml("p", "a", "n0"), R"({"status":{"conditions":[]}})");
    pass(30);
    restart();
    pass(seconds - 30);
    EXPECT_EQ(gang("job-a")->evicting, seconds == 60);
  }
}

INSTANTIATE_TEST_SUITE_P(Engines, NodeFailures, testing::Bool());
INSTANTIATE_TEST_SUITE_P(Engines, NodeFailuresAsKueue, testing::Bool());
INSTANTIATE_TEST_SUITE_P(Engines, Recovery, testing::Bool());
INSTANTIATE_TEST_SUITE_P(Engines, Resubmission, testing::Bool());
INSTANTIATE_TEST_SUITE_P(Engines, ElasticGangs, testing::Bool());
INSTANTIATE_TEST_SUITE_P(Engines, SecondPass, testing::Bool());
INSTANTIATE_TEST_SUITE_P(Engines, PodsNotReady, testing::Bool());

}  // namespace
}  // namespace tessera::test
