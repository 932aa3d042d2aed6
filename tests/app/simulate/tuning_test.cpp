// SPDX-License-Identifier: Apache-2.0
// generate, simulate with several profiles, compare and tune, as a user runs them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <set>

#include "tests/app/run_tessera.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;

struct Tuning : testing::Test {
  using Words = std::vector<std::string>;
  using Tree = nlohmann::json;

  static Words with(Words words, const Words& more) {
    words.insert(words.end(), more.begin(), more.end());
    return words;
  }

  static Tree json_answer(const Words& words) {
    const Answer answer = tessera(with(words, {"-o", "json"}));
    EXPECT_EQ(answer.exit, 0) << answer.err;
    return Tree::parse(answer.out);
  }

  Words tune_words(const std::string& baseline) const {
    return {
        "tune",
        "-C",
        cluster,
        "--mix",
        mix,
        "--gangs",
        "250",
        "--load",
        "0.7",
        "--seeds",
        "8",
        "--hold-back",
        "5",
        "--config",
        spread,
        "--baseline",
        baseline,
        "--out",
        scratch.path("tuned.yaml"),
        "--space",
        scratch.file("space.yaml", "profiles: [{algorithm.required: [BestFit, MostFreeCapacity]}]"),
        "--objective",
        scratch.file("aim.yaml",
                     "minimise: {metric: waitSeconds, percentile: mean, where: {gpus: '>64'}}")};
  }

  const Scratch scratch;
  const std::string cluster = scratch.file(
      "c.jsonl", tessera({"generate", "cluster", "--racks", "6", "--queues", "2"}).out);
  const std::string spread = source_file("examples/profiles/spread.yaml");
  /// Small gangs that are spread over the racks keep the large ones waiting.
  const std::string mix = scratch.file(
      "mix.yaml",
      "classes:\n- {weight: 9, gpus: 8, run: {mean: 1h}}\n- {gpus: 128, run: {mean: 1h}}");
};

TEST_F(Tuning, AGeneratedClusterHasWhatItsFlagsSay) {
  const Words words = {"generate", "cluster", "--racks", "5",        "--trays", "4",     "--gpus",
                       "8",        "--down",  "0.25",    "--queues", "3",       "--kwok"};
  const Answer made = tessera(words);
  EXPECT_NE(made.out, tessera(with(words, {"--seed", "2"})).out);
  const Tree run = json_answer(
      {"simulate", "--strict", "-C",
       scratch.file(
           "k.jsonl",
           made.out +
               R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"p"},"spec":{"nodeName":"gb-r00000-n00","containers":[{"name":"c"}]}})"),
       "--mix", "llm", "--gangs", "200"});
  EXPECT_EQ(run["nodes"], 15);
  EXPECT_EQ(run["gpus"], 120);
  EXPECT_EQ(run["finished"], 200);
}

TEST_F(Tuning, GeneratedQueuesReclaimOnlyWithTheirFlag) {
  const auto evicts = [&](const Words& more) {
    const Words words = {"generate", "cluster", "--racks", "6", "--queues", "3"};
    const std::string file = scratch.file("p.jsonl", tessera(with(words, more)).out);
    const Tree run =
        json_answer({"simulate", "-C", file, "--mix", "mixed", "--gangs", "300", "--load", "2"});
    return run["gpuHours"]["lostToPreemption"].get<double>() > 0;
  };
  EXPECT_TRUE(evicts({"--preemption"}));
  EXPECT_FALSE(evicts({}));
  EXPECT_EQ(tessera({"generate", "cluster", "--racks", "6", "--preemption"}).exit, 2);
}

