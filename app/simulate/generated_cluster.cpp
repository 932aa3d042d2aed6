// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/generated_cluster.h"

#include <algorithm>
#include <boost/random/mersenne_twister.hpp>
#include <boost/random/uniform_int_distribution.hpp>
#include <cmath>
#include <string>

#include "topology/text/digits.h"

namespace tessera::app {
namespace {

constexpr std::int64_t kCoresOfTray = 144, kGibibytesOfTray = 920;

std::string generated_node(const ClusterPlan& plan, std::int64_t number, bool ready) {
  const std::int64_t rack = number / plan.trays;
  const std::string name =
      "gb-r" + zero_padded(rack, 5) + "-n" + zero_padded(number % plan.trays, 2);
  const std::string resources = R"({"cpu":")" + std::to_string(kCoresOfTray) + R"(","memory":")" +
                                std::to_string(kGibibytesOfTray) + R"(Gi","nvidia.com/gpu":")" +
                                std::to_string(plan.gpus) + R"(","pods":"110"})";
  std::string out = R"({"apiVersion":"v1","kind":"Node","metadata":{"name":")" + name +
                    R"(","labels":{"kubernetes.io/hostname":")" + name +
                    R"(","nvidia.com/gpu.clique":"nvl-)" + zero_padded(rack, 5) +
                    R"(","topology.kubernetes.io/zone":"zone-)" +
                    zero_padded(rack / plan.racks_per_block, 4) +
                    R"(","beta.kubernetes.io/arch":"arm64","kubernetes.io/os":"linux")";
  out += !plan.kwok
             ? "}}"
             : R"(,"type":"kwok"},"annotations":{"kwok.x-k8s.io/node":"fake"}},"spec":{"taints":)"
               R"([{"key":"kwok.x-k8s.io/node","value":"fake","effect":"NoSchedule"}]})";
  return out + R"(,"status":{"allocatable":)" + resources + R"(,"capacity":)" + resources +
         R"(,"conditions":[{"type":"Ready","status":")" + (ready ? "True" : "False") + "\"}]}}\n";
}

void generate_queues(const ClusterPlan& plan, const output::TextSink& out) {
  const auto object = [&](const char* kind, const std::string& names, const std::string& spec) {
    out(std::string(R"({"apiVersion":"kueue.x-k8s.io/v1beta2","kind":")") + kind +
        R"(","metadata":{)" + names + R"(},"spec":{)" + spec + "}}\n");
  };
  object("Topology", R"("name":"nvl")",
         R"("levels":[{"nodeLabel":"topology.kubernetes.io/zone"},)"
         R"({"nodeLabel":"nvidia.com/gpu.clique"},{"nodeLabel":"kubernetes.io/hostname"}])");
  object("ResourceFlavor", R"("name":"gb200")",
         R"("nodeLabels":{"kubernetes.io/os":"linux"},"topologyName":"nvl")");
  const std::string policy =
      plan.preemption
          ? R"("preemption":{"withinClusterQueue":"LowerPriority","reclaimWithinCohort":"Any"},)"
          : "";
  for (std::int64_t queue = 0; queue < plan.queues; ++queue) {
    const auto quota = [&](const char* resource, std::int64_t of_tray, const char* unit) {
      const std::int64_t all = plan.racks * plan.trays * of_tray;
      const std::int64_t share = all / plan.queues + (queue < all % plan.queues ? 1 : 0);
      return std::string(R"({"name":")") + resource + R"(","nominalQuota":")" +
             std::to_string(share) + unit + "\"}";
    };
    const std::string name = "\"team-" + std::to_string(queue) + "\"";
    object("ClusterQueue", R"("name":)" + name,
           R"("cohortName":"all",)" + policy +
               R"("namespaceSelector":{},"resourceGroups":[{"coveredResources":)"
               R"(["cpu","memory","nvidia.com/gpu"],"flavors":[{"name":"gb200","resources":[)" +
               quota("cpu", kCoresOfTray, "") + "," + quota("memory", kGibibytesOfTray, "Gi") +
               "," + quota("nvidia.com/gpu", plan.gpus, "") + "]}]}]");
    object("LocalQueue", R"("namespace":"default","name":)" + name, R"("clusterQueue":)" + name);
  }
}

}  // namespace

void generate_cluster(const ClusterPlan& plan, const output::TextSink& out) {
  const std::int64_t nodes = plan.racks * plan.trays;
  std::int64_t down = std::llround(plan.down * static_cast<double>(nodes));
  boost::random::mt19937_64 random(plan.seed);
  for (std::int64_t i = 0; i < nodes; ++i) {
    // Selection sampling chooses exactly that many nodes in one pass.
    const bool ready =
        boost::random::uniform_int_distribution<std::int64_t>(1, nodes - i)(random) > down;
    if (!ready) --down;
    out(generated_node(plan, i, ready));
  }
  if (plan.queues > 0) generate_queues(plan, out);
}

}  // namespace tessera::app
