// SPDX-License-Identifier: Apache-2.0
// Reservations and backfill in the engine (docs/guide/backfill.md): stories with exact starts, and
// properties of random runs.
#include <gmock/gmock.h>

#include <random>

#include "actors/engine/local_engine.h"
#include "app/simulate/simulation.h"
#include "tests/support/cluster_builder.h"
#include "tests/support/soak.h"

namespace tessera::core {
namespace {

using testing::ElementsAre;
constexpr std::int64_t kOneSecond = 1'000'000'000;

/// Racks of four hosts. Every gang is due when it arrives, unless a test changes the profile.
class Racks : public test::ClusterBuilder {
 public:
  explicit Racks(int racks) {
    for (int i = 0; i < 4 * racks; ++i) {
      const std::string name = "h" + std::to_string(10 + i);
      hosts("b/r" + std::to_string(i / 4) + "/" + name + ":4");
      node(name).labels.set(Symbol("pool"), Symbol(2 * (i / 4) < racks ? "f" : "g"));
    }
    options.profile = config::backfill_profile();
    options.profile.limit_weight = options.profile.work_weight = options.profile.no_limit_delay = 0;
    options.solver_threads = 1;
  }

  /// The first half of the racks is flavor f, and the second is g.
  void two_flavors() {
    for (const char* name : {"f", "g"})
      flavor(name).flavor_record(name).node_labels.emplace_back(Symbol("pool"), Symbol(name));
  }

  /// Whole hosts, in one rack if they fit one. Times are seconds.
  Workload& add(std::int64_t at, std::int64_t hosts, std::int64_t run, std::int64_t limit,
                const std::string& queue = "q") {
    const solver::PodSet pods = test::pods("main", hosts, 4);
    Workload& made = workload("w" + std::to_string(100 + runs_.size()),
                              {hosts <= 4 ? test::required(pods, test::kRack) : pods}, queue);
    made.created = at * kOneSecond;
    made.limit = limit * kOneSecond;
    runs_.push_back(run * kOneSecond);
    return made;
  }

  LocalEngine engine() const {
    Inventory inventory = build();
    if (inventory.has_queues) inventory.workloads.clear();
    return {
        std::make_shared<const Definitions>(std::move(inventory)), options, {.inputs = SIZE_MAX}};
  }

  std::vector<Arrival> trace() const {
    std::vector<Arrival> all;
    for (const Workload& each : build().workloads)
      all.push_back({std::make_shared<Workload>(each), each.created, runs_[all.size()]});
    return all;
  }

  std::vector<std::int64_t> starts(SimulationObserver* observer = nullptr) const {
    LocalEngine driver = engine();
    std::vector<std::int64_t> seconds;
    for (const auto& start : simulate(driver, trace(), {}, observer).starts)
      seconds.push_back(start ? *start / kOneSecond : -1);
    return seconds;
  }

  EngineOptions options;