TEST_F(Tuning, AGeneratedTraceHasItsLoadItsLimitsAndOnlySizesThatFit) {
  const Words words = {"generate", "trace",   "-C",   cluster,  "--mix",
                       "mixed",    "--gangs", "2000", "--load", "0.6"};
  const std::string text = tessera(words).out;
  EXPECT_EQ(text, tessera(words).out);
  double asked = 0, last = 0;
  std::set<std::int64_t> sizes;
  std::multiset<std::string> queues;
  for (const std::string& each : lines_of(text)) {
    const Tree line = Tree::parse(each), &spec = line["workload"]["spec"];
    const std::string of_pod =
        spec["template"]["spec"]["containers"][0]["resources"]["requests"]["nvidia.com/gpu"];
    const std::int64_t gpus = spec["parallelism"].get<std::int64_t>() * std::stoi(of_pod),
                       run = line["runSeconds"], limit = spec["activeDeadlineSeconds"];
    EXPECT_TRUE(run <= limit && limit < 5 * run + 900 && limit % 900 == 0 && run <= 172'800)
        << each;
    asked += static_cast<double>(gpus * run);
    last = line["time"];
    sizes.insert(gpus);
    queues.insert(
        line["workload"]["metadata"]["labels"]["kueue.x-k8s.io/queue-name"].get<std::string>());
  }
  EXPECT_NEAR(asked / 432 / last, 0.6, 1e-6);
  EXPECT_THAT(sizes, testing::ElementsAre(1, 2, 4, 8, 16, 32, 64, 128, 256));
  EXPECT_EQ(queues.count("team-1"), 1000u);
}

TEST_F(Tuning, ATableAndItsConversionGiveTheSameDecisions) {
  const std::string table = scratch.file(
      "t.csv", "time,runSeconds,gpus,limitSeconds\n0,50,100,60\n1,50,100,\n2.5,9,3,\n7,9,40,\n");
  const Words options = {"-C", cluster, "--gpu-factor", "2", "--rows", ":3", "--load", "0.9"};
  const std::string lines = tessera(with({"generate", "trace", "--from", table}, options)).out;
  EXPECT_THAT(lines, HasSubstr(R"("activeDeadlineSeconds":60)"));
  const Tree direct = json_answer(with({"simulate", "--trace", table}, options));
  EXPECT_EQ(direct["finished"], 3);
  EXPECT_EQ(direct["decisionHash"], json_answer({"simulate", "-C", cluster, "--trace",
                                                 scratch.file("t.jsonl", lines)})["decisionHash"]);
}

TEST_F(Tuning, EachSampleEqualsARunOfItsOwnWhateverTheJobs) {
  const Words common = {"simulate", "-C",  cluster,    "--mix", mix,
                        "--gangs",  "200", "--config", spread};
  const Words many = with(common, {"--profile", "kueue", "--profile", "spread", "--seeds", "3"});
  const Tree one = json_answer(with(many, {"--jobs", "1"})),
             four = json_answer(with(many, {"--jobs", "4"}));
  EXPECT_EQ(one["comparisons"], four["comparisons"]);
  ASSERT_EQ(one["runs"].size(), 6u);
  for (std::size_t i = 0; i < 6; ++i)
    EXPECT_EQ(one["runs"][i]["decisionHash"], four["runs"][i]["decisionHash"]);
  const Tree alone = json_answer(with(common, {"--profile", "spread", "--seed", "3"}));
  EXPECT_EQ(one["runs"][5]["sample"], 2);
  EXPECT_EQ(one["runs"][5]["waitSecondsBySize"], alone["waitSecondsBySize"]);
  EXPECT_EQ(one["runs"][5]["gpuUseLoaded"], alone["gpuUseLoaded"]);
}

TEST_F(Tuning, EachProfileReadsTheInputInItsOwnWay) {
  // The profile kueue does not count host ports, so only there do both pods share the node.
  const std::string node =
      scratch.file("n.jsonl", tessera({"generate", "cluster", "--racks", "1", "--trays", "1"}).out);
  const std::string line =
      R"({"time":0,"runSeconds":60,"workload":{"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"a"},)"
      R"("spec":{"template":{"spec":{"containers":[{"name":"c","ports":[{"containerPort":80,"hostPort":80}]}]}}}}})"
      "\n";
  const Answer answer = tessera({"simulate", "-C", node, "--trace", "-", "--profile", "default",
                                 "--profile", "kueue", "-o", "json"},
                                line + line);
  const Tree runs = Tree::parse(answer.out)["runs"];
  EXPECT_EQ(runs[0]["waitSeconds"]["max"], 60);
  EXPECT_EQ(runs[0]["waitSeconds"]["mean"], 30);
  EXPECT_EQ(runs[1]["waitSeconds"]["max"], 0);
}

TEST_F(Tuning, LoadedUseLeavesOutTheDraining) {
  const Tree run =
      json_answer({"simulate", "-C", cluster, "--trace",
                   scratch.file("t.csv", "time,runSeconds,gpus\n0,100,72\n100,900,4\n")});
  EXPECT_DOUBLE_EQ(run["gpuUseLoaded"].get<double>(), 72.0 / 432);
  EXPECT_DOUBLE_EQ(run["gpuUse"].get<double>(), (7200.0 + 3600) / 432 / 1000);
}

