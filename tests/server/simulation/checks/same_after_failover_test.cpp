// SPDX-License-Identifier: Apache-2.0
// A failover changes no decision. Each case leads a gang into a state in which it waits, restarts
// or is stopped. What follows is compared between a run with a failover in that state and one
// without.

#include "tests/server/simulation/autoscaler.h"
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

/// The Job "urgent" is the subject, and the Job "low" competes with it.
struct Scene : ClusterFixture {
  explicit Scene(const char* profile_name) : options{profile_name} { add_queue("a", 400); }
  void TestBody() override {}

  void start_both(const JobSpec& subject, std::int64_t low_pods) {
    add_job(subject);
    serve(options);
    add_job({"low", low_pods});
    run(5);
  }
  void start_victim(Way way = Way::kGate) {
    add_job({"low", 4, way});
    serve(options);
    run(5);
  }
  void start_elastic_victim() {
    add_job({.name = "low", .pods = 4, .minimum = 1});
    serve(options);
    run(5);
  }
  /// The PodGroup has two replicas of two pods, and needs that many replicas.
  void start_tree(std::int64_t least) {
    tree.emplace(loop, server, workloads).spec["minSubGroup"] = least;
    serve(options);
    tree->scale_to({"one", "two"});
    run(10);
    add_job({"low", 1});
  }
  void order_nodes(Autoscaler::Response response) {
    for (const char* name : {"r-0", "r-1", "r-2", "r-3"}) server.erase("nodes", name);
    autoscaler.emplace(*this).add_check_to("a");
    autoscaler->respond = [response] { return response; };
    options.settings.provisions = true;
    options.settings.join_timeout = 100 * kSecond;
    options.settings.settle_time = 60 * kSecond;
    add_job(urgent(2));
    serve(options);
  }
  void slow_down(const char* job, std::int64_t seconds = 28) {
    for (const std::string& each : running(job))
      controllers.delay_next_step(each, seconds * kSecond);
  }
  /// The controller of the subject creates no further pod.
  void end_all_ranks() {
    workloads.limit_pods("urgent", 0);
    workloads.crash("urgent");
  }
  /// Returns what a user sees. A pod that was stopped and created again counts as another one.
  std::string outcome() {
    std::string seen;
    for (const char* job : {tree ? TreeService::kName : "urgent", "low"}) {
      const Json status = gang_status(job);
      seen += std::string(job) + " " + text(status, {"phase"}) + " " + text(status, {"reason"});
      // The order in which pods end is random, so the nodes that a gang gets may differ.
      seen += " " + std::to_string(running(job).size());
      for (const std::string& each : running(job)) pods_seen.insert(each);
      seen += "; ";
    }
    seen +=
        std::to_string(number(gang_status("urgent"), {"provisioning", "attempt"})) + " orders, ";
    return seen + std::to_string(pods_seen.size()) + " pods so far";
  }

  ReplicaOptions options;
  std::optional<TreeService> tree;
  std::optional<Autoscaler> autoscaler;
  std::set<std::string> pods_seen;
};

struct FailoverState {
  const char* name;
  std::function<void(Scene&)> enter;
  const char* shows;  // The outcome begins with this when the state is reached.
};

std::vector<FailoverState> waiting_states() {
  return {
      {"AwaitsItsFirstPods",
       [](Scene& s) {
         s.workloads.limit_pods("urgent", 1);
         s.start_both(Scene::urgent(4), 1);
       },
       "urgent Admitted MinMembers 0;"},
      {"BacksOff",
       [](Scene& s) {
         s.workloads.limit_pods("urgent", 1);
         s.start_both(Scene::urgent(4), 1);
         s.run(120);
       },
       "urgent Waiting"},
      {"HasAnUnboundPod",
       [](Scene& s) {
         s.controllers.set_unbindable("r-0", true);
         s.start_both(Scene::urgent(3), 2);
       },
       "urgent Admitted"},
      {"RunsBelowItsMinimum",
       [](Scene& s) {
         s.start_both(Scene::urgent(4), 1);
         s.controllers.set_gpus("r-0", 0);
       },
       "urgent Admitted NodeHealth 3;"},
      {"HasGivenIdleSlotsBack",
       [](Scene& s) {
         JobSpec elastic = Scene::urgent(4);
         elastic.minimum = 1;
         s.workloads.limit_pods("urgent", 1);
         s.start_both(elastic, 3);
         s.run(130);
       },
       "urgent Admitted"},
  };
}

