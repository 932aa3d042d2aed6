// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/history.h"

#include <array>

#include "tests/server/simulation/adapters.h"
#include "tests/server/simulation/idle_checks.h"
#include "tests/server/simulation/rare_events.h"
#include "tests/server/simulation/training.h"

namespace tessera::simulation {
namespace {

enum class Length : std::uint8_t { kUsual, kLong };

class History : public Cluster {
 public:
  History(std::uint64_t seed, PlantedBug bug, Length length)
      : Cluster(seed), seed_(seed), is_long_(length == Length::kLong) {
    network.bug = bug;
    server.observe(std::bind_front(&History::follow, this));
  }

  void play() {
    const bool has_rare_events = loop.percent(30);
    build_cluster();
    // Rare events may delete all queues, and any pod could then use the nodes of that cohort.
    if (!has_rare_events && loop.percent(35)) add_second_cohort(2);
    if (loop.percent(50)) taint_gpu_nodes();
    if (seed_ % 5 == 0) share_by_use(options_);
    if (has_rare_events)
      rare_.emplace(
          *this, [this](auto event) { sometime(std::move(event)); }, options_);
    // A third of the histories have no faults, and a third have only failovers.
    const std::int64_t third = loop.between(0, is_long_ ? 1 : 2);
    calm_ = third == 0;
    sound_network_ = third <= 1;
    checker.allow_displacement(options_.protected_gpus);
    if (options_.settings.force_delete_stuck_pods) checker.allow_force();
    checker.check_stops();
    checker.check_repairs();
    checker.check_restarts();
    checker.check_deadlines(options_);
    const auto rate = [this] {
      return sound_network_ ? 0 : loop.one_of<std::int64_t>({0, 0, 0, 1, 4, 15});
    };
    network.rates = {rate(), rate(), 4 * rate(), rate(), rate(), rate(), rate()};
    strike_rate_ = rate();
    start_jobs();
    if (!server.get("clusterqueues", "lab").is_null()) start_lab_jobs();
    for (std::int64_t i = calm_ ? 0 : loop.between(sound_network_ ? 1 : 0, 3); i > 0; --i)
      sometime([this] { harm_replica(); });
    if (loop.percent(30)) sometime([this] { server.compact(); });
    if (!sound_network_ && loop.percent(30)) sometime([this] { deny_a_kind(); });
    if (!sound_network_ && loop.percent(20)) sometime([this] { slow_lists_down(); });
    if (loop.percent(10)) sometime([this] { freeze_pods(); });
    if (has_backlog_) sometime([this] { refill_backlog(); }, 30 * kSecond);
    if (loop.percent(35)) sometime([this] { start_deployment(); }, 20 * kSecond);
    if (loop.percent(30) && !has_native_groups()) start_tree();
    if (seed_ % 4 == 0) start_idle_checks();
    if (seed_ % 4 == 1) prepare_large_failovers();
    if (seed_ % 6 == 0) adapters_.emplace(*this);
    keep_replicas_running();
    run(faulty_time() / kSecond);
    come_to_rest();
  }

 private:
  std::int64_t faulty_time() const { return is_long_ ? 10 * kMaxWait : 90 * kSecond; }

  void start_jobs() {
    if (is_long_) training_.keep_failing();
    if (rare_ && calm_ && seed_ % 14 == 2) return start_with_a_resize();
    for (std::int64_t i = loop.between(2, 12); i > 0; --i)
      sometime([this, i] { submit("job" + std::to_string(i)); });
    for (std::int64_t i = loop.between(0, 3); i > 0; --i) sometime([this] { harm_node(nodes_); });
    if (options_.protected_gpus > 0 && loop.percent(70)) {
      training_.start_beside_small_jobs(racks_, rack_size_);
    } else if (is_long_ || loop.percent(60)) {
      training_.start(racks_, rack_size_);
    }
  }

  /// A pod is resized in place only while nothing waits, so the other jobs come after it.
  void start_with_a_resize() {
    has_backlog_ = false;
    const Way way = loop.one_of<Way>({Way::kGate, Way::kBind});
    start_job({"resized", 1, way, "a", kGpusPerNode / 2, "p2"});
    loop.after(25 * kSecond, [this] {
      resize_in_place("resized");
      for (std::int64_t i = loop.between(2, 12); i > 0; --i)
        sometime([this, i] { submit("job" + std::to_string(i)); }, 20 * kSecond);
    });
  }

