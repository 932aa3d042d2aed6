// SPDX-License-Identifier: Apache-2.0
// A running Job has two slots of four GPUs, on the hosts "a" and "b". The pod of rank 0 runs on
// "a".
#pragma once

#include <gtest/gtest.h>

#include <unordered_map>

#include "actors/slots/slot_review.h"
#include "tests/support/cluster_builder.h"

namespace tessera::core {

struct SlotFixture : testing::Test {
  using State = ObservedPod::State;

  static topology::Amounts gpus(std::int64_t count) { return {{topology::gpu_resource(), count}}; }
  static PodShape shape_of(std::int64_t count) { return {gpus(count), gpus(count), {}}; }

  SlotFixture() {
    workload.origin.kind = "Job";
    workload.gang.pod_sets = {test::pods("main", 2, 4)};
    view.workload = &workload;
    view.facts = &facts;
    for (const char* host : {"a", "b"}) {
      nodes[Symbol(host)] = {Symbol(host), "", {}, {}, true, false, gpus(4), gpus(4)};
      view.slots.push_back({0, std::ssize(view.slots), Symbol(host), charge_for(shape_of(4))});
    }
    view.left_out = {0};
    view.flavors.resize(1);
    view.node_of = [this](Symbol host) { return nodes.contains(host) ? &nodes.at(host) : nullptr; };
    view.take_room = [this](std::size_t, Symbol) { return room; };
    view.takes_turns = false;
    view.began = true;
    add_pod(0, State::kReleased, "a");
  }

  ObservedPod& add_pod(std::int64_t rank, State state, const char* host = "") {
    return view.pods.emplace_back(
        ObservedPod{state, 0, rank, std::make_shared<PodShape>(shape_of(4)), Symbol(host)});
  }
  topology::NodeRecord& node_b() { return nodes.at(Symbol("b")); }

  Workload workload;
  GangFacts facts;
  std::unordered_map<Symbol, topology::NodeRecord> nodes;
  NodeSpace room = NodeSpace::kNow;
  GangView view;
};

}  // namespace tessera::core
