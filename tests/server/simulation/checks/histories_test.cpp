// SPDX-License-Identifier: Apache-2.0
// Random histories keep the guarantees, repeat from their seeds, and find planted bugs.
#include <gmock/gmock.h>

#include <fstream>
#include <iomanip>

#include "tests/server/simulation/cluster.h"
#include "tests/server/simulation/history.h"
#include "tests/support/soak.h"

namespace tessera::simulation {
namespace {

constexpr unsigned kUsualHistories = 300;

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* value = std::getenv(name);
  return value == nullptr ? otherwise : std::stoull(value);
}

/// Prints the share of each verdict, and fails if an exemption exceeds its cap. A few more are
/// allowed, so that a short run does not fail by chance.
void check_shares(const Findings& all) {
  constexpr double kByChance = 5;
  std::map<std::string_view, double> totals;
  for (const auto& [verdict, count] : all.verdicts)
    totals[verdict.check] += static_cast<double>(count);
  for (const auto& [verdict, count] : all.verdicts) {
    const double percent = totals[verdict.check] / 100;
    std::cout << std::fixed << std::setprecision(2) << verdict.check << ": " << verdict.reason
              << ": " << count << ", " << static_cast<double>(count) / percent << " %";
    if (verdict.cap < 100) std::cout << " (exemption, at most " << verdict.cap << " %)";
    std::cout << "\n";
    EXPECT_LE(static_cast<double>(count), verdict.cap * percent + kByChance) << verdict.reason;
  }
  std::cout << all.stopped_pods << " running pods were stopped\n";
}

/// It plays the seeds 1, 1 + `stride` and so on, or any single seed.
void play_histories(const std::function<Outcome(std::uint64_t)>& play, std::uint64_t stride = 1) {
  const std::uint64_t first = from_environment("TESSERA_FIRST_HISTORY", 1),
                      count =
                          from_environment("TESSERA_HISTORIES", test::soaked(kUsualHistories, 20U));
  Findings all;
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    if (count > 1 && (seed - 1) % stride != 0) continue;
    const Outcome outcome = play(seed);
    if (!outcome.violation.empty()) ADD_FAILURE() << "seed " << seed << ": " << outcome.violation;
    if (const char* path = std::getenv("TESSERA_HISTORY_LOG")) std::ofstream(path) << outcome.log;
    for (const auto& [verdict, times] : outcome.verdicts) all.verdicts[verdict] += times;
    all.stopped_pods += outcome.stopped_pods;
  }
  check_shares(all);
}

TEST(Histories, KeepTheGuarantees) {
  play_histories([](std::uint64_t seed) { return run_history(seed); });
}

TEST(Histories, ThatLastLongKeepTheGuarantees) {
  play_histories([](std::uint64_t seed) { return run_long_history(seed); }, 3);
}

TEST(Histories, OfDelegatedQueuesKeepTheirGuarantees) { play_histories(run_delegated_history); }

TEST(Histories, WithAnAutoscalerKeepTheGuarantees) {
  play_histories([](std::uint64_t seed) { return run_provisioning_history(seed); });
}

TEST(Histories, OfAnOldCohortKeepTheGuarantees) {
  play_histories([](std::uint64_t seed) { return run_reclaim_history(seed); });
}

TEST(Histories, OfTeamsWithLargeAndSmallJobsKeepTheGuarantees) {
  play_histories(run_team_history, 2);
}

TEST(Histories, OfFailingTraysKeepTheGuarantees) { play_histories(run_tray_history); }

TEST(Histories, OfResubmittedJobsKeepTheGuarantees) {
  play_histories([](std::uint64_t seed) { return run_chain_history(seed); }, 2);
}

TEST(Histories, OfASpreadServiceKeepTheGuarantees) {
  play_histories([](std::uint64_t seed) { return run_spread_history(seed); }, 3);
  EXPECT_THAT(run_spread_history(1, false).violation, testing::HasSubstr("beside its sibling"));
}

TEST(Histories, OfJobsThatWaitForARackKeepTheGuarantees) {
  play_histories([](std::uint64_t seed) { return run_locality_history(seed); }, 3);
  EXPECT_THAT(run_locality_history(1, 1).violation, testing::HasSubstr("before its wait is over"));
}

TEST(Histories, OfDelegatedQueuesReachTheHardCases) {
  std::set<std::string> missing = {"Preempted to accommodate", "could not be replaced",
                                   "another scheduler admitted", "force=true 409", "/binding 201"};
  for (std::uint64_t seed = 1; seed <= 2000 && !missing.empty(); ++seed) {
    const std::string log = run_delegated_history(seed).log;
    std::erase_if(missing,
                  [&](const std::string& each) { return log.find(each) != std::string::npos; });
  }
  EXPECT_THAT(missing, testing::IsEmpty());
}

