// SPDX-License-Identifier: Apache-2.0
// Requests that could count on the same devices: overlapping selectors, constraints, counters,
// capacity and shared claims.
#include <gmock/gmock.h>

#include <algorithm>
#include <random>

#include "tests/app/run_tessera.h"

namespace tessera::app_test::device_sharing_test {
namespace {

using testing::HasSubstr;

std::string object(const std::string& kind, const std::string& name, const std::string& rest) {
  return "---\n{apiVersion: resource.k8s.io/v1, kind: " + kind + ", metadata: {name: " + name +
         "}, " + rest + "}\n";
}

std::string node_with(const std::string& devices, const std::string& counters = "",
                      const std::string& name = "a") {
  return "---\n{apiVersion: v1, kind: Node, metadata: {name: " + name +
         ", labels: {kubernetes.io/hostname: " + name +
         "}}, status: {allocatable: {pods: 9, cpu: 4}, conditions: [{type: Ready, status: "
         "'True'}]}}\n" +
         object("ResourceSlice", name,
                "spec: {driver: d, nodeName: " + name + ", pool: {name: " + name +
                    "}, sharedCounters: [" + counters + "], devices: [" + devices + "]}");
}

/// The device has the attributes `id` and `numa`.
std::string device(int id, int numa, const std::string& more = "") {
  return "{" + more + "name: x" + std::to_string(id) +
         ", attributes: {id: {int: " + std::to_string(id) +
         "}, numa: {int: " + std::to_string(numa) + "}}}, ";
}

/// The selector reads the attributes as `a`.
std::string request(int count, const std::string& selector = "true", const std::string& more = "",
                    const std::string& name = "r") {
  return "{name: " + name + ", exactly: {" + more +
         "deviceClassName: c, count: " + std::to_string(count) +
         ", selectors: [{cel: {expression: \"cel.bind(a, device.attributes['d'], " + selector +
         ")\"}}]}}, ";
}

std::string claim_spec(const std::string& requests, const std::string& constraint = "") {
  return "{devices: {requests: [" + requests + "], constraints: [" + constraint + "]}}";
}

std::string job_with(const std::string& name, const std::string& claim, int pods = 1,
                     int cpus = 0) {
  return "---\n{apiVersion: batch/v1, kind: Job, metadata: {name: " + name +
         "}, spec: {parallelism: " + std::to_string(pods) +
         ", template: {spec: {containers: [{name: c, resources: {requests: {cpu: " +
         std::to_string(cpus) + "}}}], resourceClaims: [{name: c, " + claim + "}]}}}}\n";
}

/// The Jobs are j0, j1 and so on.
std::string jobs(const std::vector<std::string>& specs) {
  std::string text;
  for (std::size_t i = 0; i < specs.size(); ++i) {
    const std::string name = "j" + std::to_string(i);
    text += object("ResourceClaimTemplate", name, "spec: {spec: " + specs[i] + "}") +
            job_with(name, "resourceClaimTemplateName: " + name);
  }
  return text;
}

Answer schedule(const std::string& cluster, const std::string& work) {
  const Scratch scratch;
  return tessera({"schedule", "-f", "-", "-C",
                  scratch.file("c.yaml", cluster + object("DeviceClass", "c", "spec: {}"))},
                 work);
}

/// Returns the first letter of each Job's result, in the order of their names.
std::string results(const std::string& cluster, const std::string& work) {
  std::vector<std::string> lines = lines_of(schedule(cluster, work).out);
  std::ranges::sort(lines);
  std::string letters;
  for (const std::string& line : lines) {
    for (const std::string word : {" Placed ", " Waits ", " Never ", " Invalid "}) {
      if (line.contains(word)) letters += word[1];
    }
  }
  return letters;
}

const std::string kTwoPairs = device(0, 0) + device(1, 0) + device(2, 1) + device(3, 1);
const std::string kSameNuma = "{matchAttribute: d/numa}";

TEST(DeviceConstraints, CountTheDevicesThatAgreeOrDiffer) {
  const std::string node = node_with(kTwoPairs), pair = claim_spec(request(2), kSameNuma);
  EXPECT_EQ(results(node, jobs({pair, pair, pair})), "PPW");
  EXPECT_EQ(results(node, jobs({claim_spec(request(3), kSameNuma)})), "N");
  EXPECT_EQ(results(node, jobs({claim_spec(request(1), "{matchAttribute: d/absent}")})), "N");
  EXPECT_EQ(results(node, jobs({claim_spec(request(2), "{distinctAttribute: d/numa}"),
                                claim_spec(request(3), "{distinctAttribute: d/numa}")})),
            "PN");
  const auto across = [](const std::string& other) {
    return claim_spec(request(1, "a.id == 0") + request(1, other, "", "s"), kSameNuma);
  };
  EXPECT_EQ(results(node, jobs({across("a.id == 1"), across("a.id == 2")})), "PN");
}

TEST(DeviceConstraints, WaitForAllocatedDevicesThatBreakEveryPair) {
  std::string state = node_with(kTwoPairs);
  for (const std::string name : {"x0", "x2"}) {
    state +=
        object(
            "ResourceClaim", name,
            "spec: " + claim_spec(request(1)) +
                ", status: {reservedFor: [{resource: pods, name: " + name +
                "}], allocation: {devices: {results: [{request: r, driver: d, pool: a, device: " +
                name + "}]}}}") +
        "---\n{apiVersion: v1, kind: Pod, metadata: {name: " + name +
        "}, spec: {nodeName: a, containers: [{name: c}], resourceClaims: [{name: c, "
        "resourceClaimName: " +
        name + "}]}}\n";
  }
  EXPECT_EQ(results(state, jobs({claim_spec(request(2), kSameNuma), claim_spec(request(2))})),
            "WP");
}

TEST(UnknownTerms, AreRefusedOnlyIfTheDevicesDifferInWhatTheyRead) {
  const std::string work = jobs({claim_spec(request(1, "a.numa + 1 == 1"))});
  EXPECT_EQ(results(node_with(device(0, 0) + device(1, 0)), work), "P");
  EXPECT_EQ(results(node_with(kTwoPairs), work), "I");
  EXPECT_THAT(schedule(node_with(kTwoPairs), work).out,
              HasSubstr("subset of CEL in ResourceClaimTemplate j0"));
}

TEST(SharedCounters, AreUsedByAWholeDeviceAndByItsParts) {
  const auto part = [](int id, int memory) {
    return device(id, memory,
                  "consumesCounters: [{counterSet: s, counters: {m: {value: " +
                      std::to_string(memory) + "}}}], ");
  };
  const std::string node = node_with(part(0, 2) + part(1, 1) + part(2, 1),
                                     "{name: s, counters: {m: {value: 2}}}"),
                    whole = claim_spec(request(1, "a.id == 0")),
                    half = claim_spec(request(1, "a.id > 0"));
  EXPECT_EQ(results(node, jobs({whole, half})), "PW");
  EXPECT_EQ(results(node, jobs({half, whole, half})), "PWP");
}

TEST(RequestsForCapacity, SelectDevicesAndUseUpThoseThatAreShared) {
  const auto wanting = [](const std::string& amount) {
    return claim_spec(request(1, "true", "capacity: {requests: {rate: " + amount + "}}, "));
  };
  const std::string capacity = "capacity: {rate: {value: 10G}}, ";
  EXPECT_EQ(results(node_with(device(0, 0, capacity)),
                    jobs({wanting("11G"), wanting("1G"), wanting("1G")})),
            "NPW");
  const std::string shared = node_with(device(0, 0, capacity + "allowMultipleAllocations: true, "));
  EXPECT_EQ(results(shared, jobs({wanting("6G"), wanting("5G"), wanting("4G")})), "PWP");
  EXPECT_EQ(results(shared, jobs({claim_spec(request(1)), wanting("1G")})), "PW");
}

TEST(SharedClaims, KeepTheirPodsOnOneNodeAndCountOnce) {
  const std::string claim = object("ResourceClaim", "shared", "spec: " + claim_spec(request(1))),
                    named = "resourceClaimName: shared", node = node_with(device(0, 0));
  EXPECT_EQ(results(node, claim + job_with("i", named, 3) + jobs({claim_spec(request(1))})), "PW");
  const std::string two_nodes = node + node_with(device(0, 0), "", "b");
  EXPECT_EQ(results(two_nodes, claim + job_with("i", named, 2, 3)), "N");
  EXPECT_EQ(results(two_nodes, claim + job_with("i", named, 1, 3) + job_with("k", named, 1, 3)),
            "PW");
}

/// Each of `wanted` needs another one of the devices in its mask.
bool can_be_allocated(std::span<const unsigned> wanted, unsigned taken = 0) {
  if (wanted.empty()) return true;
  for (unsigned left = wanted[0] & ~taken; left != 0; left &= left - 1) {
    if (can_be_allocated(wanted.subspan(1), taken | (left & -left))) return true;
  }
  return false;
}

TEST(OverlappingSelectors, PlaceAJobExactlyIfItsDevicesCanBeAllocated) {
  constexpr int kDevices = 6;
  std::string devices;
  for (int id = 0; id < kDevices; ++id) devices += device(id, 0);
  for (unsigned seed = 1; seed <= 60; ++seed) {
    std::mt19937 random(seed);
    const std::array masks = {1 + static_cast<unsigned>(random() % 31),
                              1 + static_cast<unsigned>(random() % 31), 63U};
    std::vector<std::string> specs;
    std::vector<unsigned> wanted;
    std::string expected;
    for (int job = 0; job < 5; ++job) {
      const unsigned mask = masks.at(random() % masks.size()), count = 1 + random() % 2;
      std::string ids;
      for (int id = 0; id < kDevices; ++id)
        ids += (mask >> id & 1U) != 0 ? std::to_string(id) + ", " : "";
      specs.push_back(claim_spec(request(static_cast<int>(count), "a.id in [" + ids + "]")));
      wanted.insert(wanted.end(), count, mask);
      const bool fits = can_be_allocated(wanted);
      expected += fits ? 'P' : can_be_allocated(std::vector(count, mask)) ? 'W' : 'N';
      if (!fits) wanted.resize(wanted.size() - count);
    }
    EXPECT_EQ(results(node_with(devices), jobs(specs)), expected) << "seed " << seed;
  }
}

}  // namespace
}  // namespace tessera::app_test::device_sharing_test
