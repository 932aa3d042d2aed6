// SPDX-License-Identifier: Apache-2.0
// Each kind under the rules of Kueue and of KAI, its mistakes, and random changes to it.
// tests/output/views/grouped.h has the notation.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <utility>

#include "ingest/annotations/carried_groups.h"
#include "output/json/pod_set_json.h"
#include "output/views/kai_view.h"
#include "tests/output/views/grouped.h"
#include "tests/support/kind_cases.h"

namespace tessera::test {
namespace {

std::string with_runtime(const std::string& text) {
  return text +
         manifest(
             "trainer.kubeflow.org/v1alpha1 ClusterTrainingRuntime",
             "template: {spec: {replicatedJobs: [{name: node, template: {spec: {template: POD}, "
             "metadata: {labels: {trainer.kubeflow.org/trainjob-ancestor-step: trainer}}}}]}}");
}

TEST(Kinds, BecomeTheirTreesInBothDialects) {
  for (const KindCase& c : kKindCases) {
    for (const auto dialect : {config::Dialect::kKueue, config::Dialect::kKai}) {
      const Grouped grouped(with_runtime(manifest(c.kind, c.spec)), in_dialect(dialect));
      EXPECT_EQ(grouped.trees() + grouped.errors(),
                dialect == config::Dialect::kKai && c.kai != nullptr ? c.kai : c.kueue)
          << c.kind;
    }
  }
}

TEST(Kinds, MistakesAreNamedAndTheRestGoesOn) {
  const struct {
    std::size_t of_case;
    std::string right, wrong, error;
  } mistakes[] = {
      {2, "replicas: 2", "replicas: 1000000",
       "replicas: Invalid value: \"1000000\": makes 1000000 groups"},
      {3, "replicas: 2", "replicas: 1000000", "spec.replicas: Too many: 1000000 gangs"},
      {3, "LeaderReady", "LeaderRedy", "did you mean \"LeaderReady\""},
      {4, "Size: 2", "Size: 3", "must divide the size 5 or the 4 workers"},
      {4, "Size: 2", "Size: 8", "is more than the size 5"},
      {4, "Size: 2", "Size: 0", "must be at least 1"},
      {4, "Size: 2", "Size: 5, type: LeaderExcluded", "since the leader is excluded"},
      {5, "Available: 3", "Available: 6", "the minimum 6 is more than the 5"},
      {7, "replicas: 4", "replicas: 1000000", "Too many: 1000001 pods in gang trees"},
      {7, "Worker", "Wroker", "did you mean \"Worker\""},
      {10, "8", "[8]", "[Worker].replicas: a list is not a whole number"},
      {12, "name: x", "name: y2", "runtime 'y2' not found"},
      {13, "groupName: s", "groupName: A_b", "Duplicate value: \"A_b\""},
      {16, "rack", "zone", "is wider than block"},
      {16, "[a]", "[b]", "no clique has this name"},
      {16, "replicas: 1", "replicas: 2147483647", "Too many"},
      {22, "l[1]", "l[2]", "must lead to a pod template"},
      {23, "Size: 2", "Size: 3", "must be the 4 replicas"},
      {26, "scheduling", "parentCompositePodGroupName: p, scheduling", "no CompositePodGroup"},
  };
  for (const auto& c : mistakes) {
    std::string spec = kKindCases[c.of_case].spec;
    spec.replace(spec.find(c.right), c.right.size(), c.wrong);
    const Grouped grouped(
        manifest(kKindCases[c.of_case].kind, spec) + manifest("batch/v1 Job", "template: POD"),
        in_dialect(config::Dialect::kKai));
    EXPECT_THAT(grouped.errors(), testing::HasSubstr(c.error)) << spec;
    EXPECT_EQ(grouped.trees(), "1/1") << spec;
  }
}

TEST(Kinds, SamplesGiveTheirStatedReadings) {
  const std::map<std::string, std::string> readings = {
      {"03-jobset-two-level",
       "2(coordinator 1/1, trainer 3(trainer-replica-0 16/16!gpu.clique=gpu.clique, "
       "trainer-replica-1 "
       "16/16!gpu.clique=gpu.clique, trainer-replica-2 16/16!gpu.clique=gpu.clique)~superpod)"},
      {"05-lws-joint-group",
       "2(leader 1/1, worker 4/4)!gpu.clique; 2(leader 1/1, worker 4/4)!gpu.clique; 2(segment-0 "
       "2(leader 1/1, workers 3/3), segment-1 4/4)"},
      {"07-pytorchjob-elastic-segments",
       "2(master 1/1, worker 3(worker-0 4/4!gpu.clique, worker-1 4/4!gpu.clique, worker-2 "
       "4/4!gpu.clique, worker-3 4/4!gpu.clique, worker-4 4/4!gpu.clique))~superpod"},
      {"09-ray", "3(headgroup 1/1, gpu 8/16, cpu 0/3); 3(headgroup 1/1, w 2/2, submitter 1/1)"},
      {"11-statefulset-deployment", "4/4!gpu.clique; 1/1; 1/1; 1/1; 1/1; 1/1; 1/1"},
      {"13-core-workload-api",
       "2(serve-decode 3!rack-half[serve-decode-0 serve-decode-1 serve-decode-2 serve-decode-3], "
       "serve-prefill 2[serve-prefill-0 serve-prefill-1])!gpu.clique"},
      {"15-volcano-job",
       "2(master 1/1, worker 3(worker-0 8/8!tier-1, worker-1 8/8!tier-1, worker-2 8/8!tier-1, "
       "worker-3 8/8!tier-1))~tier-2"},
  };
  for (const auto& [name, trees] : readings)
    EXPECT_EQ(Grouped(case_text(name)).trees(), trees) << name;
}

TEST(Kinds, AddWhatTheirOperatorsAddToRequests) {
  const auto request = [](const std::string& text, std::size_t role) {
    return output::amounts_json(
               Grouped(text).report.gangs.at(0).draft.shape->roles.at(role).pods.request)
        .dump();
  };
  const std::string spark = manifest("sparkoperator.k8s.io/v1beta2 SparkApplication",
                                     "executor: {cores: 4, memory: 10g}");
  EXPECT_EQ(request(spark, 0), R"({"cpu":"1","memory":"1408Mi"})");
  EXPECT_EQ(request(spark, 1), R"({"cpu":"4","memory":"11Gi"})");
  EXPECT_EQ(request(manifest(kKindCases[15].kind, kKindCases[15].spec), 0),
            R"({"cpu":"500m","memory":"512Mi"})");
}

/// Other numbers, annotations on templates and on the object, wrong types, fields that are gone.
std::string random_manifest(const KindCase& c, std::mt19937& random) {
  const auto one_of = [&](std::initializer_list<const char*> texts) {
    return std::string(texts.begin()[random() % texts.size()]);
  };
  const auto annotations = [&] {
    return "annotations: {" +
           one_of({"", "kai.scheduler/segment-size: '2', ",
                   "kai.scheduler/segment-size: '3', kai.scheduler/pod-index-label: i, "}) +
           one_of({"", "kueue.x-k8s.io/podset-required-topology: rack, ",
                   "kueue.x-k8s.io/podset-preferred-topology: rack, "
                   "kueue.x-k8s.io/podset-group-name: a, "}) +
           one_of({"", "alpha.jobset.sigs.k8s.io/exclusive-topology: rack",
                   "leaderworkerset.sigs.k8s.io/exclusive-topology: rack",
                   "kai.scheduler/topology: t, kai.scheduler/topology-required-placement: rack"}) +
           "}";
  };
  std::string spec = c.spec;
  for (std::size_t at = spec.size(); at-- > 1;) {
    if (spec[at] >= '0' && spec[at] <= '9' && spec[at - 1] == ' ') {
      if (random() % 2 == 0)
        spec.replace(at, 1,
                     one_of({"0", "1", "2", "3", "4", "6", "9", "null", "-1", "x", "{}", "1000000",
                             "2147483647"}));
    } else if (spec.compare(at, 3, "POD") == 0) {
      spec.replace(at, 3,
                   random() % 20 == 0 ? one_of({"[]", "3", "{}"})
                                      : "{spec: SPEC, metadata: {" + annotations() + "}}");
    } else if (spec[at] == ':' && random() % 40 == 0) {
      spec.insert(at, "Gone");
    }
  }
  return with_runtime(manifest(c.kind, spec, "name: x, " + annotations()));
}

/// The leaves of each role hold each of its ranks once.
void expect_every_pod_in_one_leaf(const ingest::GangShape& shape) {
  std::vector<std::int64_t> next(shape.roles.size());
  for_each_group(shape.root, [&](const ingest::GroupDraft& group) {
    EXPECT_LE(group.children_needed(), std::ssize(group.children));
    if (!group.is_leaf() || group.count == 0) return;
    EXPECT_EQ(group.first, std::exchange(next[group.role], group.first + group.count));
    EXPECT_LE(group.min_pods, group.count);
  });
  for (std::size_t r = 0; r < next.size(); ++r) EXPECT_EQ(next[r], shape.roles[r].pods.count);
}

TEST(Kinds, RandomManifestsGiveErrorsOrTreesThatOurReadersAccept) {
  int trees = 0;
  for (std::uint32_t seed = 0; seed < 3000 && !HasFailure(); ++seed) {
    std::mt19937 random(seed);
    const std::string text = random_manifest(kKindCases[seed % std::size(kKindCases)], random);
    SCOPED_TRACE(text);
    const Grouped grouped(text, in_dialect(static_cast<config::Dialect>(random() % 2)));
    std::string written;
    write_kai_objects(grouped.report.gangs, {}, [&](nlohmann::ordered_json item) {
      // A PodGroup gets its owner's annotations, also those for levels that KAI would drop.
      item["metadata"].erase("annotations");
      written += item["kind"] == "Pod" ? "" : item.dump() + "\n";
    });
    for (const auto& [draft, workload] : grouped.report.gangs) {
      expect_every_pod_in_one_leaf(*draft.shape);
      if (!workload.gang.is_tree() || workload.gang.pod_sets.empty()) continue;
      nlohmann::ordered_json object{{"apiVersion", "kueue.x-k8s.io/v1beta2"}, {"kind", "Workload"}};
      object["metadata"]["name"] = workload.name;
      object["metadata"]["annotations"][ingest::kCarriedGroups] =
          ingest::carried_groups_text(workload.gang);
      for (const solver::PodSet& pods : workload.gang.pod_sets)
        object["spec"]["podSets"].push_back(output::pod_set_json(pods));
      written += object.dump() + "\n";
      ++trees;
    }
    EXPECT_EQ(Grouped(written).errors(), "") << written;
  }
  EXPECT_GT(trees, 300);
}

}  // namespace

}  // namespace tessera::test
