// SPDX-License-Identifier: Apache-2.0
// Rows as the loader turns them into gangs, and the options that change any trace.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "ingest/load/load.h"
#include "model/codec/record_text.h"

namespace tessera::ingest {
namespace {

constexpr std::int64_t kOneSecond = 1'000'000'000;

std::string racks_of(int racks, int trays, int gpus, const std::string& spec = "{}") {
  std::string out;
  for (int i = 0; i < racks * trays; ++i) {
    const std::string name = "n" + std::to_string(i);
    out +=
        R"({"apiVersion":"v1","kind":"Node","metadata":{"name":")" + name +
        R"(","labels":{"kubernetes.io/hostname":")" + name + R"(","nvidia.com/gpu.clique":"r)" +
        std::to_string(i / trays) + R"("}},"spec":)" + spec +
        R"(,"status":{"conditions":[{"type":"Ready","status":"True"}],"allocatable":{"pods":"9","nvidia.com/gpu":")" +
        std::to_string(gpus) + "\"}}}\n";
  }
  return out;
}

Loaded with_trace(const std::string& cluster, const std::string& trace, const char* file,
                  TraceOptions options = {}) {
  const config::Settings settings = config::built_in_settings();
  Loader loader(settings);
  loader.change_trace(std::move(options));
  loader.read_trace_text(trace, file);
  loader.read_text(cluster, "cluster", Role::kState);
  return loader.finish();
}

TEST(TraceRow, SizesAreRoundedToTheTraysAndRacksOfTheCluster) {
  struct Case {
    int trays, tray_gpus;
    std::int64_t gpus, pods, gpus_per_pod, slice;
  };
  for (const Case& each : {Case{18, 4, 3, 1, 3, 0},
                           {18, 4, 5, 2, 4, 0},
                           {18, 4, 72, 18, 4, 0},
                           {18, 4, 73, 32, 4, 16},
                           {18, 4, 129, 48, 4, 16},
                           {9, 8, 8, 1, 8, 0},
                           {9, 8, 80, 16, 8, 8}}) {
    const Loaded loaded =
        with_trace(racks_of(2, each.trays, each.tray_gpus),
                   "time,runSeconds,gpus\n0,1," + std::to_string(each.gpus), "t.csv");
    ASSERT_EQ(loaded.trace.size(), 1u);
    const solver::PodSet& pods = loaded.trace[0].workload->gang.pod_sets[0];
    EXPECT_EQ(pods.count, each.pods) << each.gpus;
    EXPECT_EQ(pods.request.get(topology::gpu_resource()), each.gpus_per_pod) << each.gpus;
    EXPECT_EQ(pods.topology.required.has_value(), each.slice == 0) << each.gpus;
    EXPECT_EQ(pods.topology.layers.empty() ? 0 : pods.topology.layers[0].size, each.slice)
        << each.gpus;
    EXPECT_EQ(loaded.trace[0].where.line, 2);
    EXPECT_EQ(loaded.trace[0].workload->where.line, 2);
  }
}

TEST(TraceRow, AClusterHoldsWhatItsEmptyRacksHold) {
  const RowCluster cluster(
      with_trace(racks_of(3, 18, 4, R"({"taints":[{"key":"gpu","effect":"NoSchedule"}]})"), "", "t")
          .inventory);
  EXPECT_EQ(cluster.usable_gpus, 216);
  EXPECT_THAT(cluster.tolerated, testing::ElementsAre("gpu"));
  EXPECT_TRUE(cluster.holds(cluster.gang_of({.gpus = 192})));
  EXPECT_FALSE(cluster.holds(cluster.gang_of({.gpus = 193})));
  EXPECT_TRUE(cluster.holds(cluster.gang_of({.gpus = 72, .pods = 72})));
  EXPECT_FALSE(cluster.holds(cluster.gang_of({.gpus = 73, .pods = 73})));
  EXPECT_FALSE(cluster.holds(cluster.gang_of({.gpus = 8, .pods = 1})));
}

std::string lines_of_rows(const std::vector<TraceRow>& rows) {
  const RowCluster cluster(with_trace(racks_of(1, 2, 4), "", "t").inventory);
  std::string lines;
  for (std::size_t i = 0; i < rows.size(); ++i)
    lines += cluster.line_text(rows[i], static_cast<std::int64_t>(i));
  return lines;
}

