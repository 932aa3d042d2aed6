// SPDX-License-Identifier: Apache-2.0
// A gang whose queue has a provisioning check orders its nodes.
#include "tests/server/simulation/autoscaler.h"
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

using Response = Autoscaler::Response;

/// The cluster has no nodes, and the queue "a" has the check.
struct Provisioning : ClusterFixture {
  Provisioning() {
    for (const char* name : {"r-0", "r-1", "r-2", "r-3"}) server.erase("nodes", name);
    autoscaler.add_check_to("a");
    options.settings.provisions = true;
    options.settings.join_timeout = 100 * kSecond;
  }

  void respond_with(Response response) {
    autoscaler.respond = [response] { return response; };
  }
  const Json& only(const char* resource) {
    EXPECT_THAT(server.all(resource), SizeIs(1));
    return server.get(resource,
                      server.all(resource).empty() ? "" : server.all(resource).begin()->first);
  }
  std::string annotation(const std::string& name, const char* key) {
    return text(server.get("pods", name), {"metadata", "annotations", key});
  }

  Autoscaler autoscaler{*this};
  ReplicaOptions options;
};

struct ProvisioningByWay : Provisioning, testing::WithParamInterface<Way> {};
INSTANTIATE_TEST_SUITE_P(Each, ProvisioningByWay,
                         testing::Values(Way::kGate, Way::kBind, Way::kSuspend));

TEST_P(ProvisioningByWay, AGangStartsOnNewNodesOnceTheyHaveSettled) {
  serve(options);
  add_job({"train", 3, GetParam()});
  run(25);
  EXPECT_THAT(server.all("nodes"), SizeIs(3));
  EXPECT_THAT(running("train"), IsEmpty());
  EXPECT_THAT(says("train"), AllOf(StartsWith("Waiting AdmissionCheck"), HasSubstr("settleTime")));
  run(20);
  ASSERT_THAT(running("train"), SizeIs(3));
  const Json& request = only(kRequests);
  EXPECT_EQ(number(request, {"spec", "podSets", "count"}), 3);
  const Json& spec = field(only("podtemplates"), {"template", "spec"});
  EXPECT_EQ(gpus_of({{"spec", spec}}), 4);
  EXPECT_EQ(spec["nodeSelector"], (Json{{"pool", "gpu"}}));
  EXPECT_FALSE(spec.contains("schedulingGates"));
  const std::string first = pod("train", 0);
  EXPECT_EQ(annotation(first, "autoscaling.x-k8s.io/consume-provisioning-request"),
            name_of(request));
  EXPECT_EQ(annotation(first, "autoscaling.x-k8s.io/provisioning-class-name"), "atomic");
  EXPECT_EQ(annotation(first, "cluster-autoscaler.kubernetes.io/safe-to-evict"), "false");
  EXPECT_THAT(events("train"), HasSubstr("ProvisioningRequested"));
  EXPECT_THAT(network.log, Not(HasSubstr("Unschedulable")));
  workloads.finish_job("train");
  run(20);
  EXPECT_THAT(server.all(kRequests), IsEmpty());
  EXPECT_THAT(server.all("podtemplates"), IsEmpty());
}

TEST_F(Provisioning, NoRequestIsCreatedWhileALateCopyOfAnOlderOneExists) {
  respond_with(Response::kIgnored);
  serve(options);
  add_job({"train", 2});
  run(10);
  const Json first = only(kRequests);
  refuse({"create ", "/provisioningrequests"}, 503);
  autoscaler.set_condition(name_of(first), "Failed", true);
  run(100);
  ASSERT_EQ(number(gang_status("train"), {"provisioning", "attempt"}), 2);
  refuse({"/provisioningrequests/"}, 503);
  network.lag.add_fault(0);
  server.put(kRequests, first);
  run(60);
  EXPECT_EQ(name_of(only(kRequests)), name_of(first));
  allow_all();
  run(60);
  EXPECT_NE(name_of(only(kRequests)), name_of(first));
}

TEST_F(Provisioning, ALateRequestOfAFinishedGangIsDeleted) {
  serve(options);
  add_job({"train", 2});
  run(60);
  const Json late = only(kRequests);
  workloads.finish_job("train");
  run(30);
  ASSERT_THAT(server.all(kRequests), IsEmpty());
  network.lag.add_fault(0);
  server.put(kRequests, late);
  run(30);
  EXPECT_THAT(server.all(kRequests), IsEmpty());
}

TEST_F(Provisioning, ItIsOffByDefault) {
  serve();
  add_job({"train", 2});
  run(60);
  EXPECT_THAT(says("train"), StartsWith("Waiting AdmissionCheck"));
  EXPECT_THAT(network.log, Not(HasSubstr("provisioningrequest")));
}

