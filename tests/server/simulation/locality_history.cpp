// SPDX-License-Identifier: Apache-2.0
// Random histories in which Jobs wait for a whole rack, beside small Jobs, failovers and faults of
// the network.
#include <algorithm>
#include <map>

#include "tests/server/simulation/failover_history.h"

namespace tessera::simulation {
namespace {

class LocalityHistory : public FailoverHistory {
 public:
  using FailoverHistory::FailoverHistory;

  void play(std::int64_t wait) {
    for (std::int64_t r = 0; r < kRacks; ++r) add_rack("r" + std::to_string(r), kNodes);
    add_queue("a", kGpusPerNode * kNodes * kRacks);
    options_.profile = loop.one_of<std::string>({"hasty", "reserving", "patient"});
    options_.settings.lease_duration = 5 * kSecond;
    server.observe([this](const std::string& resource, const Json&, const Json& after) {
      if (resource == "gangs" && is_admitted(after)) check_admission(after);
    });
    for (std::int64_t r = 0; r < kRacks; ++r) add_small_job("r" + std::to_string(r));
    keep_replicas_running();
    run(15);
    const auto rate = [&] { return loop.one_of<std::int64_t>({0, 0, 1, 4}); };
    network.rates = {rate(), rate(), rate(), rate(), rate(), rate(), rate()};
    for (const char* name : {"first", "second"}) {
      sometime([this, name, wait] {
        add_job({.name = name,
                 .pods = kNodes,
                 .way = loop.one_of<Way>({Way::kGate, Way::kBind, Way::kSuspend}),
                 .locality_wait = wait});
        arrivals_[name] = loop.now();
      });
      sometime([this] { harm_leader(); }, 70);
    }
    run(100);
    resting_ = true;
    network.rates = {};
    const auto runs = [&](const auto& each) { return std::ssize(running(each.first)) == kNodes; };
    for (int second = 0; second < 600 && !std::ranges::all_of(arrivals_, runs); ++second) run(1);
    if (!std::ranges::all_of(arrivals_, runs)) checker.report(5, "a Job waits beside free nodes");
  }

 private:
  static constexpr std::int64_t kRacks = 3, kNodes = 4;

  void add_small_job(const std::string& rack) {
    Json job = job_manifest({"in" + rack, 1});
    job["spec"]["template"]["spec"]["nodeSelector"][kRackLabel] = rack;
    server.put("jobs", job);
    sometime([this, rack] { workloads.finish_job("in" + rack); }, 30);
  }

  /// The time of a Job's creation has whole seconds. A Job that was admitted before waits no more.
  void check_admission(const Json& gang) {
    const auto arrival = arrivals_.find(owner_of(gang));
    if (arrival == arrivals_.end() || !admitted_.insert(arrival->first).second) return;
    std::set<std::string> racks;
    for (const std::string& host : hosts_in(admission_of(gang)))
      racks.insert(host.substr(0, host.find('-')));
    if (racks.size() > 1 && loop.now() < arrival->second + 59 * kSecond)
      checker.report(4, name_of(gang) + " has several racks before its wait is over");
  }

  std::map<std::string, std::int64_t> arrivals_;
  std::set<std::string> admitted_;
};

}  // namespace

Outcome run_locality_history(std::uint64_t seed, std::int64_t wait) {
  LocalityHistory history(seed);
  return history.outcome_of([&] { history.play(wait); });
}

}  // namespace tessera::simulation
