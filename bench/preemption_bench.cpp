// SPDX-License-Identifier: Apache-2.0
// Cycles that look for victims on a full cluster, and a round with fair sharing. One timing holds
// the arrival of the gang and all that the engine does for it, on an engine of its own.
#include <string>
#include <vector>

#include "bench/contest.h"
#include "bench/rows.h"

namespace tessera::bench {
namespace {

struct ContestSpec {
  const char* name = "";
  std::uint32_t nodes = 100'000;
  std::int64_t pods = 200;           // of the preemptor, each a whole tray
  std::uint32_t victim_pods = 18;    // a running gang has so many trays
  std::uint32_t lower = UINT32_MAX;  // the first so many running gangs may be evicted
  int more_resources = 0;
  bool warm = true;  // the index knows the preemptor's request
  config::Victims victims = config::default_profile().victims;
  bool needs_rack = false;  // Then the queue has quota to spare.
  int threads = 0;
  bool displaces = false;  // It has the priority of its victims, and has lost a node.
};

/// Gangs of consecutive trays hold every node. They began at different times.
void fill(Contest& contest, const ContestSpec& spec) {
  std::vector<core::Input> inputs{core::Advance{std::int64_t{1} << 50}};
  for (std::uint32_t first = 0, i = 0; first < spec.nodes; first += spec.victim_pods, ++i) {
    const auto workload =
        contest.gang(std::min(spec.victim_pods, spec.nodes - first), i < spec.lower ? 0 : 1);
    inputs.push_back(contest.running(workload, first, std::int64_t{i * 7919 % 10'007} << 32));
  }
  contest.run(std::move(inputs));
}

/// After each timing the preemptor ends, and new gangs take the places of its victims.
void run_preemption(benchmark::State& state, const ContestSpec& spec) {
  core::EngineOptions options;
  options.profile.victims = spec.victims;
  options.solver_threads = spec.threads;
  if (spec.displaces) options.profile.protected_gpus = 4 * spec.pods;
  std::optional<Contest> contest;
  Timings timings(state);
  for (auto _ : state) {
    if (!contest || !spec.warm) {
      core::Inventory inventory = contested_inventory(spec.nodes, spec.more_resources, 1);
      if (spec.needs_rack)
        inventory.cluster_queues[0].groups[0].flavors[0].resources[0].nominal *= 2;
      contest.emplace(std::move(inventory), options);
      fill(*contest, spec);
    }
    const auto preemptor = contest->gang(spec.pods, spec.displaces ? 0 : 1);
    preemptor->status.lost_node = spec.displaces;
    if (spec.needs_rack) preemptor->gang.pod_sets[0].topology = {Symbol("rack"), {}, {}, {}};
    std::vector<core::Input> arrival{core::Submit{preemptor}}, repair;
    std::vector<std::shared_ptr<const core::CycleRecord>> records;
    timings.time([&] { records = contest->run(std::move(arrival)); });
    repair.emplace_back(core::Finish{records.front()->submitted().front().gang});
    for (const core::RefusedWorkload& refused : records.front()->refused) {
      for (std::size_t i = 0; refused.preemption && i < refused.preemption->victims.size(); ++i) {
        const core::Admitted& held = refused.preemption->victims[i].held;
        repair.emplace_back(core::Finish{held.gang});
        repair.emplace_back(core::Submit{held.workload, core::kNoGang, true});
      }
    }
    if (spec.displaces && repair.size() == 1) state.SkipWithError("the gang displaces nobody");
    contest->run(std::move(repair));
  }
  timings.report();
}

void run_fair_round(benchmark::State& state, std::uint32_t nodes, std::uint32_t queues) {
  core::EngineOptions options;
  options.profile.rounds = config::Rounds::kKueue;
  options.fair_sharing = {config::FairStrategy{}};
  Contest contest(contested_inventory(nodes, 0, queues), options);
  std::size_t admitted = 0;
  Timings timings(state);
  for (auto _ : state) {
    std::vector<core::Input> heads, ends;
    for (std::size_t i = 0; i < queues; ++i)
      heads.emplace_back(core::Submit{contest.gang(1 + static_cast<std::int64_t>(i % 15), 0, i)});
    std::vector<std::shared_ptr<const core::CycleRecord>> records;
    timings.time([&] { records = contest.run(std::move(heads)); });
    for (const auto& record : records) {
      admitted += record->admitted.size();
      for (const core::Submitted& each : record->submitted())
        ends.emplace_back(core::Finish{each.gang});
    }
    contest.run(std::move(ends));
  }
  timings.report();
  state.counters["placed_share"] =
      static_cast<double>(admitted) / static_cast<double>(state.iterations()) / queues;
}

}  // namespace

void add_preemption_rows() {
  const ContestSpec small{
      .name = "default", .nodes = 1000, .victim_pods = 1, .more_resources = 29, .warm = false};
  ContestSpec fewest = small, as_kueue = small;
  fewest.name = "fewest";
  fewest.victims = config::Victims::kFewest;
  as_kueue.name = "kueue";
  as_kueue.victims = config::Victims::kKueue;
  const auto in_rack = [](const char* name, std::uint32_t nodes, int threads) {
    return ContestSpec{.name = name,
                       .nodes = nodes,
                       .pods = 16,
                       .victim_pods = 2,
                       .needs_rack = true,
                       .threads = threads};
  };
  for (const ContestSpec& spec :
       {small, fewest, as_kueue, in_rack("rack, 1 thread", 100'000, 1),
        in_rack("rack, 2 threads", 100'000, 2), in_rack("rack, 1 thread", 10'000, 1),
        in_rack("rack, 2 threads", 10'000, 2), ContestSpec{.name = "200 pods"},
        ContestSpec{.name = "2,000 pods", .pods = 2000},
        ContestSpec{.name = "20,000 pods", .pods = 20'000},
        ContestSpec{.name = "nobody", .lower = 0}, ContestSpec{.name = "in vain", .lower = 5}}) {
    add_row("BM_Preemption", spec.nodes, spec.name, spec.pods > 2000 ? 10 : 100,
            [=](benchmark::State& state) { run_preemption(state, spec); });
  }
  for (ContestSpec spec : {in_rack("rack, 1 thread", 100'000, 1), ContestSpec{.name = "200 pods"},
                           ContestSpec{.name = "2,000 pods", .pods = 2000}}) {
    spec.displaces = true;
    add_row("BM_Displacement", spec.nodes, spec.name, 100,
            [=](benchmark::State& state) { run_preemption(state, spec); });
  }
  add_row("BM_FairRound", 10'000, "queues", 100,
          [](benchmark::State& state) { run_fair_round(state, 10'000, 1000); });
}

}  // namespace tessera::bench
