// SPDX-License-Identifier: Apache-2.0
// A Job that is submitted again gets its rack back (docs/guide/long-jobs.md).
#include "tests/server/simulation/checks/cluster_fixture.h"
#include "tests/server/simulation/handover_checker.h"

namespace tessera::simulation {
namespace {

struct Successors : ClusterFixture {
  Successors() {
    options.configuration =
        "- {name: chained, extends: patient, replacement: {successorWindow: 5m}, backfill: "
        "{maxDelay: 100s}}\n";
    add_queue("b", 16);
  }
  void train(const JobSpec& job = {"train", 3}) {
    add_job(job);
    serve(options);
    for (int i = 0; i < 4; ++i) add_job({"small" + std::to_string(i), 1, Way::kGate, "b"});
    run(20);
  }
  void delete_job() {
    server.erase("jobs", "train");
    run(30);
  }
  std::size_t pods_of(const JobSpec& next) {
    add_job(next);
    run(40);
    return running(next.name).size();
  }
  std::string noted() {
    return text(server.get("leases", "tessera"), {"metadata", "annotations", kAnnotation});
  }

  static constexpr const char* kAnnotation = "tessera.dev/handovers";
  ReplicaOptions options{.profile = "chained", .protected_gpus = 12};
  HandoverChecker handovers{network, 300 * kSecond};
};

TEST_F(Successors, SayWhomTheyContinueAlsoAfterAFailover) {
  train();
  delete_job();
  fail_over(options);
  for (int i = 0; i < 4; ++i)
    controllers.delay_next_step(*running("small" + std::to_string(i)).begin(), 20 * kSecond);
  add_job({"train", 3});
  run(5);
  EXPECT_THAT(events("small3"), HasSubstr("for job/train, which was submitted again (Repair)"));
  fail_over(options);
  EXPECT_THAT(says("train"),
              HasSubstr("It continues job/train, which ended at 2027-01-15T08:00:2"));
  EXPECT_EQ(gang_status("train")["recovering"], true);
  run(40);
  EXPECT_THAT(running("train"), SizeIs(3));
  EXPECT_FALSE(gang_status("train").contains("predecessor"));
  run(120);
  EXPECT_EQ(noted(), "");
}

TEST_F(Successors, AreToldIfTheyComeTooLate) {
  train();
  delete_job();
  EXPECT_THAT(noted(), HasSubstr("job/train"));
  run(300);
  EXPECT_EQ(noted(), "");
  EXPECT_EQ(pods_of({"train", 3}), 0U);
  EXPECT_THAT(says("train"), HasSubstr("because replacement.successorWindow has passed"));
}

TEST_F(Successors, AreToldIfTheyAreTooLarge) {
  train();
  delete_job();
  EXPECT_EQ(pods_of({"train", 4}), 0U);
  EXPECT_THAT(says("train"), HasSubstr("and had only 12 GPUs"));
  delete_job();
  EXPECT_EQ(pods_of({"train", 3}), 3U);
}

TEST_F(Successors, MustUseTheSameQueue) {
  add_queue("c", 16);
  train();
  delete_job();
  EXPECT_EQ(pods_of({"train", 3, Way::kGate, "c"}), 0U);
}

TEST_F(Successors, GetNothingFromAJobWhosePodsNeverRan) {
  workloads.limit_pods("train", 0);
  train();
  delete_job();
  EXPECT_EQ(noted(), "");
}

TEST_F(Successors, GetNothingFromAJobThatWasStoppedAtItsLimit) {
  options.settings.max_exec_time = config::MaxExecTime::kAlways;
  train({.name = "train", .pods = 3, .limit_seconds = 60});
  run(80);
  ASSERT_THAT(running("train"), IsEmpty());
  delete_job();
  EXPECT_EQ(noted(), "");
}

TEST_F(Successors, GetNothingFromAJobThatWasPreempted) {
  train();
  controllers.delay_next_step(pod("train", 0), 20 * kSecond);
  Json next = job_manifest(urgent(2));
  next["metadata"]["annotations"]["tessera.dev/max-patience"] = "0s";
  server.put("jobs", next);
  run(5);
  ASSERT_THAT(says("train"), StartsWith("Evicting Preempted"));
  delete_job();
  EXPECT_EQ(noted(), "");
}

TEST_F(Successors, LetAProtectedGangGoFirstThatHasWaitedForMaxDelay) {
  train();
  add_job({"other", 4, Way::kGate, "b"});
  run(120);
  delete_job();
  EXPECT_EQ(pods_of({"train", 3}), 0U);
  EXPECT_THAT(says("train"), HasSubstr("A gang that has waited for backfill.maxDelay goes before"));
  for (int i = 0; i < 4; ++i) workloads.finish_job("small" + std::to_string(i));
  run(30);
  EXPECT_THAT(running("other"), SizeIs(4));
}

TEST_F(Successors, IgnoreADamagedAnnotationOfTheLease) {
  train();
  delete_job();
  replicas.back().terminate();
  server.patch("leases", "tessera", {{"metadata", {{"annotations", {{kAnnotation, "{\"hand"}}}}}});
  serve(options);
  EXPECT_EQ(pods_of({"train", 3}), 0U);
  EXPECT_THAT(says("train"), StartsWith("Waiting"));
}

TEST_F(Successors, DisplaceNoOlderGangWithOtherSelectors) {
  add_rack("s", 4);
  add_job({"elsewhere", 2, Way::kGate, "b"});
  add_job({"train", 3});
  serve(options);
  run(20);
  const std::set<std::string> pods = running("elsewhere");
  Json moved = job_manifest({"train", 3});
  moved["spec"]["template"]["spec"]["nodeSelector"][kRackLabel] =
      rack_of(server.get("nodes", node(*pods.begin())));
  delete_job();
  server.put("jobs", moved);
  run(100);
  EXPECT_THAT(running("elsewhere"), AllOf(SizeIs(2), pods));
  fail_over(options);
  run(100);
  EXPECT_EQ(running("elsewhere"), pods);
  EXPECT_THAT(says("train"), HasSubstr("Its pods have changed"));
}

TEST_F(Successors, DisplaceNoHigherPriorityThanTheirPredecessor) {
  add_job({"train", 3});
  serve(options);
  run(20);
  delete_job();
  add_job({"urgent", 2, Way::kGate, "b", kGpusPerNode, "high"});
  run(10);
  EXPECT_EQ(pods_of({"train", 3, Way::kGate, "a", kGpusPerNode, "high"}), 0U);
  fail_over(options);
  run(40);
  EXPECT_THAT(events("urgent"), Not(HasSubstr("Preempted")));
}

TEST_F(Successors, WaitForThePodsOfTheirPredecessor) {
  add_rack("s", 4);
  add_queue("a", 32, true);  // It could also reclaim.
  add_queue("b", 0, true);
  train();
  add_job({"small4", 1, Way::kGate, "b"});
  run(10);
  for (const std::string& each : running("train")) controllers.delay_next_step(each, 20 * kSecond);
  server.erase("jobs", "train");
  run(2);
  EXPECT_EQ(pods_of({"train", 3}), 3U);
  EXPECT_THAT(network.log, Not(HasSubstr("evicted for")));
}

TEST_F(Successors, TakeAHandoverOfVersion010WithoutLimits) {
  train();
  delete_job();
  replicas.back().terminate();
  const std::string stored =
      R"({"handovers":[{"ended":1800000026003586128,"gpus":12,"origin":"job/train",)"
      R"("run":"ml/8514895179571211113"}]})";
  server.patch("leases", "tessera", {{"metadata", {{"annotations", {{kAnnotation, stored}}}}}});
  serve(options);
  EXPECT_EQ(pods_of({"train", 3}), 3U);
}

}  // namespace
}  // namespace tessera::simulation
