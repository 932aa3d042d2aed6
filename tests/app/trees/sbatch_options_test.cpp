// SPDX-License-Identifier: Apache-2.0
// The options of `-o slurm` must not make a job start later than it would without them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "tests/app/run_tessera.h"
#include "topology/text/hostlist.h"

namespace tessera::app_test {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

/// It has the racks a and b, with four nodes each. Its time is the second 1,000.
struct SbatchAdvice : testing::Test {
  void plan(int id, const std::string& hosts, int start) {
    jobs +=
        std::string(jobs.empty() ? "" : ",") +
        R"({"job_state":"PENDING","node_count":4,"submit_time":5,"last_sched_evaluation":1000,)" +
        R"("job_id":)" + std::to_string(id) + R"(,"scheduled_nodes":")" + hosts +
        R"(","start_time":)" + std::to_string(start) + "}";
  }

  Answer run(std::vector<std::string> words, const std::string& input = "") {
    std::string site =
        "$ cat slurm.conf\nBlockName=a Nodes=a[1-4]\nBlockName=b Nodes=b[1-4]\nBlockSizes=4\n"
        "PartitionName=p Nodes=ALL Default=YES\nPartitionName=q Nodes=ALL\n$ scontrol show nodes "
        "-o\n";
    for (const std::string& host : kHosts) {
      site.append("NodeName=")
          .append(host)
          .append(" CPUAlloc=0 CPUTot=8 Gres=gpu:4 Version=")
          .append(version);
      site.append(" State=").append(states.try_emplace(host, "IDLE").first->second).append("\n");
    }
    words.insert(words.end(), {"-C", scratch.file("site.txt", site), "-C",
                               scratch.file("jobs.json", R"({"jobs":[)" + jobs + "]}")});
    return tessera(words, input);
  }

  Answer advise(const std::string& options) {
    return run({"schedule", "-f", "-", "-o", "slurm"}, "#SBATCH -J j " + options);
  }

  static inline const std::vector<std::string> kHosts = {"a1", "a2", "a3", "a4",
                                                         "b1", "b2", "b3", "b4"};
  const Scratch scratch;
  std::map<std::string, std::string> states;
  std::string version = "26.05.3", jobs;
};

TEST_F(SbatchAdvice, AJobGetsExactlyTheNodesThatNoPlanNeedsBeforeItEnds) {
  std::map<int, int> exits;
  for (unsigned seed = 0; seed < 60; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](unsigned end) { return static_cast<int>(random() % end); };
    const int hours = below(4), nodes = 1 + below(3);
    std::map<char, std::vector<std::string>> open;
    int id = 0;
    jobs.clear();
    for (const std::string& host : kHosts) {
      const int plans = below(3), state = below(5);
      states[host] = state == 0 ? "ALLOCATED" : state == 1 ? "IDLE+PLANNED" : "IDLE";
      bool is_open = state > 1 || (state == 1 && plans > 0);
      for (int i = 0; i < plans; ++i) {
        const int hours_left = 1 + below(5);
        plan(++id, host, 1000 + 3600 * hours_left);
        is_open = is_open && hours > 0 && hours < hours_left;
      }
      if (is_open) open[host[0]].push_back(host);
    }
    const Answer answer = advise("-N" + std::to_string(nodes) + " -t" + std::to_string(60 * hours));
    ASSERT_EQ(answer.exit, std::max(std::ssize(open['a']), std::ssize(open['b'])) >= nodes ? 0 : 7)
        << seed << answer.err;
    ++exits[answer.exit];
    for (const std::string& line : lines_of(answer.out)) {
      const std::string list = line.substr(line.rfind('=') + 1);
      EXPECT_THAT(output::expand_hosts(list).value(), testing::IsSubsetOf(open[list[0]])) << seed;
    }
  }
  EXPECT_GT(std::min(exits[0], exits[7]), 10);
}

TEST_F(SbatchAdvice, ASimulationHasNoPlans) {
  plan(1, "a1,b1", 9000);
  EXPECT_THAT(
      run({"simulate", "--trace", scratch.file("t.csv", "time,runSeconds,gpus\n0,9,16\n")}).out,
      HasSubstr("1 finished"));
}

