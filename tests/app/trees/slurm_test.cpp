// SPDX-License-Identifier: Apache-2.0
// Slurm's files through the command line. The rules of topology/block are written out here again.
#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <numeric>
#include <random>

#include "tests/app/run_tessera.h"
#include "tests/support/soak.h"
#include "topology/text/hostlist.h"

namespace tessera::app_test {
namespace {

using RackCounts = std::map<int, int>;

struct BlockSite {
  std::vector<int> idle;  // of each rack
  std::string sizes;
  int hosts = 18;

  /// By job name, its nodes in each rack. The answer goes through `tessera verify`.
  std::map<std::string, RackCounts> place(const std::vector<std::string>& jobs) const {
    std::string conf = "$ cat slurm.conf\nBlockSizes=" + sizes + "\n",
                log = "$ sinfo\nSTATE NODELIST\n";
    for (std::size_t r = 0; r < idle.size(); ++r) {
      const std::string rack = "r" + std::to_string(r),
                        all = rack + "n[1-" + std::to_string(hosts) + "]";
      conf += "BlockName=" + rack + " Nodes=" + all + "\nNodeName=" + all + " CPUs=8 Gres=gpu:4\n";
      for (int n = 1; n <= hosts; ++n)
        log += (n <= idle[r] ? "idle " : "alloc ") + rack + "n" + std::to_string(n) + "\n";
    }
    for (const std::string& job : jobs) log += "$ sbatch -J " + job + "\n";
    const Scratch scratch;
    const std::string file = scratch.file("log", conf + log);
    const Answer checked =
        tessera({"verify", "-f", file, "--answer",
                 scratch.file("a.json", tessera({"schedule", "-f", file, "-o", "json"}).out)});
    EXPECT_EQ(checked.exit, 0) << checked.out << checked.err;
    std::map<std::string, RackCounts> placed;
    for (const std::string& line : lines_of(tessera({"schedule", "-f", file, "-o", "slurm"}).out)) {
      const auto names = output::expand_hosts(line.substr(line.rfind('=') + 1));
      for (const std::string& host : names.value())
        ++placed[line.substr(11, line.find(' ') - 11)][std::stoi(host.substr(1))];
    }
    return placed;
  }
  RackCounts one(const std::string& options) const { return place({"a " + options})["a"]; }
};

/// Whether topology/block could give so many nodes of `free`: base 18, aggregates of 2, 4 and 8.
bool block_rules_allow(std::vector<int> free, int nodes, int segment) {
  if (segment > 0 && nodes > segment)
    return std::accumulate(free.begin(), free.end(), 0,
                           [&](int sum, int n) { return sum + n / segment; }) *
               segment >=
           nodes;
  // The job stays in one run of blocks, and touches only so many runs of the next smaller size.
  std::size_t run = 1;
  while (run <= 8 && 18 * static_cast<int>(run) < nodes) run *= 2;
  const std::size_t smaller = std::max<std::size_t>(run / 2, 1);
  if (run > 8) run = 32;
  const int size = 18 * static_cast<int>(smaller), most = (nodes + size - 1) / size;
  free.resize(32);
  for (std::size_t first = 0; first < free.size(); first += run) {
    std::vector<int> room(run / smaller);
    for (std::size_t block = 0; block < run; ++block) room[block / smaller] += free[first + block];
    std::sort(room.begin(), room.end(), std::greater<>());
    if (std::accumulate(room.begin(), room.begin() + most, 0) >= nodes) return true;
  }
  return false;
}

TEST(SlurmBlocks, EighteenRacksGiveExactlyWhatTheBlockPluginAllows) {
  int placed = 0, refused = 0;
  for (unsigned seed = 0; seed < test::soaked(60U, 6U); ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](unsigned end) { return static_cast<int>(random() % end); };
    BlockSite site{std::vector<int>(18), "18,36,72,144"};
    for (int& idle : site.idle) idle = 18 - below(below(3) == 0 ? 19 : 4);
    std::vector<std::string> jobs;
    std::vector<std::pair<int, int>> asks;
    for (char name = 'a'; name < 'm'; ++name) {
      const auto [nodes, segment] =
          asks.emplace_back(below(3) == 0 ? std::pair(16 + 16 * below(6), 16)
                                          : std::pair(1 + below(below(4) == 0 ? 200 : 60), 0));
      jobs.push_back(name + (" --gres=gpu:4 -N" + std::to_string(nodes)) +
                     (segment > 0 ? " --segment=16" : ""));
    }
    auto answer = site.place(jobs);
    for (std::size_t j = 0; j < jobs.size(); ++j) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ": " + jobs[j]);
      const auto [nodes, segment] = asks[j];
      const bool allowed = block_rules_allow(site.idle, nodes, segment);
      std::vector<int> got(18);
      for (const auto& [rack, count] : answer[jobs[j].substr(0, 1)]) {
        got[static_cast<std::size_t>(rack)] = count;
        EXPECT_GE(site.idle[static_cast<std::size_t>(rack)] -= count, 0);
      }
      EXPECT_EQ(std::accumulate(got.begin(), got.end(), 0), allowed ? nodes : 0);
      EXPECT_EQ(block_rules_allow(got, nodes, segment), allowed);
      ++(allowed ? placed : refused);
    }
  }
  EXPECT_GT(std::min(placed, refused), (placed + refused) / 5);
}

