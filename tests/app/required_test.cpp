// SPDX-License-Identifier: Apache-2.0
// With default settings, a required constraint is honored or refused by name, and no answer comes
// from input that was not all read.
#include <gmock/gmock.h>

#include "tests/app/run_tessera.h"

namespace tessera::app_test::required_test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char *kRack = "nvidia.com/gpu.clique", *kHost = "kubernetes.io/hostname";

std::string object(const std::string& version, const std::string& kind, const std::string& name,
                   const std::string& rest) {
  return "---\n{apiVersion: " + version + ", kind: " + kind + ", metadata: {name: " + name + "}, " +
         rest + "}\n";
}

/// The racks a and b have two nodes each.
std::string racks() {
  std::string text;
  for (const std::string name : {"a1", "a2", "b1", "b2"}) {
    text += object("v1", "Node",
                   name + ", labels: {" + kHost + ": " + name + ", " + kRack + ": " + name[0] + "}",
                   "status: {allocatable: {pods: 9, nvidia.com/gpu: 4}, conditions: [{type: Ready, "
                   "status: 'True'}]}");
  }
  return text;
}

/// `more` has further fields, each with a comma.
std::string spec(int gpus, const std::string& more = "") {
  return "spec: {" + more +
         "containers: [{name: c, resources: {limits: {nvidia.com/gpu: " + std::to_string(gpus) +
         "}}}]}";
}

std::string job(int pods, const std::string& pod_spec, const std::string& of_pods = "",
                const std::string& name = "j") {
  return object("batch/v1", "Job", name,
                "spec: {parallelism: " + std::to_string(pods) + ", template: {metadata: {" +
                    of_pods + "labels: {app: " + name[0] + "}}, " + pod_spec + "}}");
}

std::string running(const std::string& node, const std::string& more = "",
                    const std::string& metadata = "") {
  return object("v1", "Pod", "db, labels: {app: d}" + metadata,
                spec(0, "nodeName: " + node + ", " + more));
}

std::string term(const std::string& field, const std::string& app, const std::string& key,
                 const std::string& more = "") {
  return "affinity: {" + field + ": {requiredDuringSchedulingIgnoredDuringExecution: [{" + more +
         "labelSelector: {matchLabels: {app: " + app + "}}, topologyKey: " + key + "}]}}, ";
}

std::string spread(const std::string& key, const std::string& values = "j") {
  return "topologySpreadConstraints: [{maxSkew: 1, whenUnsatisfiable: DoNotSchedule, "
         "labelSelector: {matchExpressions: [{key: app, operator: In, values: [" +
         values + "]}]}, topologyKey: " + key + "}], ";
}

std::string volume_claim(const std::string& mode, const std::string& phase = "Bound") {
  return object(
      "v1", "PersistentVolumeClaim", "data",
      "spec: {volumeName: v, accessModes: [" + mode + "]}, status: {phase: '" + phase + "'}");
}

std::string many_values() {
  std::string values = "j";
  for (int i = 0; i < 300; ++i) values += ", v" + std::to_string(i);
  return values;
}

const std::string kMounts = "volumes: [{name: v, persistentVolumeClaim: {claimName: data}}], ";
const std::string kVolumeInRackB = object(
    "v1", "PersistentVolume", "v",
    std::string("spec: {nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: ") +
        kRack + ", operator: In, values: [b]}]}]}}}");
const std::string kKueuesRack = std::string("kueue.x-k8s.io/podset-required-topology: ") + kRack,
                  kKaisRack = std::string("kai.scheduler/topology-required-placement: ") + kRack;

struct RequiredCase {
  const char* name;
  std::string state, request;
  int exit;
  const char* nodes;  // These are the nodes of all placed pods, in the order of the output.
  const char* says = "";

  friend std::ostream& operator<<(std::ostream& out, const RequiredCase& of) {
    return out << of.name;
  }
};

