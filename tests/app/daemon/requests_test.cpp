// SPDX-License-Identifier: Apache-2.0
// A request does what it says or is refused, within the caller's rights and the server's limits.
#include <gmock/gmock.h>
#include <sys/stat.h>

#include <fstream>

#include "tests/app/daemon/routes_fixture.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;
using namespace std::string_literals;

const std::string kKueue = "/apis/kueue.x-k8s.io/";

struct Requests : Routes {
  /// Gives each role a token of its own name.
  void allow(const std::vector<std::string>& roles) {
    const std::string file = scratch.path("tokens");
    std::ofstream out(file);
    for (const std::string& role : roles) out << server::token_line(role, role, role);
    out.close();
    chmod(file.c_str(), S_IRUSR | S_IWUSR);
    router.configure(settings, server::Tokens::read(file).value());
  }
  http::Response post_job(const std::string& name, const std::string& metadata) {
    std::string job = rack_job(name, 1);
    return ask({"POST", kJobs, {}, job.insert(job.find(R"("name")"), metadata + ",")});
  }
  static std::string replicas(const std::string& name, int count) {
    return R"({"apiVersion":"leaderworkerset.x-k8s.io/v1","kind":"LeaderWorkerSet","metadata":{"name":")" +
           name + R"("},"spec":{"replicas":)" + std::to_string(count) +
           R"(,"leaderWorkerTemplate":{"size":1,"workerTemplate":{"spec":{"containers":[{"name":"c","image":"i","resources":{"limits":{"nvidia.com/gpu":5}}}]}}}}})";
  }
};

TEST_F(Requests, OnlyAnOperatorPassesAnAdmissionCheck) {
  start();
  allow({"user", "operator"});
  http::Request passes{"PATCH",
                       kWorkloads + "/job-big/status",
                       {},
                       R"({"status":{"admissionChecks":[{"name":"budget","state":"Ready"}]}})",
                       "application/merge-patch+json"};
  passes.token = "user";
  EXPECT_EQ(ask(passes).code, 403);
  passes.token = "operator";
  EXPECT_EQ(ask(passes).code, 200);
}

TEST_F(Requests, AWatchEndsWithItsToken) {
  start();
  allow({"viewer", "admin"});
  const http::Response watch =
      ask({.method = "GET", .path = kJobs, .query = {{"watch", "true"}}, .token = "viewer"});
  EXPECT_FALSE(watch.stream->ready());
  allow({"admin"});
  EXPECT_TRUE(watch.stream->ready());
  ask({.method = "POST", .path = kJobs, .body = rack_job("later", 1), .token = "admin"});
  EXPECT_EQ(api::json_of(drained(*watch.stream))["object"]["code"], 401);
}

TEST_F(Requests, HealthNeedsNoCertificate) {
  EXPECT_FALSE(router.screen({.method = "GET", .path = "/livez", .lacks_certificate = true}));
  EXPECT_EQ(router.screen({.method = "GET", .path = "/statez", .lacks_certificate = true})
                .value_or(http::Response())
                .code,
            401);
}

TEST_F(Requests, WhatIsServedHasTheTypesThatClientsExpect) {
  start();
  ASSERT_EQ(patch(kJobs + "/big",
                  R"({"metadata":{"labels":{"try":7,"ok":true}},"spec":{"parallelism":3.0}})")
                .code,
            200);
  const api::Json found = get(kJobs, {{"labelSelector", "try=7,ok=true"}})["items"];
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0]["spec"]["parallelism"].dump(), "3");
  for (const char* wrong :
       {R"("deletionTimestamp":"soon")", R"("finalizers":"a")", R"("finalizers":[1])",
        R"("deletionGracePeriodSeconds":"1")", R"("ownerReferences":[{"controller":"yes"}])"})
    EXPECT_EQ(post_job("b", wrong).code, 422) << wrong;
  EXPECT_EQ(post_job("b", R"("finalizers":["a/b"],"deletionTimestamp":null)").code, 201);
}

TEST_F(Requests, ADoubtfulDeletionDeletesNothing) {
  start();
  const auto remove = [&](const std::string& body, const std::string& type = "") {
    return ask({"DELETE", kJobs + "/a", {}, body, type}).code;
  };
  const auto in_protobuf = [&](const std::string& fields) {
    return remove("k8s\0\x12"s + static_cast<char>(fields.size()) + fields,
                  "application/vnd.kubernetes.protobuf");
  };
  for (const char* body : {R"({"dryRun":"All"})", R"({"dryRun":true})", R"({"dryRun":["all"]})",
                           R"({"preconditions":"x"})"})
    EXPECT_EQ(remove(body), 400) << body;
  EXPECT_EQ(remove(R"({"dryRun":["All"]})"), 200);
  EXPECT_EQ(in_protobuf("\x2a\x03"
                        "All"),
            200);
  EXPECT_EQ(in_protobuf("\x2a\x09"
                        "All"),
            400);
  EXPECT_EQ(in_protobuf("\x12\x03\x0a\x01x"), 409);  // another uid
  EXPECT_EQ(ask({"GET", kJobs + "/a"}).code, 200);
  EXPECT_EQ(in_protobuf("\x08\x1e"), 200);
  EXPECT_EQ(ask({"GET", kJobs + "/a"}).code, 404);
}