TEST(Histories, RepeatTheirLogsFromTheSeed) {
  std::vector<std::string> logs;
  for (std::uint64_t seed = 0; seed < test::soaked(30U, 3U); ++seed)
    logs.push_back(run_history(seed).log);
  for (std::uint64_t seed = logs.size(); seed-- > 0;)
    EXPECT_TRUE(run_history(seed).log == logs[seed]) << "seed " << seed;
  EXPECT_TRUE(logs[0] != logs[1]);
}

TEST(Histories, ReachTheHardCases) {
  std::set<std::string> missing = {R"("reason":"Preempted")",
                                   R"("reason":"NodeReplaced")",
                                   R"("reason":"NodeFailures")",
                                   R"("reason":"Reserved")",
                                   R"("reason":"Partial")",
                                   R"("recovering":true)",
                                   "(Repair)",
                                   R"("term":3)",
                                   "tessera.dev/term",
                                   "/binding 409",
                                   "/eviction 201",
                                   "&continue=",
                                   "/eviction 429",
                                   "dryRun=All 422",
                                   "EvictionCancelled",
                                   "a user resizes",
                                   "fewer pods than its minimum for too long",
                                   "serve-three-decode-2 Running",
                                   R"("reason":"QueueMissing")",
                                   R"("reason":"BindTimeout")",
                                   R"("reason":"Terminating")"};
  for (std::uint64_t seed = 1; seed <= 1000 && !missing.empty(); ++seed) {
    const std::string log = run_history(seed).log;
    std::erase_if(missing,
                  [&](const std::string& each) { return log.find(each) != std::string::npos; });
  }
  EXPECT_THAT(missing, testing::IsEmpty());
}

TEST(Histories, ReachDisplacementsAndDeadlinesOftenIfTheyLastLong) {
  std::map<std::string_view, std::int64_t> times;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    for (const auto& [verdict, count] : run_long_history(seed).verdicts)
      times[verdict.reason] += count;
  }
  for (const char* reason : {"a protected gang has lost a node, and its victim is smaller",
                             "it has lacked pods for maxWait", "it runs again in time",
                             "it is below its minimum, and a node is deleted"})
    EXPECT_GE(times[reason], 8) << reason;
}

bool breaks(int guarantee, PlantedBug bug, std::uint64_t histories = 2000) {
  for (std::uint64_t seed = 1; seed <= histories; ++seed) {
    const std::string violation = run_history(seed, bug).violation;
    if (!violation.starts_with("guarantee " + std::to_string(guarantee))) continue;
    std::cout << "seed " << seed << ": " << violation << "\n";
    return run_history(seed).violation.empty();
  }
  return false;
}

TEST(PlantedConnectorBugs, AHandoverThatIsUsedTwiceOrAfterItsWindowIsFound) {
  for (const auto& [bug, fault] : {std::pair(PlantedBug::kReusesHandover, "has taken the handover"),
                                   std::pair(PlantedBug::kLongWindow, "after the window")}) {
    std::string violation;
    for (std::uint64_t seed = 1; seed <= 60 && violation.empty(); ++seed)
      violation = run_chain_history(seed, bug).violation;
    EXPECT_THAT(violation, testing::HasSubstr(fault));
  }
}

TEST(PlantedConnectorBugs, NoFenceIsFound) { EXPECT_TRUE(breaks(1, PlantedBug::kNoFence)); }
TEST(PlantedConnectorBugs, NoLeaseConfirmationIsFound) {
  EXPECT_TRUE(breaks(1, PlantedBug::kNoConfirmation));
}
/// Running pods still count as usage, so this bug leaves gangs stuck far more often than it
/// overbooks.
TEST(PlantedConnectorBugs, NoAdoptionIsFound) { EXPECT_TRUE(breaks(5, PlantedBug::kNoAdoption)); }

TEST(PlantedConnectorBugs, NoVolumeAffinityBreaksGuarantee1) {
  EXPECT_TRUE(breaks(1, PlantedBug::kNoVolumeAffinity));
}

TEST(PlantedConnectorBugs, NoPodChargeBreaksGuarantee2) {
  EXPECT_TRUE(breaks(2, PlantedBug::kNoPodCharge));
}

TEST(PlantedConnectorBugs, EvictsForOneSlotBreaksGuarantee3) {
  EXPECT_TRUE(breaks(3, PlantedBug::kEvictsForOneSlot));
}

TEST(PlantedConnectorBugs, EvictsAtTakeoverBreaksGuarantee3) {
  EXPECT_TRUE(breaks(3, PlantedBug::kEvictsAtTakeover, kUsualHistories));
}

