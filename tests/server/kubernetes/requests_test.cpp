// SPDX-License-Identifier: Apache-2.0
// What the connector writes to pods, jobs and Gangs, and what the scheduler sees of it.
#include <gmock/gmock.h>

#include "actors/capacity/state_hash.h"
#include "server/api/patch.h"
#include "server/kubernetes/acting/pod_requests.h"
#include "server/kubernetes/reading/admission_record.h"
#include "server/kubernetes/reading/gang_record.h"
#include "server/kubernetes/reading/job.h"
#include "server/kubernetes/reading/trim.h"
#include "server/objects/gang_update.h"
#include "tests/server/kubernetes/objects.h"
#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

using api::Json;

/// `spec`: more keys, each after a comma.
Json cluster_pod(const std::string& spec) {
  return json_of_yaml(
      "{metadata: {name: p, namespace: ml, uid: u, resourceVersion: '7', labels: {env: prod}}, "
      "spec: "
      "{containers: [{name: c, env: [{name: KEY, value: secret}], resources: {limits: "
      "{nvidia.com/gpu: 4}}}]" +
      spec + "}}");
}

kubernetes::Pod facts_of(const Json& pod) {
  return kubernetes::pod_of({"ml", "p"}, parsed(pod.dump()), "tessera");
}

Json copy_of(const Json& pod) {
  const live::Body body = kubernetes::trimmed_pod(facts_of(pod), parsed(pod.dump()), {"true"}).body;
  return api::json_of(R"({"metadata":{"name":"p")" + body.metadata + "}" + body.spec + body.status +
                      "}");
}

Json patched(Json object, const kubernetes::Request& request) {
  EXPECT_TRUE(
      api::apply_patch(api::patch_type(request.content_type).value_or(api::PatchType::kMerge),
                       api::json_of(request.body), object));
  return object;
}

const std::vector<topology::Toleration> kFlavorTolerations = {
    {topology::AskedText("gpu"), topology::TolerationOperator::kExists, {}, {}, {}}};

TEST(PodCopies, OfOtherSchedulersKeepTheAnnotationsThatOwnADomain) {
  Json pod = cluster_pod(", nodeName: n1");
  pod["metadata"]["annotations"] = {{"leaderworkerset.sigs.k8s.io/exclusive-topology", "rack"},
                                    {"example.com/note", "long"}};
  const Json copy = copy_of(pod);
  EXPECT_EQ(copy["metadata"]["annotations"]["leaderworkerset.sigs.k8s.io/exclusive-topology"],
            "rack");
  EXPECT_FALSE(copy["metadata"]["annotations"].contains("example.com/note"));
}

TEST(Release, ChangesNothingButTheNodeInTheSchedulersCopy) {
  const std::string required =
      ", affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "
      "{nodeSelectorTerms: ";
  for (const std::string& spec :
       {std::string(), std::string(", tolerations: [{key: own, operator: Exists}]"),
        required + "[{matchExpressions: [{key: a, operator: Exists}]}, {matchFields: [{key: "
                   "metadata.name, operator: NotIn, values: [x]}]}]}}}",
        std::string(", affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: "
                    "[{weight: 1, preference: "
                    "{matchFields: [{key: metadata.name, operator: In, values: [y]}]}}]}}")}) {
    const Json gated = cluster_pod(", schedulingGates: [{name: tessera.dev/gang}]" + spec);
    Json released =
        patched(gated, release_request(facts_of(gated), "n1", {{kubernetes::kGangAnnotation, "g"}},
                                       kFlavorTolerations));
    released["spec"].erase("schedulingGates");  // as the API server writes an empty list
    EXPECT_EQ(facts_of(released).node, "n1") << spec;
    EXPECT_TRUE(facts_of(released).managed && !facts_of(released).bound);
    EXPECT_EQ(released["spec"]["tolerations"].back()["key"], "gpu");
    Json expected = copy_of(gated);
    expected["spec"]["nodeName"] = "n1";
    EXPECT_EQ(copy_of(released), expected) << spec;
  }
}