std::vector<FailoverState> states_of_restarts_and_victims() {
  return {
      {"RestartsWithoutPods",
       [](Scene& s) {
         s.workloads.end_ranks_together("urgent");
         s.start_both(Scene::urgent(4), 1);
         s.end_all_ranks();
       },
       "urgent Admitted MinMembers 0;"},
      {"RestartsWithAnOpenSlot",
       [](Scene& s) {
         s.workloads.end_ranks_together("urgent");
         s.start_both(Scene::urgent(4), 1);
         s.controllers.set_gpus("r-0", 0);
       },
       "urgent Admitted NodeHealth 0;"},
      {"RestartsWithAnOpenSlotAndNoPods",
       [](Scene& s) {
         s.taint_gpu_nodes();
         s.workloads.end_ranks_together("urgent");
         s.start_both(Scene::urgent(4), 1);
         s.end_all_ranks();
         s.controllers.reboot("r-0", 60 * kSecond);
       },
       "urgent Admitted"},
      {"RestartsWithoutPodsOnANodeThatHasLostAGpu",
       [](Scene& s) {
         s.start_both(Scene::urgent(4), 1);
         s.end_all_ranks();
         s.controllers.set_gpus("r-0", 3);
       },
       "urgent Admitted"},
      {"AwaitsASlowVictim",
       [](Scene& s) {
         s.start_victim();
         s.slow_down("low");
         s.add_job(Scene::urgent(4));
       },
       "urgent "},
      {"HasAVictimThatABudgetProtects",
       [](Scene& s) {
         s.workloads.add_budget("low", 0);
         s.start_victim();
         s.add_job(Scene::urgent(4));
       },
       "urgent "},
  };
}

std::vector<FailoverState> states_of_services_and_orders() {
  return {
      {"AServiceLacksANode",
       [](Scene& s) {
         s.add_stateful_set(Scene::urgent(4));
         s.serve(s.options);
         s.add_job({"low", 1});
         s.run(10);
         s.controllers.set_gpus("r-0", 0);
       },
       "urgent Admitted NodeHealth 3;"},
      {"APodGroupHasLostAPod",
       [](Scene& s) {
         s.start_tree(2);
         s.tree->set_pods("two-decode", 0);
       },
       "serve Admitted"},
      {"AnOptionalReplicaHasLostAPod",
       [](Scene& s) {
         s.start_tree(1);
         s.tree->set_pods("two-decode", 0);
       },
       "serve Admitted"},
      {"APodGroupHasLostANode",
       [](Scene& s) {
         s.start_tree(2);
         s.controllers.set_gpus("r-0", 0);
       },
       "serve Admitted NodeHealth 3;"},
      {"NoAutoscalerAcceptsItsRequest",
       [](Scene& s) { s.order_nodes(Autoscaler::Response::kIgnored); },
       "urgent Waiting AdmissionCheck"},
      {"ItsOrderedNodesDoNotCome", [](Scene& s) { s.order_nodes(Autoscaler::Response::kNoNodes); },
       "urgent Waiting AdmissionCheck"},
      {"ItsOrderedNodesSettle", [](Scene& s) { s.order_nodes(Autoscaler::Response::kOneRack); },
       "urgent Waiting AdmissionCheck"},
  };
}

std::vector<FailoverState> states_of_preemptors() {
  return {
      {"AwaitsAVictimThatSheds",
       [](Scene& s) {
         s.start_elastic_victim();
         s.slow_down("low", 18);
         s.add_job(Scene::urgent(2));
       },
       "urgent Waiting Preempting 0; low Admitted Preempted 2;"},
      {"LeavesBeforeItsVictimCanShed",
       [](Scene& s) {
         s.start_elastic_victim();
         s.refuse({"/eviction"}, 503);
         s.add_job(Scene::urgent(2));
         s.loop.after(50 * kSecond, [&s] { s.server.erase("jobs", "urgent"); });
         s.loop.after(60 * kSecond, [&s] { s.allow_all(); });
       },
       "urgent Waiting Preempting 0; low Admitted Preempted 4;"},
      {"HasOnlyProposedItsPreemption",
       [](Scene& s) {
         s.options.profile = "default";
         s.start_elastic_victim();
         s.refuse({"waitsFor"}, 503);
         s.add_job(Scene::urgent(4));
         s.loop.after(50 * kSecond, [&s] { s.allow_all(); });
       },
       "urgent Waiting TopologyFit 0; low Evicting Preempted 4;"},
      {"StopsAVictimThatHasABudget",
       [](Scene& s) {
         s.options.profile = "default";
         s.workloads.add_budget("low", 4);
         s.add_stateful_set({"low", 4});
         s.serve(s.options);
         s.run(10);
         s.refuse({"/eviction"}, 503);
         s.add_job(Scene::urgent(4));
         s.loop.after(45 * kSecond, [&s] { s.allow_all(); });
       },
       "urgent Waiting Preempting 0; low Evicting Preempted 4;"},
  };
}

