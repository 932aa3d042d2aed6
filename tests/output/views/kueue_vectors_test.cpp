// SPDX-License-Identifier: Apache-2.0
// Against answers that Kueue computed: Workloads, field errors, ungating. What a listed deviation
// changes is left out here; kind_table_test.cpp has the right values.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "ingest/fields/field_errors.h"
#include "output/views/kueue_view.h"
#include "output/views/ungating.h"
#include "tests/output/views/grouped.h"
#include "topology/nodes/quantity.h"

namespace tessera::test {
namespace {

using nlohmann::json;

/// What two equal pod sets have in common.
json comparable_pod_set(json pods, const json& deviations) {
  static const std::map<std::string, const char*> kChanged = {
      {"pod-group-names", "name"},
      {"spark-requests", "requests"},
      {"pod-group-first-pod", "topologyRequest"},
      {"mpi-worker-nil", "count"},
      {"ray-clamp", "count"},
      {"ray-suspended-group", "count"},
      {"ray-autoscaling-min", "minCount"},
      {"sts-ordinals", "podIndexOffset"}};
  json out;
  for (const char* key : {"name", "count", "minCount", "topologyRequest", "podIndexOffset",
                          "nodeSelector", "tolerations"})
    out[key] = pods[key];
  for (const auto& each : pods["requests"].items()) {
    const std::int64_t amount =
        *topology::Quantity::parse(each.value().get<std::string>())->milli_value();
    if (amount != 0) out["requests"][each.key()] = amount;
  }
  for (const std::string tag : deviations) {
    if (kChanged.contains(tag)) out.erase(kChanged.at(tag));
  }
  return out;
}

/// In the form of the vectors.
json as_vector(json workload) {
  json &metadata = workload["metadata"], &spec = workload["spec"], &marks = metadata["annotations"];
  json out{{"name", metadata["name"]},
           {"queue", spec["queueName"]},
           {"priority", spec["priority"]},
           {"maximumExecutionTimeSeconds", spec["maximumExecutionTimeSeconds"]},
           {"componentIndex", marks["kueue.x-k8s.io/component-workload-index"]}};
  if (marks.contains("kueue.x-k8s.io/is-group-workload")) out["groupWorkload"] = true;
  if (marks.contains("kueue.x-k8s.io/elastic-job")) out["elastic"] = true;
  const auto named = [](const json& object) {
    return object.value("kind", "") + "/" + object.value("name", "");
  };
  if (spec.contains("priorityClassRef"))
    out["priorityClass"] =
        spec["priorityClassRef"].value("group", "") + "/" + named(spec["priorityClassRef"]);
  std::set<std::string> owners;
  for (const json& owner : metadata["ownerReferences"]) owners.insert(named(owner));
  out["owners"] = owners;
  for (json pods : spec["podSets"]) {
    json pod = pods["template"];
    pods.update(pod["spec"]);
    pods["requests"] = pod["spec"]["containers"][0]["resources"]["requests"];
    pods["podIndexOffset"] = pod["metadata"]["annotations"]["kueue.x-k8s.io/pod-index-offset"];
    out["podSets"].push_back(pods);
  }
  return out;
}

std::string comparable_workload(json workload, json& vector) {
  json out;
  for (const char* key : {"queue", "priority", "priorityClass", "maximumExecutionTimeSeconds",
                          "componentIndex", "groupWorkload", "elastic"})
    out[key] = workload[key];
  if (vector["kind"] != "deployment") out["name"] = {workload["name"], workload["owners"]};
  std::vector<std::string> pod_sets;
  for (const json& pods : workload["podSets"])
    pod_sets.push_back(comparable_pod_set(pods, vector["deviation"]).dump());
  if (vector["kind"] == "podgroup") std::sort(pod_sets.begin(), pod_sets.end());
  out["podSets"] = pod_sets;
  return out.dump();
}

TEST(KueueVectors, ManifestsGiveKueuesWorkloads) {
  std::vector<json> vectors = vectors_of("kinds-kueue");
  ASSERT_EQ(vectors.size(), 988U);
  for (json& vector : vectors) {
    const Grouped grouped(objects_of(vector), in_dialect(config::Dialect::kKueue),
                          output::GroupForm::kKueue);
    const bool complains = vector["expect"].size() > vector["expect"].count("workloads");
    std::multiset<std::string> found, right;
    for (const auto& gang : grouped.report.gangs)
      found.insert(comparable_workload(as_vector(kueue_workload_json(gang)), vector));
    for (const json& workload : vector["expect"]["workloads"])
      right.insert(comparable_workload(workload, vector));
    EXPECT_EQ(found, right) << vector["id"];
    EXPECT_FALSE(complains && grouped.report.errors.empty()) << vector["id"];
  }
}

std::string plain_field(std::string field) {
  std::erase_if(field, [](char c) { return c == '"' || c == ']'; });
  std::replace(field.begin(), field.end(), '[', '.');
  if (field.starts_with("spec.rayClusterConfig")) field.replace(15, 6, "Spec");
  return field.starts_with("spec.runtimeRef(") ? field.substr(field.find(')') + 2) : field;
}

TEST(KueueVectors, JobsGiveKueuesFieldErrors) {
  std::vector<json> vectors = vectors_of("validation-jobs");
  ASSERT_EQ(vectors.size(), 494U);
  config::KindSettings like_kueue;
  like_kueue.elastic_topology = like_kueue.grouped_slices = false;
  for (json& vector : vectors) {
    SCOPED_TRACE(vector["id"].dump());
    const Grouped grouped(objects_of(vector), like_kueue);
    std::vector<Error> found = grouped.loaded.name_faults;
    for (const auto& each : grouped.report.errors) found.push_back(each.error);
    const json& right = vector["expect"]["errors"];
    if (right.dump().find("cannot unmarshal string") != std::string::npos) continue;
    std::set<std::string> fields;
    for (const json& error : right) {
      const std::string field = *fields.insert(plain_field(error.value("field", ""))).first;
      const auto tells = [&](const Error& each) {
        const bool typed =
            ingest::fault_parts(each.message)
                .code.starts_with(error.value("type", "").substr(field.empty() ? 0 : 10));
        return field.empty() ||
               (plain_field(each.where.field) == field && typed &&
                (error.contains("loose") || each.message.ends_with(error.value("detail", ""))));
      };
      EXPECT_TRUE(std::any_of(found.begin(), found.end(), tells)) << error << grouped.errors();
    }
    if (vector.contains("deviation") || fields.contains("")) continue;  // we report more
    for (const Error& each : found)
      EXPECT_TRUE(fields.contains(plain_field(each.where.field))) << each.text();
  }
}

std::deque<ingest::PodObject> live_pods(const json& vector, const std::string& pod_set) {
  std::deque<ingest::PodObject> pods;
  for (const json& each : vector["pods"]) {
    if (each["podSet"] != pod_set || each.value("phase", "") == "Failed" ||
        each.value("phase", "") == "Succeeded")
      continue;
    ingest::PodObject& pod = pods.emplace_back();
    pod.header.name = each["name"];
    pod.header.labels = each.value("labels", ingest::TextMap());
    pod.header.annotations = each.value("annotations", ingest::TextMap());
    for (const auto& pair : each.value("nodeSelector", ingest::TextMap()))
      pod.node_selector.emplace_back(pair);
    if (each.value("gated", false)) pod.gates.emplace_back(output::kTopologyGate);
  }
  return pods;
}

/// The selector of each ungated pod.
json ungated_pods(json& vector) {
  solver::Gang gang;
  for (json& each : vector["podSets"]) {
    const json request =
        each["topologyRequest"].is_null() ? json::object() : each["topologyRequest"];
    solver::PodSet& pods = gang.pod_sets.emplace_back();
    pods.count = each["count"];
    pods.unit = request.value("podSetGroupName", "");
    pods.index = {request.value("podIndexLabel", ""), request.value("subGroupIndexLabel", ""),
                  request.value("subGroupCount", 0), 0};
  }
  json out;
  for (std::size_t p = 0; p < gang.pod_sets.size(); ++p) {
    const json& set = vector["podSets"][p];
    const auto pods = live_pods(vector, set["name"]);
    if (pods.empty() || !set.contains("levels")) continue;
    output::Assignment assignment{set["levels"], {}};
    for (const json& domain : set["domains"])
      assignment.domains.push_back({domain["values"], domain["count"]});
    ingest::PodList list;
    for (const auto& pod : pods) list.push_back(&pod);
    const auto ungated = ungate(gang, p, set["count"], assignment, list,
                                vector.value("unhealthyNodes", std::vector<std::string>()));
    if (!ungated) return {};
    EXPECT_TRUE(vector["expect"].contains("error") ||
                vector["expect"]["modes"].value(set.value("name", ""), "") == ungated->order)
        << ungated->order;
    for (const auto& [pod, domain] : ungated->pods) {
      for (const auto& [key, value] : pod->node_selector) out[pod->header.name][key] = value;
      for (std::size_t i = 0; i < assignment.levels.size(); ++i)
        out[pod->header.name][assignment.levels[i]] = domain->values[i];
    }
  }
  return out;
}

TEST(KueueVectors, PodsAreUngatedAsByKueue) {
  std::vector<json> vectors = vectors_of("ungating");
  ASSERT_EQ(vectors.size(), 353U);
  for (json& vector : vectors) {
    SCOPED_TRACE(vector["id"].dump());
    json right;
    for (const json& each : vector["expect"]["ungated"])
      right[each.value("pod", "")] = each["nodeSelector"];
    EXPECT_EQ(ungated_pods(vector).dump(), right.dump());
  }
}

}  // namespace

}  // namespace tessera::test
