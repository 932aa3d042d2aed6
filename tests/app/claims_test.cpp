// SPDX-License-Identifier: Apache-2.0
// Resource claims, host ports and pod affinity, from manifests to placements.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>
#include <sstream>

#include "tests/app/run_tessera.h"

namespace tessera::app_test::claim_test {
namespace {

using testing::HasSubstr;
using testing::Not;

/// The node "b2" lies in the clique "b". The nodes of "x" have no clique.
std::string nodes(const std::map<char, int>& cliques, int gpus = 4) {
  std::ostringstream out;
  for (const auto& [clique, size] : cliques) {
    for (int i = 1; i <= size; ++i) {
      out << "---\n{apiVersion: v1, kind: Node, metadata: {name: " << clique << i
          << ", labels: {kubernetes.io/hostname: " << clique << i << ", pool: " << clique;
      if (clique != 'x') out << ", nvidia.com/gpu.clique: " << clique;
      out << "}}, status: {allocatable: {pods: 110, nvidia.com/gpu: " << gpus
          << "}, conditions: [{type: Ready, status: 'True'}]}}\n";
    }
  }
  return out.str();
}

std::string domain(const std::string& name) {
  return "---\n{apiVersion: resource.nvidia.com/v1beta1, kind: ComputeDomain, metadata: {name: " +
         name + "}, spec: {channel: {resourceClaimTemplate: {name: " + name + "}}}}\n";
}

std::string claim_template(const std::string& name, const std::string& request) {
  return "---\n{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: " +
         name + "}, spec: {spec: {devices: {requests: [{name: r, exactly: {" + request +
         "}}]}}}}\n";
}

std::string slice(const std::string& node, const std::string& driver, const std::string& devices,
                  int generation = 1) {
  return "---\n{apiVersion: resource.k8s.io/v1, kind: ResourceSlice, metadata: {name: " + node +
         "-" + std::to_string(generation) + "}, spec: {driver: " + driver + ", nodeName: " + node +
         ", pool: {name: " + node + ", generation: " + std::to_string(generation) +
         "}, devices: [" + devices + "]}}\n";
}

std::string claims(const std::string& name) {
  return "resourceClaims: [{name: c, resourceClaimTemplateName: " + name + "}], ";
}

std::string term(const std::string& kind, const std::string& selector,
                 const std::string& key = "kubernetes.io/hostname") {
  return "affinity: {" + kind +
         ": {requiredDuringSchedulingIgnoredDuringExecution: [{labelSelector: {matchLabels: {" +
         selector + "}}, topologyKey: " + key + "}]}}, ";
}

/// `more` are further members of the spec, each with a comma.
std::string spec(int gpus, const std::string& more, const std::string& ports = "") {
  return "spec: {" + more + "containers: [{name: c, ports: [" + ports +
         "], resources: {limits: {nvidia.com/gpu: " + std::to_string(gpus) + "}}}]}";
}

std::string claiming_job(const std::string& name, int pods, const std::string& pod_spec,
                         const std::string& metadata = "labels: {app: t}") {
  return "---\n{apiVersion: batch/v1, kind: Job, metadata: {name: " + name +
         "}, spec: {parallelism: " + std::to_string(pods) + ", template: {metadata: {" + metadata +
         "}, " + pod_spec + "}}}\n";
}

/// Its replicated jobs are r0, r1 and so on.
std::string job_set(const std::string& name, const std::vector<std::pair<int, std::string>>& roles,
                    const std::string& metadata = "labels: {app: t}") {
  std::ostringstream out;
  out << "---\n{apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, metadata: {name: " << name
      << "}, spec: {replicatedJobs: [";
  for (std::size_t i = 0; i < roles.size(); ++i) {
    out << "{name: r" << i << ", template: {spec: {parallelism: " << roles[i].first
        << ", completions: " << roles[i].first << ", template: {metadata: {" << metadata << "}, "
        << roles[i].second << "}}}}, ";
  }
  return out.str() + "]}}\n";
}

/// Two cliques of `pods` pods with 2 GPUs each, and between them a frontend for the nodes of "x".
std::string clique_set(int pods) {
  const auto clique = [](const std::string& name, int count, const std::string& pod_spec) {
    return "{name: " + name + ", spec: {roleName: " + name +
           ", replicas: " + std::to_string(count) + ", podS" + pod_spec.substr(1) + "}}, ";
  };
  return "{apiVersion: grove.io/v1alpha1, kind: PodCliqueSet, metadata: {name: t, annotations: "
         "{grove.io/mnnvl-group: all}}, spec: {replicas: 1, template: {cliques: [" +
         clique("decode", pods, spec(2, "")) +
         clique("frontend", 1, spec(0, "nodeSelector: {pool: x}, ")) +
         clique("prefill", pods, spec(2, "")) + "]}}}\n";
}

std::string running(const std::string& name, const std::string& node, const std::string& more,
                    const std::string& ports = "", const std::string& app = "t") {
  return "---\n{apiVersion: v1, kind: Pod, metadata: {name: " + name + ", labels: {app: " + app +
         "}}, " + spec(0, "nodeName: " + node + ", " + more, ports) + "}\n";
}

Answer run(std::vector<std::string> words, const std::string& cluster, const std::string& jobs) {
  const Scratch folder;
  words.insert(words.end(),
               {"-C", folder.file("cluster.yaml", cluster), "-f", folder.file("jobs.yaml", jobs)});
  return tessera(words);
}

/// The nodes of the pods of each placed workload, by "job/name".
std::map<std::string, std::multiset<std::string>> placements(const Answer& answer) {
  std::map<std::string, std::multiset<std::string>> out;
  for (const std::string& line : lines_of(answer.out)) {
    std::istringstream words(line);
    std::string space, workload, group, pod, node;
    if (words >> space >> workload >> group >> pod >> node && space == "default" && node != "-")
      out[workload].insert(node);
  }
  return out;
}

struct ClaimCase {
  const char* name;
  std::string cluster, jobs;
  const char* placed;     // "t: a1 a2; u: b1"
  const char* says = "";  // in the table or a warning; empty: nothing is left unhonoured
  const char* configuration = "";