TEST(SlurmBlocks, BoundAJobOnTheNextSmallerSize) {
  EXPECT_EQ((BlockSite{{10, 10, 10, 10}, "18,36,72"}.one("-N40")),
            (RackCounts{{0, 10}, {1, 10}, {2, 10}, {3, 10}}));
  EXPECT_EQ((BlockSite{{10, 10, 10, 10}, "18,72"}.one("-N40")), RackCounts{});
  EXPECT_EQ((BlockSite{{2, 0, 2, 0, 2, 0}, "2,4", 2}.one("-N6")), RackCounts{});
  EXPECT_EQ((BlockSite{{2, 1, 0, 0, 1, 2}, "2,4", 2}.one("-N6")),
            (RackCounts{{0, 2}, {1, 1}, {4, 1}, {5, 2}}));
  // Inside the aggregates it still takes few blocks.
  EXPECT_EQ((BlockSite{{4, 4, 4, 4, 4, 4}, "4,8", 4}.one("-N12")).size(), 3U);
}

TEST(SlurmNodes, AreDistinctForAJobAndSharedByAnyNumberOfJobs) {
  std::string log =
      "$ cat slurm.conf\nSelectType=select/cons_tres\nSelectTypeParameters=CR_CPU\nNodeName=n[1-2] "
      "CPUs=64\n";
  for (int i = 0; i < 40; ++i) log += "$ sbatch -N 2 -J j" + std::to_string(i) + "\n";
  const std::vector<std::string> lines =
      lines_of(tessera({"schedule", "-f", "-", "-o", "slurm"}, log).out);
  EXPECT_EQ(lines.size(), 40U);
  for (const std::string& line : lines) EXPECT_TRUE(line.ends_with("=n[1-2]")) << line;
}

TEST(SlurmOptions, KeepTheNameOfTheJob) {
  const Scratch scratch;
  const std::string site = scratch.file("slurm.conf", "NodeName=g[1-2]-ib CPUs=1");
  const auto options = [&](const std::string& name) {
    const std::string script = scratch.file("My_run.sbatch", "#!/bin/sh\n#SBATCH -N2 " + name);
    return tessera({"schedule", "-C", site, "-f", script, "-o", "slurm"}).out;
  };
  const std::string rest = "--nodes=2 --nodelist=g1-ib,g2-ib\n";
  EXPECT_EQ(options("-J GPT_4.x"), "--job-name=GPT_4.x " + rest);
  EXPECT_EQ(options("-J 'a b'"), rest);
  EXPECT_EQ(options(""), "--job-name=My_run.sbatch " + rest);
}

TEST(SlurmScripts, AreNoJobIfEmpty) {
  const Scratch scratch;
  const std::string site = scratch.file("slurm.conf", "NodeName=n1 CPUs=1");
  for (const char* text : {"", " \n\t\n", "#!/bin/sh\n# later\n"}) {
    const Answer answer = tessera({"schedule", "-C", site, "-f", scratch.file("a.sbatch", text)});
    EXPECT_EQ(answer.exit, 3);
    EXPECT_THAT(answer.err, testing::HasSubstr("the script is empty"));
    EXPECT_THAT(answer.out, testing::Not(testing::HasSubstr("Placed")));
  }
}

