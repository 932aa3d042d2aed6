// SPDX-License-Identifier: Apache-2.0
// Servers with random queues, profiles and backlogs. Each promise of an explanation is put to the
// test on a second server with the same history, and all views must give the same reason.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <iostream>
#include <map>
#include <nlohmann/json.hpp>
#include <random>
#include <sstream>

#include "server/views/queue_usage.h"
#include "server/views/roster.h"
#include "server/views/survey.h"
#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

std::string rewritten(std::string text, const std::string& old, const std::string& by) {
  return text.replace(text.find(old), old.size(), by);
}

struct BackloggedServer : Served {
  static constexpr std::array kProfiles = {"default", "backfill",  "kueue-0.19", "goodput",
                                           "eager",   "long-jobs", "protecting"};
  // With this profile, a gang is due at once, so that there are reservations.
  static constexpr const char* kEager =
      "profiles: [{name: eager, extends: backfill, backfill: {limitWeight: 0, workWeight: 0, "
      "noLimitDelay: 0s}}, {name: protecting, extends: eager, replacement: {protectedGpus: 8}}]\n";

  static constexpr std::array kPastUse = {"", "admissionFairSharing: {}\n", "",
                                          "admissionFairSharing: {acrossQueues: true}\n"};

  explicit BackloggedServer(unsigned seed)
      : Served(false,
               kEager + std::string(kPastUse.at(seed % kPastUse.size())) +
                   std::string(
                       seed % 3 == 0
                           ? "fairSharing: {preemptionStrategies: [LessThanOrEqualToFinalShare]}"
                           : ""),
               kProfiles.at(seed % kProfiles.size())),
        random(seed) {
    std::string objects = queue_yamls(0)[0] + queue_yamls(0)[1];
    for (int i = 4 * between(1, 4); i-- > 0;)
      objects += between(0, 11) > 0
                     ? node_yaml(i)
                     : rewritten(node_yaml(i), "status:", "spec: {unschedulable: true}, status:");
    for (int i = between(1, 3); i-- > 0;) objects += add_queue("q" + std::to_string(i));
    store(objects +
          "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: WorkloadPriorityClass, metadata: {name: "
          "high}, value: 9}");
    for (int i = between(4, 14); i-- > 0;) add_job("j" + std::to_string(i));
    if (setup.profile == "protecting") lose_nodes();
  }

  /// Some gangs are evicted, and then recover. Most of the nodes return.
  void lose_nodes() {
    for (int node = between(0, 3); node < 4; node += between(1, 4)) {
      remove(node_yaml(node));
      if (between(0, 2) > 0) store(node_yaml(node));
    }
  }

  int between(int least, int most) {
    return least + static_cast<int>(random() % static_cast<unsigned>(most - least + 1));
  }
  std::string sometimes(const std::string& text) { return between(0, 2) == 0 ? text : ""; }

  void store(const std::string& yaml) { EXPECT_LT(write(yaml), 300) << yaml; }

  std::string add_queue(const std::string& name) {
    std::string spec =
        "cohortName: all, admissionScope: {admissionMode: UsageBasedAdmissionFairSharing}, " +
        sometimes("queueingStrategy: StrictFIFO, ");
    spec += "preemption: {" + sometimes("reclaimWithinCohort: Any, ");
    spec += between(0, 2) == 0 ? "withinClusterQueue: LowerPriority" : "withinClusterQueue: Never";
    const std::vector<std::string> plain = queue_yamls(4 * between(2, 12));
    const std::string named = "{name: " + name + "}";
    queues[name] = rewritten(rewritten(rewritten(plain[2], "{name: q}", named), "namespaceSelector",
                                       spec + "}, namespaceSelector"),
                             "}]}]}]}}", sometimes(", borrowingLimit: 0") + "}]}]}]}}");
    const std::string local = rewritten(plain[3], "Queue: q", "Queue: " + name);
    return queues[name] + rewritten(local, "{name: q}", named) +
           rewritten(local, "{name: q}", "{name: " + name + "-other}");
  }

  void add_job(const std::string& name) {
    now += 1'000'000'000;
    std::string labels =
        "queue-name: q" + std::to_string(between(0, static_cast<int>(queues.size()) - 1));
    labels += sometimes("-other");
    labels += sometimes(", kueue.x-k8s.io/priority-class: high");
    labels +=
        ", kueue.x-k8s.io/max-exec-time-seconds: '" + std::to_string(between(1, 9) * 1000) + "'";
    if (between(0, 1) == 0) labels.erase(labels.rfind(','));
    store(jobs[name] = rewritten(job_yaml(name, between(0, 9) == 0 ? 5 : between(1, 4)),
                                 "queue-name: q", labels));
  }