  friend std::ostream& operator<<(std::ostream& out, const ClaimCase& of) { return out << of.name; }
};

const std::string kChannel = claims("d");
const std::string kPort = "{containerPort: 22, hostPort: 2222}";
const std::string kFourDevices = "{name: a}, {name: b}, {name: c}, {name: d}";
const std::string kTwoGpus = claim_template("g", "deviceClassName: gpu.nvidia.com, count: 2");
const std::string kScattered = nodes({{'a', 2}, {'b', 3}, {'c', 4}});

std::string device_class(const std::string& name, const std::string& expression,
                         const std::string& more = "") {
  return "---\n{apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: " + name +
         "}, spec: {" + more + "selectors: [{cel: {expression: \"" + expression + "\"}}]}}\n";
}

/// Returns a ResourceClaim "own" that has device "a" of node a1 for the pod "p".
std::string allocated(const std::string& driver, const std::string& of_class) {
  return "---\n{apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: own}, spec: "
         "{devices: {requests: [{name: r, exactly: {deviceClassName: " +
         of_class +
         "}}]}}, status: {reservedFor: [{resource: pods, name: p}], allocation: {devices: "
         "{results: [{request: r, driver: " +
         driver + ", pool: a1, device: a}]}}}}\n";
}

std::string near(const std::vector<std::string>& keys) {
  std::string terms;
  for (const std::string& key : keys)
    terms += "{weight: 1, podAffinityTerm: {labelSelector: {matchLabels: {app: t}}, topologyKey: " +
             key + "}}, ";
  return "affinity: {podAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [" + terms +
         "]}}, ";
}

/// Returns a pod on a1 with these members of its spec and its status.
std::string resized(const std::string& of_spec, const std::string& status) {
  return "---\n{apiVersion: v1, kind: Node, metadata: {name: a1}, status: {allocatable: {pods: 9, "
         "cpu: 4}, conditions: [{type: Ready, status: 'True'}]}}\n---\n{apiVersion: v1, kind: Pod, "
         "metadata: {name: p}, spec: {nodeName: a1, " +
         of_spec + "}, status: {" + status + "}}\n";
}

const std::string kOwnClaim = "resourceClaims: [{name: c, resourceClaimName: own}], ";
const std::string kTwoCpus =
    claiming_job("t", 1, "spec: {containers: [{name: c, resources: {requests: {cpu: 2}}}]}");
const std::string kAdapters =
    nodes({{'a', 2}}) + device_class("nic", "device.driver == 'net'") +
    slice("a1", "net", kFourDevices) +
    slice("a2", "net", "{name: a, attributes: {fast: {bool: true}}}, {name: b}");
const std::string kAllAdapters = claim_template("all", "deviceClassName: nic, allocationMode: All");
const std::string kClaimedGpus = nodes({{'a', 1}}, 0) + slice("a1", "gpu.nvidia.com", kFourDevices);

const ClaimCase kClaimCases[] = {
    {"PreferredAffinity", kScattered,
     claiming_job("t", 4, spec(4, near({"none", "nvidia.com/gpu.clique"}))), "t: c1 c2 c3 c4"},
    {"PreferredAffinityClosesNoNode", nodes({{'a', 1}, {'x', 1}}),
     claiming_job("t", 2, spec(4, near({"nvidia.com/gpu.clique"}))), "t: a1 x1"},
    {"PreferredAffinityAcrossPodSets", kScattered,
     job_set("t", {{2, spec(4, near({"pool"}))}, {2, spec(3, near({"pool"}))}}), "t: c1 c2 c3 c4"},
    {"PreferredAffinityByAnUnknownLabel", kScattered, claiming_job("t", 1, spec(4, near({"none"}))),
     "t: a1", "preferred pod affinity by none"},
    {"RoomForNumNodes", kScattered,
     "{apiVersion: resource.nvidia.com/v1beta1, kind: ComputeDomain, metadata: {name: d}, spec: "
     "{numNodes: 4, channel: {resourceClaimTemplate: {name: d}}}}\n" +
         claiming_job("t", 1, spec(4, kChannel)),
     "t: c1"},
    {"AnInfeasibleResizeTakesNoRoom",
     resized("containers: [{name: c, resources: {requests: {cpu: 9}}}]",
             "conditions: [{type: PodResizePending, status: 'True', reason: Infeasible}], "
             "containerStatuses: [{name: c, resources: {requests: {cpu: 1}}}]"),
     kTwoCpus, "t: a1"},
    {"APodLevelResizeKeepsItsRoomUntilItIsDone",
     resized("resources: {requests: {cpu: 1}}, containers: [{name: c}]",
             "resources: {requests: {cpu: 3}}"),
     kTwoCpus, "", "cpu runs out"},
    {"ASelectorOfAKnownClass", kAdapters,
     claim_template("nic",
                    "deviceClassName: nic, selectors: [{cel: {expression: "
                    "\"device.attributes['net'].fast\"}}]") +
         claiming_job("t", 1, spec(0, claims("nic"))) +
         claiming_job("u", 1, spec(0, claims("nic"))),
     "t: a2", "selected devices of class nic run out"},
    {"AllTakesTheWholeSetOfAnySize", kAdapters,
     kAllAdapters + claim_template("nic", "deviceClassName: nic") +
         claiming_job("t", 2, spec(0, claims("all"))) +
         claiming_job("u", 1, spec(0, claims("nic"))),
     "t: a1 a2"},
    {"AllNeedsAnUnusedSet", kAdapters + allocated("net", "other") + running("p", "a1", kOwnClaim),
     kAllAdapters + claiming_job("t", 2, spec(0, claims("all"))), "",
     "claims all devices of class nic"},
    {"ASharedClaimCountsOnce",
     kAdapters + allocated("net", "nic") + running("p", "a1", kOwnClaim) +
         running("q", "a1", kOwnClaim),
     claim_template("nic", "deviceClassName: nic, count: 3") +
         claiming_job("t", 1, spec(0, claims("nic"))),
     "t: a1"},
    {"AnAdapterInUseMayRegainItsAttributes",
     nodes({{'a', 1}}) + slice("a1", "net", "{name: a}") +
         device_class("nic", "has(device.attributes['net'].name)") + allocated("net", "other") +
         running("p", "a1", kOwnClaim),
     claim_template("nic", "deviceClassName: nic") + claiming_job("t", 1, spec(0, claims("nic"))),
     "", "Waits"},
    {"AContainerCannotUseClaimedGpus", kClaimedGpus + device_class("gpu.nvidia.com", "true"),
     claiming_job("t", 1, spec(4, "")), ""},
    {"AContainerUsesAnExtendedResourceName",
     kClaimedGpus +
         device_class("gpu.nvidia.com", "true", "extendedResourceName: nvidia.com/gpu, "),
     claiming_job("t", 1, spec(4, "")), "t: a1"},
    {"ThePluginsNumberCounts",
     nodes({{'a', 1}}, 3) + slice("a1", "gpu.nvidia.com", kFourDevices) +
         device_class("gpu.nvidia.com", "true"),
     claiming_job("t", 1, spec(4, "")), "", "the largest node has 3"},
    {"OneClique", kScattered, domain("d") + claiming_job("t", 4, spec(4, kChannel)),
     "t: c1 c2 c3 c4"},
    {"WaitsForAClique", kScattered + running("p", "c1", kChannel),
     domain("d") + claiming_job("t", 4, spec(4, kChannel)), "",
     "ComputeDomain d needs one NVLink domain"},
    {"FewestCliques", kScattered, domain("d") + claiming_job("t", 7, spec(4, kChannel)),
     "t: b1 b2 b3 c1 c2 c3 c4", "job/t: ComputeDomain d asks for one NVLink domain, or for few"},
    {"FewestCliquesForSeveralPodSets", kScattered,
     domain("d") + job_set("t", {{1, spec(4, kChannel)}, {6, spec(2, kChannel)}}),
     "t: b1 b2 b3 c1 c2 c3 c4"},
    {"OnlyTheCliquesThatItMayUseCount", nodes({{'a', 2}, {'b', 2}}) + nodes({{'c', 4}}, 1),
     domain("d") + claiming_job("t", 4, spec(4, kChannel)), "t: a1 a2 b1 b2"},
    {"NodesWithoutAClique", nodes({{'a', 2}, {'x', 2}}),
     domain("d") + claiming_job("t", 2, spec(4, "nodeSelector: {pool: x}, " + kChannel)),
     "t: x1 x2"},
    {"PodSetsShareTheClique", kScattered,
     domain("d") + job_set("t", {{1, spec(4, kChannel)}, {3, spec(4, kChannel)}}),
     "t: c1 c2 c3 c4"},
    {"ALauncherWithoutAClaimMayBeElsewhere", nodes({{'a', 1}, {'b', 2}, {'x', 1}}),
     domain("d") + job_set("t", {{1, spec(0, "nodeSelector: {pool: x}, ")},
                                 {1, spec(4, kChannel)},
                                 {1, spec(2, kChannel)}}),
     "t: b1 b2 x1"},
    {"AnMnnvlGroupOfGrove", kScattered + nodes({{'x', 1}}), clique_set(2), "t-0: c1 c2 c3 c4 x1"},
    {"AnMnnvlGroupThatIsLargerThanAClique", nodes({{'a', 2}, {'b', 2}, {'x', 1}}), clique_set(2),
     "t-0: a1 a2 b1 b2 x1"},
    {"AWiderRequestIsNamed",
     nodes({{'a', 2}}) + "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: Topology, metadata: "
                         "{name: t}, spec: {levels: "
                         "[{nodeLabel: pool}, {nodeLabel: nvidia.com/gpu.clique}, {nodeLabel: "
                         "kubernetes.io/hostname}]}}\n",
     domain("d") + claiming_job("t", 2, spec(1, kChannel),
                                "annotations: {kueue.x-k8s.io/podset-required-topology: pool}"),
     "t: a1 a2", "the topology request of the gang is wider"},
    {"TheUsersRequestWins", nodes({{'a', 2}, {'b', 1}}) + running("p", "a1", kChannel),
     domain("d") +
         claiming_job("t", 2, spec(4, kChannel),
                      "annotations: {kueue.x-k8s.io/podset-unconstrained-topology: 'true'}"),
     "t: a2 b1"},
    {"TheRuleIsOff", nodes({{'a', 2}, {'b', 1}}) + running("p", "a1", kChannel),
     domain("d") + claiming_job("t", 2, spec(4, kChannel)), "t: a2 b1", "",
     "profiles: [{name: own, computeDomainPlacement: false}], profileRules: [{profile: own}]"},
    {"KueueIgnoresClaims", nodes({{'a', 2}}), domain("d") + claiming_job("t", 2, spec(1, kChannel)),
     "t: a1 a1", "not honoured: resource claims", "profileRules: [{profile: kueue}]"},
    {"DomainsShareNoNode", nodes({{'a', 3}}),
     domain("d") + domain("e") + claiming_job("t", 2, spec(1, kChannel)) +
         claiming_job("u", 2, spec(1, claims("e"))),
     "t: a1 a2", "one pod with a claim on the IMEX channel"},
    {"TheTemplateAloneNamesAChannel", nodes({{'a', 2}}),
     claim_template("d", "deviceClassName: compute-domain-default-channel.nvidia.com") +
         claiming_job("t", 2, spec(1, kChannel)),
     "t: a1 a2"},
    {"AMissingTemplateIsNamed", nodes({{'a', 1}}), claiming_job("t", 1, spec(1, kChannel)), "t: a1",
     "ResourceClaimTemplate d, which is not in the input"},
    {"DevicesByClaim",
     nodes({{'a', 2}}, 0) + slice("a1", "gpu.nvidia.com", kFourDevices) +
         slice("a2", "gpu.nvidia.com", kFourDevices) + running("p", "a1", claims("g")),
     kTwoGpus + claiming_job("t", 3, spec(0, claims("g"))), "t: a1 a2 a2"},
    {"APluginAndASliceOfferTheSameDevices",
     nodes({{'a', 1}}) + slice("a1", "gpu.nvidia.com", kFourDevices),
     kTwoGpus + claiming_job("t", 3, spec(0, claims("g"))), ""},
    {"OldSlicesAndPartsOfGpusDoNotCount",
     nodes({{'a', 1}}, 0) + slice("a1", "gpu.nvidia.com", kFourDevices) +
         slice("a1", "gpu.nvidia.com",
               "{name: a}, {name: b, attributes: {type: {string: mig}}}, {name: c, taints: "
               "[{effect: NoSchedule}]}",
               2),
     kTwoGpus + claiming_job("t", 1, spec(0, claims("g"))), "", "NodeHealth"},
    {"AMappedClass", nodes({{'a', 2}}) + slice("a2", "nic.example.com", kFourDevices),
     claim_template("nic", "deviceClassName: nic.example.com") +
         claiming_job("t", 1, spec(0, claims("nic"))),
     "t: a2", "",
     "resources: {deviceClassMappings: [{name: example.com/nic, deviceClassNames: "
     "[nic.example.com]}]}"},
    {"AClassWithoutAMapping", nodes({{'a', 1}}),
     claim_template("nic", "deviceClassName: nic.example.com") +
         claiming_job("t", 1, spec(0, claims("nic"))),
     "t: a1", "device class nic.example.com"},
    {"ASelector", nodes({{'a', 1}}),
     claim_template("g", "deviceClassName: gpu.nvidia.com, selectors: [{cel: {expression: x}}]") +
         claiming_job("t", 1, spec(0, claims("g"))),
     "t: a1", "CEL selectors in ResourceClaimTemplate g"},
    {"AHostPort", nodes({{'a', 3}}) + running("p", "a1", "", kPort),
     claiming_job("t", 2, spec(1, "", kPort)), "t: a2 a3"},
    {"ThePortIsNamed", nodes({{'a', 2}}), claiming_job("t", 3, spec(1, "", kPort)), "",
     "one pod with host port 2222/TCP"},
    {"TheHostNetwork", nodes({{'a', 2}}),
     claiming_job("t", 2, spec(1, "hostNetwork: true, ", "{containerPort: 22}")), "t: a1 a2"},
    {"AnotherProtocol",
     nodes({{'a', 1}}) +
         running("p", "a1", "", "{containerPort: 1, hostPort: 2222, protocol: UDP}"),
     claiming_job("t", 1, spec(1, "", kPort)), "t: a1"},
    {"AntiAffinity", nodes({{'a', 3}}) + running("p", "a2", term("podAntiAffinity", "app: t")),
     claiming_job("t", 2, spec(1, term("podAntiAffinity", "app: t"))), "t: a1 a3"},
    {"AntiAffinityByTheControllersLabel", nodes({{'a', 2}}),
     claiming_job("t", 2, spec(1, term("podAntiAffinity", "job-name: t"))) +
         claiming_job("u", 2, spec(1, term("podAntiAffinity", "job-name: u"))),
     "t: a1 a2; u: a1 a2"},
    {"AntiAffinityToOtherPods", nodes({{'a', 1}}),
     claiming_job("t", 2, spec(1, term("podAntiAffinity", "job-name: u"))), "t: a1 a1"},
    {"Affinity", kScattered,
     claiming_job("t", 3, spec(4, term("podAffinity", "app: t", "nvidia.com/gpu.clique"))),
     "t: b1 b2 b3"},
    {"AffinityAcrossPodSets", kScattered,
     job_set("t", {{2, spec(4, term("podAffinity", "app: t", "nvidia.com/gpu.clique"))},
                   {2, spec(3, term("podAffinity", "app: t", "nvidia.com/gpu.clique"))}}),
     "t: c1 c2 c3 c4"},
    {"AffinityByALabelThatIsNoLevel", nodes({{'a', 2}, {'b', 3}}),
     claiming_job("t", 3, spec(4, term("podAffinity", "app: t", "pool"))), "t: b1 b2 b3"},
};

using Claims = testing::TestWithParam<ClaimCase>;

TEST_P(Claims, PlaceThePods) {
  const ClaimCase& of = GetParam();
  const Scratch folder;
  const std::string file = folder.file(
      "config.yaml", std::string("{apiVersion: tessera.dev/v1alpha1, kind: Configuration, ") +
                         of.configuration + "}");
  std::string placed;
  for (const auto& [workload, hosts] :
       placements(run({"schedule", "--config", file, "-o", "pods"}, of.cluster, of.jobs))) {
    placed.append(placed.empty() ? "" : "; ").append(workload.substr(workload.find('/') + 1)) +=
        ':';
    for (const std::string& host : hosts) placed.append(" ").append(host);
  }
  const Answer table = run({"schedule", "--config", file}, of.cluster, of.jobs);
  EXPECT_EQ(placed, of.placed) << table.out << table.err;
  EXPECT_THAT(table.out + table.err, HasSubstr(of.says));
  EXPECT_NE(table.exit, 3) << table.err;
  if (*of.says == 0) {
    EXPECT_THAT(table.err, Not(HasSubstr("not honoured")));
  }
}

INSTANTIATE_TEST_SUITE_P(Cases, Claims, testing::ValuesIn(kClaimCases),
                         testing::PrintToStringParamName());

TEST(Locks, DevicesCountAgainstQuotaAndLocksDoNot) {
  const std::string queue =
      "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: ResourceFlavor, metadata: {name: f}}\n"
      "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: default}, "
      "spec: {clusterQueue: q}}\n"
      "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: q}, spec: "
      "{namespaceSelector: {}, resourceGroups: "
      "[{coveredResources: [nvidia.com/gpu], flavors: [{name: f, resources: [{name: "
      "nvidia.com/gpu, nominalQuota: 3}]}]}]}}\n";
  const auto with_pods = [&](int pods) {
    const std::string queued = claiming_job("t, labels: {kueue.x-k8s.io/queue-name: default}", pods,
                                            spec(0, claims("g"), kPort));
    return run({"schedule"}, nodes({{'a', 2}}) + queue, kTwoGpus + queued).out;
  };
  EXPECT_THAT(with_pods(1), HasSubstr("Placed"));
  EXPECT_THAT(with_pods(2), HasSubstr("Quota: nvidia.com/gpu"));
}

TEST(Reports, CallTheNvlinkLevelARackAlthoughItHasALevelBelow) {
  std::string cluster = nodes({{'a', 2}});
  for (const std::string host : {"a1", "a2"})
    cluster.insert(cluster.find("kubernetes.io/hostname: " + host), "tray: tray-" + host + ", ");
  cluster +=
      "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: Topology, metadata: {name: t}, spec: "
      "{levels: [{nodeLabel: nvidia.com/gpu.clique}, {nodeLabel: tray}, {nodeLabel: "
      "kubernetes.io/hostname}]}}\n";
  for (const char* command : {"schedule", "rackmap"}) {
    const Answer answer = run({command}, cluster, claiming_job("t", 2, spec(4, "")));
    EXPECT_EQ(answer.exit, 0);
    EXPECT_THAT(answer.out, Not(HasSubstr("tray")));
  }
}

TEST(Locks, ExplainNamesTheHolderAndChecksItsEnd) {
  const Answer answer =
      run({"explain", "job/u"}, nodes({{'a', 2}}),
          claiming_job("t", 2, spec(1, "", kPort)) + claiming_job("u", 1, spec(1, "", kPort)));
  EXPECT_THAT(answer.out, HasSubstr("a node takes only one pod with host port 2222/TCP"));
  EXPECT_THAT(answer.out, HasSubstr("start if job/t finishes"));
}

TEST(Locks, VerifyFindsTwoHoldersOnANode) {
  const std::string cluster = nodes({{'a', 2}}),
                    jobs = domain("d") + claiming_job("t", 2, spec(1, kChannel));
  std::string answer = run({"schedule", "-o", "pods"}, cluster, jobs).out;
  const Scratch folder;
  EXPECT_EQ(run({"verify", "--answer", folder.file("right", answer)}, cluster, jobs).exit, 0);
  answer.replace(answer.rfind("a2"), 2, "a1");
  EXPECT_THAT(run({"verify", "--answer", folder.file("wrong", answer)}, cluster, jobs).out,
              HasSubstr("OnePerNode: node a1 has 2 pods with a claim on the IMEX channel"));
}

TEST(Locks, AnAnswerThatIsReadBackHoldsItsLocks) {
  const std::string cluster = nodes({{'a', 3}}) + domain("d");
  const std::string first =
      run({"schedule", "-o", "json"}, cluster, claiming_job("t", 2, spec(1, kChannel))).out;
  const auto placed = placements(run({"schedule", "-o", "pods"}, cluster + "---\n" + first,
                                     claiming_job("u", 1, spec(1, kChannel))));
  EXPECT_THAT(placed.at("job/u"), testing::ElementsAre("a3"));
}

TEST(Locks, AWorkloadThatIsReadBackCountsItsClaimsOnce) {
  const std::string cluster = nodes({{'a', 1}}) + kTwoGpus;
  const std::string workload =
      "{apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: w}, spec: {podSets: "
      "[{name: p, count: 1, template: {" +
      spec(0, claims("g")) + "}}]}}";
  const std::string first = run({"schedule", "-o", "json"}, cluster, workload).out;
  EXPECT_EQ(run({"schedule"}, cluster + "---\n" + first, claiming_job("u", 1, spec(2, ""))).exit,
            0);
  EXPECT_NE(run({"schedule"}, cluster + "---\n" + first, claiming_job("u", 1, spec(3, ""))).exit,
            0);
}

TEST(Locks, BadObjectsAndTooManyPortsAreRefused) {
  const std::string cluster = nodes({{'a', 1}});
  EXPECT_THAT(run({"schedule"}, cluster, claim_template("g", "deviceClassName: x, count: 0")).err,
              HasSubstr("spec.spec.devices.requests[0].exactly.count"));
  EXPECT_THAT(
      run({"schedule"}, cluster, claiming_job("t", 1, spec(1, "", "{hostPort: 70000}"))).err,
      HasSubstr("ports[0].hostPort"));
  std::string ports;
  for (int port = 1; port <= 64; ++port) ports += "{hostPort: " + std::to_string(port) + "}, ";
  EXPECT_EQ(run({"schedule"}, cluster, claiming_job("t", 1, spec(1, "", ports))).exit, 0);
  EXPECT_THAT(run({"schedule"}, cluster, claiming_job("t", 1, spec(1, "", ports + kPort))).out,
              HasSubstr("Too many: 65"));
}

/// The oracle's pod: its GPUs, and what no second pod on its node may have.
struct OraclePod {
  int gpus = 0;
  std::set<std::string> alone;  // This has its `app` if it avoids that.
  std::string app;
};
using OracleNodes = std::map<std::string, std::vector<OraclePod>>;

bool may_join(const std::vector<OraclePod>& others, const OraclePod& pod) {
  int gpus = pod.gpus;
  for (const OraclePod& other : others) {
    gpus += other.gpus;
    if (pod.alone.contains(other.app) || other.alone.contains(pod.app)) return false;
    for (const std::string& each : pod.alone) {
      if (other.alone.contains(each)) return false;
    }
  }
  return gpus <= 4;
}

/// Tries every node for every pod. With `clique`, only the nodes of that clique.
bool feasible(OracleNodes& hosts, const OraclePod& pod, int pods, char clique = 0) {
  if (pods == 0) return true;
  for (auto& [name, others] : hosts) {
    if ((clique != 0 && name[0] != clique) || !may_join(others, pod)) continue;
    others.push_back(pod);
    const bool rest = feasible(hosts, pod, pods - 1, clique);
    others.pop_back();
    if (rest) return true;
  }
  return false;
}

/// A random pod with its spec. There are more ports and selectors than the capacity has lock rows.
struct RandomPod : OraclePod {
  RandomPod(std::mt19937& random, int most_gpus) {
    app = "app" + std::to_string(random() % 6);
    gpus = static_cast<int>(random() % 8) / 6 * most_gpus;
    if (random() % 4 == 0) alone.insert("channel"), more += kChannel;
    if (random() % 2 == 0) alone.insert(app), more += term("podAntiAffinity", "app: " + app);
    for (auto left = random() % 3; left > 0; --left) {
      const std::string port = std::to_string(1 + random() % 12);
      if (alone.insert(port).second) ports += "{hostPort: " + port + "}, ";
    }
  }