TEST(SlurmMemory, DecidesWhichJobsShareANode) {
  const auto exit_of = [](const std::string& parameters, const std::string& first,
                          const std::string& second) {
    return tessera({"schedule", "-f", "-"},
                   "$ cat slurm.conf\nSelectType=select/cons_tres " + parameters +
                       "\nNodeName=small CPUs=8 RealMemory=10\nNodeName=n1 CPUs=8 RealMemory=100\n"
                       "$ sbatch -w n1 " +
                       first + "\n$ sbatch -w n1 " + second + "\n")
        .exit;
  };
  EXPECT_EQ(exit_of("", "", "--mem=1"), 7);
  EXPECT_EQ(exit_of("", "--mem=1", ""), 7);
  EXPECT_EQ(exit_of("DefMemPerCPU=1", "", ""), 0);
  EXPECT_EQ(exit_of("", "--mem=80", "--mem=80"), 7);
  EXPECT_EQ(exit_of("SelectTypeParameters=CR_CPU", "--mem=80", "--mem=80"), 0);
  EXPECT_EQ(exit_of("SelectTypeParameters=CR_CPU", "--mem=0", ""), 0);
  EXPECT_EQ(exit_of("SelectTypeParameters=CR_CPU", "--mem=101", ""), 6);
}

TEST(SlurmBlocks, KeepTheKnownCases) {
  EXPECT_EQ((BlockSite{{17, 17, 17}, "17", 17}.one("-N36 --segment=12")),
            (RackCounts{{0, 12}, {1, 12}, {2, 12}}));
  EXPECT_EQ((BlockSite{{4, 4, 3, 3}, "4,8", 4}.one("-N6")), (RackCounts{{2, 3}, {3, 3}}));
  EXPECT_EQ((BlockSite{{18, 5}, "16,32"}.one("-N18")), (RackCounts{{0, 18}}));  // spares are soft
  const BlockSite site{{8, 3, 18, 9}, "18,36"};
  EXPECT_EQ(site.one("-N12 --segment=4 --spread-segments"), (RackCounts{{0, 4}, {2, 4}, {3, 4}}));
  EXPECT_EQ(site.one("-N24 --segment=8 --consolidate-segments"), (RackCounts{{2, 16}, {3, 8}}));
  EXPECT_EQ(site.one("-N3 -w r2n1"), (RackCounts{{2, 3}}));
  EXPECT_EQ(site.place({"a -N2 --exclusive=topo", "b -N10"}),
            (std::map<std::string, RackCounts>{{"a", {{2, 2}}}}));
  // Small jobs share nodes with each other, never with themselves or with an exclusive job.
  EXPECT_EQ((BlockSite{{2}, "18"}.place({"a -N2", "b -N2", "c -N3", "d --exclusive"})),
            (std::map<std::string, RackCounts>{{"a", {{0, 2}}}, {"b", {{0, 2}}}}));
}

TEST(SlurmSession, HasItsStatedReading) {
  const Answer answer =
      tessera({"schedule", "-f", "tests/data/cases/slurm-session.txt.gz", "-o", "slurm"});
  EXPECT_EQ(answer.out,
            "--job-name=88121 --partition=nvl --nodes=48 --segment=16 "
            "--nodelist=gb-r02-n[01-16],gb-r03-n[01-16],gb-r04-n[02-09,11-18]\n"
            "--job-name=88123 --partition=nvl --nodes=8 --nodelist=gb-r01-n[07-14]\n");
  EXPECT_THAT(answer.err, testing::HasSubstr("88122 gets no line: Waits"));
  EXPECT_EQ(answer.exit, 7);
}

TEST(SlurmTrees, BoundTheLeafSwitchesOfAJob) {
  const auto run = [](std::vector<std::string> words, const std::string& options) {
    words.insert(words.end(), {"-C", "tests/data/cases/topology.yaml.gz", "-f", "-"});
    return tessera(words, "#SBATCH -p ib " + options);
  };
  EXPECT_EQ(run({"schedule"}, "-N12 --switches=2").exit, 0);
  EXPECT_EQ(run({"schedule"}, "-N7 --switches=1").exit, 6);
  EXPECT_THAT(run({"schedule"}, "-N13 --switches=2").out,
              testing::HasSubstr("13 pods in at most 2"));
  const Scratch scratch;
  const std::string three =
      scratch.file("a.json", run({"schedule", "-o", "json"}, "-N13 --switches=3").out);
  EXPECT_EQ(run({"verify", "--answer", three}, "-N13 --switches=3").exit, 0);
  EXPECT_THAT(run({"verify", "--answer", three}, "-N13 --switches=2").out,
              testing::HasSubstr("MaxDomains"));
  EXPECT_THAT(run({"schedule", "-C", three}, "-N13 --switches=3").err,
              testing::HasSubstr("no workloads to place"));
  EXPECT_EQ(tessera({"schedule", "-f", "-"},
                    "$ cat t\nSwitchName=a Nodes=n1\nSwitchName=b Nodes=n2\n$ sbatch -N2")
                .exit,
            6);
}