TEST_F(SbatchAdvice, APlanIsOpenToItsOwnJobAndIsNamedToOthers) {
  plan(1, "b[1-4]", 9000);
  plan(2, "a[1-4]", 5000);
  EXPECT_THAT(run({"explain", "slurmjob/1"}).out, HasSubstr("b[1-4]"));
  const std::string why = run({"explain", "j", "-f", "-"}, "#SBATCH -J j -N1").out;
  EXPECT_THAT(why, HasSubstr("Slurm has planned for pending jobs: a[1-4],b[1-4]"));
  EXPECT_THAT(why, Not(testing::ContainsRegex("repair|tolerate")));
  EXPECT_THAT(advise("-N4 -t100").out, EndsWith("=b[1-4]\n"));
  EXPECT_EQ(run({"schedule", "-f", "-", "--now", "1970-01-01T01:00:00Z"}, "#SBATCH -N4 -t100").exit,
            7);
}

TEST_F(SbatchAdvice, AShortJobThatMayStartLaterAvoidsAllPlans) {
  plan(1, "a[1-4]", 9000);
  EXPECT_THAT(advise("-N4 -t10 --qos=high").out, EndsWith("=a[1-4]\n"));
  for (const char* option :
       {"--begin=now+3hours", "-d afterok:7", "-L solver", "--reboot", "--bb=x"})
    EXPECT_THAT(advise(std::string("-N4 -t10 ") + option).out, EndsWith("=b[1-4]\n")) << option;
}

TEST_F(SbatchAdvice, SlurmChoosesIfAnOptionThatIsNotHonouredConcernsNodes) {
  for (const char* option :
       {"--array=1-4", "--reservation=r", "--ntasks-per-gpu=1", "--contiguous", "--prefer=x",
        "-N2-4", "-p p,q", "-C x*2", "-m arbitrary", "--site-plugin=1"}) {
    const Answer answer = advise(std::string("-N2 ") + option);
    EXPECT_EQ(answer.out, "--job-name=j\n") << option;
    EXPECT_THAT(answer.err, HasSubstr("Slurm chooses the nodes")) << option;
    EXPECT_EQ(answer.exit, 0) << option;
  }
  for (const char* option :
       {"-N2 --qos=high", "-N2 -d afterok:1", "-N2 -m block", "-N2 --container-writable", "-n16"})
    EXPECT_THAT(advise(option).out, EndsWith("--nodes=2 --nodelist=a[1-2]\n")) << option;
}

TEST_F(SbatchAdvice, AJobIsNotTiedToANodeThatMustBoot) {
  states["a1"] = "IDLE+POWERED_DOWN";
  EXPECT_EQ(advise("-N2").out, "--job-name=j\n");
}

TEST_F(SbatchAdvice, SeveralSegmentsHaveANodeListOnlySince2511) {
  version = "25.11.0";
  EXPECT_THAT(advise("-N6 --segment=3").out, EndsWith("--nodelist=a[1-3],b[1-3]\n"));
  version = "25.05.8";
  EXPECT_THAT(advise("-N6 --segment=3").out, EndsWith("--segment=3 --exclude=a4,b4\n"));
  EXPECT_THAT(advise("-N6 --segment=3 --exclusive=topo").out, EndsWith("--exclude=a4,b4\n"));
  EXPECT_THAT(advise("-N8 --segment=4").out, EndsWith("--segment=4\n"));
  EXPECT_THAT(advise("-N3 --segment=3").out, EndsWith("--nodelist=a[1-3]\n"));
  version = "(null)";
  EXPECT_THAT(advise("-N6 --segment=3").err, HasSubstr("need Slurm 25.11"));
}

TEST_F(SbatchAdvice, AManifestInSeveralBlocksGetsSegmentsAndGpusPerNode) {
  const std::string job =
      "{apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {parallelism: 6, template: "
      "{spec: {containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]}}}}";
  EXPECT_THAT(run({"schedule", "-f", "-", "-o", "slurm"}, job).out,
              HasSubstr("--nodes=6 --segment=2 --gpus-per-node=4 --nodelist="));
}

}  // namespace
}  // namespace tessera::app_test
