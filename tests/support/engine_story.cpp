// SPDX-License-Identifier: Apache-2.0
#include "tests/support/engine_story.h"

#include <gtest/gtest.h>

#include "actors/engine/local_engine.h"
#include "ingest/load/load.h"
#include "ingest/reader/load_settings.h"

namespace tessera::test {
namespace {

constexpr std::int64_t kStorySecond = 1'000'000'000;

/// Replaces each "$" by the next number.
std::string with_numbers(std::string text, std::initializer_list<int> numbers) {
  for (const int each : numbers) text.replace(text.find('$'), 1, std::to_string(each));
  return text;
}

int local_queue(int queue, int user) { return 100 + 10 * queue + user; }

constexpr const char* kKueueObject =
    "---\n{apiVersion: kueue.x-k8s.io/v1beta2, metadata: {name: q$}, kind: ";
/// No node has this flavor, and no queue has quota in it.
constexpr int kEmptyFlavor = 2;

std::string flavor_quota(int flavor, int nodes, int borrowing_limit) {
  return with_numbers(
      "{name: q$, resources: [{name: nvidia.com/gpu, nominalQuota: $, borrowingLimit: $}]}, ",
      {flavor, 4 * nodes, 4 * borrowing_limit});
}

std::string queue_objects(const Story& story, int q, const std::string& cohort,
                          const std::string& flavors) {
  const std::string kueue = kKueueObject;
  const int weight = q == Story::kLab ? 1 : story.weights.at(static_cast<std::size_t>(q));
  std::string text =
      with_numbers(kueue + "ClusterQueue, spec: {cohortName: " + cohort +
                       ", namespaceSelector: {}, " + story.policy +
                       (story.user_weights.empty()
                            ? ""
                            : ", admissionScope: {admissionMode: UsageBasedAdmissionFairSharing}") +
                       ", fairSharing: {weight: $}, resourceGroups: [{coveredResources: "
                       "[nvidia.com/gpu], flavors: [" +
                       flavors + "]}]}}\n" + kueue + "LocalQueue, spec: {clusterQueue: q$}}\n",
                   {q, weight, q, q});
  for (int user = 0; user < std::ssize(story.user_weights); ++user)
    text +=
        with_numbers(kueue + "LocalQueue, spec: {clusterQueue: q$, fairSharing: {weight: $}}}\n",
                     {local_queue(q, user), q, story.user_weights[static_cast<std::size_t>(user)]});
  return text;
}

class StoryObserver : public core::SimulationObserver {
 public:
  void admitted(std::int64_t now, const core::Admitted& gang) override {
    jobs_[gang.gang] = static_cast<std::size_t>(job_number(gang.workload->key()));
    for (const int node : nodes_of(*gang.admission)) held_[gang.gang].push_back(node);
    add(now, gang.grows ? "grows" : "starts", gang.gang);
  }
  void evicted(std::int64_t now, const core::SimulatedEviction& eviction) override {
    add(now, "evicted", eviction.gang, eviction.by);
    log.back().is_displaced = eviction.reason == "Repair";
    if (eviction.by.empty()) released(now, eviction.gang, *eviction.workload);
  }
  void released(std::int64_t now, core::GangId gang, const core::Workload&) override {
    held_.erase(gang);
    add(now, "released", gang);
  }
  void shrunk(std::int64_t now, const core::Admitted& lost, const std::string& by) override {
    for (const int node : nodes_of(*lost.admission))
      EXPECT_EQ(std::erase(held_[lost.gang], node), 1U);
    add(now, "shrinks", lost.gang, by);
  }
  void replaced(std::int64_t now, const core::Replacement& replacement,
                const core::Workload&) override {
    held_[replacement.gang] = nodes_of(*replacement.admission);
    const bool is_whole = replacement.result == core::Replacement::Result::kReplaced;
    add(now, is_whole ? "moves" : "loses", replacement.gang);
  }
  void finished(std::int64_t now, core::GangId gang, const core::Workload&) override {
    held_.erase(gang);
    add(now, "ends", gang);
  }
  void recorded(const std::shared_ptr<const core::CycleRecord>& record) override {
    for (const core::RefusedWorkload& refused : record->refused) {
      if (!refused.preemption) continue;
      for (const core::Victim& each : refused.preemption->victims) {
        if (each.shed) add(record->now, "must shrink", each.held.gang, refused.workload->key());
      }
    }
  }
  bool goes_on(std::int64_t, double) override { return ++instants_ < 100'000; }

  StoryLog log;

 private:
  void add(std::int64_t now, const char* what, core::GangId gang, const std::string& by = "") {
    log.push_back({static_cast<int>(now / kStorySecond), what, jobs_.at(gang), held_[gang],
                   by.empty() ? -1 : job_number(by)});
  }

  std::map<core::GangId, std::vector<int>> held_;
  std::map<core::GangId, std::size_t> jobs_;
  int instants_ = 0;
};

}  // namespace

std::string text_of(const StoryLog& log, const std::string& only) {
  std::string text;
  for (const StoryEvent& each : log) {
    if (only.empty() || each.what == only)
      text += std::to_string(each.at) + (only.empty() ? " " + each.what : "") + " j" +
              std::to_string(each.job) + ", ";
  }
  return text;
}

std::vector<int> nodes_of(const core::Admission& admission) {
  std::vector<int> nodes;
  for (const auto domain : admission.pod_sets.at(0).domains)
    nodes.insert(nodes.end(), static_cast<std::size_t>(domain.pods),
                 std::stoi(domain.values.back().str().substr(1)) - 100);
  return nodes;
}

int job_number(const std::string& key) { return std::stoi(key.substr(key.rfind('j') + 1)); }

std::string Story::settings() const {
  return with_numbers(
             "profiles: [{name: base, replacement: {protectedGpus: $, successorWindow: $s}}, ",
             {4 * protected_nodes, successor_window}) +
         "{name: story, " + (protected_nodes > 0 ? "extends: base, " : "") + profile + "}" +
         (own_queues.empty() ? "" : ", {name: own, extends: story, " + own_profile + "}") +
         "]\nprofileRules: [" +
         (own_queues.empty() ? "" : "{queue: '" + own_queues + "', profile: own}, ") +
         "{profile: story}]\n" +
         (fair_use.empty() ? "" : "admissionFairSharing: " + fair_use + "\n") +
         (shares_fairly ? "fairSharing: {preemptionStrategies: [LessThanOrEqualToFinalShare, "
                          "LessThanInitialShare]}\n"
                        : "");
}

std::string Story::node(int number, bool is_ready) const {
  return with_numbers(
             "---\n{apiVersion: v1, kind: Node, metadata: {name: n$, labels: {pool: p$, "
             "kubernetes.io/hostname: n$, rack: r$}}, "
             "status: {allocatable: {nvidia.com/gpu: 4, pods: 9}, conditions: [{type: Ready, "
             "status: ",
             {100 + number, flavor_of(number), 100 + number, number / 4}) +
         (is_ready ? "'True'" : "'False'") + "}]}}\n";
}

std::string Story::cluster() const {
  const std::string kueue = kKueueObject;
  std::string text = with_numbers(
      kueue +
          "Topology, spec: {levels: [{nodeLabel: rack}, {nodeLabel: kubernetes.io/hostname}]}}\n",
      {0});
  for (const int flavor : {0, 1, kEmptyFlavor, kLab}) {
    if (flavor == 0 || (flavor == kLab ? has_lab : has_flavors))
      text += with_numbers(
          kueue + "ResourceFlavor, spec: {nodeLabels: {pool: p$}, topologyName: q0}}\n",
          {flavor, flavor});
  }
  for (int n = 0; n < nodes + (has_lab ? 4 : 0); ++n) text += node(n);
  for (int p = 0; p < 4; ++p)
    text += with_numbers(
                "---\n{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: "
                "p$}, value: $",
                {p, 50 * p}) +
            (p == 3 ? ", preemptionPolicy: Never}\n" : "}\n");
  int q = 0;
  for (const int quota : quotas) {
    const int weight = weights.at(static_cast<std::size_t>(q));
    std::string flavors = flavor_quota(0, quota, borrowing_limit);
    if (has_flavors)
      flavors =
          flavor_quota(kEmptyFlavor, 0, 0) + flavors + flavor_quota(1, quota, borrowing_limit);
    text += is_kai
                ? with_numbers(
                      "---\n{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: q$}, "
                      "spec: {resources: {cpu: {quota: -1, limit: -1}, "
                      "memory: {quota: -1, limit: -1}, gpu: {quota: $, limit: $, overQuotaWeight: "
                      "$}}}}\n",
                      {q, 4 * quota, 4 * (quota + borrowing_limit), weight})
                : queue_objects(*this, q, "c", flavors);
    ++q;
  }
  if (has_lab) text += queue_objects(*this, kLab, "lab", flavor_quota(kLab, 4, 0));
  return text;
}

std::string Story::job(std::size_t number) const {
  const StoryJob& own = jobs.at(number);
  const auto if_set = [](const char* text, int value) {
    return value > 0 ? with_numbers(text, {value}) : "";
  };
  return with_numbers(
      std::string("{apiVersion: batch/v1, kind: Job, metadata: {name: j$, labels: {") +
          if_set("tessera.dev/run: c$, ", own.chain) +
          (is_kai ? "kai.scheduler/queue" : "kueue.x-k8s.io/queue-name") + ": q$}, annotations: {" +
          if_set("kai.scheduler/batch-min-member: '$', ",
                 is_kai && own.least == 0 ? own.pods : own.least) +
          if_set("tessera.dev/checkpoint-interval: $s, ", own.checkpoint) +
          (own.is_urgent ? "tessera.dev/max-patience: 0s" : "") + "}}, spec: {" +
          if_set("activeDeadlineSeconds: $, ", own.limit) + "parallelism: $, template: {" +
          (own.in_rack
               ? "metadata: {annotations: {kueue.x-k8s.io/podset-required-topology: rack}}, "
           : own.prefers_rack
               ? "metadata: {annotations: {kueue.x-k8s.io/podset-preferred-topology: rack}}, "
               : "") +
          "spec: {priorityClassName: p$, terminationGracePeriodSeconds: $, containers: [{name: c, "
          "resources: {limits: {nvidia.com/gpu: 4}}}]}}}}",
      {static_cast<int>(number),
       is_kai || user_weights.empty() ? own.queue : local_queue(own.queue, own.user), own.pods,
       own.priority, own.grace});
}

StoryLog Story::simulate(core::SimulationResult* result) const {
  const auto read = config::parse_settings(
      "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\n" + settings(), "story");
  ingest::Loader loader(read.settings);
  loader.read_text(cluster(), "cluster", ingest::Role::kState);
  std::multimap<int, std::size_t> by_arrival;
  for (std::size_t j = 0; j < jobs.size(); ++j) by_arrival.emplace(jobs[j].at, j);
  for (const auto& [at, j] : by_arrival) {
    const StoryJob& own = jobs[j];
    loader.read_trace_text(
        with_numbers("{time: $, runSeconds: $, startSeconds: $, checkpointSeconds: $, recovery: ",
                     {own.at, own.run, own.start, own.checkpoint}) +
            (own.recovers_from_memory ? "Memory" : "Checkpoint") + ", workload: " + job(j) + "}",
        "trace");
  }
  const ingest::Loaded input = loader.finish();
  for (const auto* errors : {&read.errors, &input.errors}) {
    if (!errors->empty()) throw std::runtime_error(errors->front().text());
  }
  std::vector<core::Arrival> trace;
  trace.reserve(jobs.size());
  for (const ingest::TraceEntry& each : input.trace)
    trace.push_back({each.workload, each.arrival, each.run, each.start, each.checkpoint,
                     each.recovers_from_memory});
  std::vector<core::Outage> outages;
  outages.reserve(failures.size());
  for (const Failure& each : failures)
    outages.push_back({&input.inventory.nodes.at(static_cast<std::size_t>(each.node)),
                       each.at * kStorySecond, (each.at + each.down) * kStorySecond,
                       each.is_drained});
  const config::Profile chosen = read.settings.profile_with_rules();
  core::LocalEngine engine(std::make_shared<const core::Definitions>(input.inventory),
                           {.profile = chosen,
                            .fair_sharing = read.settings.fair_sharing,
                            .live = true,
                            .solver_threads = 1,
                            .fair_use = read.settings.fair_use},
                           {.batch = static_cast<std::size_t>(chosen.batch)});
  StoryObserver observer;
  core::ClusterRepairs repairs(chosen, input.inventory.nodes);
  core::SimulationResult own =
      core::simulate(engine, trace, {std::int64_t{4} * nodes, 0}, &observer, outages, chosen,
                     repairs_as_cluster ? &repairs : nullptr);
  EXPECT_FALSE(own.stopped) << "the simulation does not end";
  EXPECT_EQ(own.counters.retracted, 0U);
  if (result != nullptr) *result = std::move(own);
  return observer.log;
}

}  // namespace tessera::test
