// SPDX-License-Identifier: Apache-2.0
// The trimmed copy of an object gives the same gangs as the whole object, for every kind.
#include "server/kubernetes/reading/trim.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <random>

#include "ingest/load/load.h"
#include "ingest/reader/reader.h"
#include "model/codec/record_text.h"
#include "server/kubernetes/reading/read_texts.h"
#include "server/objects/object.h"
#include "tests/server/kubernetes/objects.h"
#include "tests/support/gzip_lines.h"
#include "tests/support/kind_cases.h"

namespace tessera::test {
namespace {

using api::Json;

/// Each key has values that some controller writes. Every kind gets any of them.
Json random_status(std::mt19937& random) {
  static const Json kChoices = json_of_yaml(R"({
    active: [0, 2], succeeded: [1], replicas: [0, 1, 5], readyReplicas: [0, 1, 3],
    updatedReplicas: [0, 1, 9], observedGeneration: [3], message: [text],
    phase: [Running, Succeeded, Failed, Suspended], terminalState: ['', Completed],
    state: [ready, suspended, {phase: Running}, {phase: Aborted, reason: x}],
    applicationState: [{state: RUNNING}, {state: FAILED, errorMessage: x}],
    jobDeploymentStatus: [Running, Complete, ValidationFailed], serviceStatus: [Running],
    rayClusterName: [x-child], replicatedJobsStatus: [[{name: a, active: 1}]],
    activeServiceStatus: [{rayClusterName: x-child}, {rayClusterName: x-other}],
    pendingServiceStatus: [{rayClusterName: x-child}, {rayClusterStatus: {state: ready}}],
    componentStatus: [[{podSets: [{path: p}]}, {name: x-child}]],
    conditions: [[{type: Running, status: 'True', message: x}], [{type: Failed, status: 'True'}],
                 [{type: Complete, status: 'False'}, {type: Succeeded, status: 'True'}]]})");
  Json status = Json::object();
  const auto rarity = 2 + random() % 2 * 8;
  for (const auto& [key, values] : kChoices.items()) {
    if (random() % rarity == 0) status[key] = values[random() % values.size()];
  }
  return status;
}

std::string trimmed_text(const Json& object, const kubernetes::Trimming& how = {}) {
  const std::string api_version = object["apiVersion"];
  const auto [group, version] = ingest::split_api_version(api_version);
  const live::ApiKind* kind = live::find_api_kind(group, api::text_at(object, "kind"));
  if (kind == nullptr || kind->is_pod()) return object.dump();
  const live::Body body =
      kubernetes::trimmed({kind->group, std::string(version), kind->kind, kind->plural, kind},
                          parsed(object.dump()), how)
          .body;
  Json copy = api::json_of(R"({"metadata":{"name":"")" + body.metadata + "}" + body.spec +
                           body.status + "}");
  for (const char* key : {"apiVersion", "kind"}) copy[key] = object[key];
  for (const char* key : {"name", "namespace", "uid", "creationTimestamp"}) {
    if (object["metadata"].contains(key)) copy["metadata"][key] = object["metadata"][key];
  }
  return copy.dump();
}

/// A cluster always has some pod, so a job's own count of its active pods decides nothing.
std::string gangs_in(const std::string& text) {
  static const config::Settings kSettings;
  ingest::Loader loader(kSettings);
  loader.read_text(
      text +
          R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"other"},"spec":{"nodeName":"n"}})",
      "in", ingest::Role::kState);
  ingest::Loaded loaded = loader.finish();
  std::string out = testing::PrintToString(loaded.waiting_state);
  for (core::Workload& each : loaded.inventory.workloads) {
    each.where = {};
    for (Error& fault : each.invalid) fault.where = {};
    out += "\n" + core::text_of_value(each);
  }
  return out;
}

void expect_same_gangs(const Json& objects) {
  std::string whole, trimmed;
  for (const Json& each : objects) {
    whole += each.dump() + "\n";
    trimmed += trimmed_text(each) + "\n";
  }
  EXPECT_EQ(gangs_in(trimmed), gangs_in(whole)) << whole;
}

/// Wrappers have no case of their own.
Json sample_of(const ingest::WorkloadKind& kind) {
  std::string spec, api_version = std::string(kind.group) + (kind.group.empty() ? "" : "/");
  for (const KindCase& each : kKindCases) {
    const std::string_view name = each.kind;
    if (name.starts_with(api_version) && name.substr(name.find(' ') + 1) == kind.kind)
      spec = each.spec;
  }
  for (const auto& [word, with] :
       {std::pair<std::string, const char*>("POD", "{spec: SPEC}"),
        {"SPEC", "{containers: [{name: c, args: [a], resources: {limits: {cpu: 1}}}]}"}}) {
    for (auto at = spec.find(word); at != std::string::npos; at = spec.find(word))
      spec.replace(at, word.size(), with);
  }
  Json object = json_of_yaml("{metadata: {name: x}, spec: {" + spec + "}}");
  object["apiVersion"] = api_version.append(kind.versions.empty() ? "v1" : kind.versions.back());
  object["kind"] = kind.kind;
  object["spec"]["rolloutStrategy"]["rollingUpdateConfiguration"]["maxSurge"] = 3;
  return object;
}