  /// Makes the condition of a promise true, and returns its kind.
  std::string fulfill(const std::string& job, const std::string& condition) {
    const std::string& queue = queues.at(gang("job-" + job)->cluster_queue);
    if (condition.starts_with("job/")) {
      std::string ended;
      std::istringstream words(condition);
      for (std::string word; words >> word;) {
        if (word.starts_with("job/")) ended += jobs.at(word.substr(4, word.find(',') - 4));
      }
      remove(ended);
      return "finish";
    }
    if (condition.starts_with("you uncordon n")) {
      store(node_yaml(std::stoi(condition.substr(condition.rfind('n') + 1))));
      return "uncordon";
    }
    if (condition.starts_with("you make rack preferred")) {
      store(rewritten(jobs.at(job), "podset-required", "podset-preferred"));
      return "relax";
    }
    if (condition.starts_with("you raise the quota")) {
      store(rewritten(queue, "gpu, nominalQuota: ", "gpu, nominalQuota: 99"));
      return "quota";
    }
    if (condition.starts_with("its limit is at most")) {
      const std::string seconds =
          std::to_string(std::stoi(condition.substr(condition.find("most") + 4)));
      store(rewritten(jobs.at(job), "parallelism",
                      "activeDeadlineSeconds: " + seconds + ", parallelism"));
      return "limit";
    }
    if (condition.starts_with("withinClusterQueue")) {
      store(rewritten(queue, "Queue: Never", "Queue: LowerPriority"));
      return "policy";
    }
    EXPECT_THAT(condition, testing::StartsWith("it is the head"));
    remove_others_of_queue(*gang("job-" + job));
    return "head";
  }

  void remove_others_of_queue(const core::WorkloadState& own) {
    std::string others;
    for (const auto& [name, yaml] : jobs) {
      const live::GangPtr other = gang("job-" + name);
      if (other.get() != &own && other->waits() && other->cluster_queue == own.cluster_queue)
        others += yaml;
    }
    remove(others);
  }

  std::string gangs() const {
    std::string text;
    for (const auto& [name, yaml] : jobs) {
      const live::GangPtr own = gang("job-" + name);
      if (!own) continue;
      text += name + " in " + own->workload->queue + ", priority " +
              std::to_string(own->workload->priority) + ", " +
              std::to_string(own->workload->total_pods()) + " pods: " + nodes("job-" + name) +
              std::string(core::reason_name(own->reason)) +
              (own->starts_at == INT64_MIN ? "\n" : ", holder\n");
    }
    return text;
  }

  std::mt19937 random;
  std::map<std::string, std::string> queues, jobs;
};

void expect_one_reason(const BackloggedServer& served, server::Survey& survey) {
  const server::ClusterState state = served.catalogue->state(false);
  const server::Summaries reasons = survey.reasons();
  const server::Roster page(state, reasons, survey.positions());
  std::map<std::string, std::map<std::string, std::int64_t>> pending;
  for (const live::GangPtr& gang : state.gangs) {
    if (!gang->waits()) continue;
    server::RosterQuery query;
    query.key = gang->workload->key();
    query.limit = 1;
    const std::string text = survey.explain(query.key, false, served.now).value();
    const auto told = nlohmann::json::parse(survey.explain(query.key, true, served.now).value());
    const std::string reason = told["reason"];
    const server::Summary of_gang = survey.summarize({query.key}).at(query.key);
    EXPECT_THAT(text, testing::HasSubstr("\nreason      " + reason));
    EXPECT_THAT(text, testing::StartsWith(of_gang.text));
    EXPECT_EQ(
        core::reason_name(of_gang.reason == core::Reason::kNone ? gang->reason : of_gang.reason),
        reason);
    const nlohmann::ordered_json row = page.workloads(query).value()["items"][0];
    EXPECT_EQ(row.value("reason", ""), reason);
    for (const char* field : {"position", "queueLength"})
      EXPECT_EQ(row.value(field, 0), told.value(field, 0)) << field;
    ++pending[gang->cluster_queue][reason];
  }
  for (const auto& [queue, usage] : server::queue_usage(state, reasons))
    EXPECT_EQ(usage.pending, pending[queue]);
}

TEST(Promises, AreKeptBesideABacklog) {
  constexpr std::string_view kPromise = "It would start if ";
  const char* asked = std::getenv("TESSERA_BACKLOGS");
  const auto servers = static_cast<unsigned>(asked == nullptr ? 300 : std::stoi(asked));
  std::map<std::string, int> counts;
  for (unsigned seed = 0; seed < servers; ++seed) {
    SCOPED_TRACE(seed);
    const BackloggedServer served(seed);
    server::Survey survey(served.catalogue->state(true), served.now);
    expect_one_reason(served, survey);
    for (const auto& [job, yaml] : served.jobs) {
      std::istringstream lines(survey.explain("default/job-" + job, false, served.now).value());
      for (std::string line; std::getline(lines, line);) {
        if (line.starts_with("It would fit if")) ++counts["withheld"];
        if (!line.starts_with(kPromise)) continue;
        BackloggedServer copy(seed);
        ++counts[copy.fulfill(job, line.substr(kPromise.size()))];
        if (line.ends_with("when its patience ends.")) {
          copy.now += config::goodput_profile().max_patience;
          copy.settle();
        }
        EXPECT_NE(copy.nodes("job-" + job), "") << line << "\n"
                                                << lines.str() << served.gangs() << "and then\n"
                                                << copy.gangs();
      }
    }
  }
  std::cout << testing::PrintToString(counts) << "\n";
  for (const char* kind : {"finish", "uncordon", "relax", "quota", "policy", "limit", "withheld"})
    EXPECT_GT(counts[kind], 0) << kind;
}

