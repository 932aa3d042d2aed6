// SPDX-License-Identifier: Apache-2.0
// Grouping 100,000 workloads of eight kinds, or of a declared kind, on one core: from JSON text to
// named gangs.
#include <benchmark/benchmark.h>

#include <array>

#include "ingest/load/load.h"

namespace tessera::bench {
namespace {

constexpr std::size_t kMixedWorkloads = 100'000;

std::string mixed_workloads() {
  const std::string spec =
      R"("spec":{"containers":[{"name":"c","image":"registry.invalid/train:1","resources":)"
      R"({"requests":{"cpu":"32","memory":"200Gi"},"limits":{"nvidia.com/gpu":"4"}}}]}})";
  const std::string pod = "{" + spec;
  const std::string in_rack =
      R"({"metadata":{"annotations":{"kueue.x-k8s.io/podset-required-topology":"rack"}},)" + spec;
  const std::string segmented =
      R"({"metadata":{"annotations":{"kai.scheduler/segment-size":"4","kai.scheduler/topology":"t",)"
      R"("kai.scheduler/segment-topology-required-placement":"rack"}},)" +
      spec;
  const std::array<std::string, 3> kinds[] = {
      {"batch/v1", "Job", R"("parallelism":16,"template":)" + in_rack},
      {"jobset.x-k8s.io/v1alpha2", "JobSet",
       R"("replicatedJobs":[{"name":"w","replicas":4,"template":{"spec":{"template":)" + in_rack +
           "}}}]"},
      {"leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet",
       R"("leaderWorkerTemplate":{"size":8,"subGroupPolicy":{"subGroupSize":4},"workerTemplate":)" +
           pod + "}"},
      {"kubeflow.org/v1", "PyTorchJob",
       R"("pytorchReplicaSpecs":{"Master":{"template":)" + pod +
           R"(},"Worker":{"replicas":16,"template":)" + segmented + "}}"},
      {"kubeflow.org/v2beta1", "MPIJob",
       R"("mpiReplicaSpecs":{"Launcher":{"template":)" + pod +
           R"(},"Worker":{"replicas":8,"template":)" + in_rack + "}}"},
      {"ray.io/v1", "RayCluster",
       R"("headGroupSpec":{"template":)" + pod +
           R"(},"workerGroupSpecs":[{"groupName":"w","replicas":4,"template":)" + in_rack + "}]"},
      {"apps/v1", "StatefulSet", R"("replicas":4,"template":)" + in_rack},
      {"apps/v1", "Deployment", R"("template":)" + pod}};
  std::string text;
  for (std::size_t i = 0; i < kMixedWorkloads; ++i) {
    const auto& [version, kind, fields] = kinds[i % std::size(kinds)];
    text += R"({"apiVersion":")" + version + R"(","kind":")" + kind + R"(","metadata":{"name":"w)" +
            std::to_string(i) + R"(","labels":{"kueue.x-k8s.io/queue-name":"q"}},"spec":{)" +
            fields + "}}\n";
  }
  return text;
}

/// Three roles each, with a level, a fallback and a classifier.
std::string declared_workloads() {
  std::string text =
      R"({"apiVersion":"kai.scheduler/v1","kind":"ResourceInterface","metadata":{"name":"w"},"spec":{)"
      R"("targetGVK":{"group":"x.io","version":"v1","kind":"W"},"gangScheduling":{"podGroups":[{)"
      R"("name":"main","topology":"t","subgroups":[{"foreach":".spec.roles[] as $r",)"
      R"("componentName":"$r.name","minReplicasPath":["$r.min","$r.size"],"replicasPath":"$r.size",)"
      R"("required":"rack","podClassifier":{"matchExpressions":[)"
      R"({"key":"role","operator":"Equals","valuePath":"$r.name"}]}}]}]}}})";
  for (std::size_t i = 0; i < kMixedWorkloads; ++i) {
    text +=
        "\n"
        R"({"apiVersion":"x.io/v1","kind":"W","metadata":{"name":"w)" +
        std::to_string(i) +
        R"("},"spec":{"roles":[{"name":"head","size":1},{"name":"prefill","size":4},)"
        R"({"name":"decode","size":16,"min":8}]}})";
  }
  return text;
}

void group_workloads(benchmark::State& state, std::string (*make)()) {
  const std::string text = make();
  const config::Settings settings = config::built_in_settings();
  reader::Cutting cutting;
  cutting.threads = 1;
  for (auto _ : state) {
    ingest::Loader loader(settings, cutting);
    loader.keep(ingest::Keep::kEverything);
    loader.read_text(text, "workloads", ingest::Role::kRequest);
    if (loader.finish().to_place.size() != kMixedWorkloads)
      return state.SkipWithError("workloads are missing");
  }
}

[[maybe_unused]] const auto* const kGroupingRow =
    benchmark::RegisterBenchmark("BM_GroupMixed/one core/100000", group_workloads, mixed_workloads)
        -> Unit(benchmark::kMillisecond);
[[maybe_unused]] const auto* const kDeclaredRow =
    benchmark::RegisterBenchmark("BM_GroupDeclared/one core/100000", group_workloads,
                                 declared_workloads) -> Unit(benchmark::kMillisecond);

}  // namespace

}  // namespace tessera::bench
