// SPDX-License-Identifier: Apache-2.0
#include "ingest/tables/trace_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "ingest/tables/csv_header.h"

namespace tessera::ingest {
namespace {

/// "arrival/run/gpus/limit " of each row, times in milliseconds.
std::string rows_text(const TraceTable& table) {
  std::string out;
  for (const TraceRow& row : table.rows) {
    out += std::to_string(row.arrival / 1'000'000) + "/" + std::to_string(row.run / 1'000'000) +
           "/" + std::to_string(row.gpus) + "/" + std::to_string(row.limit_seconds) + " ";
  }
  return out;
}

TEST(TraceTable, WhatASpreadsheetSavesEqualsTheCleanFile) {
  const std::pair<const char*, const char*> cases[] = {
      {"clean", "time,runSeconds,gpus,limitSeconds\n0,12.5,4,\n1.25,3600,130,7200\n"},
      {"semicolons", "time;runSeconds;gpus;limitSeconds\n0;12.5;4;\n1.250;3600;130;7200\n"},
      {"decimal commas", "time;runSeconds;gpus;limitSeconds\n0;12,5;4,0;\n1,250;3600;130;7200"},
      {"quoted decimal commas",
       "time,runSeconds,gpus,limitSeconds\n0,\"12,5\",4,\n\"1,25\",3600,130,7200"},
      {"tabs", "time\trunSeconds\tgpus\tlimitSeconds\n0\t12.5\t4\t\n1.25\t3600\t130\t7200\n"},
      {"byte-order mark and CRLF",
       "\xEF\xBB\xBFtime,runSeconds,gpus,limitSeconds\r\n0,12.5,4\r\n1.25,3600,130,7200\r\n"},
      {"CR alone", "time,runSeconds,gpus,limitSeconds\r0,12.5,4\r1.25,3600,130,7200\r"},
      {"quotes and spaces",
       "\"time\", \"runSeconds\",\"gpus \",limitSeconds\n\"0\",\"12.5\",\"4\",\"\"\n1.25, 3600 "
       ",130,7200"},
      {"letter case and order",
       "GPUs,LimitSeconds,Time,RUNSECONDS\n4,,0,12.5\n130,7200,1.25,3.6E+03\n"},
      {"title and empty rows",
       "sep=;\n\"Jobs, "
       "May\";;;;\n;;;;\ntime;runSeconds;gpus;limitSeconds;\n\n0;12,5;4;;\n;;;;\n1,25;3600;130;"
       "7200;\n"},
      {"out of order", "time,runSeconds,gpus,limitSeconds\n1.25,3600,130,7200\n0,12.5,4,0\n"},
  };
  for (const auto& [name, text] : cases) {
    const TraceTable table = read_table_text(text, "t.csv");
    EXPECT_TRUE(table.errors.empty()) << name << ": " << table.errors[0].text();
    EXPECT_EQ(rows_text(table), "0/12500/4/0 1250/3600000/130/7200 ") << name;
  }
}

TEST(TraceTable, AFaultNamesItsLineAndItsCause) {
  const std::string head = "time,runSeconds,gpus\n";
  const std::pair<std::string, const char*> cases[] = {
      {"time,runSecond,gpus\n0,1,1",
       "t.csv:1: unknown column \"runSecond\" (did you mean \"runSeconds\"?)"},
      {"time,runSeconds\n0,1", "t.csv:1: gpus: is missing from the header"},
      {"time,time,runSeconds,gpus\n", "time: is in the header twice"},
      {"0,1,1\n", "t.csv:1: there is no header"},
      {head + "03/04/2026,1,1",
       "t.csv:2: time: \"03/04/2026\" may have the day or the month first"},
      {head + "14/03/2026,1,0\n03/15/2026,1,1",
       "t.csv:3: time: \"03/15/2026\" has the month first"},
      {head + "0,01:30,1", "or a duration such as 01:30:00"},
      {head + "\n0,1,5,1",
       "t.csv:3: has 4 cells, but the header has 3 (a decimal comma needs quotes)"},
      {head + "0,\"3,600\",1", "t.csv:2: runSeconds: \"3,600\" may have a thousands separator"},
      {head + "0,\"1,003,600.5\",1", "may have a thousands separator"},
      {"time;runSeconds;gpus\n0;3.600;1", "may have a thousands separator"},
      {head + "0,\"1,1", "t.csv:2: a quote is misplaced or is not closed"},
      {head + "0,5k,1", "runSeconds: \"5k\" is not a number of seconds"},
      {head + "-1,5,1", "time: \"-1\" is not a number of seconds"},
      {head + "0,5,1.5", "gpus: \"1.5\" is not a whole number"},
      {head + "2026-13-01,5,1", "or a date such as"},
      {"time,start,end,gpus\n0,9,8,1", "t.csv:2: end: is before start"},
      {"id,gpu_num,submit_time,duration\n1,8,0,5",
       "--columns time=submit_time,runSeconds=duration,gpus=gpu_num"},
      {"time,runSeconds,gpus,limitSecond\n0,1,1,1", "did you mean \"limitSeconds\"?"},
      {head + "0,5", "t.csv:2: gpus: is empty"},
  };
  for (const auto& [text, message] : cases) {
    const TraceTable table = read_table_text(text, "t.csv");
    ASSERT_EQ(table.errors.size(), 1u) << text;
    EXPECT_THAT(table.errors[0].text(), testing::HasSubstr(message));
    EXPECT_TRUE(table.rows.empty()) << text;
  }
}

TEST(TraceTable, GoodRowsStayAndFaultsBeyondAHundredAreCounted) {
  std::string text = "time,runSeconds,gpus\n";
  for (int i = 0; i < 150; ++i) text += "x,1,1\n";
  const TraceTable table = read_table_text(text + "2,1,8\n", "t.csv");
  EXPECT_EQ(rows_text(table), "2000/1000/8/0 ");
  EXPECT_EQ(table.errors.back().text(), "t.csv: 50 more rows are faulty");
}

TEST(TraceTable, SwfTakesTheRequestedSizeOrElseTheAllocatedOne) {
  const TraceTable table = read_table_text(
      "; MaxProcs: 64\n1 0 9 60 8 -1 -1 16 900 -1 1\n2 5 9 30 8 -1 -1 -1 -1 -1 1\n"
      "3 6 9 -1 8 -1 -1 8 60\n4 7 9 30 -1 -1 -1 -1 60\n5 8\n",
      "log.SWF.gz");
  EXPECT_EQ(rows_text(table), "0/60000/16/900 5000/30000/8/0 ");
  EXPECT_THAT(table.notes, testing::ElementsAre("1 row of log.SWF.gz left out: no run time",
                                                "1 row of log.SWF.gz left out: no size"));
  ASSERT_EQ(table.errors.size(), 1u);
  EXPECT_EQ(table.errors[0].where.line, 6);
}

TEST(TraceTable, DatesAndDurationsMayHaveTheFormsOfASpreadsheet) {
  const std::pair<const char*, const char*> dates[] = {
      {"2026-03-01 00:05:00", "2026-03-14 20:05:00"},
      {"2026/3/1 0:05", "2026/03/14 20:05:00"},
      {"01.03.2026 00:05", "14.03.26 20:05"},
      {"01/03/2026 00:05", "14/03/2026 20:05"},
      {"3/1/26 12:05 AM", "3/14/2026 8:05:00 pm"},
      {"1 Mar 2026 0:05", "14-Mar-26 20:05"},
      {"March 1, 2026 0:05 UTC", "Mar 14, 2026, 9:05 PM +01:00"}};
  for (const auto& [first, second] : dates) {
    TraceTable table = read_table_text(std::string("time\trunSeconds\tgpus\n") + first +
                                           "\t1:30:00\t4\n" + second + "\t1 days 00:00:01.5\t8",
                                       "t.tsv");
    EXPECT_TRUE(table.errors.empty()) << first;
    EXPECT_EQ(count_dates_from_first({&table, 1}) / 1'000'000'000, 1'772'323'500) << first;
    EXPECT_EQ(rows_text(table), "0/5400000/4/0 1195200000/86401500/8/0 ") << first;
  }
}

TEST(TraceTable, TheFactorRoundsSizesUp) {
  EXPECT_EQ(rows_text(read_table_text("time,runSeconds,gpus\n0,1,1\n0,1,30\n0,1,31", "t.csv",
                                      {.gpu_factor = 0.1})),
            "0/1000/1/0 0/1000/3/0 0/1000/4/0 ");
}

TEST(TraceTable, AForeignLogIsReadWithItsOwnColumnsAndDates) {
  TraceTable table = read_table_text(
      ",user,gpu_num,submitted,start,end\n"
      "0,\"a, b\",8.0,2026-03-01 08:00:00+08:00,2026-03-01T00:01:00Z,2026-03-01 00:02\n"
      "1,c,0,2026-03-01,2026-03-01,2026-03-02\n"
      "2,c,4,2026-03-01,NaT,2026-03-02\n"
      "3,c,1,2026-03-01 01:00:10 +0100,2026-03-02 00:00:00 UTC,2026-03-03\n",
      "t.csv", {.columns = *parse_column_names("gpus=gpu_num,time=submitted")});
  count_dates_from_first({&table, 1});
  EXPECT_EQ(rows_text(table), "0/60000/8/0 10000/86400000/1/0 ");
  EXPECT_THAT(table.notes, testing::ElementsAre("these columns of t.csv are ignored: user",
                                                "1 row of t.csv left out: no GPUs",
                                                "1 row of t.csv left out: no run time"));
  for (const char* wrong : {"gpu=a", "gpus", "gpus=", "gpus=a,gpus=b", "time=a,gpus=a"})
    EXPECT_FALSE(parse_column_names(wrong)) << wrong;
}

TEST(TraceTable, ATimeThatIsNotSetLeavesItsRowOut) {
  const std::string head = "time,start,end,gpus\n1800000000,1800000000,1800000060,4\n";
  const std::pair<std::string, std::string> cases[] = {
      {head + "1800000000,0,1800000060,4", "a start before the arrival"},
      {head + "1800000000,1970-01-01 01:00,1800000060,4", "a start before the arrival"},
      {head + "1800000000,1800000000,0,4", "no run time"},
      {head + "0,0,1800000060,4", "no time of arrival"},
      {"time,runSeconds,gpus\n1800000000,60,4\n0,60,4", "no time of arrival"}};
  for (const auto& [text, cause] : cases) {
    const TraceTable table = read_table_text(text, "t.csv");
    EXPECT_EQ(rows_text(table), "1800000000000/60000/4/0 ") << text;
    EXPECT_THAT(table.notes, testing::ElementsAre("1 row of t.csv left out: " + cause));
  }
}

TEST(TraceTable, AQuotedCellSpansLinesButAnOpenQuoteSpoilsOnlyItsOwn) {
  const TraceTable table = read_table_text(
      "time;\"run\r\ntime\";gpus;command\n"
      "0;1;1;\"a \"\"b\"\"\n\n9;9;9;c\"\n"
      "1;1;2;\"open\n"
      "2;1;3;\"x\ny\"\n",
      "t.csv", {.columns = {{"runSeconds", "run time"}}});
  EXPECT_EQ(rows_text(table), "0/1000/1/0 2000/1000/3/0 ");
  ASSERT_EQ(table.errors.size(), 1U);
  EXPECT_EQ(table.errors[0].where.line, 6);
}

TEST(TraceTable, TheSuggestedColumnsAreOneWordOfAShell) {
  const std::string text = "Submit $(x),\"Duration, s\",Job's GPUs\n0,60,4\n";
  EXPECT_THAT(
      read_table_text(text, "t.csv").errors.at(0).message,
      testing::EndsWith(R"( 'time=Submit $(x),"runSeconds=Duration, s",gpus=Job'\''s GPUs')"));
  const auto columns =
      parse_column_names(R"(time=Submit $(x),"runSeconds=Duration, s",gpus=Job's GPUs)");
  EXPECT_EQ(rows_text(read_table_text(text, "t.csv", {.columns = columns.value()})),
            "0/60000/4/0 ");
}

TEST(TraceTable, DayNumbersCauseAWarning) {
  const std::string text = "time,runSeconds,gpus\n46023.5,60,4\n46024,60,4\n";
  EXPECT_THAT(
      read_table_text(text, "t.csv").warnings.at(0).text(),
      testing::StartsWith("t.csv:2: time: the times look like a spreadsheet's day numbers"));
  EXPECT_TRUE(read_table_text(text + "0,60,4", "t.csv").warnings.empty());
}

}  // namespace
}  // namespace tessera::ingest
