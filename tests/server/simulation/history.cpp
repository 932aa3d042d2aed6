// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/history.h"

#include <array>

#include "tests/server/simulation/cluster.h"

namespace tessera::simulation {
namespace {

constexpr std::int64_t kFaultySeconds = 90;

class History : public Cluster {
 public:
  History(std::uint64_t seed, PlantedBug bug) : Cluster(seed) {
    network.bug = bug;
    server.observe(std::bind_front(&History::follow, this));
  }

  void play() {
    build_cluster();
    const auto rate = [this] { return loop.one_of<std::int64_t>({0, 0, 0, 1, 4, 15}); };
    network.rates = {rate(), rate(), 4 * rate(), rate(), rate(), rate(), rate()};
    strike_rate_ = rate();
    for (std::int64_t i = loop.between(2, 12); i > 0; --i)
      sometime([this, i] { submit("job" + std::to_string(i)); });
    for (std::int64_t i = loop.between(0, 3); i > 0; --i) sometime([this] { harm_node(); });
    for (std::int64_t i = loop.between(0, 3); i > 0; --i) sometime([this] { harm_replica(); });
    if (loop.percent(30)) sometime([this] { server.compact(); });
    if (loop.percent(30)) sometime([this] { deny_a_kind(); });
    keep_replicas_running();
    run(kFaultySeconds);
    come_to_rest();
  }

 private:
  void build_cluster() {
    rack_size_ = loop.between(2, 6);
    for (std::int64_t i = loop.between(1, 4); i > 0; --i)
      add_rack("r" + std::to_string(i), rack_size_);
    for (const auto& [name, node] : server.all("nodes")) nodes_.push_back(name);
    const bool in_cohort = loop.percent(50);
    for (const char* queue : {"a", "b"})
      add_queue(queue, kGpusPerNode * loop.between(2, std::ssize(nodes_)), in_cohort);
    for (const int value : {1, 2, 3}) {
      Json priority = named("p" + std::to_string(value));
      priority["value"] = value;
      server.put("priorityclasses", priority);
    }
    server.set_page_size(loop.one_of<std::size_t>({5, 500}));
    options_.profile = loop.one_of<std::string>({"default", "reserving"});
    options_.settings.lease_duration = loop.one_of<std::int64_t>({5, 15}) * kSecond;
    options_.settings.bind_timeout = 20 * kSecond;
  }

  /// Runs the event after a random delay, unless the faults have stopped by then.
  void sometime(std::function<void()> event, std::int64_t within = kFaultySeconds * kSecond) {
    loop.after(loop.between(0, within), [this, event = std::move(event)] {
      if (!resting_) event();
    });
  }

  void submit(const std::string& name) {
    const JobSpec job{name,
                      loop.between(1, rack_size_),
                      loop.one_of<Way>({Way::kGate, Way::kBind, Way::kSuspend}),
                      loop.one_of<std::string>({"a", "a", "b"}),
                      loop.one_of<std::int64_t>({2, 4, 4}),
                      "p" + std::to_string(loop.between(1, 3)),
                      loop.one_of<std::int64_t>({0, 3600, 7200})};
    add_job(job);
    if (loop.percent(50)) sometime([=, this] { controllers.finish_job(name); });
    if (loop.percent(20)) sometime([=, this] { server.erase("jobs", name); });
    if (loop.percent(30)) sometime([=, this] { resize(name); });
    if (loop.percent(20)) sometime([=, this] { delete_a_pod(name); });
  }

  void resize(const std::string& job) {
    const std::int64_t pods = loop.between(1, rack_size_);
    if (!is_complete(server.get("jobs", job)))
      server.patch("jobs", job, {{"spec", {{"parallelism", pods}, {"completions", pods}}}});
  }

  void hold(const std::string& gang) {
    const auto set_active = [=, this](bool active) {
      server.patch("gangs", gang, {{"spec", {{"active", active}}}});
    };
    network.note("a user holds " + gang);
    set_active(false);
    loop.after(loop.between(0, 30 * kSecond), [=] { set_active(true); });
  }

  void delete_a_pod(const std::string& job) {
    const std::set<std::string> pods = controllers.pods_of(job);
    if (!pods.empty()) server.delete_pod(loop.one_of<std::string>({pods.begin(), pods.end()}));
  }

  void harm_node() {
    const std::string node = loop.one_of(nodes_);
    if (loop.percent(25)) return server.patch("nodes", node, {{"spec", {{"unschedulable", true}}}});
    network.note("node " + node + " dies");
    controllers.fail_node(node);
    sometime([=, this] {
      loop.percent(50) ? controllers.repair_node(node) : server.erase("nodes", node);
    });
  }

