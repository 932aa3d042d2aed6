// SPDX-License-Identifier: Apache-2.0
// Allocated claims, shared counters, implicit names, node features, and mistakes in typed claims.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/app/run_tessera.h"

namespace tessera::app_test::device_test {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;

std::string object(const std::string& kind, const std::string& name, const std::string& rest) {
  return "---\n{apiVersion: resource.k8s.io/v1, kind: " + kind + ", metadata: {name: " + name +
         "}, " + rest + "}\n";
}

std::string node(const std::string& name, const std::string& status = "") {
  return "---\n{apiVersion: v1, kind: Node, metadata: {name: " + name +
         ", labels: {kubernetes.io/hostname: " + name + "}}, status: {" + status +
         "allocatable: {pods: 9}, conditions: [{type: Ready, status: 'True'}]}}\n";
}

std::string slice(const std::string& node, const std::string& devices, int slices = 1,
                  const std::string& counters = "") {
  return object("ResourceSlice", node,
                "spec: {driver: d, nodeName: " + node + ", pool: {name: " + node +
                    ", resourceSliceCount: " + std::to_string(slices) + "}, sharedCounters: [" +
                    counters + "], devices: [" + devices + "]}");
}

std::string wanting(int count, const std::string& selector = "true") {
  return "{devices: {requests: [{name: r, exactly: {deviceClassName: nic.example.com, count: " +
         std::to_string(count) + ", selectors: [{cel: {expression: \"" + selector + "\"}}]}}]}}";
}

std::string claim_template(const std::string& spec) {
  return object("ResourceClaimTemplate", "t", "spec: {spec: " + spec + "}");
}

std::string allocated(const std::string& node, const std::string& device,
                      const std::string& user = "") {
  return object("ResourceClaim", "c",
                "spec: " + wanting(1) + ", status: {reservedFor: [" + user +
                    "], allocation: {devices: {results: [{request: r, driver: d, pool: " + node +
                    ", device: " + device +
                    "}]}, nodeSelector: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, "
                    "operator: In, values: [" +
                    node + "]}]}]}}}");
}

std::string pod(const std::string& spec, const std::string& container = "",
                const std::string& name = "p") {
  return "---\n{apiVersion: v1, kind: Pod, metadata: {name: " + name + "}, spec: {" + spec +
         "containers: [{" + container + "name: c}]}}\n";
}

constexpr const char* kOfTemplate = "resourceClaims: [{name: c, resourceClaimTemplateName: t}], ";
constexpr const char* kOfClaim = "resourceClaims: [{name: c, resourceClaimName: c}], ";
constexpr const char* kTwoDevices = "{name: x}, {name: y}";

/// The node "a" would come first. The node "b" has two plain devices.
Answer schedule(const std::string& cluster, const std::string& pods) {
  const Scratch scratch;
  const std::string common = node("a") + node("b") + slice("b", kTwoDevices) +
                             object("DeviceClass", "nic.example.com", "spec: {}");
  return tessera({"schedule", "-o", "pods", "-C", scratch.file("c.yaml", common + cluster), "-f",
                  scratch.file("p.yaml", pods)});
}

std::string node_of_pod(const std::string& cluster, const std::string& pods) {
  const std::string out = schedule(cluster, pods).out;
  const std::size_t line = out.find("pod/p ");
  return line == std::string::npos ? "" : out.substr(out.find('\n', line) - 1, 1);
}

TEST(AllocatedClaims, HoldEveryPodThatNamesThemToTheirNode) {
  const std::string holder = pod(std::string(kOfClaim) + "nodeName: b, ", "", "first");
  for (const std::string& claim :
       {allocated("b", "x"), allocated("b", "x", "{resource: pods, name: first}") + holder}) {
    EXPECT_EQ(node_of_pod(slice("a", kTwoDevices) + claim, pod(kOfClaim)), "b");
    EXPECT_EQ(
        node_of_pod(slice("a", kTwoDevices) + claim,
                    pod(std::string(kOfClaim) + "nodeSelector: {kubernetes.io/hostname: a}, ")),
        "");
  }
}

TEST(AllocatedClaims, OfAPodGroupCountOnce) {
  const std::string cluster =
      slice("a", kTwoDevices) + allocated("a", "x", "{resource: podgroups, name: g}");
  EXPECT_EQ(node_of_pod(cluster + claim_template(wanting(1)), pod(kOfTemplate)), "a");
  EXPECT_EQ(node_of_pod(cluster + claim_template(wanting(2)), pod(kOfTemplate)), "b");
}

TEST(CountedDevices, AreOnlyThoseThatCanBeAllocatedTogether) {
  const auto part = [](const std::string& name, int memory) {
    return "{name: " + name +
           ", consumesCounters: [{counterSet: s, counters: {m: {value: " + std::to_string(memory) +
           "}}}]}, ";
  };
  const std::string counters = "{name: s, counters: {m: {value: 2}}}";
  const auto node_with = [&](const std::string& cluster, int count) {
    return node_of_pod(cluster + claim_template(wanting(count)), pod(kOfTemplate));
  };
  const std::string whole_or_half = slice("a", part("whole", 2) + part("half", 1), 1, counters);
  EXPECT_EQ(node_with(slice("a", part("x", 1) + part("y", 1), 1, counters), 2), "a");
  EXPECT_EQ(node_with(whole_or_half, 2), "b");
  EXPECT_EQ(node_with(whole_or_half, 1), "a");
  EXPECT_EQ(node_with(whole_or_half + allocated("a", "half"), 1), "b");
  EXPECT_EQ(node_with(slice("a", kTwoDevices, 2), 1), "b") << "the pool lacks a slice";
}

Answer table_of(const std::string& cluster, const std::string& spec) {
  const Scratch scratch;
  const std::string common = node("a") + object("DeviceClass", "nic.example.com", "spec: {}");
  return tessera({"schedule", "-C", scratch.file("c.yaml", common + cluster + claim_template(spec)),
                  "-f", scratch.file("p.yaml", pod(kOfTemplate))});
}

TEST(CountedDevices, ATaintedOneIsAMatterOfHealthButCountersInUseAreNot) {
  const std::string tainted = "{name: x}, {name: y, taints: [{key: xid, effect: NoSchedule}]}";
  EXPECT_THAT(table_of(slice("a", tainted), wanting(2)).out, ContainsRegex("Waits.*NodeHealth"));
  const std::string uses = ", consumesCounters: [{counterSet: s, counters: {m: {value: 1}}}]}";
  const std::string rivals = slice("a", "{name: x" + uses + ", {name: y" + uses, 1,
                                   "{name: s, counters: {m: {value: 1}}}");
  const std::string holder = pod(std::string(kOfClaim) + "nodeName: a, ", "", "first") +
                             allocated("a", "x", "{resource: pods, name: first}");
  EXPECT_THAT(table_of(rivals + holder, wanting(1)).out, ContainsRegex("Waits.*TopologyFit"));
}

TEST(CountedDevices, GetAWarningForLists) {
  const std::string list = slice("a", "{name: x, attributes: {links: {strings: [p, q]}}}");
  EXPECT_THAT(table_of(list, wanting(1, "'z' in device.attributes['d'].links")).err,
              HasSubstr("not honoured: a CEL term"));
  EXPECT_THAT(table_of(list, wanting(1)).err, testing::Not(HasSubstr("not honoured")));
}

TEST(CountedDevices, AShareableOneLeavesOnlyItsNodeUncounted) {
  const std::string cluster =
      slice("a", "{name: x, allowMultipleAllocations: true}") + claim_template(wanting(1));
  std::string pods;
  for (const char* name : {"p", "q", "r"})
    pods += pod(std::string(kOfTemplate) + "nodeSelector: {kubernetes.io/hostname: X}, ", "", name);
  const auto exit_on = [&](char host) {
    std::string own = pods;
    std::replace(own.begin(), own.end(), 'X', host);
    return schedule(cluster, own).exit;
  };
  EXPECT_EQ(exit_on('a'), 0);
  EXPECT_EQ(exit_on('b'), 7);
}

TEST(CountedDevices, AreAskedForByTheImplicitNameOfTheirClass) {
  const std::string asks =
      "resources: {limits: {deviceclass.resource.kubernetes.io/nic.example.com: 2}}, ";
  EXPECT_EQ(node_of_pod(slice("a", "{name: x}"), pod("", asks)), "b");
  EXPECT_EQ(node_of_pod(pod("nodeName: b, ", asks, "first"), pod("", asks)), "");
}

TEST(NodeFeatures, AreNeededOnceAnyNodeDeclaresOne) {
  const std::string restarts = pod("", "restartPolicyRules: [{action: RestartAllContainers}], ");
  EXPECT_EQ(node_of_pod("", restarts), "a");
  EXPECT_EQ(node_of_pod(node("c", "declaredFeatures: [Other], "), restarts), "");
  EXPECT_EQ(node_of_pod(node("c", "declaredFeatures: [RestartAllContainersOnContainerExits], "),
                        restarts),
            "c");
}

TEST(TypedClaims, NameEachMistake) {
  const auto with_request = [](const std::string& request) {
    return claim_template("{devices: {requests: [{name: r, " + request + "}]}}") + pod(kOfTemplate);
  };
  const std::pair<std::string, const char*> cases[] = {
      {claim_template(wanting(1, "a = 1")), "error.*p.yaml:2.*expression.*is not CEL"},
      {claim_template(wanting(1, "device.attributes['d'].numa == 1")) + pod(kOfTemplate),
       "a selector that fails .a device has no attribute \"d/numa\""},
      {with_request("count: 4, exactly: {deviceClassName: nic.example.com}"),
       "count.*below exactly"},
      {with_request("exactly: {deviceClassName: nic.example.com, selector: []}"),
       "selector.*did you mean \"selectors\""},
      {with_request("exactly: {deviceClassName: nic.exampel.com}"),
       "missing DeviceClass.*did you mean \"nic.example.com\""},
      {slice("a", "{name: x, attributes: {type: gpu}}"), "attributes.*needs a type"},
      {object("ResourceClaim", "c", "spec: " + wanting(1)) + pod(kOfClaim) + pod(kOfClaim, "", "q"),
       "pod/q.*several pods share"},
      {pod("", "resources: {claims: [{name: gpus}]}, "), "claims.0..*has no \"gpus\""},
      {pod("resources: {limits: {nvidia.com/gpu: 4}}, "), "nvidia.com/gpu.*has no effect here"},
      {pod("", "resources: {limits: {nvidia.com/gpu: 0.5}}, "), "nvidia.com/gpu.*whole number"}};
  for (const auto& [typed, message] : cases)
    EXPECT_THAT(schedule("", typed).err, ContainsRegex(message));
}

TEST(TypedClaims, AReversedTopologyAndAMisspelledExclusiveKeyAreNamed) {
  std::string cluster =
      "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: Topology, metadata: {name: t}, spec: "
      "{levels: [{nodeLabel: rack}, {nodeLabel: block}]}}\n";
  for (const std::string name : {"c", "d"}) {
    std::string own = node(name);
    cluster += own.insert(own.find("kubernetes.io/hostname"), "block: z, rack: " + name + ", ");
  }
  std::string misspelled = pod("");
  misspelled.insert(misspelled.find("name: p"),
                    "annotations: {jobset.x-k8s.io/exclusive-topology: rack}, ");
  EXPECT_THAT(schedule(cluster, misspelled).err,
              testing::AllOf(HasSubstr("lists rack above block, which is the wider level"),
                             HasSubstr("\"alpha.jobset.sigs.k8s.io/exclusive-topology\"?")));
}

}  // namespace
}  // namespace tessera::app_test::device_test
