// SPDX-License-Identifier: Apache-2.0
// Job logs in the forms in which their owners have them.
#include <gmock/gmock.h>

#include "tests/app/small_simulation.h"
#include "tests/support/engine_story.h"

namespace tessera::app_test {
namespace {

struct JobLogs : testing::Test {
  nlohmann::json report(const std::string& name, const std::string& text,
                        std::vector<std::string> flags = {}) {
    flags.insert(flags.begin(),
                 {"simulate", "-o", "json", "-C", cluster, "--trace", scratch.file(name, text)});
    answer = tessera(flags);
    return nlohmann::json::parse(answer.out);
  }

  Scratch scratch;
  std::string cluster = scratch.file("nodes.json", two_hosts());
  Answer answer;
};

TEST_F(JobLogs, RowsGoToTheLeavesOfKaiQueuesAsWholeGangs) {
  cluster =
      scratch.file("kai.yaml", test::Story{.jobs = {}, .quotas = {2, 2}, .is_kai = true}.cluster());
  EXPECT_EQ(report("t.csv", "t,runSeconds,n\n0,10,12\n0,10,12\n",
                   {"--columns", "time=t,gpus=n", "--start-time", "5s"})["makespanSeconds"],
            30);
}

TEST_F(JobLogs, TheOutputOfSacctMayHaveBeenThroughATerminalOrASpreadsheet) {
  const std::string head = "JobID|Submit|Start|End|AllocTRES\n";
  const std::string row = "1|2026-03-14T08:00:00|2026-03-14T08:00:00|2026-03-14T09:00:00|";
  const std::pair<const char*, std::string> files[] = {
      {"clean.txt", head + row + "gres/gpu=4,node=1\n"},
      {"log.txt", "$ sacct -P -o End,JobID\n" + head + row + "gres/gpu=4,node=1\nme@login:~$\n"},
      {"capitals.txt", "March\nJOBID|SUBMIT|START|END|ALLOCTRES\n" + row + "gres/gpu=4,node=1"},
      {"sheet.csv",
       "JobID,Submit,Start,End,AllocTRES\r\n1,3/14/26 8:00,3/14/26 8:00,3/14/26 9:00,"
       "\"gres/gpu=4,node=1\"\r\n,,,,\r\n"}};
  for (const auto& [name, text] : files) {
    EXPECT_EQ(report(name, text)["makespanSeconds"], 3600) << name;
    EXPECT_EQ(answer.exit, 0) << answer.err;
  }
  report("empty.txt", head);
  EXPECT_EQ(answer.exit, 3);
}

TEST_F(JobLogs, FinishedAndFailedJobsAreAHistory) {
  nlohmann::json done = job("a", 2), failed = job("b", 2);
  done["metadata"]["creationTimestamp"] = failed["metadata"]["creationTimestamp"] =
      "2026-01-01T08:00:00Z";
  done["status"] = {{"startTime", "2026-01-01T08:00:00Z"},
                    {"completionTime", "2026-01-01T08:01:00Z"},
                    {"succeeded", 2}};
  failed["status"] = {
      {"startTime", "2026-01-01T09:00:00Z"},
      {"succeeded", 1},
      {"conditions",
       {{{"type", "Failed"}, {"status", "True"}, {"lastTransitionTime", "2026-01-01T09:02:00Z"}}}}};
  const nlohmann::json found =
      report("jobs.json", nlohmann::json{{"kind", "List"}, {"items", {done, failed}}}.dump());
  EXPECT_EQ(found["makespanSeconds"], 180);
  EXPECT_EQ(found["gpuUse"], 1);
  EXPECT_EQ(found["history"]["observed"]["waitSeconds"]["max"], 3600);
}

TEST_F(JobLogs, SacctIsKnownByItsContentAndMayHaveBarsInSeveralColumns) {
  cluster = scratch.file(
      "slurm.conf", "NodeName=n1 CPUs=8 Features=x,y\nPartitionName=p Nodes=ALL Default=YES\n");
  const nlohmann::json found =
      report("t.csv",
             "Constraints|JobID|JobName|Submit|Start|End|Timelimit|AllocTRES|SubmitLine\n"
             "x|y|1|a|b|1767250000|1767250000|1767250100|10:00|cpu=8,node=1|sbatch --wrap=ls | wc\n"
             "|2_[1-9]|c|1767250000|Unknown|Unknown|10:00||sbatch\n");
  EXPECT_EQ(found["makespanSeconds"], 700) << answer.err;
  EXPECT_THAT(answer.err, testing::HasSubstr("the array \"2_[1-9]\" counts as one job"));
}

TEST_F(JobLogs, EachLineThatIsNoObjectIsAnError) {
  EXPECT_EQ(report("t.jsonl", "5\nnull\n")["errors"], 2);
  EXPECT_EQ(report("t.jsonl", kThree + "5\n\"a\"\nnull\n" + kThree)["errors"], 3);
}

TEST_F(JobLogs, RowsNameTheirQueuesAndPrioritiesOnlyOnRequest) {
  const std::string head =
      "\n---\n{apiVersion: kueue.x-k8s.io/v1beta2, metadata: {name: q}, kind: ";
  const std::string queues = scratch.file(
      "queues.yaml",
      head + "WorkloadPriorityClass, value: 9}" + head +
          "Topology, spec: {levels: [{nodeLabel: kubernetes.io/hostname}]}}" + head +
          "ResourceFlavor}" + head + "LocalQueue, spec: {clusterQueue: q}}" + head +
          "ClusterQueue, spec: {namespaceSelector: {}, preemption: {withinClusterQueue: "
          "LowerPriority}, resourceGroups: [{coveredResources: [nvidia.com/gpu], flavors: [{name: "
          "q, resources: [{name: nvidia.com/gpu, nominalQuota: 4}]}]}]}}");
  const std::string log = "time,runSeconds,gpus,queue,priority\n0,900,4,q,\n60,60,4,q,q\n";
  const std::vector<std::string> named{"-C", queues, "--columns", "queue=queue,priority=priority"};
  EXPECT_EQ(report("t.csv", log, {"-C", queues})["evictions"], 0);
  EXPECT_EQ(report("t.csv", log, named)["evictions"], 1);
  report("t.csv", log + "70,1,4,qq,\n", named);
  EXPECT_NE(answer.err.find("t.csv:4: queue: the cluster has no LocalQueue \"qq\""),
            std::string::npos)
      << answer.err;
}

}  // namespace
}  // namespace tessera::app_test
