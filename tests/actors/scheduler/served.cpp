// SPDX-License-Identifier: Apache-2.0
#include "tests/actors/scheduler/served.h"

#include <gtest/gtest.h>

#include <memory>

#include "actors/engine/local_engine.h"
#include "actors/runtime/system.h"

namespace tessera::test {

std::string node_yaml(int i) {
  const std::string name = "n" + std::to_string(i);
  return "---\n{apiVersion: v1, kind: Node, metadata: {name: " + name +
         ", labels: {os: linux, kubernetes.io/hostname: " + name + ", nvidia.com/gpu.clique: r" +
         std::to_string(i / 4) +
         "}}, status: {allocatable: {cpu: 8, nvidia.com/gpu: 4, pods: 9}, conditions: [{type: "
         "Ready, status: 'True'}]}}\n";
}

std::string job_yaml(const std::string& name, int pods, const std::string& metadata) {
  return "---\n{apiVersion: batch/v1, kind: Job, metadata: {name: " + name +
         ", labels: {kueue.x-k8s.io/queue-name: q}" + metadata +
         "}, spec: {parallelism: " + std::to_string(pods) +
         ", template: {metadata: {annotations: {kueue.x-k8s.io/podset-required-topology: "
         "nvidia.com/gpu.clique}}, spec: {containers: [{name: c, resources: {limits: "
         "{nvidia.com/gpu: 4}}}]}}}}\n";
}

std::string pod_yaml(const std::string& name, const std::string& job, const std::string& node) {
  return "---\n{apiVersion: v1, kind: Pod, metadata: {name: " + name +
         ", ownerReferences: [{apiVersion: batch/v1, kind: Job, controller: true, name: " + job +
         "}]}, spec: {nodeName: " + node +
         ", containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]}, status: "
         "{conditions: [{type: Ready, status: 'True'}]}}\n";
}

std::vector<std::string> queue_yamls(int quota) {
  const std::string head = "---\n{apiVersion: kueue.x-k8s.io/v1beta2, metadata: {name: q}, kind: ";
  return {head +
              "Topology, spec: {levels: [{nodeLabel: nvidia.com/gpu.clique}, {nodeLabel: "
              "kubernetes.io/hostname}]}}\n",
          head + "ResourceFlavor, spec: {nodeLabels: {os: linux}, topologyName: q}}\n",
          head +
              "ClusterQueue, spec: {namespaceSelector: {}, resourceGroups: [{coveredResources: "
              "[cpu, nvidia.com/gpu], flavors: [{name: q, resources: [{name: cpu, nominalQuota: "
              "999}, {name: nvidia.com/gpu, nominalQuota: " +
              std::to_string(quota) + "}]}]}]}}\n",
          head + "LocalQueue, spec: {clusterQueue: q}}\n"};
}

Served::Served(bool behind_actors, const std::string& settings)
    : configuration("apiVersion: tessera.dev/v1alpha1\nkind: Configuration\n" + settings) {
  make = [behind_actors](const std::shared_ptr<const core::Inventory>& state,
                         const config::Settings& read) -> std::unique_ptr<core::Driver> {
    actors::SystemOptions options;
    options.engine.profile = *read.find_profile("default");
    options.engine.live = true;
    options.engine.solver_threads = 1;
    options.limits.inputs = SIZE_MAX;
    options.limits.pods_ready = read.pods_ready;
    if (behind_actors) return std::make_unique<actors::System>(state, std::move(options));
    return std::make_unique<core::LocalEngine>(std::make_shared<core::Definitions>(state),
                                               options.engine, options.limits);
  };
  restart();
}

int Served::write(const std::string& yaml, const api::Write& like) {
  const auto writes = api::writes_of(yaml, like);
  if (!writes) return writes.error().code;
  int code = 0;
  for (const api::Write& each : *writes) {
    const auto answer = scheduler->write(each, now);
    code = answer ? 200 : answer.error().code;
  }
  if (settles) settle();
  return code;
}

int Served::edit(const std::string& workload, const std::string& patch, bool by_operator) {
  return write(
      "{apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: " + workload + "}}",
      {.verb = api::Write::Verb::kPatch, .patch = patch, .by_operator = by_operator});
}

void Served::settle() {
  for (actors::Row& row : scheduler->settle(now)) tail.push_back(std::move(row));
}

void Served::restart() {
  scheduler = std::make_unique<actors::Scheduler>(make);
  const Result<void> recovered = scheduler->recover(snapshot, tail);
  EXPECT_TRUE(recovered) << recovered.error().text();
  EXPECT_TRUE(scheduler->start(configuration, now));
  settle();
}

std::string Served::nodes(const std::string& name) const {
  std::string text;
  if (!gang(name) || !gang(name)->admission) return text;
  for (const auto domain : gang(name)->admission->pod_sets[0].domains)
    text += domain.values.back().str() + " ";
  return text;
}

std::string Served::dump() const {
  std::string text;
  live::LiveObjects& objects = scheduler->objects();
  for (const auto& [key, entry] : objects.entries()) {
    if (!entry.object->kind->is_workload()) text += entry.object->text() + "\n";
  }
  for (const auto& [key, gang] : objects.gangs().all()) {
    if (const api::Item item =
            api::find_item(objects, live::workload_kind(), "default", gang->workload->name))
      text += item.text() + "\n";
  }
  return text;
}

}  // namespace tessera::test
