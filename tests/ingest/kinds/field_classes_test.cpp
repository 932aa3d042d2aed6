// SPDX-License-Identifier: Apache-2.0
// Each field that can affect placement has a class. api-fields.txt lists the fields of k8s.io/api,
// and crd-fields.txt those of other projects. api_fields.py and crd_fields.py beside them write
// them, and docs/reference/workload-kinds.md has their versions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

#include "ingest/fields/field_tables.h"
#include "ingest/kinds/registry.h"
#include "tests/ingest/load/loading.h"

namespace tessera::test {
namespace {

using ingest::FieldTree;
using Use = FieldTree::Use;

/// A kind of another project has its group behind a dot.
const ingest::KindReader* reader_of(const std::string& kind) {
  for (const ingest::KindReader& reader : ingest::known_kinds()) {
    const bool is_of_kubernetes = !reader.group.contains('.') || reader.group.ends_with(".k8s.io");
    if ((reader.kind == kind && is_of_kubernetes) ||
        std::string(reader.kind).append(".").append(reader.group) == kind)
      return &reader;
  }
  return nullptr;
}

const FieldTree* fields_of_kind(const std::string& kind) {
  return reader_of(kind) == nullptr ? nullptr : ingest::field_tree_of(reader_of(kind)->table);
}

/// A field that the table does not describe has the class of a parent that covers all below it.
Use class_of(const FieldTree* tree, const std::string& path) {
  std::istringstream parts(path);
  Use use = Use::kUnclassified;
  for (std::string name; std::getline(parts, name, '.');) {
    if (tree == nullptr) return use == Use::kHonored ? Use::kUnclassified : use;
    const auto field = std::find_if(tree->fields().begin(), tree->fields().end(),
                                    [&](const auto& each) { return each.name == name; });
    if (field == tree->fields().end()) return Use::kUnclassified;
    use = field->use;
    tree = field->below.get();
  }
  return use;
}

/// Returns "KIND PATH" of the listed fields of that class whose parents have another.
/// A version that is not read counts as a field without a class.
std::set<std::string> listed_fields(Use use, const std::string& list = "api-fields.txt") {
  std::ifstream lines(TESSERA_TEST_DATA "/" + list);
  std::set<std::string> found;
  std::size_t count = 0;
  for (std::string kind, path; lines >> kind >> path; ++count) {
    const ingest::KindReader* reader = reader_of(kind);
    if (path.starts_with('v') && reader != nullptr &&
        (reader->versions.empty() || std::ranges::contains(reader->versions, path)))
      continue;
    const FieldTree* tree = fields_of_kind(kind);
    const bool is_inherited = class_of(tree, path.substr(0, path.rfind('.'))) == use;
    if (class_of(tree, path) == use && (use == Use::kUnclassified || !is_inherited))
      found.insert(kind.append(" ").append(path));
  }
  EXPECT_GT(count, 500U);
  return found;
}

std::string stored_pod(const std::string& spec, const std::string& resources = "") {
  return "---\n{apiVersion: v1, kind: Pod, metadata: {name: p, resourceVersion: '1'}, spec: "
         "{containers: [{name: c, resources: {" +
         resources + "}}], " + spec + "}}\n";
}

std::string claim_with(const std::string& devices) {
  return "---\n{apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: c, "
         "resourceVersion: '1'}, spec: {devices: {" +
         devices + "}}}\n" + stored_pod("resourceClaims: [{name: c, resourceClaimName: c}]");
}

std::string request_with(const std::string& field) {
  return claim_with("requests: [{name: r, exactly: {deviceClassName: d, " + field + "}}]");
}

std::string slice_with(const std::string& spec) {
  return "---\n{apiVersion: resource.k8s.io/v1, kind: ResourceSlice, metadata: {name: s}, spec: "
         "{driver: d, pool: {name: p}, " +
         spec + "}}\n";
}

std::string group_with(const std::string& spec) {
  return "---\n{apiVersion: scheduling.k8s.io/v1beta1, kind: PodGroup, metadata: {name: g, "
         "resourceVersion: '1'}, spec: {" +
         spec + "}}\n" + stored_pod("schedulingGroup: {podGroupName: g}");
}

/// Returns the warnings, and what the workloads say is not honored.
std::string all_warnings(const std::string& objects) {
  const ingest::Loaded loaded = load("", objects);
  std::string all = texts(loaded.warnings);
  for (const core::Workload& workload : loaded.inventory.workloads) {
    for (const std::string& phrase : workload.not_honoured) all += phrase + "\n";
  }
  return all;
}

TEST(FieldClasses, EveryFieldOfTheApiHasOne) {
  EXPECT_THAT(listed_fields(Use::kUnclassified), testing::IsEmpty());
  EXPECT_EQ(class_of(fields_of_kind("Pod"), "spec.containers.somethingNew"), Use::kUnclassified);
  EXPECT_EQ(class_of(fields_of_kind("Pod"), "spec.hostNetwork.somethingNew"), Use::kUnclassified);
}

TEST(FieldClasses, EachFieldThatIsWarnedAboutGetsItsWarning) {
  const std::string claims = "resourceClaims: [{name: c, resourceClaimTemplateName: t}]",
                    one_node = "only devices of one node", request = "ResourceClaim spec.devices.";
  const auto device = [](const std::string& field) {
    return slice_with("perDeviceNodeSelection: true, devices: [{name: a, " + field + "}]");
  };
  const std::map<std::string, std::pair<std::string, std::string>> samples = {
      {"Pod spec.topologySpreadConstraints",
       {stored_pod("topologySpreadConstraints: [{maxSkew: 1}]"), "spread"}},
      {"Job spec.scheduling.resourceClaims",
       {"{apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {scheduling: {" + claims +
            "}, template: {spec: {containers: [{name: c}]}}}}",
        "claims of a PodGroup"}},
      {"Deployment spec.scheduling.resourceClaims",
       {"{apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {scheduling: {"
        "schedulingPolicy: {gang: {}}, " +
            claims + "}, template: {spec: {containers: [{name: c}]}}}}",
        "claims of a PodGroup"}},
      {request + "requests.exactly.derivedAttributes",
       {request_with("derivedAttributes: [{name: a}]"), "derived attributes"}},
      {"ResourceSlice spec.devices.consumesCounters.compatibilityGroups",
       {device("consumesCounters: [{compatibilityGroups: [a]}]"), "compatibilityGroups is not"}},
      {"PodGroup spec.resourceClaims", {group_with(claims), "claims of a PodGroup"}},
      {request + "requests.firstAvailable",
       {claim_with("requests: [{name: r, firstAvailable: [{name: a}]}]"), "firstAvailable"}},
      {request + "requests.exactly.tolerations",
       {request_with("tolerations: [{key: a}]"), "device tolerations"}},
      {"ResourceSlice spec.allNodes", {slice_with("allNodes: true"), one_node}},
      {"ResourceSlice spec.nodeSelector", {slice_with("nodeSelector: {}"), one_node}},
      {"ResourceSlice spec.perDeviceNodeSelection", {device(""), one_node}},
      {"ResourceSlice spec.devices.allNodes", {device("allNodes: true"), one_node}},
      {"ResourceSlice spec.devices.nodeName", {device("nodeName: n"), one_node}},
      {"ResourceSlice spec.devices.nodeSelector", {device("nodeSelector: {}"), one_node}},
      {"ResourceSlice spec.devices.nodeAllocatableResources",
       {device("nodeAllocatableResources: {cpu: {}}"), "none of the node's CPU"}}};
  std::set<std::string> sampled;
  for (const auto& [field, sample] : samples) {
    sampled.insert(field);
    EXPECT_THAT(all_warnings(sample.first), testing::HasSubstr(sample.second)) << field;
  }
  EXPECT_EQ(listed_fields(Use::kWarned), sampled);
}

TEST(FieldClasses, EveryFieldOfOtherProjectsHasOne) {
  EXPECT_THAT(listed_fields(Use::kUnclassified, "crd-fields.txt"), testing::IsEmpty());
  const FieldTree* set = fields_of_kind("LeaderWorkerSet.leaderworkerset.x-k8s.io");
  EXPECT_EQ(class_of(set, "spec.placementPolicy.topology"), Use::kHonoredWhole);
  EXPECT_EQ(class_of(set, "spec.placementPolicy.somethingNew"), Use::kUnclassified);
}

TEST(FieldClasses, TheFieldsOfOtherProjectsThatAreWarnedAboutGetTheirWarning) {
  const auto object = [](const std::string& type, const std::string& spec) {
    return "{apiVersion: " + type + ", metadata: {name: a}, spec: {" + spec + "}}";
  };
  const std::string pod = "{containers: [{name: c}]}",
                    pod_set = "podSets: [{name: a, count: 1, template: {spec: " + pod + "}",
                    workload = "kueue.x-k8s.io/v1beta2, kind: Workload",
                    set = "leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet",
                    group = "leaderWorkerTemplate: {workerTemplate: {spec: " + pod + "}}, ";
  const std::map<std::string, std::string> samples = {
      {"priorityBoost", object(workload, pod_set + "}], priorityBoost: 5")},
      {"preemptionGates", object(workload, pod_set + "}], preemptionGates: [{name: g}]")},
      {"waitForPodsReady", object(workload, pod_set + "}], waitForPodsReady: {timeoutSeconds: 5}")},
      {"partialPreemption", object(workload, pod_set + ", partialPreemption: {}}]")},
      {"concurrentAdmissionPolicy", object("kueue.x-k8s.io/v1beta2, kind: ClusterQueue",
                                           "concurrentAdmissionPolicy: {migration: {}}")},
      {"consolidationMinRuntime",
       object("scheduling.run.ai/v2, kind: Queue", "resources: {}, consolidationMinRuntime: 1m")},
      {"schedulingPolicy", object(set, group + "scheduling: {schedulingPolicy: {gang: {}}}")},
      {"disruptionMode", object(set, group + "scheduling: {disruptionMode: {all: {}}}")},
      {"resourceClaims",
       object(set, group + "scheduling: {replica: {worker: {resourceClaims: [{name: c}]}}}")},
      {"resourceSharing", object("grove.io/v1beta1, kind: PodCliqueSet",
                                 "template: {resourceSharing: [{name: r}], cliques: [{name: c, "
                                 "spec: {podSpec: " +
                                     pod + "}}]}")},
      {"minResources",
       object("scheduling.volcano.sh/v1beta1, kind: PodGroup", "minResources: {cpu: 1}")},
      {"preferred",
       object("scheduling.volcano.sh/v1beta1, kind: PodGroup",
              "topologyAffinity: {podGroupAntiAffinity: {preferred: [{weight: 1}]}}")}};
  for (const std::string& field : listed_fields(Use::kWarned, "crd-fields.txt")) {
    const std::string name = field.substr(field.rfind('.') + 1);
    ASSERT_TRUE(samples.contains(name)) << field;
    EXPECT_THAT(all_warnings(samples.at(name)),
                testing::HasSubstr(name == "resourceClaims" ? "claims of a PodGroup" : name));
  }
}

TEST(FieldClasses, ANewerServersKeyGetsAWarningOnlyWhereItCouldChangeThePlacement) {
  const std::string key = "somethingNew: 1", warning = "somethingNew: unknown key";
  for (const std::string& objects :
       {stored_pod("", key), request_with(key), claim_with(key),
        group_with("schedulingPolicy: {gang: {minCount: 1, " + key + "}}")})
    EXPECT_THAT(all_warnings(objects), testing::HasSubstr(warning)) << objects;
  EXPECT_EQ(all_warnings(stored_pod(key)), "");
}

}  // namespace
}  // namespace tessera::test