struct Explanations : testing::Test, Served {
  Explanations() {
    for (const std::string& each : queue_yamls(99)) write(each);
    for (int i = 0; i < 4; ++i) write(node_yaml(i));
  }

  void submit(const std::string& yaml) {
    now += 1'000'000'000;
    write(yaml);
  }

  std::string explained(const std::string& job) {
    return server::Survey(catalogue->state(true), now)
        .explain("default/job-" + job, false, now)
        .value();
  }
};

using testing::AllOf;
using testing::HasSubstr;

TEST_F(Explanations, SayWhoIsAhead) {
  for (const char* name : {"first", "second", "third"})
    submit(rewritten(job_yaml(name, 4), "parallelism", "activeDeadlineSeconds: 60, parallelism"));
  EXPECT_THAT(explained("second"), HasSubstr("It would start if job/first finishes.\n"));
  EXPECT_THAT(
      explained("third"),
      AllOf(
          HasSubstr("It would fit if job/first finished, but 1 job is ahead of it: job/second.\n"),
          HasSubstr("keeps its limit. It may start later.\n"), HasSubstr("position    2 of 2")));
}

TEST_F(Explanations, PromiseTheRoomThatThoseAheadLeave) {
  submit(job_yaml("first", 4));
  write(pod_yaml("p", "first", "n0"), {.facts = true});
  submit(job_yaml("second", 2));
  submit(job_yaml("third", 2));
  server::Survey survey(catalogue->state(true), now);
  const std::string text = survey.explain("default/job-third", false, now).value();
  EXPECT_THAT(text, HasSubstr("It would start if job/first finishes.\n"));
  EXPECT_EQ(survey.explain("default/job-third", false, now).value(), text);
}

TEST_F(Explanations, NameOnlyTheJobsThatMustFinish) {
  for (const char* name : {"a", "b", "c", "d"}) submit(job_yaml(name, 1));
  submit(job_yaml("wide", 3));
  EXPECT_THAT(explained("wide"),
              AllOf(HasSubstr("It would start if job/a, job/b and job/c finish.\n"),
                    testing::Not(HasSubstr("not be enough"))));
}

TEST_F(Explanations, SayWhatToDo) {
  submit(job_yaml("first", 4));
  write(node_yaml(4));
  submit(job_yaml("giant", 5));
  EXPECT_THAT(explained("giant"),
              HasSubstr("preferred instead of required, it could start once 5 hosts are free."));
  submit(rewritten(job_yaml("lost", 1), "queue-name: q", "queue-name: mian"));
  EXPECT_THAT(explained("lost"), HasSubstr("has no LocalQueue \"mian\". It has: q."));
  submit(rewritten(job_yaml("picky", 1), "containers", "nodeSelector: {gpu: h100}, containers"));
  EXPECT_THAT(explained("picky"), HasSubstr("no node has the label gpu=h100"));
  write(queue_yamls(18)[2]);
  submit(job_yaml("more", 1));
  EXPECT_THAT(explained("more"), HasSubstr("4 GPUs in flavor q, and queue q has 2 of 18 left."));
}

TEST_F(Explanations, GiveTheReasonThatOnlyTheConnectorKnows) {
  submit(job_yaml("giant", 5));
  const std::pair<core::GangFacts, const char*> cases[] = {
      {{.awaits_pods = true}, "MinMembers"},
      {{.held_by = "a denial", .obstacle = core::Reason::kInvalid}, "Invalid"},
      {{.obstacle = core::Reason::kAffinity}, "TopologyFit"}};
  for (const auto& [facts, reason] : cases) {
    server::ClusterState state = catalogue->state(true);
    const auto held = std::make_shared<core::WorkloadState>(*state.gangs.at(0));
    held->facts = facts;
    state.gangs = {held};
    server::Survey survey(state, now);
    auto told = nlohmann::json::parse(survey.explain("default/job-giant", true, now).value());
    EXPECT_EQ(told["reason"], reason);
    EXPECT_NE(told["result"], "Never");
    EXPECT_EQ(told["clusterQueue"], "q");
    for (const char* key : {"profile", "kueueReason", "kueueMessage", "podSet", "nodesLookedAt",
                            "withoutRoom", "leftOut", "remedies", "tried"})
      EXPECT_TRUE(told.contains(key)) << key;
    EXPECT_EQ(server::queue_usage(state, survey.reasons())["q"].pending[reason], 1);
  }
}

}  // namespace
}  // namespace tessera::test
