// SPDX-License-Identifier: Apache-2.0
// Random histories of an old, shared cluster. The queues "b" and "c" keep all racks full of small
// Jobs that come and go, so their ages are scattered. Queue "a" then asks for its own quota, in
// whole racks or slices, beside failovers and faults of the network.
//
// At rest, no gang may wait that could reclaim. Each stop is checked as in all other histories.
#include "tests/server/simulation/failover_history.h"

namespace tessera::simulation {
namespace {

class ReclaimHistory : public FailoverHistory {
 public:
  ReclaimHistory(std::uint64_t seed, PlantedBug bug) : FailoverHistory(seed) { network.bug = bug; }

  void play() {
    const std::int64_t racks = loop.between(2, 3), nodes = racks * kRackSize;
    for (std::int64_t i = 0; i < racks; ++i) add_rack("r" + std::to_string(i), kRackSize);
    const std::int64_t owned = loop.between(3, nodes - 2), second = loop.between(0, nodes - owned);
    add_queue("a", kGpusPerNode * owned, true);
    add_queue("b", kGpusPerNode * second, true);
    add_queue("c", kGpusPerNode * (nodes - owned - second), true);
    options_.profile = loop.one_of<std::string>({"hasty", "hasty", "reserving", "patient"});
    if (network.bug == PlantedBug::kReclaimsByAge) {
      options_.configuration = "- {name: by-age, extends: hasty, preemption: {victims: Kueue}}\n";
      options_.profile = "by-age";
    }
    options_.settings.lease_duration = 5 * kSecond;
    checker.check_stops();
    keep_replicas_running();
    age(nodes);
    const bool is_calm = loop.percent(50);
    const auto rate = [&] { return is_calm ? 0 : loop.one_of<std::int64_t>({0, 0, 1, 4}); };
    network.rates = {rate(), rate(), rate(), rate(), rate(), rate(), rate()};
    for (std::int64_t i = loop.between(1, 2); i > 0; --i)
      sometime([=, this] { ask_for_racks("own" + std::to_string(i), owned); });
    for (int i = 0; i < 3; ++i) sometime([this] { exchange_a_borrower(); }, 60);
    sometime([this] { harm_leader(); }, is_calm ? 0 : 70);
    run(90);
    come_to_rest();
  }

 private:
  static constexpr std::int64_t kRackSize = 4;

  void age(std::int64_t nodes) {
    for (std::int64_t i = 0; i < nodes; ++i) {
      add_borrower();
      run(1);
    }
    for (std::int64_t i = 0; i < nodes / 2; ++i) {
      exchange_a_borrower();
      run(2);
    }
  }

  void add_borrower() {
    JobSpec job{borrowers_.emplace_back("small" + std::to_string(borrowers_.size())),
                loop.one_of<std::int64_t>({1, 1, 1, 2}),
                loop.one_of<Way>({Way::kGate, Way::kSuspend}),
                loop.one_of<std::string>({"b", "c"})};
    const bool is_elastic = job.pods == 2 && loop.percent(40);
    if (is_elastic) job.minimum = 1;
    add_job(job);
  }

  void exchange_a_borrower() {
    workloads.finish_job(loop.one_of(borrowers_));
    add_borrower();
  }

  void ask_for_racks(const std::string& name, std::int64_t owned) {
    JobSpec job{name, loop.between(3, std::min(owned, kRackSize)),
                loop.one_of<Way>({Way::kGate, Way::kBind, Way::kSuspend})};
    if (2 * job.pods <= owned && loop.percent(60))
      job.slice = std::exchange(job.pods, 2 * job.pods);
    add_job(job);
  }

  void come_to_rest() {
    resting_ = true;
    network.rates = {};
    run(45);
    for (int period = 0; period < 10; ++period) {
      const std::int64_t before = network.activity();
      run(70);
      if (network.activity() == before && !has_backoff()) return checker.check_progress();
    }
    checker.report(7, "the writes, orders or reads of pods do not end");
  }

  std::vector<std::string> borrowers_;
};

}  // namespace

Outcome run_reclaim_history(std::uint64_t seed, PlantedBug bug) {
  ReclaimHistory history(seed, bug);
  return history.outcome_of([&] { history.play(); });
}

}  // namespace tessera::simulation
