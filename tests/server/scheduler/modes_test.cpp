// SPDX-License-Identifier: Apache-2.0
// Files and a standalone server get the same random world of pod affinity, anti-affinity and
// volumes. They must give the same answer, which an oracle and verify() then judge pod by pod.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <sstream>

#include "actors/engine/offline_scheduler.h"
#include "ingest/load/load.h"
#include "model/verify/verify.h"
#include "output/json/placed_assignment.h"
#include "tests/server/scheduler/served.h"

namespace tessera::test::modes_test {
namespace {

constexpr int kNodes = 8, kNodesOfRack = 4, kGpusOfNode = 4, kNoNode = -1, kNoVolume = -1;
/// The volumes 0 and 1 are in the rack of that number. Only one pod may use the third.
constexpr int kSingleVolume = 2;

struct Term {
  bool is_by_host = false, is_of_all_namespaces = false;
  char color = 'a';
};

struct Pod {
  std::string name, namespace_name;
  char color = 'a';
  int gpus = 1, node = kNoNode, volume = kNoVolume;
  std::optional<Term> avoids = {}, joins = {};
};

bool selects(const Pod& owner, const Term& term, const Pod& other) {
  return other.color == term.color &&
         (term.is_of_all_namespaces || other.namespace_name == owner.namespace_name);
}

bool share_domain(const Term& term, int one, int other) {
  return term.is_by_host ? one == other : one / kNodesOfRack == other / kNodesOfRack;
}

bool repels(const Pod& owner, const Pod& other) {
  return owner.avoids && selects(owner, *owner.avoids, other) &&
         share_domain(*owner.avoids, owner.node, other.node);
}

/// These are the filters of kube-scheduler.
bool may_run(const Pod& pod, const std::vector<Pod>& running) {
  int gpus = pod.gpus;
  bool has_peer = false, is_beside_peer = false;
  for (const Pod& other : running) {
    const bool shares_volume = pod.volume == kSingleVolume && other.volume == kSingleVolume &&
                               pod.namespace_name == other.namespace_name;
    if (repels(pod, other) || repels(other, pod) || shares_volume) return false;
    gpus += other.node == pod.node ? other.gpus : 0;
    if (!pod.joins || !selects(pod, *pod.joins, other)) continue;
    has_peer = true;
    is_beside_peer = is_beside_peer || share_domain(*pod.joins, pod.node, other.node);
  }
  const bool is_first_of_its_kind = pod.joins && !has_peer && selects(pod, *pod.joins, pod);
  const bool reaches_volume = pod.volume == kNoVolume || pod.volume == kSingleVolume ||
                              pod.volume == pod.node / kNodesOfRack;
  return gpus <= kGpusOfNode && reaches_volume &&
         (!pod.joins || is_beside_peer || is_first_of_its_kind);
}

void write_term(const char* field, const std::optional<Term>& term, std::ostream& out) {
  if (!term) return;
  out << field << ": {requiredDuringSchedulingIgnoredDuringExecution: [{labelSelector: "
      << "{matchLabels: {color: " << term->color << "}}, topologyKey: "
      << (term->is_by_host ? "kubernetes.io/hostname" : "nvidia.com/gpu.clique")
      << (term->is_of_all_namespaces ? ", namespaceSelector: {}" : "") << "}]}, ";
}

/// A pod without a node is written as a Job.
std::string yaml_of(const Pod& pod) {
  std::ostringstream spec, out;
  spec << "spec: {containers: [{name: c, resources: {limits: {nvidia.com/gpu: " << pod.gpus
       << "}}}], affinity: {";
  write_term("podAntiAffinity", pod.avoids, spec);
  write_term("podAffinity", pod.joins, spec);
  spec << "}";
  if (pod.volume != kNoVolume)
    spec << ", volumes: [{name: v, persistentVolumeClaim: {claimName: v" << pod.volume << "}}]";
  const std::string names = "name: " + pod.name + ", namespace: " + pod.namespace_name,
                    labels = std::string("labels: {color: ") + pod.color + "}";
  if (pod.node == kNoNode) {
    out << "---\n{apiVersion: batch/v1, kind: Job, metadata: {" << names
        << "}, spec: {template: {metadata: {" << labels << "}, " << spec.str() << "}}}}\n";
  } else {
    out << "---\n{apiVersion: v1, kind: Pod, metadata: {" << names << ", " << labels << "}, "
        << spec.str() << ", nodeName: n" << pod.node << "}}\n";
  }
  return out.str();
}

std::string volumes_of(const std::string& namespace_name) {
  std::ostringstream out;
  for (int i = 0; i <= kSingleVolume; ++i) {
    out << "---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: v" << i
        << ", namespace: " << namespace_name << "}, spec: {volumeName: " << namespace_name << i
        << ", accessModes: [" << (i == kSingleVolume ? "ReadWriteOncePod" : "ReadWriteMany")
        << "]}, status: {phase: Bound}}\n---\n{apiVersion: v1, kind: PersistentVolume, metadata: "
        << "{name: " << namespace_name << i << "}, spec: {";
    if (i != kSingleVolume)
      out << "nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: "
          << "nvidia.com/gpu.clique, operator: In, values: [r" << i << "]}]}]}}";
    out << "}}\n";
  }
  return out.str();
}

class World {
 public:
  World(unsigned seed, bool behind_actors) : random_(seed), served_(behind_actors) {
    for (int i = 0; i < kNodes; ++i) state_ += node_yaml(i);
    for (int i = draw(5); i > 0; --i) {
      Pod pod = draw_pod("running" + std::to_string(i));
      pod.node = draw(kNodes);
      pod.gpus = 1;
      running_.push_back(pod);
      state_ += yaml_of(pod);
    }
    state_ += volumes_of("default") + volumes_of("other");
    for (int i = 0; i < 8; ++i) jobs_.push_back(draw_pod("j" + std::to_string(i)));
    // A server orders them by their arrival, and files without times by their names.
    std::ranges::stable_sort(jobs_, {}, &Pod::namespace_name);
  }

