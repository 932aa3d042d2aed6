// SPDX-License-Identifier: Apache-2.0
// Random histories of delegated queues. Without faults, no write may overbook anything. With
// faults, an admission may arrive late, and the leader must then repair the overbooking.
#include "tests/server/simulation/failover_history.h"
#include "tests/server/simulation/kueue.h"

namespace tessera::simulation {
namespace {

constexpr std::string_view kAtRest = "waiting Workload at rest";
constexpr Verdict kLacksRoom{kAtRest, "it does not fit"},
    kHeldBack{kAtRest, "it fits only on hosts that may be reserved", 6},
    kNotRetried{kAtRest, "Kueue's rounds retry it only after an event in its own cohort", 2},
    kOverbookedEarlier{kAtRest, "the leader has inherited an overbooking", 0.5};

class DelegatedHistory : public FailoverHistory {
 public:
  explicit DelegatedHistory(std::uint64_t seed) : FailoverHistory(seed) {
    server.observe(std::bind_front(&DelegatedHistory::follow, this));
  }

  void play(bool shares_by_use) {
    const std::int64_t rack_size = loop.between(2, 5);
    for (std::int64_t i = loop.between(1, 3); i > 0; --i)
      add_rack("r" + std::to_string(i), rack_size);
    for (const auto& [name, node] : server.all("nodes")) nodes_.push_back(name);
    const bool in_cohort = loop.percent(50);
    for (const char* queue : {"a", "b"}) {
      add_queue(queue, kGpusPerNode * loop.between(2, std::ssize(nodes_)), in_cohort);
      kueue_.delegate(queue);
    }
    options_.profile = loop.one_of<std::string>({"hasty", "kueue-0.19", "reserving", "patient"});
    options_.settings.lease_duration = 5 * kSecond;
    if (shares_by_use) share_by_use(options_);
    retries_by_cohort_ = options_.profile == "kueue-0.19" && !in_cohort;
    checker.check_stops(options_.profile != "kueue-0.19");
    calm_ = loop.percent(35);
    const auto rate = [this] { return calm_ ? 0 : loop.one_of<std::int64_t>({0, 0, 1, 4, 15}); };
    network.rates = {rate(), rate(), rate(), rate(), rate(), rate(), rate()};
    if (!calm_ && loop.percent(20)) kueue_.refusal_delay = 8 * kSecond;
    for (std::int64_t i = loop.between(2, 12); i > 0; --i)
      sometime([=, this] { submit("job" + std::to_string(i), rack_size); });
    for (std::int64_t i = loop.between(0, 2); i > 0; --i) sometime([this] { harm_node(); });
    for (std::int64_t i = calm_ ? 0 : loop.between(0, 2); i > 0; --i)
      sometime(
          [=, this] { harm_leader([=, this] { submit("late" + std::to_string(i), rack_size); }); });
    keep_replicas_running();
    run(90);
    come_to_rest();
  }

 private:
  void submit(const std::string& name, std::int64_t rack_size) {
    kueue_.submit({name, loop.between(1, rack_size),
                   loop.one_of<Way>({Way::kSuspend, Way::kSuspend, Way::kGate, Way::kBind}),
                   loop.one_of<std::string>({"a", "a", "b"})},
                  loop.between(1, 3));
    const auto change = [=, this](const Json& spec) {
      return [=, this] { server.patch("workloads", name, {{"spec", spec}}); };
    };
    sometime([=, this] { finish(name); }, 40);
    sometime([=, this] { server.erase("workloads", name); }, 10);
    sometime(change({{"active", false}}), 15);
    sometime(change({{"active", true}}), 50);
    sometime(change({{"priority", loop.between(1, 3)}}), 10);
  }

  /// Most jobs finish only after they have run. If a preemptor ends while it waits, the checker
  /// cannot tell whether its victims had to stop.
  void finish(const std::string& name) {
    if (is_true(kueue_.workload(name), "Admitted") || loop.percent(25))
      return kueue_.set_condition(name, "Finished", true);
    sometime([=, this] { finish(name); });
  }

  void harm_node() {
    const std::string node = loop.one_of(nodes_);
    controllers.fail_node(node);
    sometime([=, this] {
      loop.percent(50) ? controllers.repair_node(node) : server.erase("nodes", node);
    });
  }