TEST_F(Provisioning, OnlyAGangWithQuotaMakesARequest) {
  respond_with(Response::kPending);
  serve(options);
  add_job({"first", 3});
  run(5);
  add_job({"second", 2});
  run(600);
  EXPECT_THAT(autoscaler.created(), SizeIs(1));
  EXPECT_THAT(says("first"), HasSubstr("is not provisioned yet: queued"));
  EXPECT_THAT(says("second"), StartsWith("Waiting Quota"));
}

TEST_F(Provisioning, APreemptedGangLosesItsRequestWithoutAFailure) {
  respond_with(Response::kPending);
  serve(options);
  add_job({"first", 3});
  run(10);
  add_job(urgent(3));
  run(20);
  EXPECT_THAT(owner_of(only(kRequests)), HasSubstr("urgent"));
  EXPECT_EQ(gang_status("first")["provisioning"], (Json{{"attempt", 1}}));
}

TEST_F(Provisioning, ANewLeaderDoesNotSpareAVictimWhoseQuotaIsPassedOn) {
  respond_with(Response::kPending);
  serve(options);
  add_job({"first", 3});
  run(10);
  refuse({"update ", "/gangs/job-first", R"("phase":"Waiting")"}, 500);
  add_job(urgent(3));
  run(5);
  ASSERT_EQ(text(gang_status("first"), {"phase"}), "Evicting");
  fail_over(options);
  allow_all();
  run(30);
  EXPECT_THAT(owner_of(only(kRequests)), HasSubstr("urgent"));
  EXPECT_THAT(events("first"), Not(HasSubstr("EvictionCancelled")));
}

TEST_F(Provisioning, AGangThatIsResizedWhileItWaitsMakesAnotherRequest) {
  respond_with(Response::kPending);
  serve(options);
  add_job({"train", 2});
  for (const std::int64_t pods : {3, 1}) {
    run(10);
    workloads.resize("train", pods);
    run(30);
    EXPECT_EQ(number(only(kRequests), {"spec", "podSets", "count"}), pods);
  }
  EXPECT_EQ(gang_status("train")["provisioning"].value("failures", 0), 0);
}

TEST_F(Provisioning, TheGangNamesTheTaintOfNodesThatJoinLate) {
  respond_with(Response::kNoNodes);
  serve(options);
  add_job({"train", 2});
  run(20);
  ASSERT_THAT(says("train"), HasSubstr("the gang does not fit"));
  for (const char* name : {"new-0", "new-1"}) {
    Json joined = node_manifest(name, "new");
    joined["spec"]["taints"][0] = {{"key", "example.com/queued"}, {"effect", "NoSchedule"}};
    server.put("nodes", joined);
  }
  run(40);
  EXPECT_THAT(says("train"), HasSubstr("example.com/queued"));
}

struct FailedProvisioning : Provisioning,
                            testing::WithParamInterface<std::pair<Response, const char*>> {};
INSTANTIATE_TEST_SUITE_P(Each, FailedProvisioning,
                         testing::Values(std::pair(Response::kFailed, "Failed: out of stock"),
                                         std::pair(Response::kExpired, "BookingExpired"),
                                         std::pair(Response::kIgnored,
                                                   "no autoscaler has accepted"),
                                         std::pair(Response::kNoNodes, "the gang does not fit"),
                                         std::pair(Response::kScattered, "TopologyFit")));

TEST_P(FailedProvisioning, TheGangRetriesAndIsDeactivatedUntilAUserActivatesIt) {
  respond_with(GetParam().first);
  autoscaler.configure({{"retryStrategy", {{"backoffLimitCount", 1}}}});
  serve(options);
  add_job({"train", 2});
  run(600);
  EXPECT_THAT(autoscaler.created(), SizeIs(2));
  EXPECT_THAT(server.all(kRequests), IsEmpty());
  EXPECT_THAT(server.all("podtemplates"), IsEmpty());
  EXPECT_EQ(only("gangs")["spec"]["active"], false);
  EXPECT_FALSE(gang_status("train").contains("admission"));
  EXPECT_THAT(says("train"), HasSubstr(GetParam().second));
  EXPECT_THAT(events("train"), HasSubstr("ProvisioningFailed"));
  respond_with(Response::kOneRack);
  set_active("train", true);
  run(200);
  EXPECT_THAT(running("train"), SizeIs(2));
  EXPECT_EQ(number(gang_status("train"), {"provisioning", "attempt"}), 3);
  EXPECT_EQ(number(gang_status("train"), {"provisioning", "failures"}), 0);
}