  /// Refuses the lists and watches of one kind for a while, or the writes of Gangs.
  void deny_a_kind() {
    const auto kind = loop.one_of<std::string>({"jobs", "pods", "kueue", "gangs"});
    network.note("the API server suffers a denial of " + kind);
    network.intercept = [kind](const Request& request) -> std::optional<Answer> {
      const bool reads = request.verb == "list" || request.verb == "watch";
      if (request.resource.find(kind) == std::string::npos ||
          (kind == "gangs" ? request.body.empty() : !reads))
        return std::nullopt;
      return Answer{403, "", "forbidden"};
    };
    sometime([this] { network.intercept = nullptr; });
  }

  void harm_replica() {
    Replica& replica = *current_.at(current_[0]->leads() == loop.percent(85) ? 0 : 1);
    if (!replica.process().alive() || replica.process().paused()) return;
    const std::int64_t duration = loop.between(kSecond, 30 * kSecond);
    const auto fault = loop.one_of<std::string>(
        {"kill", "terminate", "pause", "freeze", "partition", "full disk"});
    network.note(replica.process().identity() + " suffers " + fault + " " +
                 std::to_string(duration / kMillisecond));
    if (fault == "kill") replica.kill();
    if (fault == "terminate") replica.terminate();
    if (fault == "pause" || fault == "freeze") replica.process().pause(duration, fault == "freeze");
    if (fault == "freeze") replica.lease_api().stall(duration + loop.between(0, 10 * kSecond));
    if (fault == "partition") {
      replica.api().stall(duration);
      loop.after(loop.between(0, 50 * kMillisecond),
                 [&replica, duration] { replica.lease_api().stall(duration); });
    }
    if (fault != "full disk") return;
    replica.set_disk_full(true);
    loop.after(duration, [&replica] { replica.set_disk_full(false); });
  }

  /// Logs each change. The moments after a Gang is written are the worst for a fault, so some
  /// strike then.
  void follow(const std::string& resource, const Json& before, const Json& after) {
    if (resource == "leases" || resource == "events") return;
    std::string state = after.is_null() ? "deleted" : text(after, {"status", "phase"});
    if (resource == "pods")
      state += " " + node_of(after) + (is_terminating(after) ? " terminating" : "");
    if (resource == "nodes" && !is_usable(after)) state += " unusable";
    if (resource == "jobs" || resource == "clusterqueues") state += after.dump();
    network.note(resource + "/" + name_of(after.is_null() ? before : after) + " " + state);
    if (resource != "gangs") return;
    if (state == "Waiting" && text(before, {"status", "phase"}) == "Evicting")
      network.deliver_late_requests();
    if (loop.percent(strike_rate_)) sometime([this] { harm_replica(); }, 50 * kMillisecond);
    if (state == "Admitted" && loop.percent(strike_rate_))
      sometime([this, name = name_of(after)] { hold(name); }, 10 * kSecond);
  }

  /// A container that restarts keeps its journal, and a new pod has none.
  void keep_replicas_running() {
    for (Replica*& replica : current_) {
      if (replica != nullptr && replica->process().alive()) continue;
      ReplicaOptions options = options_;
      if (replica != nullptr && loop.percent(30)) options.journal = replica->journal();
      network.note("a replica starts with " + std::to_string(options.journal.size()) + " rows");
      replica = &start(std::move(options));
    }
    loop.after(loop.between(kSecond, 10 * kSecond), [this] { keep_replicas_running(); });
  }

  void come_to_rest() {
    constexpr int kMostPeriods = 10, kPeriodSeconds = 70;  // Conditions change once a minute.
    network.note("the faults stop");
    resting_ = true;
    network.rates = {};
    network.intercept = nullptr;
    for (const std::string& node : nodes_) {
      controllers.repair_node(node);
      if (!is_usable(server.get("nodes", node)))
        server.patch("nodes", node, {{"spec", {{"unschedulable", nullptr}}}});
    }
    run(45);  // Late requests arrive, and pauses end.
    for (int period = 0; period < kMostPeriods; ++period) {
      const std::int64_t before = network.workload_writes;
      run(kPeriodSeconds);
      if (network.workload_writes == before) return checker.check_progress();
    }
    checker.report("restless: the writes to pods and Jobs do not end");
  }

  ReplicaOptions options_;
  std::array<Replica*, 2> current_{};
  std::vector<std::string> nodes_;
  std::int64_t rack_size_ = 0, strike_rate_ = 0;
  bool resting_ = false;
};

}  // namespace

Outcome run_history(std::uint64_t seed, PlantedBug bug) {
  History history(seed, bug);
  try {
    history.play();
  } catch (const std::exception& error) {
    history.checker.report(std::string("crash: ") + error.what());
  }
  return {history.checker.violation(), std::move(history.network.log)};
}

}  // namespace tessera::simulation
