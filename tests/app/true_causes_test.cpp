// SPDX-License-Identifier: Apache-2.0
// A message names the true cause, and a setting or a table that has no effect is reported.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/app/small_simulation.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;
using testing::Not;

struct TrueCauses : testing::Test {
  static std::string kueue(const std::string& kind, const std::string& metadata,
                           const std::string& spec) {
    return "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: " + kind + ", metadata: {" + metadata +
           "}, spec: {" + spec + "}}\n";
  }
  /// Returns a ClusterQueue of the cohort `all`, and a LocalQueue of the same name.
  static std::string team(const std::string& name, const std::string& quota) {
    return kueue("ClusterQueue", "name: " + name,
                 "cohortName: all, namespaceSelector: {}, resourceGroups: [{coveredResources: "
                 "[nvidia.com/gpu], flavors: [{name: f, resources: [{name: nvidia.com/gpu, " +
                     quota + "}]}]}]") +
           kueue("LocalQueue", "name: " + name + ", namespace: default", "clusterQueue: " + name);
  }
  static std::string queued(const std::string& name, int pods, const std::string& queue) {
    nlohmann::json made = job(name, pods);
    made["metadata"]["labels"]["kueue.x-k8s.io/queue-name"] = queue;
    made["metadata"]["creationTimestamp"] = "2026-01-01T00:00:0" + name.substr(1) + "Z";
    return made.dump() + "\n";
  }
  Answer run(std::vector<std::string> words, const std::string& objects,
             const std::string& settings = "") const {
    words.insert(
        words.end(),
        {"-C", scratch.file("nodes.json", two_hosts()), "-C",
         scratch.file("objects.yaml", kueue("ResourceFlavor", "name: f", "") + objects), "--config",
         scratch.file("config.yaml",
                      "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\n" + settings)});
    return tessera(words);
  }
  Answer explain(const std::string& jobs, const std::string& objects,
                 const std::string& settings = "") const {
    return run({"explain", "j9", "-f", scratch.file("jobs.json", jobs)}, objects, settings);
  }

  Scratch scratch;
};

TEST_F(TrueCauses, AQueueOfACohortIsToldItsOwnQuotaAndWhatKeepsItFromMore) {
  const std::string jobs = queued("j1", 1, "a") + queued("j2", 1, "b") + queued("j9", 1, "a");
  const Answer used_up = explain(jobs, team("a", "nominalQuota: 4") + team("b", "nominalQuota: 4"));
  EXPECT_THAT(used_up.out,
              HasSubstr("queue a uses 4 on a quota of 4, and cohort all has none left to lend.\n"));
  EXPECT_THAT(used_up.err, HasSubstr("no Cohort object in the input describes all"));
  EXPECT_THAT(explain(jobs, team("a", "nominalQuota: 4") + team("b", "nominalQuota: 7")).out,
              HasSubstr("has only 3 left to lend"));
  EXPECT_THAT(explain(jobs, team("a", "nominalQuota: 9") + team("b", "nominalQuota: 1")).out,
              HasSubstr("on a quota of 9, and other queues of cohort all have borrowed 3 of it"));
  const Answer limited = explain(
      jobs, team("a", "nominalQuota: 4, borrowingLimit: 2") + team("b", "nominalQuota: 99"));
  EXPECT_THAT(limited.out, HasSubstr("on a quota of 4, and may borrow at most 2"));
  EXPECT_THAT(limited.err, Not(HasSubstr("Cohort object")));
}

TEST_F(TrueCauses, PastUseSaysWhenItOrdersNothingAndWhyAQueueGoesFirst) {
  const std::string jobs = queued("j1", 2, "a") + queued("j2", 1, "b") + queued("j9", 2, "a"),
                    teams = team("a", "nominalQuota: 4") + team("b", "nominalQuota: 4"),
                    across = "admissionFairSharing: {acrossQueues: true, usageHalfLifeTime: 7d}\n";
  EXPECT_THAT(explain(jobs, teams, "admissionFairSharing: {}").err, HasSubstr("no queues compete"));
  EXPECT_THAT(explain(jobs, team("a", "nominalQuota: 8"), across).err,
              HasSubstr("no queues compete"));
  EXPECT_THAT(explain(jobs, teams, across).err, Not(HasSubstr("admissionFairSharing")));
  EXPECT_THAT(explain(jobs, teams, across + "profileRules: [{profile: kueue-0.19}]").err,
              HasSubstr("acrossQueues has no effect, because the profile kueue-0.19"));
  EXPECT_THAT(explain(jobs, teams, "admissionFairSharing: {usageHalfLifeTime: 0s}").err,
              HasSubstr("usageHalfLifeTime is 0s"));
  const std::string contest =
      queued("j1", 1, "a") + queued("j2", 1, "a") + queued("j3", 2, "b") + queued("j9", 1, "a");
  EXPECT_THAT(explain(contest, teams, across).out,
              HasSubstr("b goes first, because it has less recent use for its weight."));
}

