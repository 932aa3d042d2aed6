// SPDX-License-Identifier: Apache-2.0
// tests/cluster/test_api_model.py sends the same requests to a real API server.
#include "tests/server/simulation/fake_api_server.h"

#include <gmock/gmock.h>

#include <fstream>

namespace tessera::simulation {
namespace {

TEST(FakeApiServer, AnswersTheTableAsARealServerDoes) {
  EventLoop loop(1);
  FakeApiServer server(loop);
  std::ifstream table(TESSERA_TEST_DATA "/api-requests.jsonl");
  constexpr std::string_view kVariable = "$KEPT";
  std::string kept;
  int rows = 0;
  for (std::string line; std::getline(table, line); ++rows) {
    if (const std::size_t at = line.find(kVariable); at != std::string::npos)
      line.replace(at, kVariable.size(), kept);
    const Json row = Json::parse(line);
    const Answer answer = server.handle({text(row, {"verb"}), "", text(row, {"path"}),
                                         row.contains("body") ? row["body"].dump() : ""});
    ASSERT_EQ(answer.code, number(row, {"code"})) << row["about"];
    if (row.contains("keep"))
      kept = text(Json::parse(answer.body), {"metadata", text(row, {"keep"})});
  }
  EXPECT_GT(rows, 30);
}

}  // namespace
}  // namespace tessera::simulation
