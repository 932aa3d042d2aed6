// SPDX-License-Identifier: Apache-2.0
// Random histories in which a long Job is stopped and submitted again, beside a backlog, failovers
// and faults of the network.
#include "tests/server/simulation/failover_history.h"
#include "tests/server/simulation/handover_checker.h"

namespace tessera::simulation {
namespace {

class ChainHistory : public FailoverHistory {
 public:
  ChainHistory(std::uint64_t seed, PlantedBug bug) : FailoverHistory(seed) { network.bug = bug; }

  void play() {
    for (const char* rack : {"r1", "r2"}) add_rack(rack, kRanks + 1);
    for (const char* queue : {"a", "b"}) add_queue(queue, kGpusPerNode * kNodes);
    Json usual = named("usual");
    usual["value"] = 1;
    server.put("priorityclasses", usual);
    const std::int64_t window = network.bug == PlantedBug::kLongWindow ? 60 * kWindow : kWindow;
    options_.profile = "chained";
    options_.configuration = "- {name: chained, extends: " +
                             loop.one_of<std::string>({"hasty", "reserving", "patient"}) +
                             ", replacement: {successorWindow: " + std::to_string(window) + "s}}\n";
    options_.protected_gpus = kGpusPerNode * kRanks;
    options_.settings.lease_duration = 5 * kSecond;
    checker.allow_displacement(options_.protected_gpus);
    checker.check_stops();
    keep_replicas_running();
    submit(kRanks);
    run(15);
    for (std::int64_t i = 0; i < kNodes + 2; ++i)
      add_job({"small" + std::to_string(i), 1, Way::kGate, "b", kGpusPerNode, "usual"});
    is_calm_ = loop.percent(50);
    const auto rate = [&] { return is_calm_ ? 0 : loop.one_of<std::int64_t>({0, 0, 1, 4}); };
    network.rates = {rate(), rate(), rate(), rate(), rate(), rate(), rate()};
    for (int link = 0; link < 3 && await_start(); ++link) {
      if (!resubmit()) return run(60);
    }
  }

 private:
  static constexpr std::int64_t kRanks = 3, kNodes = 2 * (kRanks + 1), kWindow = 100;

  /// Without the label, only a Job of the same name is of the same run.
  void submit(std::int64_t pods) {
    const std::string name = has_label_ ? "train" + std::to_string(++submitted_) : "train";
    Json job = job_manifest({name, pods, way_, "a", kGpusPerNode, "usual"});
    if (has_label_) job["metadata"]["labels"][kRunLabel] = "llm";
    server.put("jobs", job);
    job_ = name;
  }

  void set_active(bool active) {
    for (const auto& [name, gang] : FakeApiServer::Objects(server.all("gangs"))) {
      if (owner_of(gang) == job_) server.patch("gangs", name, {{"spec", {{"active", active}}}});
    }
  }

  void fail() {
    workloads.fail_job(job_);
    run(loop.between(0, 5));
    Json status;
    status["conditions"][0] = {{"type", "Failed"}, {"status", "True"}};
    server.patch("jobs", job_, {{"status", status}});
  }

  /// Waits until any leader knows what has happened so far, and has renewed its Lease.
  void let_the_leader_learn() {
    for (const std::int64_t time = loop.now(); network.lag.horizon() < time + 5 * kSecond;) run(1);
  }

  bool await_start() {
    const std::int64_t began = loop.now();
    const auto is_ready = [&] {
      return field(gang_status(job_), {"requeueState", "progress", "started"}) == true &&
             std::ssize(running(job_)) == kRanks;
    };
    while (!is_ready() && checker.violation().empty()) {
      if (network.lag.horizon() > began + 90 * kSecond) {
        if (is_calm_) checker.report(9, job_ + " does not get its rack back");
        return false;
      }
      run(1);
    }
    let_the_leader_learn();
    return checker.violation().empty();
  }

  /// Returns false if the next Job has no right to the rack.
  bool resubmit() {
    const bool pauses = loop.percent(25), is_late = loop.percent(15), is_larger = loop.percent(10);
    if (pauses) {
      set_active(false);
    } else if (has_label_ && loop.percent(60)) {
      loop.percent(50) ? workloads.finish_job(job_) : fail();
    } else {
      server.erase("jobs", job_);
    }
    sometime([this] { harm_leader(); }, is_calm_ ? 0 : 60);
    let_the_leader_learn();
    run(is_late ? kWindow + 20 : loop.between(10, 25));
    if (is_calm_ && loop.percent(40)) harm_leader();
    if (pauses) {
      set_active(true);
      return !is_late;
    }
    submit(is_larger ? kRanks + 1 : kRanks);
    if (!has_label_ || !loop.percent(30)) return !is_late && !is_larger;
    run(loop.between(1, 5));
    submit(kRanks);
    return false;
  }

  HandoverChecker handovers_{network, kWindow* kSecond};
  const bool has_label_ = loop.percent(60);
  const Way way_ = loop.one_of<Way>({Way::kGate, Way::kSuspend});
  bool is_calm_ = true;
  int submitted_ = 0;
  std::string job_;
};

}  // namespace

Outcome run_chain_history(std::uint64_t seed, PlantedBug bug) {
  ChainHistory history(seed, bug);
  return history.outcome_of([&] { history.play(); });
}

}  // namespace tessera::simulation
