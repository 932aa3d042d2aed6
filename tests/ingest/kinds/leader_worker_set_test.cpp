// SPDX-License-Identifier: Apache-2.0
// The labels and the environment of the pods of a LeaderWorkerSet.

#include <gtest/gtest.h>

#include "tests/output/views/grouped.h"

namespace tessera::test {
namespace {

nlohmann::json lws_pods(int size, const std::string& policy, bool leader_has_tpu = true) {
  const std::string tpu =
      "{spec: {containers: [{name: c, env: [{name: KEY, value: secret}], resources: {limits: "
      "{google.com/tpu: 4}}}]}}";
  return Grouped(manifest("leaderworkerset.x-k8s.io/v1 LeaderWorkerSet",
                          "leaderWorkerTemplate: {size: " + std::to_string(size) +
                              ", subGroupPolicy: {subGroupSize: " + policy + "}, workerTemplate: " +
                              tpu + ", leaderTemplate: " + (leader_has_tpu ? tpu : "POD") + "}"))
      .pods();
}

std::string lws_label(const nlohmann::json& pod, const std::string& name) {
  return pod["metadata"]["labels"].value("leaderworkerset.sigs.k8s.io/" + name, "-");
}

std::string variable(const nlohmann::json& pod, const std::string& name) {
  for (const nlohmann::json& each : pod["spec"]["containers"][0]["env"]) {
    if (each["name"] == name) return each["value"];
  }
  return "-";
}

TEST(LeaderWorkerSet, PodsHaveTheirSubgroupAndItsSegmentIndex) {
  const std::pair<std::string, std::string> cases[] = {{"4", "00001111"},
                                                       {"4", "000001111"},
                                                       {"4, type: LeaderExcluded", "-00001111"},
                                                       {"2", "00011"},
                                                       {"2, type: LeaderExcluded", "-0011"},
                                                       {"1", "012"},
                                                       {"1, type: LeaderExcluded", "-12"},
                                                       {"4", "0000"},
                                                       {"4", "00000"},
                                                       {"1", "0"},
                                                       {"2", "000"},
                                                       {"3", "0000111"},
                                                       {"null", "---"}};
  for (const auto& [policy, right] : cases) {
    std::string labels, segments;
    for (const nlohmann::json& pod : lws_pods(static_cast<int>(right.size()), policy)) {
      EXPECT_EQ(pod["metadata"]["annotations"].value("tessera.dev/rank", ""),
                lws_label(pod, "worker-index"));
      labels += lws_label(pod, "subgroup-index");
      segments += variable(pod, "KAI_SEGMENT_INDEX");
    }
    EXPECT_EQ(labels, right) << policy;
    EXPECT_EQ(segments, right) << policy;
  }
}

TEST(LeaderWorkerSet, TpuIdsAndHostsAreThoseOfTheSubgroup) {
  const struct {
    std::string policy;
    bool leader_has_tpu;
    std::string ids, hosts_of_worker_1, hosts_of_last;
  } cases[] = {{"2", true, "0101", "x-0.x,x-0-1.x", "x-0-2.x,x-0-3.x"},
               {"2", false, "-0101", "x-0-1.x,x-0-2.x", "x-0-3.x,x-0-4.x"},
               {"2", true, "01201", "x-0.x,x-0-1.x,x-0-2.x",
                "x-0-3.x,x-0-4.x"},  // LWS itself gets this wrong
               {"1", true, "000", "x-0-1.x", "x-0-2.x"},
               {"null", false, "-01", "x-0-1.x,x-0-2.x", "x-0-1.x,x-0-2.x"}};
  for (const auto& c : cases) {
    const nlohmann::json pods =
        lws_pods(static_cast<int>(c.ids.size()), c.policy, c.leader_has_tpu);
    std::string ids;
    for (const nlohmann::json& pod : pods) ids += variable(pod, "TPU_WORKER_ID");
    EXPECT_EQ(ids, c.ids);
    EXPECT_EQ(variable(pods[1], "TPU_WORKER_HOSTNAMES"), c.hosts_of_worker_1);
    EXPECT_EQ(variable(pods.back(), "TPU_WORKER_HOSTNAMES"), c.hosts_of_last);
  }
}

TEST(LeaderWorkerSet, KeysAreHashesAndWrittenEnvironmentIsNotShown) {
  const nlohmann::json pod = lws_pods(4, "2").back();
  EXPECT_EQ(lws_label(pod, "group-key"),
            "25f319b865b4c3e19e9fd81b6fb3fa20becb4088");  // default/x-0
  EXPECT_EQ(lws_label(pod, "subgroup-key"), "e5a505296905a13d56158cdc5b27c03bf50a0f0e");  // x-0/1
  EXPECT_EQ(variable(pod, "KEY"), "-");
}

}  // namespace

}  // namespace tessera::test
