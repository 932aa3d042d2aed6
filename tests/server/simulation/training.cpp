// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/training.h"

namespace tessera::simulation {

void Training::start(std::int64_t racks, std::int64_t rack_size) {
  if (rack_size >= 4 && loop_.percent(55)) return start_rivals(rack_size);
  JobSpec job = spec_of("train", std::max<std::int64_t>(2, rack_size - loop_.between(0, 1)));
  if (racks > 1 && loop_.percent(35)) job.slice = std::exchange(job.pods, 2 * job.pods);
  submit(job);
  harm_nodes(loop_.between(1, 2));
  if (loop_.percent(40)) crash_repeatedly(loop_.one_of<std::int64_t>({1, 1, 20}));
}

void Training::start_beside_small_jobs(std::int64_t racks, std::int64_t rack_size) {
  JobSpec job = spec_of("train", std::max<std::int64_t>(2, rack_size - loop_.between(0, 2)));
  if (racks > 1 && loop_.percent(50)) job.slice = std::exchange(job.pods, 2 * job.pods);
  submit(job);
  for (std::int64_t i = std::min<std::int64_t>(6, racks * rack_size - job.pods + 1); i > 0; --i) {
    JobSpec small = spec_of("filler" + std::to_string(i), loop_.one_of<std::int64_t>({1, 1, 2}));
    small.queue = "b";
    if (loop_.percent(70)) small.priority_class = job.priority_class;
    ports_.sometime([=, this] { cluster_.add_job(small); }, 10 * kSecond);
  }
  loop_.after(10 * kSecond, [this] { harm_nodes(3); });
}

void Training::harm_nodes(std::int64_t times) {
  for (; times > 0; --times) {
    ports_.sometime(
        [this] {
          if (const auto nodes = nodes_of("train"); !nodes.empty()) ports_.harm_node(nodes);
        },
        60 * kSecond);
  }
}

void Training::keep_failing() {
  ports_.sometime(
      [this] {
        loop_.percent(20) ? restart_slowly(loop_.between(1, 6)) : harm_nodes(1);
        keep_failing();
      },
      100 * kSecond);
}

/// Each restart is shorter than maxWait, and the Job runs too briefly to get that time back.
void Training::restart_slowly(std::int64_t times) {
  if (times == 0 || cluster_.running("train").empty()) return;
  cluster_.network.note("all ranks of train crash, and its controller pauses");
  cluster_.workloads.limit_pods("train", 0);
  cluster_.workloads.crash("train");
  loop_.after(loop_.between(8 * kSecond, 18 * kSecond), [=, this] {
    cluster_.workloads.limit_pods("train", INT64_MAX);
    loop_.after(5 * kSecond, [=, this] {
      ports_.sometime([=, this] { restart_slowly(times - 1); }, 15 * kSecond);
    });
  });
}

JobSpec Training::spec_of(const std::string& name, std::int64_t pods) {
  return {name, pods,         loop_.one_of<Way>({Way::kGate, Way::kBind, Way::kSuspend}),
          "a",  kGpusPerNode, "p" + std::to_string(loop_.between(1, 3))};
}

void Training::submit(const JobSpec& job) {
  Json manifest = job_manifest(job);
  manifest["spec"]["backoffLimit"] = 1000;
  if (loop_.percent(60)) cluster_.workloads.end_ranks_together(job.name);
  using Pace = Workloads::Pace;
  if (loop_.percent(50))
    cluster_.workloads.back_off_after_failures(job.name,
                                               loop_.percent(30) ? Pace::kReal : Pace::kScaled);
  if (loop_.percent(25)) cluster_.workloads.restart_as_a_whole(job.name);
  Json& pod = manifest["spec"]["template"];
  if (loop_.percent(50)) pod["spec"]["nodeSelector"][kHealthLabel] = "ok";
  if (loop_.percent(50)) pod["metadata"]["annotations"][kForceAnnotation] = "true";
  cluster_.server.put("jobs", manifest);
}

/// Two Jobs share a rack and lose a node each, so they compete for the first one that returns.
void Training::start_rivals(std::int64_t rack_size) {
  JobSpec train = spec_of("train", rack_size / 2), rival = spec_of("rival", rack_size - train.pods);
  if (rival.priority_class == train.priority_class)
    rival.priority_class = train.priority_class == "p3" ? "p2" : "p3";
  if (loop_.percent(75)) rival.queue = "b";  // Otherwise one of them preempts the other.
  submit(train);
  submit(rival);
  ports_.sometime(
      [this] {
        for (const char* name : {"train", "rival"}) {
          const std::vector<std::string> nodes = nodes_of(name);
          if (nodes.empty()) continue;
          cluster_.network.note("a node of " + std::string(name) + " suffers a reboot");
          cluster_.controllers.reboot(loop_.one_of(nodes),
                                      loop_.between(8 * kSecond, 35 * kSecond));
        }
      },
      30 * kSecond);
}

void Training::crash_repeatedly(std::int64_t times) {
  if (times == 0) return;
  ports_.sometime(
      [=, this] {
        cluster_.network.note("all ranks of train crash");
        cluster_.workloads.crash("train");
        crash_repeatedly(times - 1);
      },
      (times > 1 ? 10 : 60) * kSecond);
}

std::vector<std::string> Training::nodes_of(const std::string& name) {
  std::vector<std::string> nodes;
  for (const std::string& pod : cluster_.running(name))
    nodes.push_back(node_of(cluster_.server.get("pods", pod)));
  return nodes;
}

}  // namespace tessera::simulation