TEST(TraceOptions, RowsAreCutAndThenStretchedInEveryFormat) {
  const std::string csv = "time,runSeconds,gpus\n0,9,1\n10,100,4\n11,50,7\n14,0,1\n99,9,1\n";
  for (const auto& [text, file] :
       {std::pair(csv, "t.csv"), {lines_of_rows(read_table_text(csv, "t.csv").rows), "t.jsonl"}}) {
    // 400 + 400 GPU seconds after rounding, on 8 GPUs at half load, take 200 s.
    const Loaded loaded =
        with_trace(racks_of(1, 2, 4), text, file, {.first_row = 1, .end_row = 4, .load = 0.5});
    std::vector<std::int64_t> arrivals;
    for (const TraceEntry& entry : loaded.trace) {
      arrivals.push_back(entry.arrival / kOneSecond);
      EXPECT_EQ(entry.workload->created, entry.arrival);
    }
    EXPECT_THAT(arrivals, testing::ElementsAre(10, 60, 210)) << file;
  }
}

TEST(TraceOptions, WhatCannotBeDoneNamesItsFlag) {
  const std::string one = lines_of_rows({{.run = kOneSecond}});
  for (const auto& [options, flag] : {std::pair(TraceOptions{.gpu_factor = 2}, "--gpu-factor"),
                                      {TraceOptions{.first_row = 1}, "--rows"},
                                      {TraceOptions{.load = 1}, "--load"}}) {
    const Loaded loaded = with_trace(racks_of(1, 2, 4), one, "t.jsonl", options);
    ASSERT_EQ(loaded.errors.size(), 1u) << flag;
    EXPECT_EQ(loaded.errors[0].code, ErrorCode::kUsage);
    EXPECT_THAT(loaded.errors[0].message, testing::HasSubstr(flag));
  }
}

TEST(TraceOptions, ANoteSaysWhenSlicesCannotCarryTheLoad) {
  const auto notes = [](double load) {
    return with_trace(racks_of(2, 18, 4), "time,runSeconds,gpus\n0,9,128\n9,9,128", "t.csv",
                      {.load = load})
        .notes;
  };
  EXPECT_THAT(notes(0.9), testing::Contains(testing::HasSubstr("fill only 89 %")));
  EXPECT_THAT(notes(0.88), testing::Each(testing::Not(testing::HasSubstr("fill only"))));
}

TEST(TraceForms, AJobLikeAnEarlierOneIsWhatItWouldBeAlone) {
  std::vector<TraceRow> rows;
  for (std::int64_t i = 0; i < 12; ++i)
    rows.push_back({.arrival = i * i, .gpus = 1 + i % 2, .priority = i < 8 ? "" : "absent"});
  const std::string lines = lines_of_rows(rows);
  const Loaded all = with_trace(racks_of(1, 2, 4), lines, "t");
  ASSERT_EQ(all.trace.size(), rows.size());
  std::istringstream stream(lines);
  int number = 0;
  for (std::string line; std::getline(stream, line); ++number) {
    core::Workload workload = *all.trace[static_cast<std::size_t>(number)].workload;
    const Loaded alone = with_trace(
        racks_of(1, 2, 4), std::string(static_cast<std::size_t>(number), '\n') + line, "t");
    workload.templates = alone.trace.at(0).workload->templates;  // numbered in the order of reading
    EXPECT_EQ(core::text_of_value(workload), core::text_of_value(*alone.trace[0].workload));
  }
  EXPECT_THAT(all.warnings.back().message, testing::EndsWith("(and 3 more of the trace)"));
}

TEST(TraceForms, EachLineOfAFaultyFormHasItsOwnError) {
  std::string line = lines_of_rows({{}}), lines;
  line.replace(line.find(R"("parallelism":1)"), 15, R"("parallelism":"x")");
  for (const char name : {'a', 'b', 'c'})
    lines += std::string(line).replace(line.find("j0"), 2, 1, name);
  std::vector<std::string> places;
  for (const Error& error : with_trace(racks_of(1, 2, 4), lines, "t").errors)
    places.push_back(std::to_string(error.where.line) + " " + error.where.object);
  EXPECT_THAT(places,
              testing::ElementsAre("1 Job default/a", "2 Job default/b", "3 Job default/c"));
}

}  // namespace
}  // namespace tessera::ingest
