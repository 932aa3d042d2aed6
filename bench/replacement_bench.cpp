// SPDX-License-Identifier: Apache-2.0
// A rack of 18 trays fails under 60 gangs, on a cluster that is 85 % full. One timing holds the 18
// node updates and all replacements, up to their record.
#include <string>
#include <vector>

#include "bench/engine_load.h"
#include "bench/gangs.h"
#include "bench/rows.h"

namespace tessera::bench {
namespace {

constexpr std::size_t kTrays = 18, kGangs = 60, kPods = 8;

/// Gang `i` has one pod of 1 GPU in the first rack, and one in each of the next seven.
core::Input spread_gang(EngineLoad& load, std::size_t i) {
  solver::Gang gang = nvl_gangs()[kOneRack];
  solver::PodSet& pods = gang.pod_sets[0];
  pods.topology.preferred = std::exchange(pods.topology.required, std::nullopt);
  load.arrival(gang);
  const auto workload = std::make_shared<core::Workload>(*load.last_arrival());
  core::PodSetAssignment held{
      pods.name, pods.count, {}, pods.request.times(pods.count), {topology::hostname_label()}, {}};
  for (const topology::Amount& amount : pods.request)
    held.flavors.set(amount.resource, topology::Symbol(load.inventory().flavors[0].name));
  for (std::size_t rack = 0; rack < kPods; ++rack)
    held.domains.add(std::span(&load.inventory().nodes[rack * kTrays + i % kTrays].name, 1), 1);
  workload->status.admission = core::Admission{workload->queue, {std::move(held)}};
  return core::Submit{workload, core::kNoGang, true};
}

std::vector<core::GangId> start_spread_gangs(EngineLoad& load, std::vector<core::Input> inputs) {
  for (std::size_t i = 0; i < kGangs; ++i) inputs.push_back(spread_gang(load, i));
  load.driver().submit(std::move(inputs));
  std::vector<core::GangId> gangs;
  for (const auto& record : load.driver().settle()) {
    for (const core::Submitted& each : record->submitted()) gangs.push_back(each.gang);
  }
  return gangs;
}

void run_lost_rack(benchmark::State& state, std::uint32_t nodes, Runner runner) {
  EngineLoad load({.nodes = nodes, .runner = runner, .live = true});
  const std::span<const topology::NodeRecord> rack(load.inventory().nodes.data(), kTrays);
  std::vector<core::GangId> gangs = start_spread_gangs(load, {});
  load.fill(85);
  std::size_t replaced = 0;
  Timings timings(state);
  for (auto _ : state) {
    std::vector<core::Input> failure, repair;
    for (topology::NodeRecord node : rack) {
      repair.emplace_back(core::NodeUpdate{node});
      node.ready = false;
      failure.emplace_back(core::NodeUpdate{node});
    }
    for (std::size_t i = 0; i < gangs.size(); ++i) {
      failure.emplace_back(core::Replace{gangs[i], {rack[i % kTrays].name}});
      repair.emplace_back(core::Finish{gangs[i]});
    }
    std::vector<std::shared_ptr<const core::CycleRecord>> records;
    timings.time([&] {
      load.driver().submit(std::move(failure));
      records = load.driver().settle();
    });
    for (const auto& record : records) {
      for (const core::Replacement& each : record->replacements)
        replaced += each.admission ? 1U : 0U;
    }
    gangs = start_spread_gangs(load, std::move(repair));
  }
  timings.report();
  state.counters["placed_share"] =
      static_cast<double>(replaced) / static_cast<double>(state.iterations()) / kGangs;
}

}  // namespace

void add_replacement_rows(std::uint32_t nodes) {
  for (const Runner runner : {Runner::kLocal, Runner::kActors}) {
    add_row("BM_LostRack", nodes, text(runner), 300,
            [=](benchmark::State& state) { run_lost_rack(state, nodes, runner); });
  }
}

}  // namespace tessera::bench