TEST_F(Provisioning, TheBackoffDoublesAndSurvivesAFailover) {
  respond_with(Response::kFailed);
  serve(options);
  add_job({"train", 2});
  run(20);
  fail_over(options);
  run(30);
  EXPECT_THAT(autoscaler.created(), SizeIs(1));
  run(120);  // The second attempt begins after 60 seconds, and the third 120 seconds later.
  EXPECT_THAT(autoscaler.created(), SizeIs(2));
  run(30);
  EXPECT_THAT(autoscaler.created(), SizeIs(3));
}

TEST_F(Provisioning, AFailoverKeepsTheRequestAndDoesNotRestartTheTimeout) {
  respond_with(Response::kNoNodes);
  serve(options);
  add_job({"train", 2});
  run(70);
  fail_over(options);
  run(15);
  EXPECT_EQ(name_of(only(kRequests)), autoscaler.created().at(0));
  run(25);
  EXPECT_EQ(number(gang_status("train"), {"provisioning", "failures"}), 1);
}

TEST_F(Provisioning, ANewLeaderContinuesAnAttemptThatWasRecordedAfterItsTakeover) {
  respond_with(Response::kPending);
  serve(options);
  add_job({"train", 2});
  run(10);
  fail_over(options);
  // These are the delayed writes of the first leader.
  std::string request = name_of(only(kRequests));
  server.erase(kRequests, request);
  request.back() = '2';
  server.patch("gangs", name_of(only("gangs")),
               {{"status", {{"provisioning", {{"attempt", 2}, {"request", request}}}}}});
  run(10);
  EXPECT_EQ(number(gang_status("train"), {"provisioning", "attempt"}), 2);
  EXPECT_EQ(name_of(only(kRequests)), request);
}

/// The leader dies right after its first write, in the next test after its second, and so on.
struct ProvisioningWithFailover : Provisioning, testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(Each, ProvisioningWithFailover, testing::Range(1, 11));

TEST_P(ProvisioningWithFailover, TheGangStartsWithOneRequest) {
  Replica& first = serve(options);
  int writes = 0;
  server.observe([&](const std::string& resource, const Json&, const Json&) {
    if (network.serves_replica && resource != "leases" && ++writes == GetParam()) first.kill();
  });
  start(options);
  add_job({"train", 2});
  run(120);
  EXPECT_FALSE(first.process().alive());
  EXPECT_THAT(running("train"), SizeIs(2));
  EXPECT_THAT(autoscaler.created(), SizeIs(1));
}

TEST_F(Provisioning, AVanishedRequestIsCreatedAgainAndAStrayOneIsDeleted) {
  respond_with(Response::kPending);
  serve(options);
  add_job({"train", 2});
  run(10);
  Json stray = only(kRequests);
  const std::string name = name_of(stray);
  server.erase(kRequests, name);
  run(5);
  EXPECT_EQ(name_of(only(kRequests)), name);
  stray["metadata"]["name"] = "stray";
  stray["spec"]["podSets"][0]["podTemplateRef"]["name"] = "stray-0";
  network.lag.add_fault(0);
  server.put(kRequests, stray);
  run(5);
  EXPECT_EQ(name_of(only(kRequests)), name);
}

TEST_F(Provisioning, ARunningGangOutlivesItsRequest) {
  serve(options);
  add_job({"train", 2});
  run(60);
  const std::set<std::string> pods = running("train");
  ASSERT_THAT(pods, SizeIs(2));
  autoscaler.set_condition(autoscaler.created().at(0), "CapacityRevoked", true);
  run(10);
  server.erase(kRequests, autoscaler.created().at(0));
  fail_over(options);
  run(200);
  EXPECT_EQ(running("train"), pods);
  EXPECT_THAT(autoscaler.created(), SizeIs(1));
}

TEST_F(Provisioning, AGangThatRanBeforeTheCheckKeepsRunning) {
  add_rack("r", 2);
  add_queue("a", 16);
  serve(options);
  add_job({"train", 2});
  run(10);
  const std::set<std::string> pods = running("train");
  ASSERT_THAT(pods, SizeIs(2));
  autoscaler.add_check_to("a");
  run(10);
  fail_over(options);
  run(200);
  EXPECT_EQ(running("train"), pods);
  EXPECT_THAT(autoscaler.created(), IsEmpty());
}