  void resize_in_place(const std::string& name) {
    rare_->resize_in_place(any_pod_of(name));
    quiet_until_ = loop.now() + kSecond;  // Nothing else takes the room before it is known.
  }

  void build_cluster() {
    rack_size_ = loop.between(2, 6);
    has_backlog_ = loop.percent(70);
    racks_ = loop.between(1, has_backlog_ ? 2 : 4);
    for (std::int64_t i = racks_; i > 0; --i) add_rack("r" + std::to_string(i), rack_size_);
    for (const auto& [name, node] : server.all("nodes")) nodes_.push_back(name);
    const bool in_cohort = loop.percent(50);
    for (const char* queue : {"a", "b"}) {
      // With ample quota, the backlog waits for nodes.
      const bool is_ample = has_backlog_ && loop.percent(60);
      add_queue(
          queue,
          kGpusPerNode * (is_ample ? 2 * std::ssize(nodes_) : loop.between(2, std::ssize(nodes_))),
          in_cohort);
    }
    if (in_cohort && loop.percent(30)) {  // The second queue only borrows.
      add_queue("a", kGpusPerNode * std::ssize(nodes_), true);
      add_queue("b", 0, true);
    }
    if (is_long_ && in_cohort && loop.percent(40)) {  // The long Job borrows.
      add_queue("a", kGpusPerNode, true);
      add_queue("b", kGpusPerNode * std::ssize(nodes_), true);
    }
    if (loop.percent(40)) add_cpu_flavor();
    if (loop.percent(50)) controllers.set_start_time(loop.between(kSecond, 15 * kSecond));
    install_deployments();
    if (has_native_groups()) server.install("podgroups");
    workloads.enforce_backoff_limits();
    controllers.set_taint_delay(loop.between(0, 5 * kSecond));
    for (const int value : {1, 2, 3}) {
      Json priority = named("p" + std::to_string(value));
      priority["value"] = value;
      server.put("priorityclasses", priority);
    }
    server.set_page_size(loop.one_of<std::size_t>({5, 500}));
    options_.profile = loop.one_of<std::string>({"hasty", "reserving", "patient"});
    if (network.bug == PlantedBug::kNoHeldNodes) options_.open_slots = "Move";
    if (seed_ % 7 < (is_long_ ? 5 : 2) && options_.open_slots == "Preempt")
      options_.protected_gpus = kGpusPerNode * (seed_ % 28 == 0 ? 3 : 2);
    options_.settings.reclaim_ignores_budgets = loop.percent(30);
    options_.settings.force_delete_stuck_pods = loop.percent(50);
    options_.settings.lease_duration = loop.one_of<std::int64_t>({5, 15}) * kSecond;
    options_.settings.bind_timeout =
        network.bug == PlantedBug::kNoDeadline ? 1'000'000 * kSecond : kBindTimeout;
    add_volume("zonal", "zone", "r1");
  }