TEST_F(TrueCauses, AnExplanationGivesThreeRemediesAndFiveBlockersAndItsRivalsOnce) {
  const auto of_one_gpu = [](int number) {
    nlohmann::json made = nlohmann::json::parse(queued("j" + std::to_string(number), 1, "a"));
    made["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]["nvidia.com/gpu"] =
        "1";
    return made.dump() + "\n";
  };
  std::string running;
  for (int number = 0; number < 8; ++number) running += of_one_gpu(number);
  const auto explained = [&](const std::string& waiting) {
    return tessera({"explain", "j9", "-C", scratch.file("nodes.json", two_hosts()), "-f", "-"},
                   running + waiting)
        .out;
  };
  const std::string wide = explained(queued("j9", 2, "a"));
  EXPECT_THAT(wide, testing::ContainsRegex("if (job/j[0-7],? ){4}and 4 more finish"));
  EXPECT_THAT(wide, testing::ContainsRegex("blocked by( +job/j[0-7], [^\n]*\n){5} +and 3 more"));
  const std::string behind = explained(of_one_gpu(8) + of_one_gpu(9));
  EXPECT_THAT(behind, HasSubstr("It would also fit if"));
  EXPECT_EQ(behind.find("ahead of it"), behind.rfind("ahead of it"));
  EXPECT_THAT(explain(running + of_one_gpu(9), team("a", "nominalQuota: 8")).out,
              HasSubstr("these remedies and 1 more"));
}

TEST_F(TrueCauses, AFlavorWithoutNodesNamesTheLabelThatNoneHas) {
  const Answer found = run(
      {"validate"}, kueue("ResourceFlavor", "name: g", "nodeLabels: {kubernetes.io/hostname: H1}"));
  EXPECT_THAT(found.err, HasSubstr("no node has the label kubernetes.io/hostname=H1 of flavor g"));
  EXPECT_THAT(found.err, Not(HasSubstr("flavor f")));
}

TEST_F(TrueCauses, NodesWithoutADevicePluginRefuseAManifestButRunTheRowsOfALog) {
  const std::string cluster = source_file("examples/devices/cluster.yaml");
  nlohmann::json plain = job("j", 1);
  plain["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]["nvidia.com/gpu"] =
      "2";
  EXPECT_THAT(tessera({"explain", "j", "-C", cluster, "-f", "-"}, plain.dump()).out,
              HasSubstr("because 2 of 2 nodes offer nvidia.com/gpu only to resource claims."));
  const std::string log = scratch.file("log.csv", "time,runSeconds,gpus\n0,60,2\n9,60,2\n9,9,4\n");
  const std::string lines =
      scratch.file("log.jsonl", tessera({"generate", "trace", "-C", cluster, "--from", log}).out);
  for (const std::string& trace : {log, lines})
    EXPECT_THAT(tessera({"simulate", "-C", cluster, "--trace", trace}).out,
                HasSubstr("3 finished"));
}

TEST_F(TrueCauses, ARuleThatTesseraAddsIsNotCalledNodeAffinity) {
  const auto with = [](const char* key, const char* value) {
    nlohmann::json made = job("j9", 1);
    made["spec"]["template"]["spec"][key] = nlohmann::json::parse(value);
    return made;
  };
  const auto explained = [&](const nlohmann::json& made, const std::string& objects) {
    const std::string settings =
        "{apiVersion: tessera.dev/v1alpha1, kind: Configuration, kinds: {kai: {replaced: true}}}";
    return tessera(
               {"explain", "j9", "-f", "-", "-C", scratch.file("nodes.json", two_hosts()), "-C",
                scratch.file("more.yaml", objects), "--config", scratch.file("config", settings)},
               made.dump())
        .out;
  };
  nlohmann::json pooled = with("schedulerName", R"("kai-scheduler")");
  pooled["metadata"]["labels"]["kai.scheduler/node-pool"] = "blue";
  EXPECT_THAT(explained(pooled, ""), HasSubstr("2 of 2 nodes are in another node pool of KAI"));
  const std::string claim =
      "---\n{apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: c}, spec: "
      "{devices: {requests: [{name: r, exactly: {deviceClassName: d}}]}}, status: {allocation: "
      "{devices: {results: [{request: r, driver: d, pool: p, device: x}]}, nodeSelector: "
      "{nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [z]}]}]}}}}";
  EXPECT_THAT(
      explained(with("resourceClaims", R"([{"name": "c", "resourceClaimName": "c"}])"), claim),
      HasSubstr("2 of 2 nodes are not the node that its allocated claim"));
  nlohmann::json restarting = job("j9", 1);
  restarting["spec"]["template"]["spec"]["containers"][0]["restartPolicyRules"] = {
      {{"action", "RestartAllContainers"}}};
  const std::string declaring =
      "---\n{apiVersion: v1, kind: Node, metadata: {name: z}, status: {declaredFeatures: [Other]}}";
  EXPECT_THAT(explained(restarting, declaring),
              HasSubstr("do not declare the feature RestartAllContainersOnContainerExits"));
}

TEST_F(TrueCauses, GroupDoesNotWarnOfRequiredAntiAffinity) {
  const auto warnings = [](const std::string& selector) {
    nlohmann::json made = job("j", 2);
    made["spec"]["template"]["metadata"]["labels"]["app"] = "own";
    made["spec"]["template"]["spec"]["affinity"]["podAntiAffinity"]
        ["requiredDuringSchedulingIgnoredDuringExecution"] = {
            {{"topologyKey", "kubernetes.io/hostname"},
             {"labelSelector", {{"matchLabels", {{"app", selector}}}}}}};
    return tessera({"group", "-f", "-"}, made.dump()).err;
  };
  EXPECT_THAT(warnings("own"), Not(HasSubstr("honoured")));
  EXPECT_THAT(warnings("other"), Not(HasSubstr("honoured")));
}

TEST_F(TrueCauses, AnInvalidQueueNameIsReportedAtItsRow) {
  for (const std::string name : {"two words", "ml/", "/", "ml/a/b", "ML/a"}) {
    const std::string log =
        scratch.file("log.csv", "time,runSeconds,gpus,queue\n0,60,4,a\n0,60,4," + name + "\n");
    EXPECT_THAT(tessera({"simulate", "-C", scratch.file("nodes.json", two_hosts()), "--columns",
                         "queue=queue", "--trace", log})
                    .err,
                HasSubstr("log.csv:3: queue: \"" + name + "\" is not the name of a queue"));
  }
}

TEST_F(TrueCauses, OnlyAProfileThatIgnoresClaimsIsBlamedForThem) {
  const std::string manifest = source_file("examples/devices/train.yaml");
  EXPECT_THAT(tessera({"group", "-f", manifest}).err, Not(HasSubstr("honoured")));
  EXPECT_THAT(run({"schedule", "-f", manifest, "--profile", "kueue-0.19"}, "").err,
              HasSubstr("not honoured: resource claims (the profile has podConstraints: false)"));
}

TEST_F(TrueCauses, RowsChooseAmongLocalQueuesOfOneNameAndEachQueueGetsItsFigures) {
  const std::string teams = team("a", "nominalQuota: 8") +
                            kueue("LocalQueue", "name: a, namespace: other", "clusterQueue: a");
  const auto simulated = [&](const std::string& rows) {
    return run({"simulate", "--columns", "queue=team", "--trace",
                scratch.file("log.csv", "time,runSeconds,gpus,team\n" + rows)},
               teams);
  };
  EXPECT_THAT(simulated("0,60,4,a\n").err, HasSubstr("all its gangs go to default/a"));
  const Answer named = simulated("0,60,8,default/a\n0,180,8,other/a\n240,1,4,other/a\n");
  EXPECT_THAT(named.out, testing::ContainsRegex("default/a +1 +0s +0s +25.0 %\n"));
  EXPECT_THAT(named.out, testing::ContainsRegex("other/a +2 +30s +1m(0s)? +75.0 %\n"));
  std::string strangers;
  for (int i = 0; i < 300; ++i) strangers += "0,60,4,q" + std::to_string(i) + "\n";
  const Answer refused = simulated(strangers);
  EXPECT_THAT(refused.err, HasSubstr("290 more like this are not shown"));
  EXPECT_LT(lines_of(refused.err).size(), 20U);
}

TEST_F(TrueCauses, TheSuggestedColumnsHaveNumbers) {
  const std::string log = scratch.file(
      "log.csv", "submitter,submit_time,gpu_model,gpu_request,duration\nx,0,8xH100,4,60\n");
  EXPECT_THAT(run({"simulate", "--trace", log}, "").err,
              HasSubstr("time=submit_time,runSeconds=duration,gpus=gpu_request"));
}

TEST_F(TrueCauses, AGangThatNeverFitsIsNoDemandAndTheReportOpensWithItsAnswer) {
  const std::string trace = line(0, 10, job("huge", 3)) + line(3600, 10, job("late", 1));
  const Answer answer =
      tessera(simulate(scratch, trace, {"-o", "json", "--report", scratch.path("r.html")}));
  const nlohmann::json hours = nlohmann::json::parse(answer.out)["gpuHours"];
  EXPECT_EQ(hours["idleNoDemand"], 8);
  EXPECT_EQ(hours["idleTooFew"], 0);
  const std::string page = read_file(scratch.path("r.html"));
  EXPECT_LT(page.find("not counting 1 that can never fit"), page.find("<canvas"));
  EXPECT_LT(page.find("<canvas"), page.find("<pre>tessera simulate"));
}

}  // namespace
}  // namespace tessera::app_test
