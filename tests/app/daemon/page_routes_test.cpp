// SPDX-License-Identifier: Apache-2.0
// The page's files, and the paths that it reads. tests/ui runs the page itself.
#include <gmock/gmock.h>

#include "tests/app/daemon/routes_fixture.h"

namespace tessera::app_test {
namespace {

TEST_F(Routes, ALinkOnAnotherSiteOpensThePageButReadsNothing) {
  start();
  http::Request request{"GET", "/ui"};
  request.fetch_site = "cross-site";
  const http::Response page = router.screen(request).value();
  EXPECT_EQ(page.code, 200);
  EXPECT_THAT(page.header("Content-Security-Policy"),
              testing::AllOf(testing::StartsWith("default-src 'none'"),
                             testing::Not(testing::HasSubstr("unsafe"))));
  request.path = "/-/map";
  EXPECT_EQ(router.screen(request).value().code, 403);
  EXPECT_EQ(router.screen({"GET", "/ui/../-/dump"}).value().code, 404);
  EXPECT_EQ(router.screen({"POST", "/ui"}).value().code, 405);
}

TEST_F(Routes, TheMapFollowsChangesAndSaysWhenThereAreNone) {
  start();
  const api::Json map = get("/-/map");
  EXPECT_EQ(map["totals"]["free"], 16);
  EXPECT_EQ(map["domains"][0]["hosts"][0]["origin"], "job/a");
  EXPECT_EQ(ask({"GET", "/-/map", {{"after", map["seq"].dump()}}}).code, 204);
  EXPECT_EQ(
      get("/-/map", {{"workload", map["domains"][0]["hosts"][0]["workload"]}})["domains"].size(),
      1U);
  ask({"DELETE", kJobs + "/a"});
  EXPECT_EQ(get("/-/map", {{"after", map["seq"].dump()}})["totals"]["free"], 32);
  EXPECT_EQ(ask({"GET", "/-/map", {{"level", "rack"}, {"domain", "nowhere"}}}).code, 404);
  EXPECT_EQ(ask({"GET", "/-/map", {{"level", "rack"}}}).code, 400);
}

TEST_F(Routes, ADrainPreviewRefusesABodyOfTheWrongShape) {
  start();
  for (const char* body : {"", "[]", R"({"objects":[1]})", R"({"objects":[],"evict":"yes"})"})
    EXPECT_EQ(ask({"POST", "/-/drain-preview", {}, body}).code, 400) << body;
  EXPECT_EQ(ask({"POST", "/-/drain-preview", {}, R"({"objects":["rack/none"]})"}).code, 404);
  EXPECT_EQ(ask({"GET", "/-/drain-preview"}).code, 405);
}

TEST_F(Routes, WorkloadsAreSearchedSortedAndCut) {
  start();
  const auto names = [&](std::map<std::string, std::string> query) {
    const api::Json list = get("/-/workloads", std::move(query));
    std::string all;
    for (const api::Json& each : list["items"]) all += each["origin"].get<std::string>() + " ";
    return all;
  };
  EXPECT_EQ(names({}), "job/big job/a ");
  EXPECT_EQ(names({{"sort", "gpus"}}), "job/a job/big ");
  EXPECT_EQ(names({{"sort", "waited"}, {"descending", "true"}}), "job/big job/a ");
  EXPECT_EQ(names({{"sort", "gpus"}, {"descending", "true"}, {"offset", "1"}}), "job/a ");
  EXPECT_EQ(names({{"search", "NEVER default"}}), "job/big ");
  EXPECT_EQ(names({{"offset", "9223372036854775807"}}), "");
  EXPECT_EQ(ask({"GET", "/-/workloads", {{"sort", "colour"}}}).code, 400);
  EXPECT_EQ(ask({"GET", "/-/workloads", {{"limit", "1001"}}}).code, 400);
}

TEST_F(Routes, TheQueueTreeListsACircleOfCohortsOnce) {
  start();
  ask({"POST", kBatch, {}, R"(
{"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "Cohort", "metadata": {"name": "one"}, "spec": {"parentName": "two"}}
{"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "Cohort", "metadata": {"name": "two"}, "spec": {"parentName": "one"}}
)"});
  const api::Json tree = get("/-/queues");
  std::string all;
  for (const api::Json& each : tree["items"]) {
    if (each["kind"] == "Cohort") all += each["name"].get<std::string>() + each["depth"].dump();
  }
  EXPECT_EQ(all, "one0two1");
}

}  // namespace
}  // namespace tessera::app_test