TEST(SlurmFolders, PassOverOtherTexts) {
  const Scratch scratch;
  scratch.file("slurm.conf", "NodeName=n1 CPUs=1");
  scratch.file("cgroup.conf", "ConstrainCores=yes");
  scratch.file("notes.txt", "{ not: JSON");
  EXPECT_EQ(tessera({"validate", "--strict", "-C", scratch.path("")}).exit, 0);
}

TEST(GangTrees, AreNeverAndNotInvalidWithoutNodes) {
  EXPECT_EQ(tessera({"schedule", "-f", "examples/kinds/pytorch-segments.yaml"}).exit, 6);
}

/// On one node of 4 GPUs.
nlohmann::json history_of(const std::string& trace, const std::string& state = "") {
  const Scratch scratch;
  const Answer answer =
      tessera({"simulate", "-C", scratch.file("a", "NodeName=n1 CPUs=8 Gres=gpu:4"), "-C",
               scratch.file("b", state), "--trace", "-", "-o", "json"},
              trace);
  return nlohmann::json::parse(answer.out)["history"];
}

// a runs from 0 to 10. The cluster idled until 20, and then ran c before b, which came first.
const char* const kCompared =
    R"({"comparable": true, "gangs": 3, "sameStartOrder": 0.6666666666666667,
    "observed": {"gpuUse": 0.75, "waitSeconds": {"p50": 18, "p95": 29, "p99": 29, "mean": 15.666666666, "max": 29}},
    "simulated": {"gpuUse": 0.75, "waitSeconds": {"p50": 9, "p95": 18, "p99": 18, "mean": 9, "max": 18}}})";

TEST(History, OfSacctIsComparedWithTheSimulation) {
  const std::string header = "JobID|JobName|Submit|Start|End|Timelimit|AllocTRES|State\n",
                    all = "|cpu=1,gres/gpu=4,node=1|";
  const std::string rows = "1|a|b|100|100|110|5" + all + "COMPLETED\n1.batch|s|100|100|110|" + all +
                           "COMPLETED\n3|c|102|120|130|5" + all +
                           "FAILED\n2|b|101|130|Unknown|00:10" + all +
                           "RUNNING\n4|d|103|105|105|5||CANCELLED by 0\n";
  EXPECT_EQ(history_of(header + rows + header + rows, "STATE NODELIST\nalloc n1"),
            nlohmann::json::parse(kCompared));
  for (const auto& [trace, reason] : std::map<std::string, std::string>{
           {header + rows + "5|e|100|100|101|5" + all + "COMPLETED", "used 8 GPUs at once"},
           {header + "5|e|100|100|101|5|cpu=9,node=1|COMPLETED", "1 job that ran never starts"},
           {header + rows + "5|e|100|soon|101|5||X", "errors"},
           {header, "no job"},
           {"JobID|Start|End\n1|100|101", "no column Submit"},
           {"JobID|JobName|State\n1|a|COMPLETED", "no column Start"}}) {
    EXPECT_THAT(history_of(trace)["reason"].dump(), testing::HasSubstr(reason));
  }
}

TEST(History, OfKueueIsComparedWithTheSimulation) {
  const auto time = [](const std::string& second) { return "'2026-01-05T10:00:" + second + "Z'}"; };
  const auto workload = [&](const std::string& name, const char* made, const char* started,
                            const char* ended) {
    return "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: " + name +
           ", creationTimestamp: " + time(made) +
           ", spec: {maximumExecutionTimeSeconds: 10, podSets: [{name: main, count: 2, template: "
           "{spec: {containers: [{name: c, resources: {limits: {nvidia.com/gpu: 2}}}]}}}]},"
           " status: {reclaimablePods: [{name: main, count: 1}], admission: {clusterQueue: q, "
           "podSetAssignments: [{name: main, count: 2,"
           " topologyAssignment: {levels: [kubernetes.io/hostname], domains: [{values: [n1], "
           "count: 2}]}}]},"
           " conditions: [{type: QuotaReserved, status: 'True', lastTransitionTime: " +
           time(started) +
           (ended == nullptr
                ? ""
                : ", {type: Finished, status: 'True', lastTransitionTime: " + time(ended)) +
           "]}}\n";
  };
  const std::string dump = workload("c", "02", "20", "30") + workload("a", "00", "00", "10") +
                           workload("b", "01", "30", nullptr);
  EXPECT_EQ(history_of(dump), nlohmann::json::parse(kCompared));
  EXPECT_EQ(history_of(dump + dump, dump), nlohmann::json::parse(kCompared));
}

}  // namespace

}  // namespace tessera::app_test