TEST_F(Tuning, AReportHoldsTheJsonAndKeepsNamesAsText) {
  const std::string name = "</script><b x='y'>&";
  const std::string config = scratch.file(
      "named.yaml", "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nprofiles: [{name: \"" +
                        name + "\"}]");
  const Tree printed =
      json_answer({"simulate", "-C", cluster, "--mix", mix, "--gangs", "50", "--config", config,
                   "--profile", name, "--report", scratch.path("r.html")});
  const std::string page = read_file(scratch.path("r.html")), opening = R"(id="tessera-data">)";
  const std::size_t begin = page.find(opening) + opening.size();
  EXPECT_EQ(Tree::parse(page.substr(begin, page.find("</script>") - begin)), printed);
  EXPECT_THAT(page, testing::Not(HasSubstr("<b x")));
  EXPECT_THAT(page, HasSubstr("<td>&lt;/script&gt;&lt;b x=&#39;y&#39;&gt;&amp;</td>"));
}

TEST_F(Tuning, CompareCountsRacksOfPodsThatAnotherSchedulerBound) {
  std::string dump =
      R"({"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"wide","uid":"u","labels":{"kueue.x-k8s.io/queue-name":"team-0"}},)"
      R"("spec":{"parallelism":4,"template":{"metadata":{"annotations":{"kueue.x-k8s.io/podset-preferred-topology":"nvidia.com/gpu.clique"}},)"
      R"("spec":{"containers":[{"name":"c","resources":{"limits":{"nvidia.com/gpu":2}}}]}}}})"
      "\n";
  for (const std::string rack : {"0", "1", "2", "3"}) {
    dump +=
        R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"p)" + rack +
        R"(","ownerReferences":[{"apiVersion":"batch/v1","kind":"Job","name":"wide","uid":"u","controller":true}]},)"
        R"("spec":{"nodeName":"gb-r0000)" +
        rack +
        R"(-n00","containers":[{"name":"c","resources":{"limits":{"nvidia.com/gpu":2}}}]}})"
        "\n";
  }
  const Tree answer =
      json_answer({"compare", "-C", cluster, "-C", scratch.file("dump.jsonl", dump)});
  EXPECT_EQ(answer["sides"],
            Tree::parse(
                R"([{"name":"observed","placed":1,"racksInUse":4,"startable16":6,"strandedGpus":8},
                                             {"name":"default","placed":1,"racksInUse":1,"startable16":6,"strandedGpus":0}])"));
  EXPECT_EQ(answer["workloads"],
            Tree::parse(R"([{"workload":"default/job-wide","racks":{"observed":4,"default":1}}])"));
}

TEST_F(Tuning, TuneWritesAPlantedGainAndNothingElse) {
  EXPECT_EQ(json_answer(tune_words("default"))["recommended"], false);
  EXPECT_FALSE(std::filesystem::exists(scratch.path("tuned.yaml")));
  const Tree found = json_answer(tune_words("spread"));
  EXPECT_EQ(found["best"]["changes"], Tree::parse(R"({"algorithm.required":"BestFit"})"));
  EXPECT_EQ(found["heldBack"]["verdict"], "better");
  EXPECT_THAT(read_file(scratch.path("tuned.yaml")),
              HasSubstr(found["traceHash"].get<std::string>()));
  const Words run = {"simulate", "-C", cluster, "--mix", mix, "--gangs", "100"};
  EXPECT_EQ(json_answer(with(run, {"--config", scratch.path("tuned.yaml")}))["decisionHash"],
            json_answer(run)["decisionHash"]);
}

TEST_F(Tuning, TheBaselineIsTheProfileInUseAndAShortTraceIsNamed) {
  const std::string config = scratch.file(
      "own.yaml",
      "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nprofileRules: [{profile: general}]");
  const Words words = {"tune",
                       "-C",
                       cluster,
                       "--mix",
                       mix,
                       "--gangs",
                       "10",
                       "--runs",
                       "2",
                       "--config",
                       config,
                       "--out",
                       scratch.path("t.yaml")};
  const Tree answer = json_answer(words);
  EXPECT_EQ(answer["kueue"]["baseline"]["profile"], "general");
  EXPECT_EQ(answer["kueue"]["baseline"]["baseline"], "kueue-0.19");
  EXPECT_EQ(answer["gangs"], 120);
  EXPECT_GT(answer["gangsNeeded"], 1000);
  EXPECT_THAT(tessera(words).out, HasSubstr("too short"));
}