TEST(Release, TheCopyOfAPodHasItsLabelsButNotItsEnvironment) {
  const Json copy = copy_of(cluster_pod(", schedulerName: tessera"));
  EXPECT_EQ(copy["metadata"]["labels"]["env"], "prod");
  EXPECT_EQ(copy["spec"]["containers"],
            json_of_yaml("[{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]"));
}

TEST(Release, APodWithTheGateAndOurNameIsUngatedAndThenBound) {
  Json pod = cluster_pod(", schedulerName: tessera, schedulingGates: [{name: tessera.dev/gang}]");
  pod = patched(pod, release_request(facts_of(pod), "n1", {{kubernetes::kGangAnnotation, "g"}},
                                     kFlavorTolerations));
  EXPECT_FALSE(pod["spec"].contains("affinity"));  // so it can still go to another node
  EXPECT_FALSE(facts_of(pod).released());
  const kubernetes::Request bind = release_request(
      facts_of(pod), "n1", {{kubernetes::kGangAnnotation, "g"}}, kFlavorTolerations);
  EXPECT_EQ(bind.path, "/api/v1/namespaces/ml/pods/p/binding");
  EXPECT_EQ(
      api::json_of(bind.body),
      json_of_yaml("{apiVersion: v1, kind: Binding, target: {kind: Node, name: n1}, metadata: "
                   "{name: p, uid: u, resourceVersion: '7', annotations: {tessera.dev/gang: g}}}"));
}

TEST(Release, ASelectorOfTheUserIsNotTakenForARelease) {
  EXPECT_FALSE(
      facts_of(cluster_pod(", affinity: {nodeAffinity: "
                           "{requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: "
                           "[{matchFields: [{key: metadata.name, operator: In, values: [x]}]}]}}}"))
          .released());
}

struct Resuming : testing::Test {
  /// The spec after all requests. Counts them.
  Json resumed(const std::string& group, const std::string& kind, const std::string& spec) {
    Json job = json_of_yaml(
        "{metadata: {name: j, resourceVersion: '1', labels: {kueue.x-k8s.io/queue-name: q}}, "
        "spec: " +
        spec + "}");
    const auto facts = [&] {
      return kubernetes::job_of({group, "v1", kind, "x"}, {"ml", "j"}, parsed(job.dump()),
                                "tessera", kubernetes::KueueState::kReplaced);
    };
    for (requests = 0; facts().suspended && requests < 5; ++requests)
      job = patched(job, resume_request(facts(), workload, "tessera").value().value());
    EXPECT_TRUE(facts().managed) << kind;
    const Json running = job;
    job = patched(job, suspend_request(facts()));
    job["metadata"].erase("labels");
    EXPECT_TRUE(facts().suspended && facts().managed) << kind;
    return running["spec"];
  }

  const Json gate = json_of_yaml("[{name: tessera.dev/gang}]");
  const std::string pod = "template: {spec: {containers: [{name: c}]}}";
  core::Workload workload;
  int requests = 0;
};

TEST_F(Resuming, GatesEveryTemplateThatDoesNotNameOurScheduler) {
  Json spec =
      resumed("kubeflow.org", "MPIJob",
              "{runPolicy: {suspend: true}, mpiReplicaSpecs: {Worker: {" + pod +
                  "}, Launcher: {template: {spec: {schedulerName: tessera, containers: []}}}}}");
  EXPECT_EQ(api::at(spec, "mpiReplicaSpecs.Worker.template.spec.schedulingGates"), gate);
  EXPECT_EQ(api::at(spec, "mpiReplicaSpecs.Launcher.template.spec.schedulingGates"), nullptr);
  spec = resumed("ray.io", "RayService",
                 "{rayClusterConfig: {suspend: true, headGroupSpec: {" + pod +
                     "}, workerGroupSpecs: [{" + pod + "}]}}");
  EXPECT_EQ(api::at(spec, "rayClusterConfig.headGroupSpec.template.spec.schedulingGates"), gate);
  EXPECT_EQ(
      api::at(spec["rayClusterConfig"]["workerGroupSpecs"][0], "template.spec.schedulingGates"),
      gate);
  EXPECT_EQ(requests, 1);
}