 private:
  std::vector<std::int64_t> runs_;
};

void make_elastic(Workload& workload, std::int64_t minimum) {
  workload.gang.pod_sets[0].topology = {};
  solver::GangGroup& all = workload.gang.groups.emplace_back();
  all.end = all.pods_end = 1;
  all.min_pods = minimum;
}

TEST(Backfill, OnlyAGangThatEndsInTimeGetsReservedHosts) {
  Racks racks(2);
  racks.add(0, 4, 100, 100);
  racks.add(1, 8, 10, 10);
  racks.add(2, 2, 5, 99);  // one second too long
  racks.add(3, 2, 5, 0);
  racks.add(4, 2, 96, 96);
  EXPECT_THAT(racks.starts(), ElementsAre(0, 100, 110, 110, 4));
}

TEST(Backfill, AGangOfHigherPriorityIsNotBound) {
  Racks racks(2);
  racks.add(0, 4, 100, 100);
  racks.add(1, 8, 10, 10);
  racks.add(2, 2, 500, 500).priority = 1;
  racks.add(3, 2, 400, 400);  // it ends before the reservation, which has moved
  EXPECT_THAT(racks.starts(), ElementsAre(0, 502, 2, 3));
}

TEST(Backfill, AGangReservesOnlyOnceItIsDue) {
  Racks racks(2);
  racks.options.profile.limit_weight = 2;
  racks.options.profile.no_limit_delay = 1000 * kOneSecond;
  racks.add(0, 4, 100, 100);
  racks.add(1, 8, 10, 10);
  racks.add(20, 1, 10, 0);
  racks.add(22, 1, 10, 0);
  EXPECT_THAT(racks.starts(), ElementsAre(0, 100, 20, 110));
}

TEST(Backfill, AGangThatNeverFitsLeavesTheReservationToTheNext) {
  Racks racks(2);
  racks.options.profile.limit_weight = 1;
  racks.add(0, 4, 100, 100);
  racks.add(1, 9, 10, 10);
  racks.add(2, 8, 10, 10);
  racks.add(50, 1, 10, 500);
  EXPECT_THAT(racks.starts(), ElementsAre(0, -1, 100, 110));
}

TEST(Backfill, AGuessRecedesUntilAGangEndsInTime) {
  Racks racks(2);
  racks.add(0, 4, 1000, 0);
  racks.add(100, 8, 10, 10);
  racks.add(101, 1, 10, 300);
  EXPECT_THAT(racks.starts(), ElementsAre(0, 1000, 300));
}

TEST(Backfill, AGangReservesThoughQuotaIsShortUntilItsRoomIsFree) {
  Racks racks(2);
  racks.flavor("f").queue("q", {"f"}, 32);
  racks.add(0, 4, 100, 100);
  racks.add(1, 8, 10, 10);
  racks.add(2, 1, 500, 500);
  EXPECT_THAT(racks.starts(), ElementsAre(0, 100, 110));
}

TEST(Backfill, AGangThatWaitsForQuotaLastReservesNothing) {
  Racks racks(2);
  racks.flavor("f").queue("q", {"f"}, 24);
  racks.queue("other", {"f"}, 32);
  racks.add(0, 1, 1000, 1000);
  racks.add(0, 4, 100, 100, "other");
  racks.add(1, 6, 10, 10);
  racks.add(2, 2, 5000, 5000, "other");
  EXPECT_THAT(racks.starts(), ElementsAre(0, 0, 1000, 2));
}

TEST(Backfill, EachFlavorHasAHolder) {
  Racks racks(4);
  racks.two_flavors();
  racks.queue("q", {"f", "g"}, 1000);
  racks.add(0, 6, 100, 100);
  racks.add(0, 6, 200, 200);
  racks.add(1, 8, 500, 500);
  racks.add(2, 8, 500, 500);
  racks.add(3, 1, 10, 300);
  racks.add(4, 1, 10, 150);
  EXPECT_THAT(racks.starts(), ElementsAre(0, 0, 100, 200, 600, 4));
}

TEST(Backfill, AStrictQueueKeepsItsOrder) {
  Racks racks(2);
  racks.options.profile.limit_weight = 1;
  racks.flavor("f").queue("q", {"f"}, 1000).strategy = QueueStrategy::kStrictFifo;
  racks.queue("other", {"f"}, 1000);
  racks.add(0, 4, 100, 100);
  racks.add(1, 8, 10, 20);
  racks.add(2, 1, 1, 1);
  racks.add(30, 1, 10, 500, "other");
  racks.add(31, 1, 10, 10, "other");
  EXPECT_THAT(racks.starts(), ElementsAre(0, 100, 110, 110, 31));
}

TEST(Backfill, AGangTreeReservesForItsMinimumAndDoesNotGrowIntoAReservation) {
  Racks racks(2);
  racks.add(0, 3, 100, 100);
  racks.add(0, 3, 200, 200);
  racks.add(1, 4, 50, 50);
  make_elastic(racks.add(2, 8, 1000, 1000), 1);
  EXPECT_THAT(racks.starts(), ElementsAre(0, 0, 100, 2));
}

/// Before each instant, a new engine with the same gangs must admit none of them.
class NothingRemembered : public SimulationObserver {
 public:
  explicit NothingRemembered(const Racks& racks) : racks_(racks) {}

  void recorded(const std::shared_ptr<const CycleRecord>& record) override {
    now_ = record->now;
    for (const Submitted& each : record->submitted()) gangs_[each.gang] = each.workload;
    for (const GangId gang : record->finished) gangs_.erase(gang);
    for (const Admitted& each : record->admitted) {
      const auto held = std::make_shared<Workload>(*each.workload);
      held->status.admission = *each.admission;
      held->status.admitted_at = now_;
      gangs_[each.gang] = held;
    }
    for (const RefusedWorkload& each : record->refused)
      held_back += each.reason == Reason::kReserved;
  }

  bool goes_on(std::int64_t, double) override {
    std::vector<Input> inputs{Advance{now_}};
    for (const auto& [id, workload] : gangs_)
      inputs.emplace_back(Submit{workload, kNoGang, workload->status.admission.has_value()});
    LocalEngine fresh = racks_.engine();
    fresh.submit(std::move(inputs));
    for (const auto& record : fresh.settle()) {
      for (const Admitted& each : record->admitted)
        ADD_FAILURE() << each.workload->name << " could start at " << now_ / kOneSecond;
    }
    return !testing::Test::HasFailure();
  }

  int held_back = 0;

