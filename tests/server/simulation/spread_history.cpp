// SPDX-License-Identifier: Apache-2.0
// Random histories in which the Jobs of a service repel each other by rack, beside a backlog,
// failing nodes, failovers and faults of the network.
#include <algorithm>

#include "tests/server/simulation/failover_history.h"

namespace tessera::simulation {
namespace {

class SpreadHistory : public FailoverHistory {
 public:
  SpreadHistory(std::uint64_t seed, bool has_rule) : FailoverHistory(seed), has_rule_(has_rule) {}

  void play() {
    for (std::int64_t r = 0; r < kRacks; ++r) add_rack("r" + std::to_string(r), kNodes);
    add_queue("a", kGpusPerNode * kNodes * kRacks);
    for (const auto& [name, value] : {std::pair("usual", 1), {"high", 2}}) {
      Json priority = named(name);
      priority["value"] = value;
      server.put("priorityclasses", priority);
    }
    options_.profile = loop.one_of<std::string>({"hasty", "reserving", "patient"});
    options_.settings.lease_duration = 5 * kSecond;
    server.observe([this](const std::string& resource, const Json& before, const Json& after) {
      if (resource == "gangs") check_admission(before, after);
      if (resource == "pods") check_release(before, after);
    });
    keep_replicas_running();
    run(15);
    const auto rate = [&] { return loop.one_of<std::int64_t>({0, 0, 1, 4}); };
    network.rates = {rate(), rate(), rate(), rate(), rate(), rate(), rate()};
    for (std::int64_t i = 0; i < 8; ++i) {
      const JobSpec job{"other" + std::to_string(i),
                        loop.between(1, kNodes),
                        Way::kGate,
                        "a",
                        kGpusPerNode,
                        "usual",
                        loop.one_of<std::int64_t>({0, 600})};
      sometime([this, job] { add_job(job); });
      sometime([this, job] { workloads.finish_job(job.name); }, 30);
    }
    for (std::int64_t i = 0; i <= kRacks; ++i) {
      sometime([this, i] { add_replica(i); });
      sometime([this] { harm_leader(); }, 50);
      sometime([this] { reboot_node(); }, 40);
    }
    run(100);
    resting_ = true;
    network.rates = {};
    await_one_replica_in_each_rack();
  }

 private:
  static constexpr std::int64_t kRacks = 3, kNodes = 4;

  static std::string name_of_replica(std::int64_t number) {
    return "replica" + std::to_string(number);
  }

  /// With so small a share, one sibling closes a rack.
  void add_replica(std::int64_t number) {
    Json job = job_manifest({name_of_replica(number), loop.between(1, 2),
                             loop.one_of<Way>({Way::kGate, Way::kBind, Way::kSuspend}), "a",
                             kGpusPerNode, "high"});
    Json rule;
    rule["rules"][0] = {{"topologyKey", kRackLabel}, {"maxShareAllowingPlacement", "0.1"}};
    rule["workloadLabelSelectors"][0] = {{"key", "service"}, {"operator", "Exists"}};
    Json& metadata = job["spec"]["template"]["metadata"];
    metadata["labels"]["service"] = "chat";
    if (has_rule_)
      metadata["annotations"]["kueue.x-k8s.io/podset-topology-spreading"] = rule.dump();
    server.put("jobs", job);
  }

  void reboot_node() {
    controllers.reboot("r" + std::to_string(loop.between(0, kRacks - 1)) + "-" +
                           std::to_string(loop.between(0, kNodes - 1)),
                       loop.between(5, 60) * kSecond);
  }

  static std::string rack_of(const std::string& node) { return node.substr(0, node.find('-')); }

  /// Returns an empty text unless the Gang is an admitted replica.
  static std::string rack_held(const Json& gang) {
    if (!is_admitted(gang) || !owner_of(gang).starts_with("replica")) return {};
    const std::vector<std::string> hosts = hosts_in(admission_of(gang));
    return hosts.empty() ? "" : rack_of(hosts[0]);
  }

  bool has_released_pod(const Json& gang) {
    const auto pods = workloads.pods_of(owner_of(gang));
    return std::any_of(pods.begin(), pods.end(), [&](const std::string& name) {
      const Json& pod = server.get("pods", name);
      return is_live(pod) && !node_of(pod).empty();
    });
  }

  /// A new leader withdraws an earlier leader's admission that has released no pod. That write can
  /// arrive after the new leader's own admissions.
  bool is_void_for(const Json& other, const Json& gang) {
    return number(other, {"status", "term"}) < number(gang, {"status", "term"}) &&
           !has_released_pod(other);
  }

  void check_admission(const Json& before, const Json& gang) {
    const std::string rack = rack_held(gang);
    if (rack.empty() || rack == rack_held(before)) return;
    for (const auto& [name, other] : server.all("gangs")) {
      if (name == name_of(gang) || rack_held(other) != rack) continue;
      if (!is_void_for(other, gang) && !is_void_for(gang, other))
        checker.report(4, name_of(gang) + " is admitted beside its sibling " + name);
    }
  }

  /// Proves that an admission that counted as void is never carried out beside a sibling.
  void check_release(const Json& before, const Json& pod) {
    if (!is_live(pod) || !owner_of(pod).starts_with("replica")) return;
    const std::string node = node_of(pod);
    if (node.empty() || (!before.is_null() && !node_of(before).empty())) return;
    for (const auto& [name, other] : server.all("gangs")) {
      const bool is_sibling_in_rack =
          owner_of(other) != owner_of(pod) && rack_held(other) == rack_of(node);
      if (is_sibling_in_rack && has_released_pod(other))
        checker.report(4, name_of(pod) + " is released beside its sibling " + name);
    }
  }

  void await_one_replica_in_each_rack() {
    const auto count_running = [&] {
      std::int64_t count = 0;
      for (std::int64_t i = 0; i <= kRacks; ++i)
        count += running(name_of_replica(i)).empty() ? 0 : 1;
      return count;
    };
    for (int second = 0; second < 600 && count_running() != kRacks; ++second) run(1);
    if (count_running() != kRacks)
      checker.report(5, std::to_string(count_running()) + " replicas run in three racks");
  }

  bool has_rule_;
};

}  // namespace

Outcome run_spread_history(std::uint64_t seed, bool has_rule) {
  SpreadHistory history(seed, has_rule);
  return history.outcome_of([&] { history.play(); });
}

}  // namespace tessera::simulation