  /// Returns how many jobs start.
  int compare() {
    std::string request;
    for (const Pod& job : jobs_) request += yaml_of(job);
    const config::Settings settings = config::built_in_settings();
    ingest::Loader loader(settings);
    loader.read_text(state_, "state", ingest::Role::kState);
    loader.read_text(request, "request", ingest::Role::kRequest);
    const ingest::Loaded loaded = loader.finish();
    EXPECT_TRUE(loaded.errors.empty());
    core::OfflineScheduler engine(loaded.inventory,
                                  {.profile = config::default_profile(), .solver_threads = 1});
    // The server gets each object in a turn of its own, so the volumes come after their pods.
    for (std::size_t at = 0; at != std::string::npos;) {
      const std::size_t begin = std::exchange(at, state_.find("---\n", at + 1));
      EXPECT_EQ(served_.write(state_.substr(begin, at - begin)), 200);
    }
    EXPECT_EQ(served_.write(request), 200);
    std::vector<core::AnsweredPod> answer;
    for (const core::Decision& decision : engine.run(loaded.to_place)) {
      const core::Workload& workload = engine.workload(decision.workload);
      Pod job = *std::ranges::find(jobs_, workload.origin.name, &Pod::name);
      const bool is_placed = decision.outcome == core::Outcome::kPlaced;
      const std::string node =
          is_placed ? output::assignment_of(engine, decision.pod_sets[0]).domains[0].values.back()
                    : "";
      EXPECT_EQ(node_in_server(workload), node) << workload.key();
      if (!is_placed) {
        expect_no_node(job, decision.workload, loaded.inventory, answer);
        continue;
      }
      job.node = std::stoi(node.substr(1));
      EXPECT_TRUE(may_run(job, running_)) << workload.key() << " on " << node;
      running_.push_back(job);
      answer.push_back({decision.workload, 0, 0, node});
    }
    EXPECT_TRUE(core::verify(loaded.inventory, answer).empty());
    return static_cast<int>(answer.size());
  }

 private:
  int draw(int below) { return static_cast<int>(random_() % static_cast<unsigned>(below)); }
  char draw_color() { return static_cast<char>('a' + draw(3)); }
  std::optional<Term> draw_term(int one_in) {
    if (draw(one_in) > 0) return std::nullopt;
    return Term{draw(3) > 0, draw(3) == 0, draw_color()};
  }
  Pod draw_pod(const std::string& name) {
    return {name,    draw(3) == 0 ? "other" : "default", draw_color(), 1 + draw(2),
            kNoNode, draw(4) == 0 ? draw(3) : kNoVolume, draw_term(3), draw_term(5)};
  }

  std::string node_in_server(const core::Workload& workload) const {
    const live::GangPtr gang = served_.scheduler->objects().gangs().find(workload.key());
    return gang && gang->admission ? gang->admission->pod_sets[0].domains[0].values.back().str()
                                   : "";
  }

  /// The refusals come after all placements. The order of an answer is unknown to verify(), so it
  /// lets an affinity to the pod's own color pass more often than the oracle does.
  void expect_no_node(Pod job, std::size_t workload, const core::Inventory& inventory,
                      std::vector<core::AnsweredPod> answer) const {
    answer.push_back({workload, 0, 0, ""});
    for (job.node = 0; job.node < kNodes; ++job.node) {
      answer.back().node = "n" + std::to_string(job.node);
      EXPECT_FALSE(may_run(job, running_)) << job.name << " waits beside node " << job.node;
      if (job.joins && selects(job, *job.joins, job)) continue;
      EXPECT_FALSE(core::verify(inventory, answer).empty()) << job.name << " on " << job.node;
    }
  }

  std::mt19937 random_;
  Served served_;
  std::string state_;
  std::vector<Pod> running_, jobs_;
};

TEST(Modes, FilesAndAServerKeepTheRulesOfKubeScheduler) {
  constexpr unsigned kWorlds = 200;
  int started = 0;
  for (unsigned seed = 1; seed <= kWorlds && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    started += World(seed, seed % 10 == 0).compare();
  }
  EXPECT_GT(started, 4 * kWorlds);
  EXPECT_LT(started, 7.5 * kWorlds);
}

}  // namespace
}  // namespace tessera::test::modes_test