const std::vector<RequiredCase> kCases = {
    {"LevelBesideTheAnnotationForForcedDeletion", "",
     job(3, spec(4),
         "annotations: {kueue.x-k8s.io/safe-to-forcefully-delete: 'true', " + kKaisRack + "}, "),
     6, ""},
    {"LevelOnTheJobItself", "", job(3, spec(4), "", "j, annotations: {" + kKueuesRack + "}"), 3, "",
     "podset-required-topology"},
    {"MisspelledLevel", "",
     job(3, spec(4), "annotations: {kueue.x-k8s.io/podset-requred-topology: rack}, "), 3, "",
     "podset-requred-topology"},
    {"AvoidedPod", running("a1"), job(1, spec(4, term("podAntiAffinity", "d", kRack))), 0, "b1"},
    {"PodThatAvoidsIt", running("a1", term("podAntiAffinity", "j", kRack)),
     job(1, spec(4)) + job(1, spec(4), "", "other"), 0, "b1 a1"},
    {"PodThatClosesItsOnlyRack", running("a1", term("podAntiAffinity", "j", kRack)),
     job(1, spec(4, std::string("nodeSelector: {") + kRack + ": a}, ")), 7, "",
     "the anti-affinity of other pods by nvidia.com/gpu.clique rules out a"},
    {"PodWithoutTheSameTerm", running("a1"),
     job(2, spec(1, term("podAntiAffinity", "d", kHost)), "", "dd"), 0, "a2 b1"},
    {"AffinityToADaemon",
     running(
         "b2", "",
         ", ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: d, controller: true}]"),
     job(1, spec(4, term("podAffinity", "d", kHost))), 0, "b2"},
    {"AffinityToNoPod", "", job(1, spec(4, term("podAffinity", "d", kHost))), 7, "",
     "selects no pod that has a node"},
    {"NamespacesByLabels", "",
     job(1, spec(4, term("podAntiAffinity", "d", kHost,
                         "namespaceSelector: {matchLabels: {a: b}}, "))),
     3, "", "namespaceSelector"},
    {"AntiAffinityWithinTheGang", "", job(2, spec(1, term("podAntiAffinity", "j", kRack))), 3, "",
     "podAntiAffinity"},
    {"SpreadOverHosts", "", job(2, spec(1, spread(kHost))), 0, "a1 a2"},
    {"SpreadWithinTheGang", "", job(2, spec(1, spread(kRack))), 3, "", "DoNotSchedule"},
    {"SpreadWithTooManyValues", "", job(1, spec(1, spread(kRack, many_values()))), 3, "",
     "at most 256"},
    {"BoundVolume", volume_claim("ReadWriteMany") + kVolumeInRackB, job(2, spec(4, kMounts)), 0,
     "b1 b2"},
    {"BoundVolumeOfAPod", volume_claim("ReadWriteMany") + kVolumeInRackB,
     object("v1", "Pod", "p", spec(4, kMounts)), 0, "b1"},
    {"VolumesThatAreLeftOut", "", job(1, spec(4, kMounts)), 0, "a1"},
    {"VolumeClaimThatComesWithItsJob", "",
     volume_claim("ReadWriteMany", "") + job(1, spec(4, kMounts)), 0, "a1"},
    {"VolumeClaimThatIsMissing",
     object("v1", "PersistentVolumeClaim", "other", "status: {phase: Bound}"),
     job(1, spec(4, kMounts)), 3, "", "data does not exist"},
    {"VolumeForOnePodInUse", volume_claim("ReadWriteOncePod") + running("a1", kMounts),
     job(1, spec(4, kMounts)), 7, "", "ReadWriteOncePod volume claim data is in use"},
    {"VolumeForOnePodInAGang", volume_claim("ReadWriteOncePod"), job(2, spec(4, kMounts)), 3, "",
     "several pods mount it"},
    {"RuntimeClass",
     object("node.k8s.io/v1", "RuntimeClass", "r",
            std::string("handler: r, scheduling: {nodeSelector: {") + kHost + ": b2}}"),
     job(1, spec(4, "runtimeClassName: r, ")), 0, "b2"},
    {"NodeName", "", job(1, spec(4, "nodeName: b2, ")), 3, "", "spec.nodeName"},
    {"FractionOfAGpu", "", job(1, spec(0), "annotations: {gpu-fraction: '0.5'}, "), 3, "",
     "gpu-fraction"},
    {"GateOfAnotherController", "",
     job(1, spec(4, "schedulingGates: [{name: example.com/data}], ")), 7, "", "example.com/data"},
    {"StateThatIsCutOff",
     "---\n{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {nodeName: a1, cont",
     job(1, spec(4)), 3, "", "no answer is given"},
    {"MisspelledField", "",
     object("batch/v1", "Job", "j", "spec: {paralelism: 2, template: {" + spec(4) + "}}"), 3, "",
     "parallelism"},
    {"JobsThatWaitTakeTheirTurn",
     job(3, spec(4), "", "earlier, creationTimestamp: '2026-01-01T00:00:00Z'"), job(2, spec(4)), 7,
     "", "takes its turn"},
    {"NonPreemptibleAboveItsQuota",
     object("scheduling.run.ai/v2", "Queue", "k",
            "spec: {resources: {cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}, gpu: "
            "{quota: 4, limit: -1}}}"),
     job(2, spec(4), "",
         "j, labels: {kai.scheduler/queue: k, kai.scheduler/preemptibility: non-preemptible}"),
     7, "", "quota"}};

