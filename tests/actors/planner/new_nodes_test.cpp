// SPDX-License-Identifier: Apache-2.0
// Nodes come and go without a rebuild, unless what is booked depends on them.
#include <gtest/gtest.h>

#include "tests/actors/planner/running.h"

namespace tessera::core {
namespace {

/// A copy of h8, the only node with 8 GPUs.
NodeRecord large_node(const char* name, const char* rack) {
  NodeRecord node = base(0).node("h8");
  node.name = Symbol(name);
  node.labels.set(Symbol(test::kHost), node.name);
  node.labels.set(Symbol(test::kRack), Symbol(rack));
  return node;
}

TEST(NewNodes, NeedNoRebuildInANewRackOrAFullOne) {
  Running running(base(100).build());
  for (const char* name : {"a", "b", "c", "d", "e"}) running.submit(gang(name, 1, 8));
  std::string rebuilds;
  for (const auto& [name, rack] :
       {std::pair("h0", "r4"), {"h00", "r3"}, {"h9", "r4"}, {"h10", "r5"}}) {
    running.update(large_node(name, rack));
    rebuilds += std::to_string(running.engine().counters().rebuilds);
    EXPECT_EQ(running.live().size(), rebuilds.size() + 1) << name;
  }
  EXPECT_EQ(rebuilds, "0000");
}

TEST(NewNodes, APodOnADeletedNodeKeepsNoExclusiveGroupFromItsRack) {
  Running running(base(100).build());
  PodRecord pod;
  pod.name = "p";
  pod.node = Symbol("h7");
  pod.request = {{kGpu, 1}};
  running.update(pod);
  running.delete_node(Symbol("h7"));
  Workload owner = gang("w", 1, 1);
  owner.gang.pod_sets[0].topology.unconstrained = true;
  owner.gang.pod_sets[0].filter.node_selector.emplace_back(Symbol(test::kRack), Symbol("r3"));
  solver::GangGroup& group = owner.gang.groups.emplace_back();
  group.end = group.pods_end = 1;
  group.min_pods = 1;
  group.exclusive = {Symbol(test::kRack), solver::ExclusiveScope::kEveryone};
  running.submit(owner);
  EXPECT_EQ(running.live().size(), 1U);
  running.delete_pod("p");
  running.update(base(0).node("h7"));
  EXPECT_EQ(running.engine().counters().rebuilds, 1U);  // the rack's claim must hold it too
}

TEST(NewNodes, ANewNodeOfTwoFlavorsIsGivenOnce) {
  ClusterBuilder builder = base(100);
  builder.flavor("g").flavor_record("g").node_labels = {{Symbol(test::kBlock), Symbol("b2")}};
  builder.queue("other", {"g"}, 100);
  Running running(builder.build());
  running.submit(gang("a", 1, 8));
  running.update(large_node("h0", "r4"));
  running.submit(builder.workload("b", {test::pods("main", 1, 8)}, "other"));
  running.submit(gang("c", 1, 8));
  EXPECT_EQ(gangs_of(running.live()), (std::vector{running.gangs()[0], running.gangs()[1]}));
  EXPECT_EQ(running.engine().counters().rebuilds, 0U);
}

TEST(NewNodes, WhatRunsOnANodeBeforeItComesIsBookedThere) {
  for (const bool by_pod : {true, false}) {
    Running running(base(100).build());
    running.submit(gang("a", 1, 8));
    if (by_pod) {
      PodRecord pod;
      pod.name = "p";
      pod.node = Symbol("h0");
      pod.request = {{kGpu, 8}};
      running.update(pod);
    } else {
      Workload held = gang("held", 1, 8);
      held.status.admission = *running.live().begin()->second.admission;
      DomainList& domains = held.status.admission->pod_sets[0].domains = {};
      domains.add(std::array{Symbol("b2"), Symbol("r4"), Symbol("h0")}, 1);
      running.tell(Submit{std::make_shared<const Workload>(held), kNoGang, true});
    }
    const std::size_t before = running.live().size();
    running.submit(gang("b", 1, 8));
    running.update(large_node("h0", "r4"));
    EXPECT_EQ(running.live().size(), before) << by_pod;
  }
}

}  // namespace
}  // namespace tessera::core
