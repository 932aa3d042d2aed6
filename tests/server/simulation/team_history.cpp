// SPDX-License-Identifier: Apache-2.0
// Random histories of teams that run large and small jobs in one queue. The Job "large" fills the
// quota of queue "a", whose small Jobs therefore borrow. Queue "b" runs Jobs of one pod, and a
// service fills the quota of "c". Queues go on Hold, and the leader and the network have faults.
//
// The large Job must start although later Jobs of its team could take its quota, and must then
// never be stopped. Each stop is checked as in all other histories.
#include "tests/server/simulation/failover_history.h"

namespace tessera::simulation {
namespace {

class TeamHistory : public FailoverHistory {
 public:
  using FailoverHistory::FailoverHistory;

  void play() {
    // The service has a rack of its own, so the large Job can always get one from the borrowers.
    add_rack("r", loop.between(kLarge + 1, kLarge + 2));
    const std::int64_t of_b = std::ssize(server.all("nodes")) - kLarge;
    add_rack("s", 2);
    add_queue("a", kGpusPerNode * kLarge, true);
    add_queue("b", kGpusPerNode * of_b, true);
    add_queue("c", kGpusPerNode * 2, true);
    options_.profile = loop.one_of<std::string>({"hasty", "patient", "patient"});
    options_.settings.lease_duration = 5 * kSecond;
    checker.check_stops();
    keep_replicas_running();
    add_stateful_set({"service", 2, Way::kGate, "c"});  // It takes the rack that it fills.
    run(15);
    for (std::int64_t i = loop.between(0, kLarge + of_b); i > 0; --i) add_small("b");
    run(loop.between(5, 100));
    add_large();
    run(2);
    add_events();
    run(90);
    come_to_rest();
  }

 private:
  static constexpr std::int64_t kLarge = 5;

  void add_small(const std::string& queue) {
    add_job({smalls_.emplace_back("small" + std::to_string(smalls_.size())), 1,
             loop.one_of<Way>({Way::kGate, Way::kSuspend}), queue});
  }

  void add_large() {
    Json job = job_manifest({"large", kLarge, loop.one_of<Way>({Way::kGate, Way::kSuspend})});
    if (loop.percent(70)) job["metadata"]["annotations"]["tessera.dev/checkpoint-interval"] = "1s";
    server.put("jobs", job);
    server.observe([this](const std::string& resource, const Json& before, const Json& after) {
      const bool is_stopped = resource == "pods" && is_running(before) && !is_running(after);
      if (is_stopped && app_of(before) == "large")
        checker.report(3, "the large Job is stopped for what small ones have borrowed");
    });
  }

  void set_stop_policy(const std::string& queue, const char* policy) {
    server.patch("clusterqueues", queue, {{"spec", {{"stopPolicy", policy}}}});
  }

  void add_events() {
    const bool is_calm = loop.percent(50);
    const auto rate = [&] { return is_calm ? 0 : loop.one_of<std::int64_t>({0, 0, 1, 4}); };
    network.rates = {rate(), rate(), rate(), rate(), rate(), rate(), rate()};
    for (int i = 0; i < 4; ++i) {
      sometime([this] { add_small("a"); }, 80);
      sometime([this] { add_small("b"); }, 60);
      sometime([this] { workloads.finish_job(loop.one_of(smalls_)); }, smalls_.empty() ? 0 : 70);
    }
    for (const char* queue : {"b", "c"})
      sometime([=, this] { set_stop_policy(queue, "Hold"); }, 30);
    sometime([this] { harm_leader(); }, is_calm ? 0 : 70);
  }

  void come_to_rest() {
    resting_ = true;
    network.rates = {};
    run(300);
    if (std::ssize(running("large")) != kLarge)
      return checker.report(
          5, "the large Job has not got its quota: " + text(gang_status("large"), {"message"}));
    for (const char* queue : {"b", "c"}) set_stop_policy(queue, "None");
    for (int period = 0; period < 10; ++period) {
      const std::int64_t before = network.activity();
      run(70);
      if (network.activity() == before && !has_backoff()) return checker.check_progress();
    }
    checker.report(7, "the writes, orders or reads of pods do not end");
  }

  std::vector<std::string> smalls_;
};

}  // namespace

Outcome run_team_history(std::uint64_t seed) {
  TeamHistory history(seed);
  return history.outcome_of([&] { history.play(); });
}

}  // namespace tessera::simulation
