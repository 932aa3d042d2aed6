// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/history.h"

#include <array>

#include "tests/server/simulation/rare_events.h"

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
    if (loop.percent(30))
      rare_.emplace(
          *this, [this](auto event) { sometime(std::move(event)); }, options_);
    // Without faults of the network and the replicas, it is known what the leader knew at each
    // moment.
    calm_ = loop.percent(35);
    checker.check_stops((calm_ ? 2 : 3600) * kSecond);
    const auto rate = [this] { return calm_ ? 0 : loop.one_of<std::int64_t>({0, 0, 0, 1, 4, 15}); };
    network.rates = {rate(), rate(), 4 * rate(), rate(), rate(), rate(), rate()};
    strike_rate_ = rate();
    for (std::int64_t i = loop.between(2, 12); i > 0; --i)
      sometime([this, i] { submit("job" + std::to_string(i)); });
    for (std::int64_t i = loop.between(0, 3); i > 0; --i) sometime([this] { harm_node(); });
    for (std::int64_t i = calm_ ? 0 : loop.between(0, 3); i > 0; --i)
      sometime([this] { harm_replica(); });
    if (loop.percent(30)) sometime([this] { server.compact(); });
    if (!calm_ && loop.percent(30)) sometime([this] { deny_a_kind(); });
    if (loop.percent(10)) sometime([this] { freeze_pods(); });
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
    options_.profile = loop.one_of<std::string>({"hasty", "reserving", "patient"});
    options_.settings.lease_duration = loop.one_of<std::int64_t>({5, 15}) * kSecond;
    options_.settings.bind_timeout =
        (network.bug == PlantedBug::kNoDeadline ? 1'000'000 : 20) * kSecond;
    add_volume("zonal", "zone", "r1");
  }

  /// Runs the event after a random delay, unless the faults have stopped by then.
  void sometime(std::function<void()> event, std::int64_t within = kFaultySeconds * kSecond) {
    loop.after(loop.between(0, within), [this, event = std::move(event)] {
      if (loop.now() < quiet_until_) return sometime(event, kSecond);
      if (!resting_) event();
    });
  }

  void submit(const std::string& name) {
    JobSpec job{name,
                loop.between(1, rack_size_),
                loop.one_of<Way>({Way::kGate, Way::kBind, Way::kSuspend}),
                loop.one_of<std::string>({"a", "a", "b"}),
                loop.one_of<std::int64_t>({2, 4, 4}),
                "p" + std::to_string(loop.between(1, 3)),
                loop.one_of<std::int64_t>({0, 0, 15, 3600, 7200})};
    if (loop.percent(15)) job.claim = loop.one_of<std::string>({"zonal", "zonal", "missing"});
    if (job.gpus < kGpusPerNode && loop.percent(20))
      workloads.inject(
          name, [](Json& pod) { pod["spec"]["containers"][0]["resources"]["limits"][kGpu] = "4"; });
    if (loop.percent(12)) job.minimum = loop.between(1, job.pods);
    job.minimum == 0 && loop.percent(25) ? start_service(job) : start_job(job);
    maybe(30, [=, this] {
      workloads.resize(name, loop.between(std::max<std::int64_t>(1, job.minimum), rack_size_));
    });
    maybe(20, [=, this] { server.delete_pod(any_pod_of(name)); });
    for (int i = 0; rare_ && calm_ && job.gpus < kGpusPerNode && i < 3; ++i) {
      sometime(
          [=, this] {
            rare_->resize_in_place(any_pod_of(name));
            quiet_until_ = loop.now() + kSecond;  // Nothing else takes the room before it is known.
          },
          20 * kSecond);
    }
    maybe(15, [=, this] { workloads.add_budget(name, loop.between(0, 1)); });
    maybe(30, [=, this] { server.erase("poddisruptionbudgets", name); });
    maybe(10, [=, this] {
      workloads.patch(
          name,
          {{"metadata", {{"labels", {{kQueueLabel, loop.one_of<std::string>({"b", "none"})}}}}}});
    });
    maybe(5, [=, this] {
      workloads.patch(name, {{"metadata", {{"labels", {{kLimitLabel, nullptr}}}}}});
    });
    maybe(10, [=, this] { delete_gang(name); });
    maybe(15, [=, this] {
      server.erase(is_service(workloads.owner(name)) ? "statefulsets" : "jobs", name);
    });
  }

  void maybe(std::int64_t percent, std::function<void()> event) {
    if (loop.percent(percent)) sometime(std::move(event));
  }

  void start_job(JobSpec job) {
    const std::string name = job.name;
    if (loop.percent(15)) job.more_completions = loop.between(1, 3);
    Json manifest = job_manifest(job);
    const bool indexed = loop.percent(85);
    if (!indexed) manifest["spec"]["completionMode"] = "NonIndexed";
    if (loop.percent(30)) manifest["spec"]["backoffLimit"] = 0;
    if (loop.percent(8)) workloads.limit_pods(name, loop.between(0, job.pods - 1));
    if (rare_) rare_->change_workload(job, manifest);
    server.put("jobs", manifest);
    maybe(50, [=, this] { workloads.limit_pods(name, INT64_MAX); });
    maybe(40, [=, this] { workloads.finish_job(name); });
    for (int i = 0; i < 3; ++i)
      maybe(20,
            [=, this] { workloads.finish_pod(any_pod_of(name), !indexed || loop.percent(80)); });
    maybe(5, [=, this] { workloads.fail_job(name); });
    maybe(5, [=, this] { workloads.orphan(name); });
    maybe(10, [=, this] {
      if (calm_ && text(gang_status(name), {"phase"}) == "Waiting")
        workloads.patch(name, {{"spec", {{"suspend", false}}}});
    });
  }

  void start_service(JobSpec set) {
    const std::string name = set.name;
    if (set.way == Way::kSuspend) set.way = Way::kGate;
    Json manifest = stateful_set_manifest(set);
    if (loop.percent(50)) manifest["spec"]["podManagementPolicy"] = "Parallel";
    if (rare_) rare_->change_workload(set, manifest);
    server.put("statefulsets", manifest);
    maybe(40, [=, this] { workloads.roll(name, loop.one_of<std::int64_t>({1, 2, 4})); });
    maybe(30, [=, this] { workloads.add_budget(name, loop.between(0, 1)); });
    maybe(10, [=, this] {
      const Json again = workloads.owner(name);
      if (again.is_null()) return;
      workloads.orphan(name);
      sometime([=, this] { server.put("statefulsets", again); }, 10 * kSecond);
    });
  }

  std::string any_pod_of(const std::string& name) {
    const std::set<std::string> pods = workloads.pods_of(name);
    return pods.empty() ? "" : loop.one_of<std::string>({pods.begin(), pods.end()});
  }

  /// Without its Gang, a new leader cannot know of a release that is on its way, so all pods run.
  void delete_gang(const std::string& owner) {
    if (!calm_ && std::ssize(running(owner)) < wanted_pods(workloads.owner(owner))) return;
    for (const auto& [name, gang] : server.all("gangs")) {
      if (owner_of(gang) == owner) return server.erase("gangs", name);
    }
  }

  void freeze_pods() {
    network.note("the API server suffers a change freeze");
    network.denies_releases = true;
    sometime([this] { network.denies_releases = false; }, 30 * kSecond);
  }

  void hold(const std::string& gang) {
    const auto set_active = [=, this](bool active) {
      server.patch("gangs", gang, {{"spec", {{"active", active}}}});
    };
    network.note("a user holds " + gang);
    set_active(false);
    loop.after(loop.between(0, 30 * kSecond), [=] { set_active(true); });
  }

  void harm_node() {
    const std::string node = loop.one_of(nodes_);
    const auto harm = loop.one_of<std::string>({"a cordon", "a drain", "a failed GPU",
                                                "another rack", "refused bindings",
                                                "a new registration", "death", "death", "death"});
    network.note("node " + node + " suffers " + harm);
    if (harm == "a cordon") server.patch("nodes", node, {{"spec", {{"unschedulable", true}}}});
    if (harm == "a drain") controllers.drain(node);
    if (harm == "a failed GPU") controllers.set_gpus(node, kGpusPerNode - 1);
    if (harm == "another rack")
      server.patch("nodes", node, {{"metadata", {{"labels", {{kRackLabel, "other"}}}}}});
    if (harm == "refused bindings") controllers.set_unbindable(node, true);
    if (const Json old = server.get("nodes", node);
        harm == "a new registration" && is_usable(old) && !controllers.is_dead(node)) {
      server.erase("nodes", node);
      sometime([=, this] { server.put("nodes", old); }, 5 * kSecond);
    }
    if (harm != "death") return;
    controllers.fail_node(node);
    sometime([=, this] {
      loop.percent(50) ? controllers.repair_node(node) : server.erase("nodes", node);
    });
  }

  /// Refuses the lists and watches of one kind for a while, or the writes of Gangs.
  void deny_a_kind() {
    const auto kind = loop.one_of<std::string>({"jobs", "pods", "kueue", "gangs", "topologies",
                                                "queues", "resourceflavors", "persistent"});
    network.note("the API server suffers a denial of " + kind);
    network.intercept = [kind](const Request& request) -> std::optional<Answer> {
      const bool reads = request.verb == "list" || request.verb == "watch";
      if (request.resource.find(kind) == std::string::npos ||
          (kind == "gangs" ? request.body.empty() : !reads))
        return std::nullopt;
      // Without the permission to read volumes, Tessera leaves them to kube-scheduler.
      return kind == "persistent" ? Answer{500, "", "unavailable"} : Answer{403, "", "forbidden"};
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
    if (resource == "jobs" || resource == "statefulsets" || resource == "poddisruptionbudgets" ||
        resource == "clusterqueues")
      state += after.dump();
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
    if (rare_) rare_->restore_definitions();
    network.rates = {};
    network.intercept = nullptr;
    network.denies_releases = false;
    for (const std::string& node : nodes_) {
      controllers.set_unbindable(node, false);
      if (text(server.get("nodes", node), {"status", "conditions", "status"}) == "Unknown" &&
          node == nodes_[0] && nodes_.size() > 2)
        continue;  // It stays dead.
      controllers.repair_node(node);
      if (!is_usable(server.get("nodes", node)))
        server.patch("nodes", node, {{"spec", {{"unschedulable", nullptr}}}});
    }
    run(45);  // Late requests arrive, and pauses end.
    for (int period = 0; period < kMostPeriods; ++period) {
      const std::int64_t before = network.workload_writes;
      run(kPeriodSeconds);
      const auto& gangs = server.all("gangs");
      const bool backs_off = std::any_of(gangs.begin(), gangs.end(), [](const auto& each) {
        return text(each.second, {"status", "reason"}) == "Backoff";
      });
      if (network.workload_writes == before && !backs_off) return checker.check_progress();
    }
    checker.report(7, "the writes do not end");
  }

  ReplicaOptions options_;
  std::optional<RareEvents> rare_;
  std::array<Replica*, 2> current_{};
  std::vector<std::string> nodes_;
  std::int64_t rack_size_ = 0, strike_rate_ = 0, quiet_until_ = 0;
  bool calm_ = false, resting_ = false;
};

}  // namespace

Outcome run_history(std::uint64_t seed, PlantedBug bug) {
  History history(seed, bug);
  try {
    history.play();
  } catch (const std::exception& error) {
    return {std::string("crash: ") + error.what(), std::move(history.network.log)};
  }
  return {history.checker.violation(), std::move(history.network.log)};
}

}  // namespace tessera::simulation
