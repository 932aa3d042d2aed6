// SPDX-License-Identifier: Apache-2.0
#include "tests/server/scheduler/served.h"

#include <gtest/gtest.h>

#include <memory>

#include "server/objects/gang_life.h"
#include "server/service/engines.h"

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

std::string kai_queue_yaml(int gpus) {
  return "---\n{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: k}, spec: "
         "{resources: {cpu: {limit: -1}, memory: {limit: -1}, gpu: {limit: " +
         std::to_string(gpus) + "}}}}\n";
}

std::string pod_group_yaml(const std::string& name, int min_member) {
  return "---\n{apiVersion: scheduling.run.ai/v2alpha2, kind: PodGroup, metadata: {name: " + name +
         "}, spec: {queue: k, minMember: " + std::to_string(min_member) +
         ", topologyConstraint: {topology: q, preferredTopologyLevel: nvidia.com/gpu.clique}}}\n";
}

std::string member_yaml(const std::string& group, int i, const std::string& node) {
  return "---\n{apiVersion: v1, kind: Pod, metadata: {name: " + group + "-" + std::to_string(i) +
         ", annotations: {pod-group-name: " + group + "}}, spec: {schedulerName: kai-scheduler, " +
         (node.empty() ? "" : "nodeName: " + node + ", ") +
         "containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]}}\n";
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

Served::Served(bool behind_actors, const std::string& settings, const std::string& profile)
    : make(behind_actors ? server::engine_behind_actors : server::local_engine),
      setup{"apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nthreads: {solver: 1}\n" +
                settings,
            profile, true} {
  restart();
}

int Served::write(const std::string& yaml, const api::Write& like) {
  const auto writes = api::writes_of(yaml, like);
  if (!writes) return writes.error().code;
  int code = 0;
  for (const auto& answer : scheduler->write(*writes, now))
    code = answer ? 200 : answer.error().code;
  if (settles) settle();
  return code;
}

int Served::edit(const std::string& workload, const std::string& patch, bool by_operator) {
  return write(
      "{apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: " + workload + "}}",
      {.verb = api::Write::Verb::kPatch, .patch = patch, .by_operator = by_operator});
}

void Served::settle() {
  server::Commit commit = scheduler->settle(now);
  for (const server::ItemChange& each : commit.items) {
    if (!each.item.gang) continue;
    EXPECT_EQ(live::broken_invariant(*each.item.gang), "") << each.item.gang->workload->key();
  }
  for (server::Rows* rows : {&tail, &journal})
    rows->insert(rows->end(), commit.rows.begin(), commit.rows.end());
  events.insert(events.end(), commit.events.begin(), commit.events.end());
  catalogue->take(commit, 1000);
  bool again = false;
  for (const server::LifeEvent& event : commit.events) again = acknowledge_evict(event) || again;
  if (again) settle();
}

bool Served::acknowledge_evict(const server::LifeEvent& event) const {
  if (!acknowledges_evicts || event.what != server::LifeEvent::What::kEvict) return false;
  scheduler->acknowledge(event.id, now);
  return true;
}

void Served::take_snapshot() {
  snapshot = scheduler->snapshot().next(SIZE_MAX, true);
  tail.clear();
}

void Served::restart() {
  scheduler = std::make_unique<server::Scheduler>(make);
  const Result<void> recovered =
      scheduler->recover(snapshot, true).and_then([&] { return scheduler->recover(tail, false); });
  EXPECT_TRUE(recovered) << recovered.error().text();
  server::Commit found = scheduler->everything();
  events = found.events;
  (catalogue = std::make_unique<server::WatchCache>())->take(found, 0);
  EXPECT_TRUE(scheduler->start(setup, now));
  for (const server::LifeEvent& event : found.events) acknowledge_evict(event);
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
  for (const api::Item& item : catalogue->all()) text += item.text() + "\n";
  return text;
}

}  // namespace tessera::test