  /// Runs the event after a random delay, unless the faults have stopped by then.
  void sometime(std::function<void()> event, std::optional<std::int64_t> within = {}) {
    loop.after(loop.between(0, within.value_or(faulty_time())), [this, event = std::move(event)] {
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
    for (int i = 0; rare_ && calm_ && job.gpus < kGpusPerNode && i < 3; ++i)
      sometime([=, this] { resize_in_place(name); }, 20 * kSecond);
    maybe(15, [=, this] { add_budget(name, loop.between(0, 1)); });
    maybe(20, [=, this] { crash_in_place(name); });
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
    maybe(15, [=, this] { server.erase(resource_of(workloads.owner(name)), name); });
  }

  void add_budget(const std::string& name, std::int64_t max_unavailable) {
    workloads.add_budget(name, max_unavailable);
    if (loop.percent(25))
      server.patch("poddisruptionbudgets", name,
                   {{"spec", {{"unhealthyPodEvictionPolicy", "AlwaysAllow"}}}});
  }

  /// Some pods of the workload keep running, but are not ready for a while.
  void crash_in_place(const std::string& name) {
    for (const std::string& pod : running(name)) {
      if (loop.percent(60)) controllers.crash_in_place(pod, loop.between(kSecond, 60 * kSecond));
    }
  }

  /// These Jobs compete only with each other.
  void start_lab_jobs() {
    for (int i = 0; i < 3; ++i) {
      const JobSpec job{.name = "lab" + std::to_string(i),
                        .pods = loop.between(1, 2),
                        .queue = "lab",
                        .priority_class = "p" + std::to_string(loop.between(1, 3)),
                        .pool = "lab"};
      sometime([=, this] { add_job(job); });
      maybe(40, [=, this] { workloads.finish_job(job.name); });
    }
  }

  /// From now on a list of pods takes up to minutes, and its tokens expire meanwhile.
  void slow_lists_down() {
    network.note("the API server suffers slow lists");
    network.page_time = loop.between(4 * kSecond, 12 * kSecond);
    server.set_page_size(5);
    server.compact();
    expire_lists_regularly();
  }

  void expire_lists_regularly() {
    server.expire_lists();
    loop.after(15 * kSecond, [this] { expire_lists_regularly(); });
  }

  /// Submits small Jobs so that two of them always wait.
  void refill_backlog() {
    const auto waits = [this](const std::string& name) {
      return wanted_pods(workloads.owner(name)) > 0 && running(name).empty();
    };
    if (std::count_if(backlog_.begin(), backlog_.end(), waits) < 2) {
      const std::string name = backlog_.emplace_back("small" + std::to_string(backlog_.size()));
      add_job({name, loop.one_of<std::int64_t>({1, 1, 2}),
               loop.one_of<Way>({Way::kGate, Way::kGate, Way::kSuspend}),
               loop.one_of<std::string>({"a", "a", "b"}), kGpusPerNode, "p1"});
      maybe(60, [=, this] { workloads.finish_job(name); });
    }
    sometime([this] { refill_backlog(); }, 6 * kSecond);
  }

  /// Each pod of a Deployment is a gang, so its budget covers several gangs.
  void start_deployment() {
    add_deployment({"web", loop.between(2, rack_size_ + 1),
                    loop.one_of<Way>({Way::kGate, Way::kBind}), "a", kGpusPerNode, "p1"});
    if (loop.percent(80)) add_budget("web", loop.between(1, 2));
    maybe(50, [this] { crash_in_place("web"); });
    maybe(20, [this] { workloads.resize("web", loop.between(1, rack_size_)); });
    maybe(10, [this] { server.erase("deployments", "web"); });
  }

  /// The service gains, loses and exchanges replicas, and single pods come and go.
  void start_tree() {
    TreeService& tree = tree_.emplace(loop, server, workloads);
    tree.pod_spec.way = loop.one_of<Way>({Way::kGate, Way::kBind});
    tree.pod_spec.gpus = loop.one_of<std::int64_t>({2, 2, 4});
    tree.decoders = loop.between(1, 2);
    tree.reuses_names = loop.percent(50);
    tree.spec["priorityClassName"] = "p" + std::to_string(loop.between(1, 3));
    if (loop.percent(25)) tree.spec.erase("minSubGroup");
    if (loop.percent(50)) tree.spec["stalenessGracePeriod"] = loop.percent(50) ? "15s" : "-1s";
    tree.scale_to({"one"});
    const auto any = [this] { return loop.one_of<std::string>({"one", "two", "three"}); };
    for (int i = 0; i < 4; ++i) {
      maybe(70, [=, &tree] { tree.scale_to({any(), any(), any()}); });
      maybe(30, [this] { server.delete_pod(any_pod_of(TreeService::kName)); });
      maybe(40,
            [&tree, leaf = any() + "-decode", this] { tree.set_pods(leaf, loop.between(0, 3)); });
    }
    maybe(30, [&tree, this] {
      tree.scale_to({"three"});
      sometime([&tree] { tree.set_pods("three-decode", 3); }, 10 * kSecond);
    });
  }

  /// The standby's watch lags, and catches up beside steady events, by a bookmark or by a list.
  void prepare_large_failovers() {
    add_daemon_pods();
    network.standby_lag = loop.between(0, 8 * kSecond);
    network.sends_bookmarks = loop.percent(80);
    server.observe([this](const std::string& resource, const Json& before, const Json& after) {
      const auto term = [](const Json& lease) {
        return number(lease, {"spec", "leaseTransitions"});
      };
      if (resource == "leases" && term(before) != term(after) && loop.percent(50))
        send_steady_events(kSecond);
    });
  }

  void start_idle_checks() {
    options_.settings.evict_below_priority = 0;
    IdleChecks& checks = idle_checks_.emplace(*this);
    checks.test_idle_nodes();
    for (int i = 0; i < 6; ++i) sometime([&checks] { checks.test_idle_nodes(); });
    for (int i = 0; i < 2; ++i) sometime([this] { server.delete_pod(any_pod_of("idle")); });
    if (loop.percent(60)) return;
    checks.add_budget(loop.between(1, 3));
    sometime([this] { crash_in_place("idle"); });
  }

  void maybe(std::int64_t percent, std::function<void()> event) {
    if (loop.percent(percent)) sometime(std::move(event));
  }

  /// The simulated API server has either these PodGroups or those of KAI.
  bool has_native_groups() const { return seed_ % 11 == 3; }

  /// The group may come after its Job.
  void add_native_group(Json& job) {
    Json group = named("group-of-" + name_of(job));
    group["spec"]["schedulingPolicy"]["gang"]["minCount"] = 1;
    group["spec"]["schedulingConstraints"]["topology"][0]["key"] = kRackLabel;
    job["spec"]["template"]["spec"]["schedulingGroup"]["podGroupName"] = name_of(group);
    loop.after(loop.between(0, 3 * kSecond), [=, this] { server.put("podgroups", group); });
  }

  void start_job(JobSpec job) {
    const std::string name = job.name;
    if (loop.percent(15)) job.more_completions = loop.between(1, 3);
    Json manifest = job_manifest(job);
    const bool indexed = loop.percent(85);
    if (!indexed) manifest["spec"]["completionMode"] = "NonIndexed";
    if (loop.percent(30)) manifest["spec"]["backoffLimit"] = 0;
    if (loop.percent(20)) workloads.end_ranks_together(name);
    if (loop.percent(20)) workloads.back_off_after_failures(name);
    if (loop.percent(8)) tolerate_cordon(manifest["spec"]["template"]);
    if (loop.percent(8)) workloads.limit_pods(name, loop.between(0, job.pods - 1));
    if (rare_) rare_->change_workload(job, manifest);
    if (adapters_ && job.way != Way::kBind)
      Adapters::claim(manifest["spec"]["template"], loop.one_of<std::string>({"nic", "rdma"}));
    if (has_native_groups()) add_native_group(manifest);
    server.put("jobs", manifest);
    maybe(50, [=, this] { workloads.limit_pods(name, INT64_MAX); });
    maybe(40, [=, this] { workloads.finish_job(name); });
    for (int i = 0; i < 3; ++i)
      maybe(20,
            [=, this] { workloads.finish_pod(any_pod_of(name), !indexed || loop.percent(80)); });
    maybe(5, [=, this] { workloads.fail_job(name); });
    // The checker knows the pods of a PodGroup only through their Job.
    maybe(has_native_groups() ? 0 : 5, [=, this] { workloads.orphan(name); });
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
    maybe(30, [=, this] { add_budget(name, loop.between(0, 1)); });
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

  void harm_node(const std::vector<std::string>& among) {
    const std::string node = loop.one_of(among);
    const auto harm = loop.one_of<std::string>(
        {"a cordon", "a drain", "a failed GPU", "another rack", "refused bindings",
         "a new registration", "rejected pods", "a lost label", "a reboot", "a reboot", "a reboot",
         "death", "death", "death"});
    network.note("node " + node + " suffers " + harm);
    if (is_long_) loop.after(loop.between(10 * kSecond, 2 * kMaxWait), [=, this] { mend(node); });
    if (harm == "a cordon") server.patch("nodes", node, {{"spec", {{"unschedulable", true}}}});
    if (harm == "rejected pods") {
      controllers.set_rejecting(node, true);
      loop.after(10 * kSecond, [=, this] { controllers.set_rejecting(node, false); });
    }
    if (harm == "a reboot") {
      for (const std::string& each : {node, loop.one_of(among)})
        controllers.reboot(each, loop.between(5 * kSecond, 30 * kSecond));
    }
    if (harm == "a drain") controllers.drain(node);
    if (harm == "a failed GPU") controllers.set_gpus(node, kGpusPerNode - 1);
    if (harm == "a lost label") controllers.set_health_label(node, false);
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

  void mend(const std::string& node) {
    if (server.get("nodes", node).is_null() || resting_) return;
    controllers.set_unbindable(node, false);
    controllers.set_gpus(node, kGpusPerNode);
    controllers.set_health_label(node, true);
    controllers.repair_node(node);
    server.patch("nodes", node, {{"spec", {{"unschedulable", nullptr}}}});
  }

  /// Refuses the lists and watches of one kind for a while, or the writes of Gangs.
  void deny_a_kind() {
    const auto kind = loop.one_of<std::string>({"jobs", "pods", "kueue", "gangs", "topologies",
                                                "queues", "resourceflavors", "persistent"});
    network.note("the API server suffers a denial of " + kind);
    network.denies_gangs = kind == "gangs";
    network.intercept = [kind](const Request& request) -> std::optional<Answer> {
      const bool reads = request.verb == "list" || request.verb == "watch";
      if (request.resource.find(kind) == std::string::npos ||
          (kind == "gangs" ? request.body.empty() : !reads))
        return std::nullopt;
      // Without the permission to read volumes, Tessera leaves them to kube-scheduler.
      return kind == "persistent" ? Answer{500, "", "unavailable"} : Answer{403, "", "forbidden"};
    };
    sometime([this] { end_denial(); });
  }

  void end_denial() {
    network.intercept = nullptr;
    network.denies_gangs = false;
  }

  void harm_replica() {
    Replica& replica = *current_.at(current_[0]->leads() == loop.percent(85) ? 0 : 1);
    if (!replica.process().alive() || replica.process().paused()) return;
    const std::int64_t duration = loop.between(kSecond, 30 * kSecond);
    const auto fault = sound_network_
                           ? loop.one_of<std::string>({"kill", "terminate"})
                           : loop.one_of<std::string>({"kill", "terminate", "pause", "freeze",
                                                       "partition", "full disk"});
    network.note(replica.process().identity() + " suffers " + fault + " " +
                 std::to_string(duration / kMillisecond));
    network.lag.add_fault(options_.settings.lease_duration + (sound_network_ ? 0 : duration));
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
        resource == "clusterqueues" || resource == "podgroups")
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
    end_denial();
    network.denies_releases = false;
    server.erase("poddisruptionbudgets", "idle");
    for (const std::string& node : nodes_) {
      controllers.set_unbindable(node, false);
      if (text(server.get("nodes", node), {"status", "conditions", "status"}) == "Unknown" &&
          node == nodes_[0] && nodes_.size() > 2)
        continue;  // It stays dead.
      controllers.repair_node(node);
      if (!is_usable(server.get("nodes", node)))
        server.patch("nodes", node, {{"spec", {{"unschedulable", nullptr}}}});
    }
    run(45);                   // Late requests arrive, and pauses end.
    int periods_of_lists = 0;  // A slow list can take a dozen periods by itself.
    for (int period = 0; period < kMostPeriods + periods_of_lists; ++period) {
      while (workloads.is_any_backing_off()) run(kPeriodSeconds);
      const std::int64_t before = network.activity();
      run(kPeriodSeconds);
      const bool still_lists = network.lag.was_raised_since(loop.now() - kPeriodSeconds * kSecond);
      if (still_lists && periods_of_lists < kMostPeriods) ++periods_of_lists;
      if (network.activity() != before || has_backoff() || still_lists) continue;
      Replica& leader = *current_.at(current_[0]->leads() ? 0 : 1);
      if (!leader.leads() || leader.engines() == 0) return checker.report(5, "no replica works");
      checker.check_usage(leader.planned_gpus());
      check_stored_use();
      return checker.check_progress();
    }
    checker.report(7, "the writes, orders or reads of pods do not end");
  }

  const std::uint64_t seed_;
  const bool is_long_;
  ReplicaOptions options_;
  std::optional<IdleChecks> idle_checks_;
  std::optional<Adapters> adapters_;
  std::optional<RareEvents> rare_;
  std::optional<TreeService> tree_;
  Training training_{
      *this,
      {std::bind_front(&History::sometime, this), std::bind_front(&History::harm_node, this)}};
  std::array<Replica*, 2> current_{};
  std::vector<std::string> nodes_, backlog_;
  std::int64_t racks_ = 0, rack_size_ = 0, strike_rate_ = 0, quiet_until_ = 0;
  bool calm_ = false, sound_network_ = false, has_backlog_ = false, resting_ = false;
};

Outcome outcome_of(std::uint64_t seed, PlantedBug bug, Length length) {
  History history(seed, bug, length);
  try {
    history.play();
  } catch (const std::exception& error) {
    history.network.findings.violation = std::string("crash: ") + error.what();
  }
  return {std::move(history.network.findings), std::move(history.network.log)};
}

}  // namespace

Outcome run_history(std::uint64_t seed, PlantedBug bug) {
  return outcome_of(seed, bug, Length::kUsual);
}

Outcome run_long_history(std::uint64_t seed, PlantedBug bug) {
  return outcome_of(seed, bug, Length::kLong);
}

}  // namespace tessera::simulation