  std::string more, ports;
};

TEST(Locks, PlacedIffFeasible) {
  for (unsigned seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 random(seed);
    const std::map<char, int> sizes = {{'a', static_cast<int>(1 + random() % 3)},
                                       {'b', static_cast<int>(1 + random() % 3)}};
    std::string cluster = nodes(sizes) + domain("d"), jobs;
    OracleNodes hosts;
    for (const auto& [clique, size] : sizes) {
      for (int i = 1; i <= size; ++i) {
        const std::string name = clique + std::to_string(i);
        const RandomPod pod(random, 0);
        hosts[name] = {OraclePod{pod.gpus, pod.alone, pod.app}};
        cluster += running(name, name, pod.more, pod.ports, pod.app);
      }
    }
    std::vector<std::pair<RandomPod, int>> gangs;
    for (int i = 10; i < 34; ++i) {
      const auto& [pod, count] =
          gangs.emplace_back(RandomPod(random, 2), static_cast<int>(1 + random() % 4));
      jobs += claiming_job("j" + std::to_string(i), count, spec(pod.gpus, pod.more, pod.ports),
                           "labels: {app: " + pod.app + "}");
    }
    auto placed = placements(run({"schedule", "-o", "pods"}, cluster, jobs));
    for (std::size_t i = 0; i < gangs.size(); ++i) {
      const auto& [pod, count] = gangs[i];
      const std::multiset<std::string>& got = placed["job/j" + std::to_string(i + 10)];
      const bool confined =
          pod.alone.contains("channel") && count <= std::max(sizes.at('a'), sizes.at('b'));
      const bool fits = confined
                            ? feasible(hosts, pod, count, 'a') || feasible(hosts, pod, count, 'b')
                            : feasible(hosts, pod, count);
      ASSERT_EQ(std::ssize(got), fits ? count : 0) << "gang " << i << "\n" << cluster << jobs;
      for (const std::string& node : got) {
        ASSERT_TRUE(may_join(hosts[node], pod) && (!confined || node[0] == got.begin()->front()))
            << "gang " << i;
        hosts[node].push_back(pod);
      }
    }
  }
}

TEST(SharedComputeDomains, AreWarnedAboutOnlyIfTheyAreSplit) {
  const std::string own_level =
      "annotations: {kueue.x-k8s.io/podset-required-topology: nvidia.com/gpu.clique}";
  const std::string jobs = domain("d") + claiming_job("t", 2, spec(4, claims("d"))) +
                           claiming_job("u", 2, spec(4, claims("d")), own_level);
  const char* warning = "ComputeDomain default/d are in 2 NVLink domains";
  const Answer together = run({"schedule", "-o", "pods"}, nodes({{'a', 2}, {'b', 4}}), jobs);
  EXPECT_THAT(placements(together)["job/u"], testing::ElementsAre("b3", "b4"));
  EXPECT_THAT(together.err, Not(HasSubstr(warning)));
  EXPECT_THAT(run({"schedule"}, nodes({{'a', 2}, {'b', 3}}), jobs).err, HasSubstr(warning));
}

TEST(ComputeDomains, AreExplainedWithTheLevelThatApplies) {
  const std::string cluster = kScattered + nodes({{'x', 2}}) + domain("d");
  const auto gang = [](int pods, const std::string& more = "") {
    return claiming_job("t", pods, spec(4, more + kChannel));
  };
  const std::string large = claiming_job("s", 9, spec(4, kChannel));
  const std::string without_flavor =
      "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: q}, spec: "
      "{namespaceSelector: {}, resourceGroups: [{coveredResources: [nvidia.com/gpu], flavors: "
      "[{name: gone, resources: [{name: nvidia.com/gpu, nominalQuota: 99}]}]}]}}\n"
      "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: q}, spec: "
      "{clusterQueue: q}}\n"
      "---\n{apiVersion: batch/v1, kind: Job, metadata: {name: t, labels: "
      "{kueue.x-k8s.io/queue-name: q}}, spec: {template: {" +
      spec(4, kChannel) + "}}}\n";
  const char* one = "ComputeDomain d requires one NVLink domain\n";
  const char* few = "ComputeDomain d prefers few NVLink domains";
  for (const auto& [jobs, exit, level, rule] :
       {std::tuple(gang(4), 0, "gpu; required rack; one pod", one),
        {large + gang(4), 7, "gpu; required rack; one pod", one},
        {gang(7), 0, "gpu; preferred rack; one pod", few},
        {large + gang(7), 7, "gpu; preferred rack; one pod", few},
        {gang(2, "nodeSelector: {pool: x}, "), 0, "gpu; one pod", "ComputeDomain d sets no level"},
        {without_flavor, 7, "gpu; preferred", "ComputeDomain d requires one NVLink domain if"},
        {gang(12), 6, "gpu; one pod", ""}}) {
    const Answer answer = run({"explain", "job/t"}, cluster, jobs);
    EXPECT_EQ(answer.exit, exit) << answer.out;
    EXPECT_THAT(answer.out, HasSubstr(level));
    EXPECT_THAT(answer.out, HasSubstr(rule));
    EXPECT_EQ(answer.out.find("ComputeDomain d") == std::string::npos, *rule == 0) << answer.out;
  }
}

TEST(DeviceTaintRules, TakeTheDevicesThatTheySelect) {
  const std::string cluster = nodes({{'a', 2}}, 0) +
                              slice("a1", "gpu.nvidia.com", "{name: g0}, {name: g1}") +
                              slice("a2", "gpu.nvidia.com", "{name: g1}, {name: g2}");
  const std::string jobs = claim_template("g", "deviceClassName: gpu.nvidia.com, count: 2") +
                           claiming_job("t", 1, spec(0, claims("g")));
  for (const auto& [selector, effect, node] : {std::tuple("{device: g0}", "NoSchedule", "a2"),
                                               {"{pool: a1}", "NoExecute", "a2"},
                                               {"{pool: a1}", "None", "a1"},
                                               {"{driver: other}", "NoSchedule", "a1"},
                                               {"null", "NoSchedule", "a1"},
                                               {"{}", "NoSchedule", ""}}) {
    const std::string rule = std::string(
                                 "---\n{apiVersion: resource.k8s.io/v1alpha3, kind: "
                                 "DeviceTaintRule, metadata: {name: r}, spec: {deviceSelector: ") +
                             selector + ", taint: {key: k, effect: " + effect + "}}}\n";
    const auto used = placements(run({"schedule", "-o", "pods"}, cluster + rule, jobs))["job/t"];
    EXPECT_EQ(used.empty() ? "" : *used.begin(), node) << rule;
  }
}

}  // namespace
}  // namespace tessera::app_test::claim_test