using Required = testing::TestWithParam<RequiredCase>;

TEST_P(Required, IsHonoredOrRefusedByName) {
  const RequiredCase& of = GetParam();
  const Scratch scratch;
  std::vector<std::string> words{"schedule", "-C", scratch.file("state.yaml", racks() + of.state),
                                 "-f", scratch.file("request.yaml", of.request)};
  const Answer table = tessera(words);
  words.insert(words.end(), {"-o", "pods"});
  std::string nodes;
  for (const std::string& line : lines_of(tessera(words).out)) {
    if (line.starts_with("default") && !line.ends_with(" -"))
      nodes.append(nodes.empty() ? "" : " ").append(line.substr(line.rfind(' ') + 1));
  }
  EXPECT_EQ(table.exit, of.exit) << table.out << table.err;
  EXPECT_EQ(nodes, of.nodes);
  EXPECT_THAT(table.out + table.err, HasSubstr(of.says));
  if (of.exit == 0) {
    EXPECT_THAT(table.err, Not(HasSubstr("not honoured")));
  }
}

INSTANTIATE_TEST_SUITE_P(Cases, Required, testing::ValuesIn(kCases),
                         testing::PrintToStringParamName());

TEST(Verify, FindsAnAnswerThatBreaksARuleAboutOtherPods) {
  const Scratch scratch;
  const auto verify = [&](const std::string& more, const std::string& node) {
    return tessera({"verify", "-C", scratch.file("state.yaml", racks() + running("a1")), "-f",
                    scratch.file("request.yaml", job(1, spec(4, more))), "--answer",
                    scratch.file("answer", "default job/j main j-0 " + node)});
  };
  for (const std::string& rule : {term("podAntiAffinity", "d", kRack), spread(kRack, "d, j")}) {
    EXPECT_EQ(verify(rule, "b1").exit, 0);
    EXPECT_THAT(verify(rule, "a2").out, HasSubstr("Siblings: default/job-j has a pod on a2"));
  }
  EXPECT_THAT(verify("nodeName: b1, ", "b1").out, HasSubstr("Invalid: default/job-j"));
}

TEST(Configuration, WithAnErrorGivesNoAnswer) {
  const Scratch scratch;
  for (const std::string keys : {"profiles: [{name: general, preemption: {maxPatience: 1h}}]",
                                 "profiles: [{name: own, extnds: general}]"}) {
    const Answer answer =
        tessera({"schedule", "-C", scratch.file("state.yaml", racks()), "-f", "-", "--config",
                 scratch.file("config.yaml",
                              "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\n" + keys)},
                job(1, spec(4)));
    EXPECT_EQ(answer.exit, 3);
    EXPECT_EQ(answer.out, "");
    EXPECT_THAT(answer.err, HasSubstr("extends"));
  }
}

TEST(Configuration, AsAnEarlierReleasePrintedItIsValid) {
  const Answer answer = tessera({"config", "check", case_file("effective-0.10.yaml")});
  EXPECT_EQ(answer.exit, 0) << answer.err;
}

}  // namespace
}  // namespace tessera::app_test::required_test