TEST(TrimmedObjects, OfEveryKindGiveTheSameGangsWithAnyStatus) {
  for (const ingest::WorkloadKind& kind : ingest::workload_kinds()) {
    Json objects = Json::array({sample_of(kind)});
    for (std::uint32_t seed = 0; seed < 60 && !HasFailure(); ++seed) {
      if (seed == 30) {
        Json& child =
            objects.emplace_back(sample_of(*ingest::find_workload_kind("ray.io", "RayCluster")));
        child["metadata"]["name"] = "x-child";
        child["metadata"]["ownerReferences"][0] = {
            {"apiVersion", objects[0]["apiVersion"]}, {"kind", kind.kind}, {"name", "x"}};
      }
      std::mt19937 random(seed);
      for (Json& each : objects) each["status"] = random_status(random);
      expect_same_gangs(objects);
    }
  }
}

TEST(TrimmedObjects, OfTheReferenceCasesGiveTheSameGangs) {
  int cases = 0;
  for (const std::string name : {"kinds-kai", "kinds-kueue"}) {
    for (const std::string& line : read_gzip_lines(TESSERA_TEST_DATA "/" + name + ".jsonl.gz")) {
      Json vector = api::json_of(line);
      if (!vector.contains("objects") || HasFailure()) continue;
      for (const Json& pod : vector["pods"]) vector["objects"].push_back(pod);
      expect_same_gangs(vector["objects"]);
      ++cases;
    }
  }
  EXPECT_GT(cases, 100);
}

/// Collects the objects of a file.
struct Collected : reader::Sink {
  void object(const reader::Object& each) override {
    std::string text;
    live::append_json(each.root, text);
    const Json object = api::json_of(text);
    if (object.contains("apiVersion") && object.contains("metadata")) objects.push_back(object);
  }
  void error(Error) override {}

  Json objects = Json::array();
};

TEST(TrimmedObjects, OfTheExamplesGiveTheSameGangs) {
  std::size_t objects = 0;
  for (const char* folder : {"examples", "tests/fuzz/corpus/objects_fuzz"}) {
    for (const auto& file : std::filesystem::recursive_directory_iterator(folder)) {
      if (file.path().extension() != ".yaml" && file.path().extension() != ".json") continue;
      Collected read;
      reader::read_path(file.path(), {}, read);
      expect_same_gangs(read.objects);
      objects += read.objects.size();
    }
  }
  EXPECT_GT(objects, 100U);
}

TEST(TrimmedObjects, LackTheTextsThatNothingReads) {
  const ingest::DeclaredFields declared =
      kubernetes::fields_of_interface(parsed(json_of_yaml(R"({spec: {
    targetGVK: {group: example.com, version: v1, kind: Other}, gangScheduling: {podGroups: [
      {name: '.spec.env[0].value', minReplicas: 1}]}}})")
                                                 .dump()));
  ASSERT_GT(declared.changes(), 0U);
  for (
      const char* text : {
          R"({apiVersion: batch/v1, kind: Job, spec: {template: {spec: {
        containers: [{env: [{name: a, value: SECRET}], args: [SECRET]}],
        volumes: [{name: v, csi: {volumeAttributes: {token: SECRET}}}]}}}})",
          R"({apiVersion: trainer.kubeflow.org/v1alpha1, kind: TrainJob, spec: {
        trainer: {env: [{name: a, value: SECRET}], command: [SECRET]},
        initializer: {model: {storageUri: SECRET}}}})",
          R"({apiVersion: ray.io/v1, kind: RayJob, spec: {runtimeEnvYAML: SECRET, entrypoint: SECRET,
        rayClusterSpec: {headGroupSpec: {rayStartParams: {redis-password: SECRET}}}}})",
          R"({apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, spec: {
        sparkConf: {spark.hadoop.fs.s3a.secret.key: SECRET}, driver: {envVars: {A: SECRET}}}})",
          R"({apiVersion: workload.codeflare.dev/v1beta2, kind: AppWrapper, spec: {components: [
        {template: {apiVersion: v1, kind: Secret, stringData: {key: SECRET}}}]}})",
          R"({apiVersion: argoproj.io/v1alpha1, kind: Workflow, spec: {
        arguments: {parameters: [{name: a, value: SECRET}]}}})",
          R"({apiVersion: resource.k8s.io/v1, kind: ResourceClaim, spec: {devices: {
        config: [{opaque: {parameters: {password: SECRET}}}]}}})"}) {
    Json object = json_of_yaml(text);
    object["metadata"]["name"] = "x";
    EXPECT_THAT(trimmed_text(object, {.declared = &declared}),
                testing::Not(testing::HasSubstr("SECRET")));
  }
}

}  // namespace
}  // namespace tessera::test
