// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/tray_failures.h"

namespace tessera::simulation {
namespace {

constexpr const char *kImex = "compute-domain.nvidia.com",
                     *kChannelClass = "compute-domain-default-channel.nvidia.com",
                     *kXidTaint = "example.com/xid";

constexpr Verdict kKeepsRacks{"tray", "the job keeps its admission"},
    kRestartUnseen{"tray", "a fault hides the restart for longer than the wait after a drain", 0.2};

std::int64_t count_missing(const std::set<std::string>& old, const std::set<std::string>& now) {
  return std::count_if(old.begin(), old.end(),
                       [&](const auto& each) { return !now.contains(each); });
}

bool fails_pods(TrayFailures::Harm harm) {
  return harm != TrayFailures::Harm::kDeath && harm != TrayFailures::Harm::kDrain;
}

}  // namespace

TrayFailures::TrayFailures(Cluster& cluster, const Site& site, ReplicaOptions& options)
    : cluster_(cluster), site_(site) {
  options.profile = "unhurried";
  options.configuration = "- {name: unhurried, extends: patient, preemption: {maxPatience: 2h}}\n";
  options.max_wait_seconds = 600;
  options.protected_gpus = site.right == Right::kDisplaces ? kRanks * kGpusPerNode : 0;
  options.settings.force_delete_stuck_pods = true;
  options.settings.unhealthy_node_conditions = {{kHardwareCondition, "False"}};
  cluster.checker.allow_force();
  cluster.workloads.enforce_backoff_limits();
  add_nodes_and_queues();
  for (const char* resource : {"deviceclasses", "resourceclaims", "resourceclaimtemplates"})
    server_.install(resource);
  Json claim = named("channel"), channels = named(kChannelClass);
  channels["spec"]["selectors"][0]["cel"]["expression"] =
      std::string("device.driver == '") + kImex + "'";
  server_.put("deviceclasses", channels);
  Json& devices = claim["spec"]["spec"]["devices"];
  devices["requests"][0] = {{"name", "channel"}, {"exactly", {{"deviceClassName", kChannelClass}}}};
  devices["config"][0]["opaque"] = {
      {"driver", kImex},
      {"parameters", {{"kind", "ComputeDomainChannelConfig"}, {"domainID", "d"}}}};
  server_.put("resourceclaimtemplates", claim);
}

void TrayFailures::add_nodes_and_queues() {
  for (std::int64_t i = site_.room == Room::kOtherRack ? 3 : 2; i > 0; --i)
    cluster_.add_rack("r" + std::to_string(i), kSlice + (site_.room == Room::kSpare ? 1 : 0));
  trays_ = std::ssize(server_.all("nodes"));
  for (const auto& [name, node] : server_.all("nodes")) publish_channel(name);
  const bool borrows = site_.right == Right::kReclaims;
  cluster_.add_queue("a", kGpusPerNode * trays_, borrows);
  cluster_.add_queue("b", borrows ? 0 : kGpusPerNode * trays_, borrows);
  if (site_.has_cpu_nodes) cluster_.add_cpu_flavor();
  for (auto [name, queue] : FakeApiServer::Objects(server_.all("clusterqueues"))) {
    Json& group = queue["spec"]["resourceGroups"][0];
    group["coveredResources"].push_back("cpu");
    for (Json& flavor : group["flavors"]) {
      Json& resources = flavor["resources"];
      resources.insert(resources.begin(), Json{{"name", "cpu"}, {"nominalQuota", 100}});
    }
    std::reverse(group["coveredResources"].begin(), group["coveredResources"].end());
    server_.put("clusterqueues", queue);
  }
  if (!site_.has_gpu_taints) return;
  cluster_.controllers.taint_gpu_nodes();
  cluster_.workloads.inject("", [tolerates = !site_.has_cpu_nodes](Json& pod) {
    if (gpus_of(pod) > 0 || tolerates) tolerate_gpu_nodes(pod);
  });
}

void TrayFailures::publish_channel(const std::string& node) {
  Json slice = named(node);
  slice["spec"] = {{"driver", kImex}, {"nodeName", node}, {"pool", {{"name", node}}}};
  slice["spec"]["devices"][0] = {
      {"name", "channel-0"},
      {"attributes", {{"type", {{"string", "channel"}}}, {"id", {{"int", 0}}}}}};
  server_.put("resourceslices", slice);
}

Json TrayFailures::long_job() const {
  Json job = job_manifest({.name = kName, .pods = kRanks, .slice = kSlice});
  job["spec"]["backoffLimit"] = 1000;
  Json& pod = job["spec"]["template"];
  pod["metadata"]["annotations"][kForceAnnotation] = "true";
  pod["spec"]["nodeSelector"][kHealthLabel] = "ok";
  pod["spec"]["resourceClaims"][0] = {{"name", "channel"},
                                      {"resourceClaimTemplateName", "channel"}};
  pod["spec"]["containers"][0]["resources"]["claims"][0]["name"] = "channel";
  return job;
}

void TrayFailures::start() {
  if (site_.kind == Kind::kJob) {
    cluster_.workloads.end_ranks_together(kName);
    cluster_.workloads.back_off_after_failures(kName, Workloads::Pace::kReal);
    server_.put("jobs", long_job());
  } else {
    job_set_.emplace(
        loop_, server_, cluster_.workloads,
        JobSet::Shape{long_job(),
                      site_.kind == Kind::kJobSetWithInitializers ? loop_.between(1, 2) : 0,
                      site_.kind == Kind::kJobForEachSlice ? JobSet::Restart::kFailedJob
                                                           : JobSet::Restart::kAllJobs});
  }
  cluster_.run(30);
  for (std::int64_t i = 0; i < trays_ - kRanks + 2; ++i)
    cluster_.add_job({"small" + std::to_string(i), 1, Way::kGate, "b"});
  cluster_.run(30);
}

std::string TrayFailures::harm(Harm harm) {
  const std::set<std::string> ranks = cluster_.running(kName);
  const std::vector<std::string> pods(ranks.begin(), ranks.end());
  std::string node = node_of(server_.get("pods", loop_.one_of(pods)));
  cluster_.network.note("node " + node + " suffers harm " + std::to_string(static_cast<int>(harm)));
  Controllers& nodes = cluster_.controllers;
  if (harm == Harm::kDeath) nodes.fail_node(node);
  if (harm == Harm::kLabel) nodes.set_health_label(node, false);
  if (harm == Harm::kResourceSlice) server_.erase("resourceslices", node);
  if (harm == Harm::kCondition) nodes.set_hardware_condition(node, false);
  if (harm == Harm::kTaint) {
    Json taints = field(server_.get("nodes", node), {"spec", "taints"});
    taints.push_back({{"key", kXidTaint}, {"effect", "NoSchedule"}});
    server_.patch("nodes", node, {{"spec", {{"taints", taints}}}});
  }
  if (harm == Harm::kDrain) nodes.drain(node);
  if (fails_pods(harm)) nodes.fail_pods(node);
  is_broken_ = true;
  return node;
}

void TrayFailures::mend(const std::string& node) {
  cluster_.network.note("node " + node + " is mended");
  is_broken_ = false;
  cluster_.controllers.repair_node(node);
  cluster_.controllers.set_health_label(node, true);
  cluster_.controllers.set_hardware_condition(node, true);
  publish_channel(node);
  Json taints;
  for (const Json& each : field(server_.get("nodes", node), {"spec", "taints"})) {
    if (each["key"] != kXidTaint) taints.push_back(each);
  }
  server_.patch("nodes", node, {{"spec", {{"taints", taints}, {"unschedulable", nullptr}}}});
}

std::set<std::string> TrayFailures::running_backlog() {
  std::set<std::string> pods;
  for (const auto& [name, pod] : server_.all("pods")) {
    if (app_of(pod).starts_with("small") && is_running(pod)) pods.insert(name);
  }
  return pods;
}

/// Returns true if all ranks run, and at least a slice of them is new.
bool TrayFailures::runs_without(const std::set<std::string>& old) {
  const std::set<std::string> now = cluster_.running(kName);
  return std::ssize(now) == kRanks && count_missing(old, now) >= kSlice;
}

std::string TrayFailures::misplaced_pod(const std::string& broken) {
  std::map<std::int64_t, std::string> racks;  // by slice
  for (const std::string& name : cluster_.running(kName)) {
    const Json& pod = server_.get("pods", name);
    const std::int64_t slice = number(pod, {"metadata", "labels", "jobset.sigs.k8s.io/job-index"}) +
                               index_of(pod) / kSlice;
    const std::string& rack = rack_of(server_.get("nodes", node_of(pod)));
    if (node_of(pod) == broken || racks.try_emplace(slice, rack).first->second != rack) return name;
  }
  return {};
}

std::string TrayFailures::fail_and_recover(Harm harm) {
  // A dead tray is noticed, its pod is evicted and then forced, and a victim ends.
  constexpr std::int64_t kRepairTime = 180 * kSecond, kTrayReturns = 120 * kSecond;
  const auto admitted_at = [this] {
    return text(cluster_.gang_status(kName), {"admission", "admittedAt"});
  };
  const std::set<std::string> ranks = cluster_.running(kName), backlog = running_backlog();
  if (std::ssize(ranks) != kRanks) return "the job does not run: " + cluster_.events(kName);
  const std::string admission = admitted_at(), node = this->harm(harm);
  if (site_.room == Room::kNone) loop_.after(kTrayReturns, [=, this] { mend(node); });
  const std::int64_t began = loop_.now();
  // A leader that has not heard of the harm yet may put a new rank on the tray, which fails too.
  const auto run_one_second = [&] {
    cluster_.run(1);
    const Lag& lag = cluster_.network.lag;
    const bool may_be_unseen = is_broken_ && lag.is_raised() && lag.horizon() <= began;
    if (fails_pods(harm) && may_be_unseen && runs_without(ranks))
      cluster_.controllers.fail_pods(node);
  };
  std::optional<Verdict> exemption;
  std::int64_t restarted = kNever;
  for (; !runs_without(ranks); run_one_second()) {
    if (restarted == kNever && count_missing(ranks, cluster_.running(kName)) >= kSlice)
      restarted = loop_.now();
    const std::int64_t due = std::max(began, cluster_.workloads.creates_from(kName)) + kRepairTime;
    if (admitted_at() != admission && !exemption) {
      const Lag& lag = cluster_.network.lag;
      const bool is_hidden = lag.is_raised() && lag.horizon() < restarted;
      if (harm != Harm::kDrain || !is_hidden)
        return "the job has lost its racks: " + cluster_.events(kName);
      exemption = kRestartUnseen;
    }
    if (cluster_.network.lag.horizon() > due)
      return "the job does not run again: " + text(cluster_.gang_status(kName), {"message"});
  }
  const std::int64_t victims = count_missing(backlog, running_backlog());
  cluster_.network.pass(exemption.value_or(kKeepsRacks));
  if (!exemption && victims > (site_.room == Room::kSpare ? 1 : kSlice))
    return std::to_string(victims) + " Jobs were evicted for one tray";
  if (!exemption && site_.kind == Kind::kJobForEachSlice &&
      count_missing(ranks, cluster_.running(kName)) > kSlice)
    return "the healthy slice was stopped";
  if (const std::string pod = misplaced_pod(site_.room == Room::kNone ? "" : node); !pod.empty())
    return pod + " is on the broken tray, or outside the rack of its slice";
  if (site_.room != Room::kNone) mend(node);
  for (const std::int64_t ran = loop_.now(); cluster_.network.lag.horizon() < ran + 10 * kSecond;)
    cluster_.run(1);
  return cluster_.gang_status(kName).contains("lostNode") ? "its repair does not end" : "";
}

}  // namespace tessera::simulation