TEST_F(Resuming, ATrainJobGetsItsPatchWhileItIsSuspended) {
  workload.gang.pod_sets.emplace_back().name = "node";
  Json spec = resumed("trainer.kubeflow.org", "TrainJob",
                      "{suspend: true, runtimePatches: [{manager: other}]}");
  EXPECT_EQ(requests, 2);
  EXPECT_EQ(api::at(spec["runtimePatches"][1], "trainingRuntimeSpec.template.spec.replicatedJobs"),
            json_of_yaml("[{name: node, template: {spec: {template: {spec: {schedulingGates: "
                         "[{name: tessera.dev/gang}]}}}}}]"));
}

TEST_F(Resuming, WrappersAndSparkHaveFieldsOfTheirOwn) {
  Json spec = resumed("workload.codeflare.dev", "AppWrapper",
                      "{suspend: true, components: [{podSets: [{}, {}], " + pod + "}]}");
  EXPECT_EQ(
      spec["components"][0]["podSetInfos"][1],
      json_of_yaml(
          "{labels: {kueue.x-k8s.io/podset: j-1}, schedulingGates: [{name: tessera.dev/gang}]}"));
  EXPECT_EQ(api::at(spec["components"][0], "template.spec.schedulingGates"), nullptr);
  spec = resumed("sparkoperator.k8s.io", "SparkApplication",
                 "{suspend: true, driver: {}, executor: {" + pod + "}}");
  EXPECT_EQ(api::at(spec, "driver.template.spec.schedulingGates"), gate);
  EXPECT_EQ(api::at(spec, "executor.template.spec.schedulingGates"), gate);
}

TEST_F(Resuming, AnAppWrapperWaitsForItsInferredPodSets) {
  Json wrapper = json_of_yaml(
      "{metadata: {name: j, resourceVersion: '1', labels: {kueue.x-k8s.io/queue-name: q}}, spec: "
      "{suspend: true, components: [{template: {}}, {" +
      pod + "}]}}");
  const auto request = [&] {
    return resume_request(kubernetes::job_of({"workload.codeflare.dev", "v1", "AppWrapper", "x"},
                                             {"ml", "j"}, parsed(wrapper.dump()), "tessera",
                                             kubernetes::KueueState::kReplaced),
                          workload, "tessera")
        .value();
  };
  EXPECT_FALSE(request());
  wrapper["status"] = json_of_yaml("{componentStatus: [{}, {podSets: [{path: template}]}]}");
  Json components = patched(wrapper, request().value())["spec"]["components"];
  EXPECT_FALSE(components[0].contains("podSetInfos"));
  EXPECT_EQ(components[1]["podSetInfos"][0]["schedulingGates"], gate);
}

TEST(Suspending, DependsOnTheSpecOfARayJob) {
  const auto can_suspend = [](const std::string& spec) {
    return kubernetes::job_of({"ray.io", "v1", "RayJob", "x"}, {"ml", "j"},
                              parsed("{spec: {" + spec + "}}"), "tessera",
                              kubernetes::KueueState::kReplaced)
        .suspendable;
  };
  EXPECT_FALSE(can_suspend(""));
  const std::string ends = "shutdownAfterJobFinishes: true, ";
  EXPECT_TRUE(can_suspend(ends));
  EXPECT_FALSE(can_suspend(ends + "clusterSelector: {a: b}"));
  EXPECT_FALSE(can_suspend(ends + "submissionMode: InteractiveMode"));
  EXPECT_TRUE(can_suspend(ends + "submissionMode: InteractiveMode, jobId: a"));
}

TEST_F(Resuming, AJobOfAnotherShapeIsAnError) {
  const auto job =
      kubernetes::job_of({"sparkoperator.k8s.io", "v1", "SparkApplication", "x"}, {"ml", "j"},
                         parsed("{metadata: {annotations: {tessera.dev/suspended: 'true'}}, spec: "
                                "{suspend: true, driver: 3}}"),
                         "tessera", kubernetes::KueueState::kAbsent);
  EXPECT_FALSE(resume_request(job, workload, "tessera"));
}