TEST_F(Tuning, WithoutANumberOfGangsAMixFillsALargeCluster) {
  const std::string large =
      scratch.file("l.jsonl", tessera({"generate", "cluster", "--racks", "100"}).out);
  const Tree run = json_answer({"simulate", "-C", large, "--mix",
                                scratch.file("one.yaml", "classes: [{gpus: 1, run: {mean: 1h}}]")});
  EXPECT_GT(run["gpuUseLoaded"], 0.7);
}

TEST_F(Tuning, ShardsGiveTheAnswerOfOneProcessAndOnlyFittingResultsAreReused) {
  const Words shared = with(tune_words("spread"), {"--results", scratch.path("cells")});
  EXPECT_EQ(json_answer(with(shared, {"--shard", "0/3"}))["simulated"], 6);
  EXPECT_EQ(json_answer(with(shared, {"--shard", "2/3"}))["simulated"], 5);
  EXPECT_FALSE(std::filesystem::exists(scratch.path("tuned.yaml")));
  const std::filesystem::path cell = *std::filesystem::directory_iterator(scratch.path("cells"));
  scratch.file("cells/" + cell.filename().string(), "1" + read_file(cell));
  const Tree merged = json_answer(shared);
  EXPECT_EQ(merged["reused"], 10);
  EXPECT_EQ(merged["simulated"], 6);
  EXPECT_EQ(merged["heldBack"], json_answer(tune_words("spread"))["heldBack"]);
  Words moved = with(shared, {"--shard", "0/1"});
  moved[2] = scratch.file("moved.jsonl", "\n" + read_file(cluster));
  EXPECT_EQ(json_answer(moved)["reused"], 16);
  const std::string idle = R"({"apiVersion":"v1","kind":"Node","metadata":{"name":"idle"}})";
  EXPECT_EQ(json_answer(
                with(shared, {"-C", scratch.file("idle.json", idle), "--shard", "0/16"}))["reused"],
            0);
}

TEST_F(Tuning, WhatIsLeftOutIsSaid) {
  std::string rows = "time,runSeconds,gpus\n0,1,9999\n";
  for (int i = 1; i < 12; ++i) rows += std::to_string(i) + ",1,1\n";
  std::filesystem::create_directory(scratch.path("in"));
  const std::string table = scratch.file("in/t.csv", rows);
  const Answer tuned = tessera(
      {"tune", "-C", cluster, "--trace", table, "--runs", "1", "--out", scratch.path("t.yaml")});
  EXPECT_THAT(tuned.err, HasSubstr("1 gang never starts under the baseline"));
  EXPECT_THAT(tuned.err, HasSubstr("no sample has the p95 total wait of >64 GPUs"));
  EXPECT_THAT(tessera({"simulate", "-C", cluster, "--trace", scratch.path("in")}).err,
              HasSubstr("t.csv is not read"));
}

TEST_F(Tuning, TheExampleFilesAreValid) {
  const Tree answer = json_answer(
      {"tune", "-C", cluster, "--mix", source_file("examples/mixes/sweep.yaml"), "--gangs", "5",
       "--space", source_file("examples/tune/space.yaml"), "--objective",
       source_file("examples/tune/objective.yaml"), "--out", scratch.path("t.yaml")});
  EXPECT_EQ(answer["candidates"].size(), 6u);
  EXPECT_EQ(tessera({"validate", "-f", source_file("examples/tune/indexed-job.yaml")}).exit, 0);
}