std::vector<FailoverState> states_of_waiting_gangs() {
  return {
      {"IsPatient",
       [](Scene& s) {
         s.options.profile = "patient";
         s.add_job({.name = "low", .pods = 4, .limit_seconds = 3000});
         s.serve(s.options);
         s.run(2960);
         s.add_job(Scene::urgent(4));
       },
       "urgent Waiting Patience"},
      {"WaitsForOneRack",
       [](Scene& s) {
         s.add_rack("other", 2);
         s.add_job({"low", 3});
         s.serve(s.options);
         s.add_job({.name = "urgent", .pods = 3, .priority_class = "high", .locality_wait = 85});
       },
       "urgent Waiting Locality"},
      {"AwaitsADisplacedGang",
       [](Scene& s) {
         s.options = {.profile = "patient", .protected_gpus = 12};
         s.add_queue("b", 16);
         s.add_job(Scene::urgent(3));
         s.serve(s.options);
         s.add_job({"low", 1, Way::kGate, "b"});
         s.run(5);
         s.slow_down("low");
         s.controllers.set_gpus(s.node(s.pod("urgent", 0)), 0);
       },
       "urgent Admitted NodeHealth 2; low Evicting"},
      {"IsDeactivatedDespiteABudget",
       [](Scene& s) {
         s.add_stateful_set(Scene::urgent(4));
         s.workloads.add_budget("urgent", 0);
         s.serve(s.options);
         s.add_job({"low", 1});
         s.run(10);
         s.set_active("urgent", false);
       },
       "urgent Evicting Deactivated 4;"},
  };
}

std::vector<FailoverState> failover_states() {
  std::vector<FailoverState> all;
  for (const auto some :
       {waiting_states, states_of_restarts_and_victims, states_of_services_and_orders,
        states_of_preemptors, states_of_waiting_gangs}) {
    for (const FailoverState& each : some()) all.push_back(each);
  }
  return all;
}

class SameAfterFailover : public testing::TestWithParam<std::tuple<FailoverState, const char*>> {
 protected:
  static std::vector<std::string> outcomes(bool fails_over) {
    const auto& [state, profile] = GetParam();
    Scene scene(profile);
    state.enter(scene);
    scene.run(15);
    std::vector<std::string> all{scene.outcome()};
    EXPECT_THAT(all.front(), StartsWith(state.shows));
    fails_over ? scene.fail_over(scene.options) : scene.run(5);
    for (int seconds = 0; seconds < 900; seconds += 60) {
      if (seconds == 180) scene.workloads.limit_pods("urgent", INT64_MAX);
      scene.run(seconds == 0 ? 15 : 60);
      all.push_back(scene.outcome());
    }
    EXPECT_EQ(scene.checker.violation(), "");
    return all;
  }
};

TEST_P(SameAfterFailover, AsWithoutIt) {
  EXPECT_THAT(outcomes(true), testing::ElementsAreArray(outcomes(false)));
}

TEST(LateAdoption, AnElasticJobDoesNotPreemptForPodsThatDoNotExist) {
  Scene scene("default");
  JobSpec elastic = Scene::urgent(4);
  elastic.minimum = 1;
  scene.workloads.limit_pods("urgent", 1);
  scene.start_both(elastic, 3);
  scene.run(140);
  const std::string before = scene.outcome();
  ASSERT_THAT(before, StartsWith("urgent Admitted  1; low Admitted  3;"));
  scene.refuse({"/jobs?"}, 403);
  scene.fail_over(scene.options);
  scene.run(60);
  scene.allow_all();
  scene.run(200);
  EXPECT_EQ(scene.outcome(), before);
}

INSTANTIATE_TEST_SUITE_P(States, SameAfterFailover,
                         testing::Combine(testing::ValuesIn(failover_states()),
                                          testing::Values("default", "goodput")),
                         [](const auto& each) {
                           return std::string(std::get<0>(each.param).name) + "_" +
                                  std::get<1>(each.param);
                         });

}  // namespace
}  // namespace tessera::simulation