 private:
  const Racks& racks_;
  std::int64_t now_ = 0;
  std::map<GangId, std::shared_ptr<const Workload>> gangs_;
};

TEST(BackfillProperty, AnEngineAtRestDecidesAsANewOneWould) {
  int held_back = 0;
  for (std::uint32_t seed = 0; seed < test::soaked(150U, 40U) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto below = [&](std::int64_t bound) {
      return static_cast<std::int64_t>(random()) % bound;
    };
    Racks racks(4);
    racks.options.profile.limit_weight = below(3);
    racks.options.profile.no_limit_delay = below(200) * kOneSecond;
    const bool two = below(3) == 0;
    two ? racks.two_flavors() : void(racks.flavor("f"));
    const auto flavors = two ? std::vector<std::string>{"f", "g"} : std::vector<std::string>{"f"};
    racks.queue("q", flavors, below(2) == 0 ? 64 : 1000);
    racks.queue("p", flavors, 1000).strategy = static_cast<QueueStrategy>(below(2));
    for (std::int64_t i = 0, at = 0; i < 40; ++i, at += below(30)) {
      const std::int64_t run = 1 + below(200);
      racks
          .add(at, below(4) == 0 ? 5 + below(5) : 1 + below(4), run,
               below(6) == 0 ? 0 : 1 + below(2 * run), below(4) == 0 ? "p" : "q")
          .priority = below(8) / 7;
    }
    NothingRemembered observer(racks);
    racks.starts(&observer);
    held_back += observer.held_back;
  }
  EXPECT_GT(held_back, 0);
}

/// In order of arrival, a gang waits for those before it, and then for the limits of what runs.
TEST(BackfillProperty, NoGangWaitsBeyondTheBound) {
  for (std::uint32_t seed = 0; seed < test::soaked(600U, 150U); ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](std::int64_t bound) {
      return static_cast<std::int64_t>(random()) % bound;
    };
    Racks racks(4);
    racks.options.profile.head_start = 0;
    std::vector<std::array<std::int64_t, 3>> gangs;  // arrival, run, limit
    for (std::int64_t at = 0; gangs.size() < 60; at += 1 + below(30)) {
      const std::int64_t run = 1 + below(200), limit = run + below(300);
      racks.add(at, below(5) == 0 ? 5 + below(12) : 1 + below(4), run, limit);
      gangs.push_back({at, run, limit});
    }
    const std::vector<std::int64_t> starts = racks.starts();
    for (std::size_t i = 1; i < gangs.size(); ++i) {
      const std::int64_t first =
          std::max(gangs[i][0], *std::max_element(starts.data(), &starts[i]));
      std::int64_t bound = first;
      for (std::size_t other = 0; other < gangs.size(); ++other) {
        if (other != i && starts[other] <= first && starts[other] + gangs[other][1] > first)
          bound = std::max(bound, starts[other] + gangs[other][2]);
      }
      ASSERT_THAT(starts[i], testing::AllOf(testing::Ge(gangs[i][0]), testing::Le(bound)))
          << "seed " << seed << ", gang " << i;
    }
  }
}

/// Follows who has each host by the observer's events alone.
class HostOwners : public SimulationObserver {
 public:
  void admitted(std::int64_t, const Admitted& gang) override {
    for (const DomainList::Domain host : gang.admission->pod_sets[0].domains)
      EXPECT_TRUE(owners_.emplace(host.values.back(), gang.gang).second) << gang.workload->name;
  }
  void shrunk(std::int64_t, const Admitted& lost, const std::string&) override {
    ++shrinks;
    for (const DomainList::Domain host : lost.admission->pod_sets[0].domains)
      EXPECT_EQ(owners_.extract(host.values.back()).mapped(), lost.gang);
    EXPECT_GE(std::count_if(owners_.begin(), owners_.end(),
                            [&](const auto& each) { return each.second == lost.gang; }),
              lost.workload->gang.groups[0].min_pods);
  }
  void released(std::int64_t, GangId gang, const Workload&) override {
    std::erase_if(owners_, [gang](const auto& each) { return each.second == gang; });
  }
  void finished(std::int64_t now, GangId gang, const Workload& workload) override {
    released(now, gang, workload);
  }

  int shrinks = 0;

 private:
  std::unordered_map<Symbol, GangId> owners_;
};

TEST(BackfillProperty, WithPreemptionAndElasticGangsAllRunAndNoHostIsGivenTwice) {
  int shrinks = 0;
  for (std::uint32_t seed = 0; seed < test::soaked(400U, 150U) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto below = [&](std::int64_t bound) {
      return static_cast<std::int64_t>(random()) % bound;
    };
    Racks racks(4);
    racks.options.profile.backfill = seed % 2 == 0;
    racks.flavor("f").queue("q", {"f"}, 48 + 8 * below(4)).preemption.within_queue =
        PreemptionPolicy::Whom::kLowerPriority;
    for (std::int64_t i = 0, at = 0; i < 40; ++i, at += below(40)) {
      const std::int64_t run = 1 + below(200), hosts = 1 + below(10);
      Workload& made = racks.add(at, hosts, run, below(2 * run));
      made.priority = below(3);
      made.grace_seconds = below(3) * 10;
      if (below(2) == 0) make_elastic(made, 1 + below(hosts));
    }
    HostOwners observer;
    EXPECT_THAT(racks.starts(&observer), testing::Each(testing::Ge(0)));
    shrinks += observer.shrinks;
  }
  EXPECT_GT(shrinks, 100);
}

}  // namespace
}  // namespace tessera::core