TEST_F(Tuning, BadInputIsNamedBeforeAnythingRuns) {
  const Words simulate = {"simulate", "-C", cluster},
              tune = {"tune", "-C", cluster, "--mix", "mixed", "--out", scratch.path("o.yaml")};
  const std::string two = scratch.file("two.csv", "time,runSeconds,gpus\n0,1,1\n1,1,1");
  int files = 0;
  const auto file = [&](const char* text) {
    return scratch.file("f" + std::to_string(++files) + ".yaml", text);
  };
  const std::tuple<Words, int, const char*> cases[] = {
      {{"generate", "cluster", "--racks", "1", "--down", "nan"}, 2, "--down"},
      {with(simulate, {"--trace", two, "--windows", "3"}), 2, "--windows 3 needs as many gangs"},
      {with(simulate, {"--trace", two, "--rows", "2:1"}), 2, "--rows"},
      {with(simulate, {"--trace", two, "--windows", "2", "--decisions", scratch.path("d")}), 2,
       "--decisions"},
      {with(simulate, {"--trace", two, "--report", two}), 2, "would overwrite the input"},
      {with(simulate, {"--trace", two, "--report", scratch.path("no/r.html")}), 4,
       "cannot be written"},
      {with(simulate, {"--trace", two, "--profile", "default", "--profile", "kueu"}), 2,
       "\"kueu\" is not in the configuration"},
      {with(simulate, {"--mix", "lmm"}), 4, "mixed, locality, llm"},
      {with(simulate, {"--mix", "llm", "--gangs", "1000000", "--seeds", "3"}), 2,
       "at most 2000000"},
      {with(simulate, {"--mix", file("classes: [{gpus: 4, run: {median: soon}}]")}), 3,
       ":1:35: classes[0].run.median"},
      {with(simulate, {"--mix", file("classes: [{gpus: 9999, run: {mean: 1}}]")}), 3,
       "no gang of the mix fits"},
      {with(simulate, {"--mix", file("classes: [{gpus: 1, queue: team-9, run: {mean: 1}}]")}), 3,
       "no LocalQueue \"team-9\""},
      {with(tune, {"--hold-back", "10"}), 2, "--hold-back"},
      {with(tune, {"--shard", "0/0", "--results", scratch.path("r")}), 2, "--shard"},
      {with(tune, {"--shard", "0/2"}), 2, "--results"},
      {with(tune, {"--space", file("")}), 3, "the file is empty"},
      {with(tune, {"--space", file("profiles: [{batch: {min: 9, max: 1}}]")}), 3,
       "profiles[0].batch.max"},
      {with(tune,
            {"--space", file("profiles: [{search.treeSteps: {min: 1, max: 1000000000000}}]")}),
       3, "more than 10000 values"},
      {with(tune, {"--space", file("profiles: [{extends: nobody}]")}), 3, "default, kueue-0.19"},
      {with(tune, {"--objective", file("minimize: {metric: gpuUseLoaded}")}), 3,
       "did you mean \"minimise\""},
      {with(tune, {"--objective", file("maximise: {metric: gpuUseLoaded}\nsubjectTo: [{metric: "
                                       "gpuUseLoaded, min: baseline-1}]")}),
       3, ":2:41: subjectTo[0].min"},
  };
  for (const auto& [words, exit, message] : cases) {
    const Answer answer = tessera(words);
    EXPECT_EQ(answer.exit, exit) << message;
    EXPECT_THAT(answer.err, HasSubstr(message));
    EXPECT_EQ(answer.out, "") << message;
  }
}

TEST_F(Tuning, AnInterruptedTunePrintsWhatIsDoneAndWritesNothing) {
  // The signal comes once the first result is stored.
  const char* const script = R"sh(folder=$1; shift; "$@" &
      while [ -z "$(find "$folder" -name '*.result')" ] && kill -0 $!; do :; done
      kill $!; wait $!)sh";
  const Answer answer = execute({"/bin/sh",
                                 "-c",
                                 script,
                                 "sh",
                                 scratch.path(""),
                                 TESSERA_BINARY,
                                 "tune",
                                 "-C",
                                 cluster,
                                 "--mix",
                                 mix,
                                 "--gangs",
                                 "200",
                                 "--runs",
                                 "400",
                                 "--results",
                                 scratch.path("cells"),
                                 "--report",
                                 scratch.path("r.html"),
                                 "--out",
                                 scratch.path("o.yaml"),
                                 "-o",
                                 "json"});
  EXPECT_EQ(answer.exit, 130) << answer.err;
  const Tree printed = Tree::parse(answer.out);
  EXPECT_EQ(printed["interrupted"], true);
  EXPECT_EQ(printed["recommended"], false);
  EXPECT_EQ(printed["simulated"],
            std::distance(std::filesystem::directory_iterator(scratch.path("cells")), {}));
  EXPECT_FALSE(std::filesystem::exists(scratch.path("r.html")));
}

}  // namespace
}  // namespace tessera::app_test
