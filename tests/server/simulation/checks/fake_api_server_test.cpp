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
  std::map<std::string, std::string> variables{{"$NAMESPACE", "ml"}};
  int rows = 0;
  for (std::string line; std::getline(table, line); ++rows) {
    for (const auto& [name, value] : variables) {
      for (std::size_t at = 0; (at = line.find(name)) != std::string::npos;)
        line.replace(at, name.size(), value);
    }
    const Json row = Json::parse(line);
    const Answer answer = server.handle({text(row, {"verb"}), "", text(row, {"path"}),
                                         row.contains("body") ? row["body"].dump() : ""});
    ASSERT_EQ(answer.code, number(row, {"code"})) << row["about"];
    if (row.contains("keep"))
      variables["$KEPT"] = text(Json::parse(answer.body), {"metadata", text(row, {"keep"})});
  }
  EXPECT_GT(rows, 30);
}

}  // namespace
}  // namespace tessera::simulation
