// SPDX-License-Identifier: Apache-2.0
// Cycles under `backfill` on 100,000 nodes with 40,000 running gangs: those that find a
// reservation, and those of small gangs beside one, which are also timed under `default`.
#include "bench/contest.h"
#include "bench/rows.h"

namespace tessera::bench {
namespace {

constexpr std::uint32_t kReservingNodes = 100'000;
constexpr std::int64_t kMinute = 60'000'000'000, kPresent = std::int64_t{1} << 50;

/// Gangs of two trays leave at most four trays of a rack free, and end within a week.
void fill_racks(Contest& contest, std::uint32_t nodes = kReservingNodes) {
  constexpr std::uint32_t kTrays = 18;
  const std::uint32_t gangs = nodes / 5 * 2, racks = nodes / kTrays;
  std::vector<core::Input> inputs{core::Advance{kPresent}};
  for (std::uint64_t i = 0; i < gangs; ++i) {
    const auto workload = contest.gang(2, 0);
    workload->limit =
        kMinute * static_cast<std::int64_t>(1 + std::hash<std::string>()(workload->name) % 10'007);
    inputs.push_back(contest.running(
        workload, static_cast<std::uint32_t>(i % racks * kTrays + i / racks * 2), kPresent));
  }
  contest.run(std::move(inputs));
}

/// It needs 16 trays in each of `racks` racks, and is due at once.
core::Input large_gang(Contest& contest, std::int64_t racks) {
  const auto workload = contest.gang(16 * racks, 0);
  workload->limit = kMinute;
  workload->gang.pod_sets[0].topology = {{}, {}, {}, {{Symbol("rack"), 16}}};
  return core::Submit{workload};
}

core::EngineOptions options_with(bool backfill) {
  return {.profile = backfill ? config::backfill_profile() : config::default_profile()};
}

/// `first`: each timing has an engine that has never made a reservation. Otherwise the holder
/// before needed between 2 and 64 racks.
void run_reservation(benchmark::State& state, bool first, std::uint32_t nodes) {
  std::optional<Contest> contest;
  std::int64_t turn = 0, reserved = 0;
  Timings timings(state);
  for (auto _ : state) {
    if (!contest || first)
      fill_racks(contest.emplace(contested_inventory(nodes, 0, 1), options_with(true)), nodes);
    std::vector<core::Input> arrival{large_gang(*contest, first ? 16 : 2 + ++turn * 37 % 63)};
    std::vector<std::shared_ptr<const core::CycleRecord>> records;
    timings.time([&] { records = contest->run(std::move(arrival)); });
    reserved += records.front()->starts ? std::ssize(*records.front()->starts) : 0;
    contest->run({core::Finish{records.front()->submitted().front().gang}});
  }
  timings.report();
  state.counters["placed_share"] =
      static_cast<double>(reserved) / static_cast<double>(state.iterations());
}

/// One timing holds the arrival of `gangs` gangs of one tray, and the ends of those before.
void run_beside(benchmark::State& state, bool backfill, std::int64_t minutes, int gangs) {
  Contest contest(contested_inventory(kReservingNodes, 0, 1), options_with(backfill));
  fill_racks(contest);
  contest.run({large_gang(contest, 16)});
  std::vector<core::Input> inputs;
  Timings timings(state);
  for (auto _ : state) {
    for (int i = 0; i < gangs; ++i) {
      const auto workload = contest.gang(1, 0);
      workload->created = kPresent;
      workload->limit = minutes * kMinute;
      inputs.emplace_back(core::Submit{workload});
    }
    std::vector<std::shared_ptr<const core::CycleRecord>> records;
    timings.time([&] { records = contest.run(std::exchange(inputs, {})); });
    for (const core::Submitted& each : records.front()->submitted())
      inputs.emplace_back(core::Finish{each.gang});
  }
  timings.report();
}

}  // namespace

void add_backfill_rows() {
  for (const std::uint32_t nodes : {kReservingNodes, kReservingNodes / 10}) {
    add_row("BM_Reservation", nodes, "first", 10,
            [nodes](benchmark::State& state) { run_reservation(state, true, nodes); });
    add_row("BM_Reservation", nodes, "next", 100,
            [nodes](benchmark::State& state) { run_reservation(state, false, nodes); });
  }
  for (const int gangs : {1, 100}) {
    for (const auto& [name, minutes] : {std::pair("default", 1), {"short", 1}, {"long", 100'000}}) {
      add_row("BM_BesideReservation", kReservingNodes, std::to_string(gangs) + " " + name, 1000,
              [gangs, limit = minutes, backfill = std::string_view(name) != "default"](
                  benchmark::State& state) { run_beside(state, backfill, limit, gangs); });
    }
  }
}

}  // namespace tessera::bench