  void follow(const std::string& resource, const Json& before, const Json& after) {
    if (resource == "leases" &&
        field(before, {"spec", "leaseTransitions"}) != field(after, {"spec", "leaseTransitions"})) {
      term_began_ = loop.now();
      inherited_ = overbooked_;
    }
    if (resource == "gangs") checker.report(1, "a Workload has a Gang");
    if (resource != "workloads") return;
    network.note("workloads/" + name_of(after.is_null() ? before : after) + " " + after.dump());
    const std::string what = kueue_.overbooking();
    overbooked_ = !what.empty();
    // A new leader trusts the admissions that it lists.
    inherited_ = overbooked_ && (inherited_ || loop.now() < term_began_ + 10 * kSecond);
    if (overbooked_ && calm_) checker.report(1, name_of(after) + " overbooks " + what);
    std::set<std::string> racks;
    for (const std::string& host : hosts_of(after)) racks.insert(host.substr(0, host.find('-')));
    if (racks.size() > 1) checker.report(1, name_of(after) + " leaves its rack");
  }

  void come_to_rest() {
    resting_ = true;
    network.rates = {};
    kueue_.refusal_delay = 200 * kMillisecond;
    for (const std::string& node : nodes_) controllers.repair_node(node);
    run(45);
    for (int period = 0; period < 10; ++period) {
      const std::int64_t before = network.activity();
      run(70);
      if (network.activity() == before) return check_progress();
    }
    checker.report(7, "the writes, orders or reads of pods do not end");
  }

  void check_progress() {
    check_stored_use();
    if (overbooked_ && !inherited_) checker.report(1, kueue_.overbooking() + " stays overbooked");
    if (overbooked_) return network.pass(kOverbookedEarlier);
    const FakeApiServer::Objects all = server.all("workloads");
    for (const auto& [name, workload] : all) {
      if (is_true(workload, "Finished") || field(workload, {"spec", "active"}) == false) continue;
      const std::int64_t pods = number(workload, {"spec", "podSets", "count"});
      if (is_true(workload, "QuotaReserved")) {
        if (std::ssize(running(name)) != pods) checker.report(5, name + " lacks pods");
      } else if (events(name).empty()) {
        checker.report(6, name + " waits without an Event");
      } else if (!fits(name, pods)) {
        network.pass(kLacksRoom);
      } else if (retries_by_cohort_) {
        network.pass(kNotRetried);
      } else if (can_be_held_back(name, pods)) {
        network.pass(kHeldBack);
      } else {
        checker.report(5, name + " waits although it fits");
      }
    }
  }

  /// Any other waiting Workload may be the holder, and its hosts are anywhere in one rack.
  bool can_be_held_back(const std::string& name, std::int64_t pods) {
    for (const auto& [other, holder] : FakeApiServer::Objects(server.all("workloads"))) {
      const bool reserves = other != name && !is_true(holder, "QuotaReserved") &&
                            !is_true(holder, "Finished") &&
                            field(holder, {"spec", "active"}) != false &&
                            (options_.profile == "reserving" || options_.profile == "patient");
      if (reserves && !fits(name, pods, number(holder, {"spec", "podSets", "count"}))) return true;
    }
    return false;
  }

  /// Returns true if it fits even without any `reserved` free nodes of one rack. The history ends
  /// here, so nobody sees these admissions.
  bool fits(const std::string& name, std::int64_t pods, std::int64_t reserved = 0) {
    std::set<std::string> taken;
    for (const auto& [other, each] : server.all("workloads")) {
      if (!is_true(each, "QuotaReserved") || is_true(each, "Finished")) continue;
      for (const std::string& host : hosts_of(each)) taken.insert(host);
    }
    std::map<std::string, std::vector<std::string>> free;  // by rack
    for (const auto& [host, node] : server.all("nodes")) {
      if (!taken.contains(host)) free[rack_of(node)].push_back(host);
    }
    std::erase_if(free, [&](const auto& rack) { return std::ssize(rack.second) < pods; });
    if (free.empty()) return false;
    std::vector<std::string> hosts = free.begin()->second;
    if (free.size() == 1 && std::ssize(hosts) - reserved < pods) return false;
    hosts.resize(static_cast<std::size_t>(pods));
    const Json waiting = kueue_.workload(name);
    const bool was_calm = std::exchange(calm_, false);
    kueue_.admit(name, hosts);
    const bool has_quota = !overbooked_;
    server.put("workloads", waiting);
    calm_ = was_calm;
    return has_quota;
  }

  Kueue kueue_{*this};
  std::vector<std::string> nodes_;
  std::int64_t term_began_ = 0;
  bool retries_by_cohort_ = false;
  bool calm_ = false, overbooked_ = false, inherited_ = false;
};

}  // namespace

Outcome run_delegated_history(std::uint64_t seed) {
  DelegatedHistory history(seed);
  return history.outcome_of([&] { history.play(seed % 5 == 0); });
}

}  // namespace tessera::simulation
