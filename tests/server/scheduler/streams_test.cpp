// SPDX-License-Identifier: Apache-2.0
// Random streams of changes with crashes, against the loader and the engine of `schedule`.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <random>

#include "actors/engine/offline_scheduler.h"
#include "ingest/load/load.h"
#include "output/json/explanation_json.h"
#include "output/json/placed_assignment.h"
#include "server/objects/gang_update.h"
#include "server/scheduler/replay.h"
#include "server/views/survey.h"
#include "tests/server/scheduler/served.h"
#include "tests/support/soak.h"

namespace tessera::test {
namespace {

/// Kinds beside Job that make a gang, each with what belongs to it.
std::string other_member(int which, const std::string& name, int pods, const std::string& node) {
  const std::string count = std::to_string(pods),
                    queue = ", labels: {kueue.x-k8s.io/queue-name: q}}";
  const std::string spec =
      "spec: {runtimeClassName: r, containers: [{name: c, resources: {limits: {nvidia.com/gpu: "
      "2}}}]";
  const std::string owned =
      ", ownerReferences: [{apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, controller: true, "
      "name: " +
      name + "}]";
  switch (which) {
    case 0:
      return "{apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, metadata: {name: " + name +
             queue + ", spec: {replicatedJobs: [{name: w, template: {spec: {parallelism: " + count +
             ", template: {" + spec + "}}}}}]}}";
    case 1:
      return job_yaml(name + "-w-0", pods, owned);
    case 2:  // No default applies: the text of a stored Workload does not say which it once got.
      return "{apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: " + name +
             "}, spec: {queueName: q, podSets: [{name: main, count: " + count +
             ", template: {spec: {containers: [{name: c, resources: {limits: {cpu: 1, "
             "nvidia.com/gpu: 2}}}]}}}]}}";
    case 3:
      return "{apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, metadata: {name: " +
             name + queue + ", spec: {replicas: " + count +
             ", leaderWorkerTemplate: {size: 2, workerTemplate: {" + spec + "}}}}}";
    case 4:
      return "{apiVersion: v1, kind: Pod, metadata: {name: lone-" + name + queue + ", " + spec +
             "}}";
    default:
      return "{apiVersion: v1, kind: Pod, metadata: {name: foreign-" + name + "}, " + spec +
             ", nodeName: " + node + "}}";
  }
}

constexpr const char* kDefinitions[] = {
    "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: p}, value: 7, "
    "globalDefault: true}",
    "{apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, "
    "defaultRequest: {cpu: 2}}]}}",
    "{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: r}, handler: h, overhead: "
    "{podFixed: {cpu: 1}}}",
    "{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {team: a}}}",
    "{apiVersion: kueue.x-k8s.io/v1beta2, kind: Cohort, metadata: {name: all}}"};

std::string kai_object(int which, const std::string& group, int number, const std::string& node) {
  return which == 0   ? kai_queue_yaml(8 * (1 + number))
         : which == 1 ? pod_group_yaml(group, 1 + number)
                      : member_yaml(group, number, which == 2 ? node : "");
}

void change_something(Served& served, std::mt19937& random) {
  using Verb = api::Write::Verb;
  const auto below = [&](unsigned bound) { return static_cast<int>(random() % bound); };
  const std::string job = "j" + std::to_string(below(8)), node = "n" + std::to_string(below(32));
  const auto patch = [&](const std::string& yaml, const char* yes, const char* no) {
    served.write(yaml, {.verb = Verb::kPatch, .patch = below(3) == 0 ? yes : no});
  };
  const int what = below(32);
  if (what == 0) {
    served.edit("job-" + job,
                below(2) == 0 ? R"({"spec":{"active":false}})" : R"({"spec":{"active":true}})");
    return;
  }
  if (what == 1)
    return patch(node_yaml(below(32)), R"({"spec":{"unschedulable":true}})", R"({"spec":null})");
  if (what == 2)
    return patch(queue_yamls(1)[2], R"({"spec":{"stopPolicy":"HoldAndDrain"}})",
                 R"({"spec":{"stopPolicy":"None","cohortName":"all"}})");
  if (what == 3)
    return patch(job_yaml(job, 1),
                 R"({"status":{"conditions":[{"type":"Complete","status":"True"}]}})",
                 R"({"metadata":{"labels":{"a":"b"}}})");
  const std::string yaml =
      what < 6    ? kDefinitions[random() % std::size(kDefinitions)]
      : what < 9  ? queue_yamls(24 * (1 + below(5)))[random() % 4]
      : what < 11 ? pod_yaml("p" + std::to_string(below(4)), job, node)
      : what < 19 ? node_yaml(below(32))
      : what < 23 ? other_member(below(6), "o" + std::to_string(below(2)), 1 + below(3), node)
      : what < 27 ? kai_object(below(5), "g" + std::to_string(below(2)), below(3), node)
                  : job_yaml(job, 1 + below(4));
  served.write(yaml,
               {.verb = below(5) == 0 ? Verb::kDelete : Verb::kApply, .facts = below(8) == 0});
}

/// A fresh load starts nothing that waits here, and gives 20 new jobs the same nodes. Returns how
/// many of these start.
int compare_with_fresh_load(Served& served) {
  std::string probes;
  for (int i = 10; i < 30; ++i) probes += job_yaml("probe" + std::to_string(i), 1 + i % 3);
  const config::Settings settings = config::built_in_settings();
  ingest::Loader loader(settings);
  loader.read_text(served.dump(), "dump", ingest::Role::kRequest);
  loader.read_text(probes, "probes", ingest::Role::kRequest);
  const ingest::Loaded loaded = loader.finish();
  core::OfflineScheduler engine(
      loaded.inventory, {.profile = *settings.find_profile("default"), .solver_threads = 1});
  served.write(probes);
  served.settle();
  int placed = 0;
  for (const core::Decision& decision : engine.run(loaded.to_place)) {
    std::string nodes;
    for (const auto& pod_set : decision.pod_sets) {
      for (const auto& domain : output::assignment_of(engine, pod_set).domains)
        nodes += domain.values.back() + " ";
    }
    const core::Workload& workload = engine.workload(decision.workload);
    // A job whose pod runs is not queued, but `schedule` places any Workload object that waits.
    if (served.gang(workload.name)->runs && !nodes.empty()) return 0;
    EXPECT_EQ(served.nodes(workload.name), nodes) << workload.name;
    placed += nodes.empty() ? 0 : 1;
  }
  return placed;
}

/// What clients were told change by change is what a new reader finds, and what a new server makes
/// of it.
void compare_with_new_server(Served& served) {
  EXPECT_EQ(served.hash(), state_hash(served.scheduler->everything()));
  Served fresh;
  fresh.write(served.dump(), {.facts = true});
  for (const api::Item& item : served.catalogue->all()) {
    if (item.gang && item.gang->runs && fresh.gang(item.name())->admission) return;  // as below
  }
  for (const api::Item& item : served.catalogue->all()) {
    const api::Item other = fresh.catalogue->find(item.kind(), item.namespace_name(), item.name());
    ASSERT_TRUE(other) << item.text();
    ASSERT_EQ(item.hash(), other.hash()) << item.text() << "\n" << other.text();
  }
  EXPECT_EQ(served.hash(), fresh.hash());
}

std::string changed_items(const Served& served, const std::vector<api::Item>& before) {
  std::string text;
  for (const api::Item& item : before) {
    const api::Item now = served.catalogue->find(item.kind(), item.namespace_name(), item.name());
    if (!now || now.hash() != item.hash())
      text += "\n" + item.text() + "\n" + (now ? now.text() : "");
  }
  return text;
}

void run_stream(Served& served, std::mt19937 random) {
  served.settles = false;
  for (int step = 0; step < 300; ++step) {
    change_something(served, random);
    if (random() % 2 == 0) continue;
    served.now += 300'000'000;
    served.settle();
    if (random() % 60 == 0) served.take_snapshot();
    if (random() % 60 != 0) continue;
    const std::uint64_t hash = served.hash();
    const auto items = served.catalogue->all();
    change_something(served, random);  // never durable
    served.restart();
    EXPECT_EQ(served.hash(), hash) << "step " << step << changed_items(served, items);
  }
  served.settle();
}

void change_node(Served& served, std::mt19937& random) {
  constexpr std::array kPatches = {
      R"({"spec":{"unschedulable":true}})",
      R"({"spec":{"taints":[{"key":"repair","effect":"NoSchedule"}]}})",
      R"({"spec":null})",
      R"({"status":{"conditions":[{"type":"Ready","status":"False"}]}})",
      R"({"status":{"conditions":[{"type":"Ready","status":"True"}]}})",
      R"({"status":{"allocatable":{"nvidia.com/gpu":3},"capacity":{"nvidia.com/gpu":4}}})",
      R"({"status":{"allocatable":{"nvidia.com/gpu":8}}})",
      R"({"status":{"allocatable":{"nvidia.com/gpu":0}}})",
      R"({"status":{"allocatable":{"example.com/fpga":1}}})",
      R"({"metadata":{"labels":{"nvidia.com/gpu.clique":"r0"}}})",
      R"({"metadata":{"labels":{"nvidia.com/gpu.clique":null}}})",
      R"({"metadata":{"labels":{"os":"other"}}})",
      R"({"metadata":{"labels":{"os":"linux"}}})"};
  // Most nodes with the higher numbers are new, and some of them begin a rack.
  const bool may_join = random() % 3 == 0;
  const std::string node = node_yaml(static_cast<int>(random() % 32) + (may_join ? 100 : 0));
  if (may_join) served.write(node);
  if (may_join && random() % 2 == 0) return;
  served.write(
      node, {.verb = api::Write::Verb::kPatch, .patch = kPatches.at(random() % kPatches.size())});
}

/// A shared host names any one of its gangs, so that name is left out.
std::string map_text(server::Survey& survey) {
  nlohmann::ordered_json map = survey.map({}).value_or(nullptr);
  for (auto& domain : map["domains"]) {
    for (auto& host : domain["hosts"]) {
      if (host.value("several", false)) host["workload"] = host["origin"] = nullptr;
    }
  }
  for (const server::FreeRoom& each : survey.free_room())
    map["room"].push_back({each.domain, each.slots, each.segments});
  return map.dump(1);
}

/// The map of a survey, and what it says of each gang, as JSON and as text.
std::string explanations(server::Survey& survey, const Served& served) {
  std::string text = map_text(survey);
  for (const live::GangPtr& gang : served.catalogue->state(true).gangs) {
    for (const bool json : {true, false})
      text += survey.explain(gang->workload->key(), json, served.now).value_or("none") + "\n";
  }
  return text;
}

/// Compares the survey with the engine of `tessera explain`, whose trees hold usable nodes only.
void compare_with_offline_engine(server::Survey& survey, const Served& served) {
  const server::ClusterState state = served.catalogue->state(true);
  core::Inventory inventory = *state.basis->definitions;
  for (const auto& node : state.nodes) inventory.nodes.push_back(*node);
  for (const auto& pod : state.pods) inventory.pods.push_back(*pod);
  std::vector<std::size_t> waiting;
  for (const live::GangPtr& gang : state.gangs) {
    if (gang->waits()) waiting.push_back(inventory.workloads.size());
    auto& status = inventory.workloads.emplace_back(live::engine_workload(*gang)).status;
    status.backs_off = status.backs_off || status.requeue_at > served.now;
  }
  core::OfflineScheduler engine(
      std::move(inventory),
      {.profile = *state.basis->settings->find_profile("default"), .solver_threads = 1});
  for (const core::Decision& decision : engine.run(waiting)) {
    const core::Evidence evidence = engine.explain(decision, core::Depth::kRemedies);
    EXPECT_EQ(survey.explain(engine.workload(decision.workload).key(), true, served.now).value(),
              output::explanation_line(engine, decision, evidence));
  }
}

unsigned number_from(const char* variable, unsigned otherwise) {
  const char* text = std::getenv(variable);
  return text == nullptr ? otherwise : static_cast<unsigned>(std::stoul(text));
}

/// `make streams` runs 10,000.
void run_streams(bool behind_actors, unsigned streams) {
  const unsigned first = number_from("TESSERA_FIRST_STREAM", 1),
                 end = first + number_from("TESSERA_STREAMS", streams);
  int placed = 0;
  for (unsigned seed = first; seed < end && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Served served(behind_actors);
    run_stream(served, std::mt19937(seed));
    compare_with_new_server(served);
    placed += compare_with_fresh_load(served);
  }
  EXPECT_GT(placed, 0);
}

server::Replay::Counts replayed(const server::Rows& snapshot, const server::Rows& rows,
                                const std::string& profile = "") {
  server::Replay replay(server::local_engine, {"", profile}, {});
  EXPECT_TRUE(snapshot.empty() || replay.take(snapshot, true));
  EXPECT_TRUE(replay.take(rows, false));
  return replay.counts();
}

TEST(Streams, AreDecidedAlikeInAReplayButNotByAnotherProfile) {
  std::uint64_t decisions = 0, others = 0;
  for (unsigned seed = 1; seed <= soaked(10U, 2U); ++seed) {
    Served served(seed % 2 == 0,
                  "waitForPodsReady: {timeout: 9s}\nprofiles: [{name: other, algorithm: {required: "
                  "MostFreeCapacity}}]");
    run_stream(served, std::mt19937(seed));
    const server::Replay::Counts counts = replayed({}, served.journal);
    EXPECT_EQ(counts.differences + replayed(served.snapshot, served.tail).differences, 0U) << seed;
    EXPECT_EQ(counts.recorded_hash, counts.replayed_hash);
    decisions += counts.decisions;
    others += replayed({}, served.journal, "other").differences;
  }
  EXPECT_GT(decisions, 0U);
  EXPECT_GT(others, 0U);
}

TEST(Streams, AreExplainedAlikeByASurveyThatFollowsThem) {
  int followed = 0, with_nodes = 0, with_new_nodes = 0;
  const unsigned first = number_from("TESSERA_FIRST_STREAM", 1),
                 end = first + number_from("TESSERA_STREAMS", soaked(30U, 4U));
  for (unsigned seed = first; seed < end && !HasFailure(); ++seed) {
    Served served;
    std::mt19937 random(seed);
    std::unique_ptr<server::Survey> kept;
    for (int step = 0; step < 400 && !HasFailure(); ++step) {
      const std::size_t nodes = served.catalogue->mark().nodes;
      change_something(served, random);
      if (step < 150) continue;
      if (random() % 4 == 0) change_node(served, random);
      const auto changes = kept ? served.catalogue->changes_since(kept->seq()) : std::nullopt;
      if (!changes || !kept->follow(*changes, served.now)) {
        kept = std::make_unique<server::Survey>(served.catalogue->state(true), served.now);
        explanations(*kept, served);
        continue;
      }
      ++followed;
      with_nodes += changes->nodes.empty() ? 0 : 1;
      with_new_nodes += served.catalogue->mark().nodes > nodes ? 1 : 0;
      // This one plans all waiting gangs together.
      server::Survey fresh(served.catalogue->state(true), served.now);
      fresh.summarize({});
      EXPECT_EQ(explanations(*kept, served), explanations(fresh, served)) << seed << " " << step;
      if (step % 10 == 0) compare_with_offline_engine(*kept, served);
    }
  }
  EXPECT_GT(followed, 100);
  EXPECT_GT(with_nodes, 50);
  EXPECT_GT(with_new_nodes, 10);
}

TEST(Streams, EndWhereAFreshLoadStands) { run_streams(false, soaked(100U, 3U)); }
TEST(Streams, EndWhereAFreshLoadStandsBehindActors) { run_streams(true, soaked(10U, 2U)); }

}  // namespace

}  // namespace tessera::test
