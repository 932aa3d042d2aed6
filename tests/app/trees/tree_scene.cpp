// SPDX-License-Identifier: Apache-2.0
#include "tests/app/trees/tree_scene.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>

namespace tessera::app_test {
namespace {

using nlohmann::json;

json object_of(const char* api, const char* kind, const std::string& name, const json& spec) {
  const std::size_t slash = name.find('/');
  json metadata{{"name", name.substr(slash + 1)}};
  if (slash != std::string::npos) metadata["namespace"] = name.substr(0, slash);
  return {{"apiVersion", api}, {"kind", kind}, {"metadata", metadata}, {"spec", spec}};
}

json pod_spec_of(int gpus) {
  return json::parse(R"({"containers":[{"name":"m","resources":{"requests":{"nvidia.com/gpu":")" +
                     std::to_string(gpus) + R"("}}}]})");
}

json patched(json value, const std::string& more) {
  value.merge_patch(json::parse(more));
  return value;
}

std::string nodes_of(const TreeScene& scene) {
  std::string text;
  for (std::size_t r = 0; r < scene.racks.size(); ++r) {
    const std::string rack = "r" + std::to_string(r + 1);
    for (int h = 1; h <= scene.racks[r]; ++h) {
      const std::string name = rack + (h < 10 ? "-n0" : "-n") + std::to_string(h);
      json node = object_of("v1", "Node", name, json::object());
      node["metadata"]["labels"] = {{"block", "b" + std::to_string(r / 2 + 1)},
                                    {"rack", rack},
                                    {"kubernetes.io/hostname", name}};
      node["status"]["allocatable"] = {{"nvidia.com/gpu", "4"}, {"pods", "110"}};
      node["status"]["conditions"][0] = {
          {"type", "Ready"},
          {"status", scene.down.find(name) == std::string::npos ? "True" : "False"}};
      text += node.dump() + "\n";
    }
  }
  return text;
}

}  // namespace

std::string indexed_job(const std::string& name, int pods, const Annotations& of_pods) {
  json spec{{"parallelism", pods}, {"completions", pods}, {"completionMode", "Indexed"}};
  spec["template"]["spec"] = pod_spec_of(4);
  spec["template"]["metadata"]["annotations"] = of_pods;
  return object_of("batch/v1", "Job", name, spec).dump() + "\n";
}

std::string pod_group(const std::string& name, const std::vector<ScenePods>& groups,
                      const Annotations& annotations, const std::string& spec,
                      const std::map<std::string, std::string>& running) {
  json gang = object_of("scheduling.run.ai/v2alpha2", "PodGroup", name, json::parse(spec));
  gang["metadata"]["annotations"] = annotations;
  std::string pods;
  for (const ScenePods& group : groups) {
    gang["spec"]["subGroups"].push_back(
        patched({{"name", group.name}, {"minMember", group.count}}, group.more));
    for (int i = 0; i < group.count; ++i) {
      const std::string own = group.name + "-" + std::to_string(i);
      json pod = object_of("v1", "Pod", name + "-" + own, pod_spec_of(group.gpus));
      pod["metadata"]["annotations"]["pod-group-name"] = gang["metadata"]["name"];
      pod["metadata"]["labels"]["kai.scheduler/subgroup-name"] = group.name;
      pod["spec"]["schedulerName"] = "kai-scheduler";
      if (running.contains(own)) pod["spec"]["nodeName"] = running.at(own);
      pods += pod.dump() + "\n";
    }
  }
  return gang.dump() + "\n" + pods;
}

std::string tree_workload(const std::string& name, const std::vector<ScenePods>& pod_sets,
                          const std::string& groups) {
  json workload = object_of("kueue.x-k8s.io/v1beta2", "Workload", name, json::object());
  workload["metadata"]["annotations"]["tessera.dev/groups"] = groups;
  for (const ScenePods& each : pod_sets) {
    workload["spec"]["podSets"].push_back(
        patched({{"name", each.name},
                 {"count", each.count},
                 {"template", {{"spec", pod_spec_of(each.gpus)}}}},
                each.more));
  }
  return workload.dump() + "\n";
}

Answer TreeScene::run(std::vector<std::string> words) const {
  const Scratch scratch;
  const std::string config =
      "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nprofiles: [{name: own, " + profile +
      "}]\ntopologies: [{name: fabric, levels: [{label: block}, {label: rack, " + rack_level +
      (host_level ? "}, {label: kubernetes.io/hostname}]}]\n" : "}]}]\n");
  words.insert(words.end(), {"-C", scratch.file("cluster.jsonl", nodes_of(*this) + state),
                             "--config", scratch.file("config.yaml", config)});
  if (!gangs.empty()) words.insert(words.end(), {"-f", scratch.file("gangs.jsonl", gangs)});
  if (words[0] == "schedule" || words[0] == "explain") words.emplace_back("--profile=own");
  return tessera(words);
}

std::string TreeScene::placed(const std::vector<std::string>& flags) const {
  std::vector<std::string> words{"schedule", "-o", "pods", "--no-headers", "--exit-zero"};
  words.insert(words.end(), flags.begin(), flags.end());
  const Answer answer = run(words);
  EXPECT_EQ(answer.exit, 0) << answer.err;
  if (host_level) {
    const Answer checked = run({"verify", "--answer", Scratch().file("answer", answer.out)});
    EXPECT_EQ(checked.exit, 0) << checked.out << checked.err;
  }
  std::string text, group_before, rack_before;
  int count = 0;
  for (const std::string& line : lines_of(answer.out)) {
    std::string ns, workload, group, pod, node;
    std::istringstream(line) >> ns >> workload >> group >> pod >> node;
    group.insert(0, workload.substr(workload.find('/') + 1) + "/");
    const std::string rack = node.substr(node.find('r'), 2);
    if (group != group_before) text += (text.empty() ? "" : "; ") + group;
    if (group != group_before || rack != rack_before) {
      text += " " + rack + ":";
      count = 0;
    }
    text.replace(text.rfind(':') + 1, std::string::npos, std::to_string(++count));
    group_before = group;
    rack_before = rack;
  }
  return text;
}

}  // namespace tessera::app_test
