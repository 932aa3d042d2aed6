// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/rare_events.h"

namespace tessera::simulation {

RareEvents::RareEvents(Cluster& cluster, Sometime sometime, ReplicaOptions& options)
    : cluster_(cluster), sometime_(std::move(sometime)) {
  if (loop_.percent(25)) options.configuration += "waitForPodsReady: {timeout: 2m}";
  options.settings.pods_ready_scope = config::PodsReadyScope::kBatchJobs;
  if (loop_.percent(30)) {
    sometime_([this] {
      delete_definition("priorityclasses", "p" + std::to_string(loop_.between(1, 3)));
    });
  }
  if (loop_.percent(15)) {
    // Gangs that start before the first queue exists may exceed its quota.
    cluster_.checker.ignore_quota();
    for (const char* resource : {"localqueues", "clusterqueues"}) {
      for (const char* queue : {"a", "b"}) delete_definition(resource, queue);
    }
  } else if (loop_.percent(30)) {
    sometime_([this] { delete_queues(); });
  }
  sometime_([this] { restore_definitions(); });
}

void RareEvents::delete_definition(const std::string& resource, const std::string& name) {
  cluster_.network.note("an operator deletes " + resource + "/" + name);
  deleted_.emplace_back(resource, server_.get(resource, name));
  server_.erase(resource, name);
}

/// A cohort forgets what a deleted queue has borrowed, so its queues stay.
void RareEvents::delete_queues() {
  const bool in_cohort = !text(server_.get("clusterqueues", "a"), {"spec", "cohortName"}).empty();
  delete_definition(in_cohort || loop_.percent(50) ? "localqueues" : "clusterqueues",
                    loop_.one_of<std::string>({"a", "b"}));
}

void RareEvents::restore_definitions() {
  for (auto& [resource, object] : std::exchange(deleted_, {}))
    server_.put(resource, std::move(object));
}

void RareEvents::change_workload(const JobSpec& spec, Json& manifest) {
  const std::string name = spec.name;
  if (spec.gpus < kGpusPerNode && loop_.percent(40)) {
    manifest["spec"]["template"]["spec"]["topologySpreadConstraints"][0] = {
        {"maxSkew", 1},
        {"topologyKey", "kubernetes.io/hostname"},
        {"whenUnsatisfiable", "DoNotSchedule"},
        {"labelSelector", {{"matchLabels", {{"app", name}}}}}};
  }
  if (manifest["spec"].contains("replicas")) {
    if (spec.claim.empty() && loop_.percent(40)) add_claims(name);
    if (loop_.percent(40))
      sometime_([=, this] { cluster_.workloads.roll_to(name, {{kParityLabel, "1"}}); });
  } else if (const auto& jobs = server_.all("jobs"); !jobs.empty() && loop_.percent(15)) {
    manifest["metadata"]["ownerReferences"] =
        cluster_.workloads.next_pod(jobs.begin()->second, 0)["metadata"]["ownerReferences"];
  }
}

/// Each pod of the StatefulSet mounts a claim of its own, which is bound after a while.
void RareEvents::add_claims(const std::string& set) {
  constexpr std::int64_t kMostPods = 6;
  for (std::int64_t index = 0; index < kMostPods; ++index) {
    const std::string claim = "data-" + set + "-" + std::to_string(index);
    server_.put("persistentvolumeclaims", named(claim));
    loop_.after(loop_.between(0, 20 * kSecond),
                [=, this] { cluster_.add_volume(claim, "pool", "gpu"); });
  }
  cluster_.workloads.inject(set, [](Json& pod) {
    pod["spec"]["volumes"][0] = {
        {"name", "data"}, {"persistentVolumeClaim", {{"claimName", "data-" + name_of(pod)}}}};
  });
}

void RareEvents::resize_in_place(const std::string& pod) {
  if (!deleted_.empty() || !cluster_.checker.may_grow_in_place(server_.get("pods", pod))) return;
  cluster_.network.note("a user resizes " + pod);
  server_.patch("pods", pod,
                {{"spec", {{"containers", pod_manifest({pod})["spec"]["containers"]}}}});
}

}  // namespace tessera::simulation
