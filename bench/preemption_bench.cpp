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

/// The preemptor ends, and new gangs take the places of its victims.
std::vector<core::Input> undoing(const core::CycleRecord& record) {
  std::vector<core::Input> inputs{core::Finish{record.submitted().front().gang}};
  for (const core::RefusedWorkload& refused : record.refused) {
    for (std::size_t i = 0; refused.preemption && i < refused.preemption->victims.size(); ++i) {
      const core::Admitted& held = refused.preemption->victims[i].held;
      inputs.emplace_back(core::Finish{held.gang});
      inputs.emplace_back(core::Submit{held.workload, core::kNoGang, true});
    }
  }
  return inputs;
}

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
    preemptor->status.in_repair = spec.displaces;
    if (spec.needs_rack) preemptor->gang.pod_sets[0].topology = {Symbol("rack"), {}, {}, {}};
    std::vector<core::Input> arrival{core::Submit{preemptor}};
    std::vector<std::shared_ptr<const core::CycleRecord>> records;
    timings.time([&] { records = contest->run(std::move(arrival)); });
    std::vector<core::Input> repair = undoing(*records.front());
    if (spec.displaces && repair.size() == 1) state.SkipWithError("the gang displaces nobody");
    contest->run(std::move(repair));
  }
  timings.report();
}

struct ReclaimSpec {
  const char* name = "";
  std::uint32_t teams = 3;  // These borrow the quota of the owner in equal parts.
  config::Victims victims = config::default_profile().victims;
  bool succeeds = true;
};
constexpr std::uint32_t kReclaimRacks = 2000, kTrays = 18;
constexpr std::int64_t kOwnedSlices = 12, kSlicePods = 16;

/// The first queue is the owner.
core::Inventory lent_quota(const ReclaimSpec& spec) {
  core::Inventory inventory = contested_inventory(kReclaimRacks * kTrays, 0, 1 + spec.teams);
  const std::int64_t borrowed = (4 * kOwnedSlices * kTrays + spec.teams - 1) / spec.teams;
  for (std::uint32_t q = 0; q <= spec.teams; ++q) {
    core::ClusterQueueRecord& queue = inventory.cluster_queues[q];
    queue.preemption.within_cohort = core::PreemptionPolicy::Whom::kAny;
    const std::int64_t racks = (kReclaimRacks + spec.teams - q) / spec.teams;
    queue.groups[0].flavors[0].resources[0].nominal =
        q == 0 ? borrowed * spec.teams : 4 * racks * kTrays - borrowed;
  }
  return inventory;
}

/// Each rack has seven gangs of one team, and the youngest of a team lie in many racks.
void fill(Contest& contest, const ReclaimSpec& spec) {
  std::vector<core::Input> inputs{core::Advance{std::int64_t{1} << 50}};
  for (std::uint32_t first = 0; first < kReclaimRacks * kTrays;) {
    const std::size_t queue = 1 + first / kTrays % spec.teams;
    for (const std::uint32_t pods : {4U, 4U, 4U, 2U, 2U, 1U, 1U}) {
      inputs.push_back(contest.running(contest.gang(pods, 0, queue), first,
                                       std::int64_t{first} * 7919 % 10'007 << 32));
      first += pods;
    }
  }
  contest.run(std::move(inputs));
}

void run_reclaim(benchmark::State& state, const ReclaimSpec& spec) {
  core::EngineOptions options;
  options.profile.victims = spec.victims;
  Contest contest(lent_quota(spec), options);
  fill(contest, spec);
  Timings timings(state);
  std::int64_t now = std::int64_t{1} << 50;
  for (auto _ : state) {
    contest.run({core::Advance{++now}});  // At the same time, the last search would be reused.
    const auto owner = contest.gang(kOwnedSlices * kSlicePods, 0);
    owner->gang.pod_sets[0].topology = {{}, {}, {}, {{Symbol("rack"), kSlicePods}}};
    std::vector<core::Input> arrival{core::Submit{owner}};
    std::vector<std::shared_ptr<const core::CycleRecord>> records;
    timings.time([&] { records = contest.run(std::move(arrival)); });
    std::vector<core::Input> repair = undoing(*records.front());
    if ((repair.size() > 1) != spec.succeeds) state.SkipWithError("the search has another result");
    contest.run(std::move(repair));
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
  for (const ReclaimSpec& spec :
       {ReclaimSpec{"reclaim, in order", 3, config::Victims::kKueue, false},
        ReclaimSpec{.name = "reclaim, by racks"},
        ReclaimSpec{.name = "reclaim, in vain", .teams = 40, .succeeds = false}}) {
    add_row("BM_Preemption", kReclaimRacks * kTrays, spec.name, 50,
            [=](benchmark::State& state) { run_reclaim(state, spec); });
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