TEST(GangRecord, GivesANewLeaderWhatWasBooked) {
  Served served;
  served.write(node_yaml(0) + node_yaml(1) + job_yaml("a", 2));
  core::WorkloadState gang = *served.gang("job-a");
  gang.requeues = 2;
  gang.requeue_at = served.now;
  gang.avoid = {"n7"};
  const kubernetes::GangStatus shown{
      kubernetes::RecordPhase::kEvicting, "BindTimeout", "a\n\"b\"",
      std::make_shared<std::string>(kubernetes::admission_text(gang, {})), 1};
  const std::string status = with_admission(shown, status_text(gang, shown, 4));
  const std::string text =
      kubernetes::write_record(*gang.workload, {gang.workload->origin}, nullptr, false, status)
          .body;
  const kubernetes::GangRecord record = kubernetes::record_of(parsed(text));
  EXPECT_EQ(record.status, status);
  EXPECT_EQ(record.term, 4);
  const core::GangOrder order = adoption_of(record, gang);
  ASSERT_TRUE(order.admission);
  EXPECT_EQ(live::holdings_text(*order.admission), live::holdings_text(*gang.admission));
  EXPECT_EQ(std::tuple(order.evicting, order.reason, order.active, order.requeues, order.requeue_at,
                       order.avoid),
            std::tuple(true, core::EvictionReason::kBindTimeout, false, 2, served.now, gang.avoid));
}

TEST(GangRecord, TheAdmissionHasItsSortedPlaceBesideAnyField) {
  const kubernetes::GangStatus shown{.admission = std::make_shared<std::string>(R"({"a":1})")};
  EXPECT_EQ(with_admission(shown, R"({"account":{"admission":null},"phase":"Admitted"})"),
            R"({"account":{"admission":null},"admission":{"a":1},"phase":"Admitted"})");
  EXPECT_EQ(with_admission(shown, R"({"phase":"\"x\""})"),
            R"({"admission":{"a":1},"phase":"\"x\""})");
  EXPECT_EQ(with_admission(shown, R"({"account":7})"), R"({"account":7,"admission":{"a":1}})");
}

TEST(GangRecord, AnUnreadableAdmissionBooksNothing) {
  core::WorkloadState gang;
  gang.workload = std::make_shared<core::Workload>();
  for (const char* admission :
       {"3", "{podSetAssignments: 3}",
        "{podSetAssignments: [{count: 1, topologyAssignment: {levels: [rack], domains: [{values: "
        "[r], count: 1}]}}]}",
        "{podSetAssignments: [{count: 2000000000, topologyAssignment: {levels: "
        "[kubernetes.io/hostname], domains: [{values: [n0], count: 2000000000}]}}]}"}) {
    const auto record =
        kubernetes::record_of(parsed(std::string("{status: {admission: ") + admission + "}}"));
    EXPECT_FALSE(adoption_of(record, gang).admission) << admission;
  }
}

TEST(GangRecord, LeavesOutTheNodesOnlyIfEtcdCouldNotStoreThem) {
  for (const int count : {30'000, 50'000}) {
    core::Admission admission;
    core::PodSetAssignment& pods = admission.pod_sets.emplace_back();
    pods.name = "main";
    pods.count = count;
    pods.levels = {topology::hostname_label()};
    std::vector<std::string> nodes;
    for (int i = 0; i < count; ++i) {
      nodes.push_back("hyperpod-i-0" + server::hash_text(core::text_hash(std::to_string(i))));
      pods.domains.add(std::array{topology::Symbol(nodes.back())}, 1);
    }
    core::WorkloadState gang;
    gang.workload = std::make_shared<core::Workload>();
    gang.admission = std::make_shared<core::Admission>(admission);
    kubernetes::GangRecord record;
    record.status = R"({"admission":)" + kubernetes::admission_text(gang, {}) + "}";
    EXPECT_LT(record.status.size(), 1'500'000U);
    EXPECT_EQ(record.status.find(R"("nodes")") != std::string::npos, count == 30'000);
    const core::GangOrder order = adoption_of(record, gang);
    ASSERT_TRUE(order.admission);
    EXPECT_TRUE(live::holdings_text(*order.admission) == live::holdings_text(admission));
  }
}

}  // namespace
}  // namespace tessera::test
