// SPDX-License-Identifier: Apache-2.0
// Random streams of changes with crashes, against the loader and the engine of `schedule`.
#include <gtest/gtest.h>

#include <random>

#include "actors/engine/engine.h"
#include "ingest/encode/placed_assignment.h"
#include "ingest/load/load.h"
#include "tests/actors/scheduler/served.h"
#include "tests/support/soak.h"

namespace tessera::test {
namespace {

void change_something(Served& served, std::mt19937& random) {
  const auto below = [&](unsigned bound) { return static_cast<int>(random() % bound); };
  const std::string job = "j" + std::to_string(below(8));
  const int what = below(20);
  if (what == 0) {
    served.edit("job-" + job,
                below(2) == 0 ? R"({"spec":{"active":false}})" : R"({"spec":{"active":true}})");
    return;
  }
  std::string yaml = job_yaml(job, 1 + below(4));
  if (what < 14) yaml = node_yaml(below(32));
  if (what < 7)
    yaml = pod_yaml("p" + std::to_string(below(4)), job, "n" + std::to_string(below(32)));
  if (what < 5) yaml = queue_yamls(24 * (1 + below(5)))[random() % 4];
  if (what == 2)
    yaml =
        "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: p}, value: 7, "
        "globalDefault: true}";
  if (what == 1)
    yaml =
        "{apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, "
        "defaultRequest: {cpu: 2}}]}}";
  served.write(yaml, {.verb = below(5) == 0 ? api::Write::Verb::kDelete : api::Write::Verb::kApply,
                      .facts = below(8) == 0});
}

/// A fresh load starts nothing that waits here, and gives 20 new jobs the same nodes. Returns how
/// many of these start.
int compare_with_fresh_load(Served& served) {
  std::string probes;
  for (int i = 10; i < 30; ++i) probes += job_yaml("probe" + std::to_string(i), 1 + i % 3);
  const config::Settings settings = config::built_in_settings();
  ingest::Loader loader(settings);
  loader.read_text(served.dump(), "dump", ingest::Role::kRequest);
  loader.read_text(probes, "probes", ingest::Role::kRequest);
  const ingest::Loaded loaded = loader.finish();
  core::Engine engine(loaded.inventory,
                      {.profile = *settings.find_profile("default"), .solver_threads = 1});
  served.write(probes);
  served.settle();
  int placed = 0;
  for (const core::Decision& decision : engine.run(loaded.to_place)) {
    std::string nodes;
    for (const auto& pod_set : decision.pod_sets) {
      for (const auto& domain : encode::assignment_of(engine, pod_set).domains)
        nodes += domain.values.back() + " ";
    }
    const core::Workload& workload = engine.workload(decision.workload);
    // A job whose pod runs is not queued, but `schedule` places any Workload object that waits.
    if (served.gang(workload.name)->runs && !nodes.empty()) return 0;
    EXPECT_EQ(served.nodes(workload.name), nodes) << workload.name;
    placed += nodes.empty() ? 0 : 1;
  }
  return placed;
}

void run_streams(bool behind_actors, unsigned streams) {
  int placed = 0;
  for (unsigned seed = 1; seed <= streams && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Served served(behind_actors);
    served.settles = false;
    for (int step = 0; step < 300; ++step) {
      change_something(served, random);
      if (random() % 2 == 0) continue;
      served.settle();
      served.now += 300'000'000;
      if (random() % 60 == 0) {
        served.snapshot = served.scheduler->snapshot();
        served.tail.clear();
      }
      if (random() % 60 != 0) continue;
      const std::uint64_t hash = served.scheduler->hash();
      change_something(served, random);  // never durable
      served.restart();
      EXPECT_EQ(served.scheduler->hash(), hash) << "step " << step;
    }
    served.settle();
    placed += compare_with_fresh_load(served);
  }
  EXPECT_GT(placed, 0);
}

TEST(Streams, EndWhereAFreshLoadStands) { run_streams(false, soaked(200U, 5U)); }
TEST(Streams, EndWhereAFreshLoadStandsBehindActors) { run_streams(true, soaked(10U, 3U)); }

}  // namespace

}  // namespace tessera::test