TEST(PlantedConnectorBugs, IgnoresSparesBreaksGuarantee3) {
  EXPECT_TRUE(breaks(3, PlantedBug::kIgnoresSpares, kUsualHistories));
}

TEST(PlantedConnectorBugs, WholeBudgetBreaksGuarantee3) {
  const auto violation_with = [](PlantedBug bug) {
    Cluster cluster(1);
    cluster.network.bug = bug;
    cluster.checker.check_stops();
    cluster.add_rack("r", 4);
    cluster.add_queue("a", 16);
    cluster.install_deployments();
    Json high = named("high");
    high["value"] = 1000;
    cluster.server.put("priorityclasses", high);
    cluster.start({});
    cluster.add_deployment({"web", 4});
    cluster.workloads.add_budget("web", 1);
    cluster.run(20);
    cluster.add_job({"urgent", 2, Way::kGate, "a", kGpusPerNode, "high"});
    cluster.run(100);
    return std::string(cluster.checker.violation());
  };
  EXPECT_THAT(violation_with(PlantedBug::kWholeBudget), testing::StartsWith("guarantee 3"));
  EXPECT_EQ(violation_with({}), "");
}

/// A Job of three pods loses a node, and the other Job has the rest of its rack.
std::string violation_of_displacement(PlantedBug bug, const JobSpec& other) {
  Cluster cluster(1);
  cluster.network.bug = bug;
  cluster.checker.allow_displacement(8);
  cluster.checker.check_stops();
  cluster.add_rack("r", 3 + other.pods);
  for (const char* queue : {"a", "b"}) cluster.add_queue(queue, 16);
  for (const int value : {1, 2}) {
    Json priority = named("p" + std::to_string(value));
    priority["value"] = value;
    cluster.server.put("priorityclasses", priority);
  }
  cluster.start({.profile = "hasty", .protected_gpus = 8});
  cluster.add_job({.name = "train", .pods = 3, .priority_class = "p1"});
  cluster.run(10);
  cluster.add_job(other);
  cluster.run(10);
  cluster.controllers.set_gpus("r-0", 0);
  cluster.run(100);
  return cluster.checker.violation();
}

TEST(PlantedConnectorBugs, DisplacingAProtectedOrHigherGangBreaksGuarantee3) {
  const std::pair<PlantedBug, JobSpec> cases[] = {
      {PlantedBug::kDisplacesProtected, {"other", 2, Way::kGate, "b", kGpusPerNode, "p1"}},
      {PlantedBug::kDisplacesHigher, {"other", 1, Way::kGate, "b", kGpusPerNode, "p2"}}};
  for (const auto& [bug, other] : cases) {
    EXPECT_THAT(violation_of_displacement(bug, other),
                testing::ContainsRegex("^guarantee 3.*train may not displace it"));
    EXPECT_EQ(violation_of_displacement({}, other), "");
  }
}

TEST(PlantedConnectorBugs, KeepsRequestsBreaksGuarantee2) {
  std::uint64_t seed = 1;
  while (seed < 20 && !run_provisioning_history(seed, PlantedBug::kKeepsRequests)
                           .violation.starts_with("guarantee 2"))
    ++seed;
  EXPECT_LT(seed, 20U);
}

TEST(PlantedConnectorBugs, ReclaimsByAgeBreaksGuarantee5) {
  int found = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    const std::string violation = run_reclaim_history(seed, PlantedBug::kReclaimsByAge).violation;
    found += violation.ends_with("could reclaim its quota") ? 1 : 0;
  }
  EXPECT_GE(found, 4);
}

TEST(PlantedConnectorBugs, NoHeldNodesBreaksGuarantee8) {
  EXPECT_TRUE(breaks(8, PlantedBug::kNoHeldNodes, kUsualHistories));
}

TEST(PlantedConnectorBugs, IgnoresMinimumBreaksGuarantee4) {
  EXPECT_TRUE(breaks(4, PlantedBug::kIgnoresMinimum));
}

TEST(PlantedConnectorBugs, NoDeadlineBreaksGuarantee5) {
  EXPECT_TRUE(breaks(5, PlantedBug::kNoDeadline));
}

TEST(PlantedConnectorBugs, NoReasonBreaksGuarantee6) {
  EXPECT_TRUE(breaks(6, PlantedBug::kNoReason));
}

TEST(PlantedConnectorBugs, RewritesGangsBreaksGuarantee7) {
  EXPECT_TRUE(breaks(7, PlantedBug::kRewritesGangs));
}

}  // namespace
}  // namespace tessera::simulation
