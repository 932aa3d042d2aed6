// SPDX-License-Identifier: Apache-2.0
// Which pods a gang tree gives up first.
#include "model/surplus.h"

#include <gtest/gtest.h>

#include "model/grown.h"

namespace tessera::core {
namespace {

/// Three groups of six pods, of which it needs two groups of two pods. Group c has slices of two.
struct Surplus : testing::Test {
  Surplus() {
    solver::Gang& gang = workload.gang;
    gang.groups.resize(4);
    gang.groups[0].end = 4;
    gang.groups[0].min_children = 2;
    for (std::uint32_t g = 1; g < 4; ++g) {
      gang.groups[g].end = g + 1;
      gang.groups[g].pods_begin = g - 1;
      gang.groups[g].pods_end = g;
      gang.groups[g].min_pods = 2;
      solver::PodSet& pods = gang.pod_sets.emplace_back();
      pods.name = std::string(1, static_cast<char>('a' + g - 1));
      PodSetAssignment& own = held.pod_sets.emplace_back(
          PodSetAssignment{pods.name, pods.count = 6, {}, {}, {topology::hostname_label()}, {}});
      own.usage.set(topology::gpu_resource(), 6);
      for (const char* number : {"1", "2"})
        own.domains.add(std::array{Symbol(pods.name + number)}, 3);
    }
    gang.pod_sets[2].topology.layers.push_back({Symbol("rack"), 2});
  }

  static std::string text(const Admission& admission) {
    std::string all;
    for (const PodSetAssignment& each : admission.pod_sets) {
      EXPECT_EQ(each.usage.get(topology::gpu_resource()), each.count);
      for (const DomainList::Domain host : each.domains)
        all += host.values[0].str() + ":" + std::to_string(host.pods) + " ";
    }
    return all;
  }

  Workload workload;
  Admission held;
};

TEST_F(Surplus, WholeSlicesGoFromTheHighestRankAndGroupsGoLast) {
  EXPECT_EQ(text(surplus_of(workload, held, 1)), "c2:2 ");
  EXPECT_EQ(text(surplus_of(workload, held, 5)), "b2:1 c1:1 c2:3 ");
  EXPECT_EQ(text(unmerged(held, surplus_of(workload, held, 12))), "a1:2 b1:2 c1:2 ");
  EXPECT_EQ(text(unmerged(held, surplus_of(workload, held))), "a1:2 b1:2 ");
}

TEST_F(Surplus, TheMinimumOfAGroupAboveHolds) {
  workload.gang.groups[0].min_pods = 15;
  EXPECT_EQ(text(surplus_of(workload, held)), "b2:1 c2:2 ");
}

TEST_F(Surplus, AFlatGangHasNone) {
  workload.gang.groups.clear();
  EXPECT_EQ(text(surplus_of(workload, held)), "");
}

}  // namespace
}  // namespace tessera::core
