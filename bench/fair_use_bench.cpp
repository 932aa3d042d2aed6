// SPDX-License-Identifier: Apache-2.0
// The engine's throughput with 1,000 queues that compete by past use, as a percentage of that
// without admissionFairSharing. Two engines take turns with instants of 250 arrivals and 250 ends.
#include <array>
#include <chrono>

#include "bench/engine_load.h"
#include "bench/rows.h"

namespace tessera::bench {
namespace {

constexpr std::uint32_t kCompetingQueues = 1000;

void run_fair_use(benchmark::State& state, EngineSpec spec, std::int64_t asked_percent) {
  EngineLoad plain(spec);
  spec.shares_by_use = true;
  EngineLoad fair(spec);
  const std::array loads{&plain, &fair};
  for (EngineLoad* load : loads) load->fill(asked_percent);
  std::array<double, 2> seconds{}, admitted{};
  std::int64_t now = 0;
  while (state.KeepRunning()) {
    now += 60'000'000'000;
    for (std::size_t i = 0; i < loads.size(); ++i) {
      std::vector<core::Input> inputs = loads.at(i)->instant(250);
      inputs.insert(inputs.begin(), core::Advance{now});
      const auto start = std::chrono::steady_clock::now();
      admitted.at(i) += static_cast<double>(loads.at(i)->run(std::move(inputs)));
      const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - start;
      seconds.at(i) += taken.count();
      if (i == 1) state.SetIterationTime(taken.count());
    }
  }
  state.counters["gangs_per_second"] = admitted[1] / seconds[1];
  state.counters["percent_of_baseline"] =
      100 * (admitted[1] / seconds[1]) / (admitted[0] / seconds[0]);
}

}  // namespace

void add_fair_use_rows(std::uint32_t nodes) {
  for (const bool in_cohort : {true, false}) {
    const EngineSpec spec{.nodes = nodes,
                          .runner = Runner::kLocal,
                          .local_queues = kCompetingQueues,
                          .cluster_queues = in_cohort ? kCompetingQueues : 1,
                          .cohorts = 1};
    const std::string queues = in_cohort ? "cohort" : "users";
    add_row("BM_FairUse", nodes, queues, 200,
            [=](benchmark::State& state) { run_fair_use(state, spec, 85); });
    add_row("BM_FairUse", nodes, queues + "-backlog", 40,
            [=](benchmark::State& state) { run_fair_use(state, spec, 110); });
  }
}

}  // namespace tessera::bench
