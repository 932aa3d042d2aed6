// SPDX-License-Identifier: Apache-2.0
// Gang trees through the whole engine: the reference vectors of tests/data, one engine a
// line.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include "model/verify/verify.h"
#include "tests/support/gzip_lines.h"
#include "tests/support/trees/tree_inventory.h"
#include "tests/support/trees/tree_oracle.h"

namespace tessera::test {
namespace {

std::string words(const std::vector<std::string>& all) {
  std::string out;
  for (const std::string& word : all) out += (out.empty() ? "" : ",") + word;
  return out;
}

/// Plans the gangs of a line and checks: placed exactly if a placement exists, by the rules.
void check_line(const TreeVector& vector) {
  core::OfflineScheduler engine(inventory_of(vector), {});
  std::vector<std::size_t> all(engine.inventory().workloads.size());
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = i;
  const std::map<std::string, TreePlaces> placed = places_of(engine, engine.run(all));
  for (const TreeVectorGang& gang : vector.gangs) {
    const bool any = placed.count(gang.name) > 0 && !placed.at(gang.name).empty();
    if (gang.feasible) {
      EXPECT_EQ(any, *gang.feasible) << vector.id << " " << gang.name;
    }
  }
  EXPECT_EQ(words(broken_rules(vector, placed)), "") << vector.id;
}

void check_file(const std::string& file, std::size_t lines) {
  std::size_t seen = 0;
  for (const std::string& line : read_gzip_lines(TESSERA_TEST_DATA "/" + file)) {
    check_line(read_tree_vector(line));
    ++seen;
  }
  EXPECT_EQ(seen, lines);
}

TEST(EngineTreeVectors, TheTablesOfKai) { check_file("trees-table.jsonl.gz", 53); }
TEST(EngineTreeVectors, OneCaseForEachRuleAndDefect) { check_file("trees-directed.jsonl.gz", 33); }
TEST(EngineTreeVectors, RandomTrees) { check_file("trees-random.jsonl.gz", 2000); }
TEST(EngineTreeVectors, GangsOfWhichSomePodsRun) { check_file("trees-partial.jsonl.gz", 308); }

std::vector<core::AnsweredPod> as_answer(const core::Workload& workload, const TreePlaces& places) {
  std::vector<core::AnsweredPod> out;
  for (std::size_t p = 0; p < workload.gang.pod_sets.size(); ++p) {
    std::int64_t rank = 0;
    for (const std::string& pod : workload.gang.pod_sets[p].pods) {
      if (places.contains(pod)) out.push_back({0, p, rank++, places.at(pod)});
    }
  }
  return out;
}

TEST(EngineTreeWorlds, PlacedExactlyIfSomeWayExistsWithAndWithoutTheIndex) {
  const std::uint64_t worlds = std::getenv("TESSERA_SOAK") != nullptr ? 100'000 : 2'000;
  std::uint64_t bounded = 0;  // refusals that are right, but not proved
  for (std::uint64_t seed = 200'000; seed < 200'000 + worlds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    TreeVector vector = draw_tree_world(seed);
    for (TreeBound& bound : vector.bound) bound.repels = false;
    core::EngineOptions options;
    options.profile.tree_domains = vector.choice;
    if (seed % 4 == 0) options.profile.rounds = config::Rounds::kKueue;
    core::OfflineScheduler engine(inventory_of(vector), options);
    if (engine.inventory().workloads[0].gang.pod_sets.empty()) continue;
    const std::vector<core::Decision> decisions = engine.run({0});
    ASSERT_EQ(decisions.at(0).outcome == core::Outcome::kPlaced,
              tree_fits(vector, vector.gangs[0]));
    const std::map<std::string, TreePlaces> placed = places_of(engine, decisions);
    ASSERT_EQ(words(broken_rules(vector, placed)), "");
    const auto broken = core::verify(engine.inventory(),
                                     as_answer(engine.inventory().workloads[0], placed.at("g")));
    ASSERT_TRUE(broken.empty()) << broken[0].rule << ": " << broken[0].message;
    const core::Evidence evidence = engine.explain(decisions[0], core::Depth::kRemedies);
    if (evidence.tree && !evidence.tree->exhaustive) ++bounded;
    ASSERT_LE(bounded, worlds / 20'000);
    // A group that would fit beside the others has no reason to be left out.
    for (const core::TreeEvidence& each : evidence.groups_left_out)
      ASSERT_NE(each.cause, solver::TreeCause::kUnknown) << each.left_out;
    options.profile.index_max_keys = 0;
    core::OfflineScheduler plain(inventory_of(vector), options);
    ASSERT_EQ(places_of(plain, plain.run({0})), placed);
  }
}

}  // namespace
}  // namespace tessera::test
