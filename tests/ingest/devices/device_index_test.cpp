// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/device_index.h"

#include <gtest/gtest.h>

#include <functional>
#include <random>

#include "topology/nodes/device_sets.h"

namespace tessera::ingest {
namespace {

DeviceSelector numa_selector(std::uint64_t number) {
  return DeviceSelector({"device.attributes['d'].numa == " + std::to_string(number)});
}

ClaimObject numa_claim(const std::string& namespace_name, const std::string& name,
                       std::uint64_t number) {
  return {.namespace_name = namespace_name,
          .name = name,
          .requests = {{"r", "nic", 1, false, numa_selector(number)}}};
}

using IndexChange = std::function<void(DeviceIndex&)>;

/// Returns the key of an object, and a call that sets or removes it.
std::pair<std::string, IndexChange> random_device_change(std::mt19937& random) {
  const auto any = [&](unsigned end) { return std::to_string(random() % end); };
  const auto maybe = [&](auto record) {
    return random() % 4 == 0 ? std::nullopt : std::optional(std::move(record));
  };
  const std::string name = any(3), node = "n" + any(2);
  const auto kind = random() % 8;
  if (kind == 0) {
    const auto record = maybe(DeviceClassObject{
        "nic", "example.com/e" + any(2), random() % 2 == 0 ? numa_selector(0) : DeviceSelector()});
    return {"class", [=](DeviceIndex& index) { index.set_class("nic", record); }};
  }
  if (kind == 1) {
    const auto record = maybe(TaintRuleObject{"d", node, name});
    return {"rule", [=](DeviceIndex& index) { index.set_rule("r", record); }};
  }
  if (kind < 5) {
    SliceObject slice{node, "d", node, random() % 5 == 0 ? 2 : 1, {{name}}};
    if (random() % 4 > 0)
      slice.devices[0].fields.add(DeviceFields::Section::kAttributes, "numa",
                                  {DeviceFields::Type::kInt, any(2)});
    slice.slices_of_pool = random() % 4 == 0 ? 2 : 1;
    if (random() % 4 == 0) slice.pool = "n0";
    if (random() % 2 == 0) slice.counters = {{"gpu/memory", 2}};
    if (random() % 3 == 0) slice.devices[0].consumes = {{"gpu/memory", 1 + random() % 2}};
    slice.devices[0].is_shared = random() % 6 == 0;
    return {"slice" + name,
            [=, record = maybe(slice)](DeviceIndex& index) { index.set_slice(name, record); }};
  }
  ClaimObject claim = numa_claim("ml", name, random() % 2);
  claim.requests[0].takes_all = random() % 3 == 0;
  if (random() % 3 > 0) claim.devices = {{"r", "d", node, name}};
  if (random() % 4 > 0) claim.first_pod = "p";
  return {"claim" + name, [=, record = maybe(claim)](DeviceIndex& index) {
            index.set_claim({"ml", name}, record);
          }};
}

using DeviceAmounts = std::map<std::string, std::pair<topology::Amounts, topology::Amounts>>;

void follow_changes(DeviceIndex& index, DeviceAmounts& known) {
  const DeviceIndex::Changes changes = index.settle();
  for (const std::string& name : changes.nodes) {
    topology::NodeRecord node;
    node.name = topology::Symbol(name);
    index.equip(node);
    known[name] = {node.allocatable, node.capacity};
  }
  for (const DeviceIndex::Name& name : changes.claims) {
    const ClaimObject* claim = index.find_claim(name);
    const DeviceUse use =
        claim == nullptr || claim->devices.empty() ? DeviceUse() : index.use_of(*claim);
    known[name.second] = {use.room, use.quota};
  }
  std::erase_if(known, [](const auto& each) {
    return each.second.first.empty() && each.second.second.empty();
  });
}

TEST(DeviceIndexes, ReportEveryChangeAndEqualANewIndex) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    DeviceIndex index;
    DeviceAmounts known;
    std::map<std::string, IndexChange> objects;
    for (int step = 0; step < 60; ++step) {
      const auto [key, change] = random_device_change(random);
      (objects[key] = change)(index);
      if (random() % 2 == 0) continue;
      follow_changes(index, known);
      DeviceIndex fresh;
      DeviceAmounts expected;
      for (const auto& each : objects) each.second(fresh);
      follow_changes(fresh, expected);
      ASSERT_TRUE(known == expected && index.catalog() == fresh.catalog())
          << "seed " << seed << ", step " << step;
    }
  }
}