TEST_F(Requests, WhatIsNotDoneGetsAWarning) {
  start();
  EXPECT_THAT(
      patch(kWorkloads + "/job-a", R"({"metadata":{"finalizers":["a/b"]}})").header("Warning"),
      HasSubstr("metadata.finalizers: follows from job/a"));
  EXPECT_EQ(patch(kWorkloads + "/job-a", R"({"metadata":{"labels":{"a":"b"}}})").header("Warning"),
            "");
  for (const std::string name : {"default", "empty"}) {
    ask({"POST", "/api/v1/namespaces", {}, R"({"metadata":{"name":")" + name + "\"}}"});
    EXPECT_EQ(ask({"DELETE", "/api/v1/namespaces/" + name}).header("Warning").find("(2 left)") !=
                  std::string::npos,
              name == "default");
  }
}

TEST_F(Requests, AKueueObjectHasTheVersionOfThePath) {
  start();
  ASSERT_EQ(
      ask({"POST",
           kKueue + "v1beta1/clusterqueues",
           {},
           R"({"metadata":{"name":"c"},"spec":{"cohort":"all","admissionChecks":["x"],"flavorFungibility":{"whenCanBorrow":"Borrow"}}})"})
          .code,
      201);
  const std::string path = kKueue + "v1beta2/clusterqueues/c";
  EXPECT_EQ(
      get(path)["spec"].dump(),
      R"({"admissionChecksStrategy":{"admissionChecks":[{"name":"x"}]},"cohortName":"all","flavorFungibility":{"whenCanBorrow":"MayStopSearch"}})");
  EXPECT_EQ(patch(path, R"({"spec":{"cohortName":"other"}})").code, 200);
  EXPECT_EQ(get(kKueue + "v1beta1/clusterqueues/c")["spec"]["cohort"], "other");

  const std::string old_path = kKueue + "v1beta1/namespaces/default/workloads/job-a";
  const api::Json made = get(kWorkloads + "/job-a");
  ASSERT_EQ(ask({"POST", kBatch, {{"facts", "true"}}, get(old_path).dump()}).code, 200);
  EXPECT_EQ(get(kWorkloads + "/job-a")["status"]["admission"], made["status"]["admission"]);
}

TEST_F(Requests, AJobKeepsAWorkloadThatComesBackAndGoesInOneBatch) {
  start();
  api::Json shown = get(kWorkloads + "/job-a");
  shown["metadata"]["labels"]["note"] = "seen";
  ASSERT_EQ(ask({"POST",
                 kBatch,
                 {{"facts", "true"}},
                 shown.dump() + R"({"type":"DELETED","object":)" + shown.dump() + "}"})
                .code,
            200);
  const api::Json again = get(kWorkloads + "/job-a");
  EXPECT_TRUE(api::at(again, "status.admission").is_object());
  EXPECT_NE(again["metadata"]["uid"], shown["metadata"]["uid"]);
}

TEST_F(Requests, ReclaimedPodsUseNoQuotaAndLongNamesNoRoomInMetrics) {
  start();
  patch(kWorkloads + "/job-a/status",
        R"({"status":{"reclaimablePods":[{"name":"main","count":3}]}})");
  ask({"POST",
       kBatch,
       {},
       R"({"apiVersion":"scheduling.run.ai/v2alpha2","kind":"PodGroup","metadata":{"name":"g"},"spec":{"queue":")" +
           std::string(300, 'k') +
           R"("}}{"apiVersion":"v1","kind":"Pod","metadata":{"name":"p","annotations":{"pod-group-name":"g"}},)"
           R"("spec":{"schedulerName":"kai-scheduler","containers":[{"name":"c","image":"i"}]}})"});
  const std::string text = ask({"GET", "/metrics"}).body;
  EXPECT_THAT(text, testing::ContainsRegex("resource_reserved[^\n]*gpu\"} 4\n"));
  EXPECT_THAT(text, HasSubstr("(other)"));
  EXPECT_THAT(text, testing::Not(HasSubstr("kkk")));
}

TEST_F(Requests, TheWorkloadsOfAnObjectCountInTheTotalSize) {
  settings.max_total_bytes = 200'000;
  start();
  const api::Json both =
      api::json_of(ask({"POST", kBatch, {}, replicas("x", 150) + replicas("y", 150)}).body);
  EXPECT_EQ(both["items"][0]["result"], "created");
  EXPECT_EQ(both["items"][1]["status"]["code"], 507);
  EXPECT_EQ(ask({"POST", kBatch, {}, replicas("x", 300)}).code, 207);
  EXPECT_EQ(ask({"POST", kBatch, {}, replicas("x", 10)}).code, 200);
  EXPECT_EQ(ask({"POST", kBatch, {}, replicas("y", 150)}).code, 200);
}

TEST_F(Requests, ATurnDerivesABoundedNumberOfWorkloads) {
  start();
  std::string sets;
  for (const char* name : {"w", "x", "y", "z"}) sets += replicas(name, 7000);
  const api::Json results = api::json_of(ask({"POST", kBatch, {}, sets}).body)["items"];
  EXPECT_EQ(results[2]["result"], "created");
  EXPECT_EQ(results[3]["status"]["code"], 429);
}

TEST_F(Requests, APatchFarAboveTheObjectLimitIsNotMerged) {
  start();
  EXPECT_EQ(patch(kJobs + "/a", "{" + std::string(std::size_t{3} << 20U, ' ') + "}").code, 413);
}

TEST_F(Requests, AnExplanationFollowsTheState) {
  start();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(get(kJobs + "/big/explain")["result"], "Never");
  patch(kJobs + "/big", R"({"spec":{"parallelism":4}})");
  EXPECT_THAT(api::text_at(get(kJobs + "/big/explain"), "message"), HasSubstr("is admitted"));
}

}  // namespace
}  // namespace tessera::app_test
