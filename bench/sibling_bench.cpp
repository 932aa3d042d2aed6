// SPDX-License-Identifier: Apache-2.0
// A service has 1,000 replicas of two trays, each in a rack of its own. One timing holds the
// submission of another replica, up to its record. The oldest replica then ends.
#include <deque>

#include "bench/contest.h"
#include "bench/rows.h"
#include "model/siblings.h"

namespace tessera::bench {
namespace {

using Rules = std::vector<core::SiblingRule>;
constexpr std::uint32_t kSiblings = 1000, kTrays = 18;

void run_replica(benchmark::State& state, std::uint32_t nodes, const Rules& rules) {
  const core::EngineOptions options;
  Contest contest(contested_inventory(nodes, 0, 1), options);
  const auto replica = [&] {
    std::shared_ptr<core::Workload> workload = contest.gang(2, 0);
    solver::PodSet& pods = workload->gang.pod_sets[0];
    pods.topology.required = std::exchange(pods.topology.preferred, std::nullopt);
    workload->labels.of_pods = topology::AskedText("app=service\n");
    workload->sibling_rules = rules;
    return workload;
  };
  std::deque<core::GangId> running;
  const auto note = [&](const auto& records) {
    for (const auto& record : records) {
      for (const core::Submitted& each : record->submitted()) running.push_back(each.gang);
    }
  };
  std::vector<core::Input> siblings;
  for (std::uint32_t i = 0; i < kSiblings; ++i)
    siblings.push_back(contest.running(replica(), i * kTrays, 0));
  note(contest.run(std::move(siblings)));
  Timings timings(state);
  std::size_t placed = 0;
  for (auto _ : state) {
    std::vector<core::Input> inputs{core::Submit{replica()}};
    std::vector<std::shared_ptr<const core::CycleRecord>> records;
    timings.time([&] { records = contest.run(std::move(inputs)); });
    note(records);
    for (const auto& record : records) placed += record->admitted.size();
    // A rack far from the new replica opens, so the allowed domains are never the same twice.
    contest.run({core::Finish{running.front()}});
    running.pop_front();
  }
  timings.report();
  state.counters["placed_share"] =
      static_cast<double>(placed) / static_cast<double>(state.iterations());
}

}  // namespace

void add_sibling_rows(std::uint32_t nodes) {
  using enum core::SiblingRule::Kind;
  const core::SiblingRule apart{kApart, true, Symbol("rack"), {core::label_is("app", "service")}};
  core::SiblingRule share = apart, skew = apart;
  share.kind = kShare;
  share.share = core::kWholeShare / kSiblings / 2;
  skew.kind = kSkew;
  skew.max_skew = 1;
  for (const auto& [name, rules] : {std::pair("no rule", Rules()),
                                    {"share", {share}},
                                    {"skew", {skew}},
                                    {"anti-affinity", {apart}}}) {
    add_row("BM_Replica", nodes, name, 20'000,
            [nodes, own = rules](benchmark::State& state) { run_replica(state, nodes, own); });
  }
}

}  // namespace tessera::bench