TEST_F(Provisioning, ADeniedCreateFreesTheQuotaUntilADryRunPasses) {
  serve(options);
  refuse({"create", "provisioningrequests"}, 403, "denied by a policy");
  add_job({"train", 2});
  run(120);
  EXPECT_THAT(says("train"), HasSubstr("its nodes cannot be requested: denied by a policy"));
  EXPECT_FALSE(gang_status("train").contains("admission"));
  EXPECT_THAT(server.all("podtemplates"), IsEmpty());
  allow_all();
  run(150);
  EXPECT_THAT(running("train"), SizeIs(2));
  EXPECT_THAT(autoscaler.created(), SizeIs(1));
}

TEST_F(Provisioning, AMissingConfigOrKindIsNamed) {
  const Json config = server.get(kRequestConfigs, "nodes");
  server.erase(kRequestConfigs, "nodes");
  refuse({"provisioningrequests"}, 404, "the server could not find the requested resource");
  serve(options);
  add_job({"train", 2});
  run(60);
  EXPECT_THAT(says("train"), HasSubstr("ProvisioningRequestConfig nodes was not found"));
  server.put(kRequestConfigs, config);
  run(10);
  EXPECT_THAT(says("train"), HasSubstr("ProvisioningRequests cannot be listed"));
  EXPECT_FALSE(gang_status("train").contains("admission"));
  allow_all();
  run(150);
  EXPECT_THAT(running("train"), SizeIs(2));
}

TEST_F(Provisioning, AGangWithoutAManagedResourceIsPlacedAtOnce) {
  add_rack("r", 2);
  autoscaler.configure({{"managedResources", {"example.com/tpu"}}});
  serve(options);
  add_job({"train", 2});
  run(10);
  EXPECT_THAT(running("train"), SizeIs(2));
  EXPECT_THAT(autoscaler.created(), IsEmpty());
}

TEST_F(Provisioning, DetailsSelectTheNewNodesAndAnnotationsOverrideParameters) {
  add_rack("r", 2);
  Json spec{{"parameters", {{"tier", "gold"}, {"zone", "a"}}}};
  spec["podSetUpdates"]["nodeSelector"][0] = {{"key", kOrderLabel},
                                              {"valueFromProvisioningClassDetail", "Order"}};
  autoscaler.configure(spec);
  serve(options);
  Json job = job_manifest({"train", 2});
  job["metadata"]["annotations"]["provreq.kueue.x-k8s.io/zone"] = "b";
  server.put("jobs", job);
  run(60);
  EXPECT_THAT(nodes("train"), ElementsAre("new1-0", "new1-1"));
  EXPECT_EQ(only(kRequests)["spec"]["parameters"], (Json{{"tier", "gold"}, {"zone", "b"}}));
}

/// Without a Topology, the levels are those that nodes have, and there are no nodes yet.
struct ProvisioningWithoutTopology : Provisioning, testing::WithParamInterface<std::int64_t> {
  ProvisioningWithoutTopology() {
    server.erase("topologies", "racks");
    serve(options);
  }

  void submit() { add_job({.name = "train", .pods = 3, .minimum = GetParam()}); }
};
INSTANTIATE_TEST_SUITE_P(FlatAndTree, ProvisioningWithoutTopology, testing::Values(0, 2));

TEST_P(ProvisioningWithoutTopology, TheGangStartsInTheNewRack) {
  submit();
  run(60);
  EXPECT_THAT(nodes("train"), ElementsAre("new1-0", "new1-1", "new1-2")) << says("train");
}

TEST_P(ProvisioningWithoutTopology, TheRequiredRackIsNeverRelaxed) {
  respond_with(Response::kScattered);
  submit();
  run(90);
  EXPECT_THAT(server.all("nodes"), SizeIs(3));
  EXPECT_THAT(running("train"), IsEmpty());
  EXPECT_THAT(says("train"), HasSubstr("does not fit"));
}

TEST_F(Provisioning, MoreThan32KindsOfPodsAreInvalid) {
  serve(options);
  for (int i = 0; i < 33; ++i) {
    Json member = pod_manifest({.name = "member-" + std::to_string(i), .gpus = 0});
    member["metadata"]["labels"]["kueue.x-k8s.io/pod-group-name"] = "group";
    member["metadata"]["annotations"]["kueue.x-k8s.io/pod-group-total-count"] = "33";
    member["spec"]["nodeSelector"]["size"] = std::to_string(i);
    server.put("pods", member);
  }
  run(60);
  EXPECT_EQ(text(only("gangs"), {"status", "reason"}), "Invalid");
  EXPECT_THAT(text(only("gangs"), {"status", "message"}), HasSubstr("33 kinds of pods"));
  EXPECT_THAT(autoscaler.created(), IsEmpty());
}

}  // namespace
}  // namespace tessera::simulation