TEST(DeviceIndexes, TouchNoNodeForATemplateUntilItIsUsed) {
  const topology::Symbol selected = topology::device_set_resource("nic", numa_selector(0).hash());
  for (const bool takes_all : {false, true}) {
    DeviceIndex index;
    index.set_class("nic", DeviceClassObject{"nic", "", {}});
    SliceObject slice{"n", "d", "n", 1, {{"a"}}};
    slice.devices[0].fields.add(DeviceFields::Section::kAttributes, "numa",
                                {DeviceFields::Type::kInt, "0"});
    index.set_slice("s", slice);
    index.settle();
    const DeviceCatalog before = index.catalog();
    ClaimObject claim = numa_claim("ml", "t", 0);
    claim.requests[0].takes_all = takes_all;
    const auto touched_nodes = [&](std::optional<ClaimObject> record) {
      index.set_template({"ml", "t"}, std::move(record));
      return index.settle().nodes.size();
    };
    EXPECT_EQ(touched_nodes(claim) + touched_nodes(std::nullopt) + touched_nodes(claim), 0U);
    EXPECT_TRUE(index.catalog() == before);
    std::vector<std::string> ignored;
    before.use_of(claim.requests[0], {}, ignored);
    EXPECT_TRUE(ignored.empty());

    index.use_resource(takes_all ? topology::whole_set_resource(selected) : selected);
    EXPECT_EQ(index.settle().nodes, std::set<std::string>{"n"});
    EXPECT_EQ(touched_nodes(claim), 0U);
    topology::NodeRecord node;
    node.name = topology::Symbol("n");
    index.equip(node);
    EXPECT_EQ(node.allocatable.get(selected), 1);
    EXPECT_EQ(touched_nodes(std::nullopt), 1U);
    EXPECT_EQ(touched_nodes(claim), 0U);
  }
}

TEST(DeviceIndexes, LeaveEachNamespaceItsShareOfTheSelectors) {
  DeviceIndex index;
  index.set_class("nic", DeviceClassObject{"nic", "", {}});
  index.set_slice("s", SliceObject{"n", "d", "n", 1, {{"a"}}});
  const auto add = [&](const std::string& tenant, std::uint64_t number) {
    index.set_template({tenant, std::to_string(number)}, numa_claim(tenant, "", number));
    index.use_template({tenant, std::to_string(number)});
  };
  for (std::uint64_t i = 1; i <= 2000; ++i) add("greedy", i);
  index.settle();
  EXPECT_EQ(index.catalog().sets.size(), 1 + WantedSets::kMostOfNamespace);
  for (std::uint64_t i = 1; i <= 2000; ++i) add("greedy" + std::to_string(i % 50), i);
  add("modest", 0);
  index.settle();
  const DeviceCatalog catalog = index.catalog();
  EXPECT_EQ(catalog.sets.size(), 1 + WantedSets::kMostInAll);
  EXPECT_TRUE(catalog.sets.contains({"nic", numa_selector(0).hash()}));
  std::vector<std::string> ignored;
  const DeviceUse use = catalog.use_of(numa_claim("", "", 5000).requests[0], {}, ignored);
  EXPECT_EQ(use.room.get(topology::device_set_resource("nic", 0)), 1);
  EXPECT_EQ(ignored, std::vector<std::string>{kTooManySelectorsPhrase});
}

}  // namespace
}  // namespace tessera::ingest
