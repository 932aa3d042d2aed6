// SPDX-License-Identifier: Apache-2.0
// The routes and a Service in this process, without sockets.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <nlohmann/json.hpp>
#include <random>

#include "tests/app/daemon/routes_fixture.h"
#include "tests/support/soak.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;

TEST_F(Routes, NothingIsShownOrAnsweredBeforeItIsDurableAndTooMuchOfItGets429) {
  settings.max_undurable_changes = 2;
  start();
  std::unique_lock stalled(disk);
  auto first = send({"POST", kJobs, {}, rack_job("b", 1)}),
       again = send({"POST", kJobs, {}, rack_job("b", 1)});
  const http::Response refused = ask({"POST", kJobs, {}, rack_job("c", 1)});
  EXPECT_EQ(refused.code, 429);
  EXPECT_EQ(refused.headers.at(0).first, "Retry-After");
  EXPECT_EQ(ask({"GET", kJobs + "/b"}).code, 404);
  EXPECT_EQ(get("/statez")["settled"], false);
  stalled.unlock();
  EXPECT_EQ(first.get()().code, 201);
  EXPECT_EQ(again.get()().code, 409);
  EXPECT_EQ(ask({"GET", kJobs + "/b"}).code, 200);
}

TEST_F(Routes, HealthFailsWhileATurnTakesLongerThanTheTimeout) {
  const auto liveness = std::make_shared<server::Liveness>();
  router.watch(liveness);
  settings.liveness_timeout = 0;
  router.configure(settings, {});
  EXPECT_EQ(ask({"GET", "/livez"}).code, 200);
  {
    const server::Liveness::Turn turn(*liveness);
    EXPECT_EQ(ask({"GET", "/livez"}).code, 503);
    settings.liveness_timeout = 3600 * config::kNanosPerSecond;
    router.configure(settings, {});
    EXPECT_EQ(ask({"GET", "/livez"}).code, 200);
  }
}

TEST_F(Routes, BeyondTheTotalSizeOnlyGrowthIsRefused) {
  settings.max_total_bytes = 8192;
  start();
  EXPECT_EQ(ask({"POST",
                 kJobs,
                 {},
                 rack_job("b", 1).insert(1, R"("x":")" + std::string(4000, 'x') + "\",")})
                .code,
            507);
  EXPECT_EQ(ask({"DELETE", kJobs + "/a"}).code, 200);
}

TEST_F(Routes, ThePartsOfAWorkloadAreAlsoReadThroughItsJob) {
  start();
  const api::Json why = get(kJobs + "/big/explain");
  EXPECT_EQ(why["result"], "Never");
  EXPECT_EQ(why["message"], get(kWorkloads + "/job-big/explain")["message"]);
  EXPECT_EQ(get(kJobs + "/a/explain")["message"], "is admitted in ClusterQueue q, on n[0-3]");
  EXPECT_EQ(get(kJobs + "/a/pods")["items"][3]["node"], "n3");
  EXPECT_EQ(get(kJobs + "/a/assignment")["admission"],
            get(kWorkloads + "/job-a")["status"]["admission"]);
  const api::Json admitted = get(kWorkloads + "/job-a");
  ask({"DELETE", kJobs + "/a"});
  EXPECT_EQ(get("/decisions/" + api::text_at(admitted, "metadata.resourceVersion"))["workload"],
            admitted);
}

TEST_F(Routes, ATableTellsNeverFromWaitsAndFollowsTheNodes) {
  start();
  const auto results = [&](const std::string& path) {
    std::string text;
    const api::Json table = api::json_of(
        ask({.method = "GET", .path = path, .accept = "application/json;as=Table"}).body);
    for (const api::Json& row : table["rows"]) text += row["cells"][4].get<std::string>() + " ";
    return text;
  };
  ask({"POST", kBatch, {}, rack_job("b", 4) + rack_job("c", 4) + rack_job("fat", 1, 5)});
  EXPECT_EQ(results(kWorkloads), "Placed Placed Never Waits Never ");  // a b big c fat
  EXPECT_EQ(results(kWorkloads + "/job-big"), "Never ");
  api::Json fifth = get("/api/v1/nodes/n0");
  fifth["metadata"] = {{"name", "n8"}, {"labels", fifth["metadata"]["labels"]}};
  fifth["metadata"]["labels"]["kubernetes.io/hostname"] = "n8";
  EXPECT_EQ(ask({"POST", "/api/v1/nodes", {}, api::text_of(fifth)}).code, 201);
  EXPECT_EQ(results(kWorkloads), "Placed Placed Waits Waits Never ");
}

TEST_F(Routes, AWatchOfATableTellsNeverFromWaits) {
  start();
  const auto watch = send({"GET",
                           kWorkloads + "/job-big",
                           {{"watch", "true"}},
                           "",
                           "",
                           "application/json;as=Table"})
                         .get()();
  std::string text;
  watch.stream->next(text);
  get(kJobs + "/big/explain");  // This is answered after the watch's question.
  watch.stream->next(text);
  EXPECT_THAT(text, HasSubstr(R"("Never","TopologyFit")"));
}

TEST_F(Routes, LargeBatchesBesideReadersAndNewDefinitionsAreAllKeptOverACrash) {
  constexpr int kWriters = 3, kBatches = 4, kJobsInBatch = 50;
  start();
  const auto write = [&](int writer) {
    for (int batch = 0; batch < kBatches; ++batch) {
      const std::string name = "w" + std::to_string(writer) + "-" + std::to_string(batch);
      std::string text =
          R"({"apiVersion":"scheduling.k8s.io/v1","kind":"PriorityClass","value":1,"metadata":{"name":")" +
          name + "\"}}\n";
      for (int i = 0; i < kJobsInBatch; ++i)
        text += rack_job(name + "-" + std::to_string(i), 1 + i % 5);
      EXPECT_EQ(ask({"POST", kBatch, {}, text}).code, 200);
      for (const std::string& path : {kWorkloads, kJobs + "/big/explain", std::string("/metrics")})
        EXPECT_EQ(ask({"GET", path, {{"limit", "20"}}, "", "", "application/json;as=Table"}).code,
                  200);
    }
  };
  std::vector<std::future<void>> writers(kWriters);
  for (int i = 0; i < kWriters; ++i)
    writers[static_cast<std::size_t>(i)] = std::async(std::launch::async, write, i);
  writers.clear();
  EXPECT_EQ(get(kJobs)["items"].size(), 2U + kWriters * kBatches * kJobsInBatch);
  const api::Json hash = get("/statez")["hash"];
  service = nullptr;
  start();
  EXPECT_EQ(get("/statez")["hash"], hash);
}

TEST_F(Routes, SelectorsFollowKubernetes) {
  start();
  const std::pair<const char*, int> cases[] = {
      {"nvidia.com/gpu.clique", 8},
      {"!x", 8},
      {"x!=y", 8},
      {"x notin (y)", 8},
      {"x=", 0},
      {"x>1", 0},
      {" kubernetes.io/hostname in (n1, n5) , nvidia.com/gpu.clique==r1", 1},
      {"x in y", -1},
      {"!x=y", -1},
      {"x>y", -1},
      {",", -1},
      {"x in (a b)", -1}};
  for (const auto& [selector, count] : cases) {
    api::Json list = get("/api/v1/nodes", {{"labelSelector", selector}});
    EXPECT_EQ(list["code"] == 400 ? -1 : static_cast<int>(list["items"].size()), count) << selector;
  }
  api::Json page =
      get("/api/v1/nodes", {{"labelSelector", "nvidia.com/gpu.clique=r1"}, {"limit", "3"}});
  EXPECT_EQ(page["items"].size(), 3U);
  ask({"DELETE", "/api/v1/nodes/n7"});
  EXPECT_EQ(get("/api/v1/nodes",
                {{"continue", page["metadata"]["continue"]}})["items"][0]["metadata"]["name"],
            "n7");
}

TEST_F(Routes, AWatchTellsWhatBeginsAndCeasesToMatchAndWatchesAreCounted) {
  settings.max_watches = 1;
  start();
  const http::Request request{"GET", kJobs, {{"watch", "1"}, {"labelSelector", "mark=1"}}};
  http::Response watch = ask(request);
  EXPECT_EQ(watch.body, "");
  EXPECT_EQ(ask(request).code, 429);
  for (const auto& [mark, type] : {std::pair("1", "ADDED"), std::pair("2", "DELETED")}) {
    EXPECT_FALSE(watch.stream->ready());
    patch(kJobs + "/a", R"({"metadata":{"labels":{"mark":")" + std::string(mark) + "\"}}}");
    EXPECT_EQ(api::json_of(drained(*watch.stream))["type"], type);
  }
  watch.stream = nullptr;
  EXPECT_EQ(ask(request).code, 200);
}

TEST_F(Routes, MetricsCountEachEvictionOnceWithItsReason) {
  start();
  ask({"POST", kJobs, {}, rack_job("b", 3)});
  for (int i = 0; i < 2; ++i) patch(kWorkloads + "/job-a", R"({"spec":{"active":false}})");
  for (const char* node : {"n7", "n4"}) ask({"DELETE", std::string("/api/v1/nodes/") + node});
  const std::string text = ask({"GET", "/metrics"}).body;
  for (const char* line :
       {R"(evicted_workloads_total{queue="q",reason="Deactivated"} 1)",
        R"(evicted_workloads_total{queue="q",reason="NodeFailures"} 1)",
        R"(admitted_workloads_total{queue="q"} 3)", R"(resource="nvidia.com/gpu"} 12)",
        R"(admission_rack_ratio_bucket{queue="q",le="1"} 3)", R"(free_slots{topology="default"} 3)",
        R"(startable_segments{size="4",topology="default"} 0)"})
    EXPECT_THAT(text, HasSubstr(line + std::string("\n")));
}

class RandomRequests {
 public:
  RandomRequests(api::Json document, std::vector<api::Json> objects)
      : document_(std::move(document)), objects_(std::move(objects)) {
    for (const auto& each : document_["paths"].items()) paths_.push_back(each.key());
  }

  http::Request next() {
    api::Json object = one_of(objects_);
    std::string path = one_of(paths_);
    // Every second request is about a kind of which there are objects.
    for (const bool known = chance(2);
         known && api::text_at(document_["paths"][path], "get.summary")
                          .find("a " + api::text_at(object, "kind")) == std::string::npos;)
      path = one_of(paths_);
    if (chance(4) && path.ends_with("/{name}")) path.resize(path.size() - 7);
    const std::string method =
        one_of<std::string>({"get", "post", "put", "patch", "patch", "delete"});
    const api::Json operation = api::at(document_["paths"][path], method);
    http::Request out{method, path};
    for (char& c : out.method) c = static_cast<char>(std::toupper(c));
    for (const auto& [name, value] : {std::pair<std::string, std::string>("{namespace}", "default"),
                                      {"{name}", api::text_at(object, "metadata.name")},
                                      {"{seq}", "12"}}) {
      if (const std::size_t at = out.path.find(name); at != std::string::npos)
        out.path.replace(at, name.size(), chance(8) ? word() : value);
    }
    for (const api::Json& each : api::at(operation, "parameters")) {
      const std::string reference = each["$ref"];
      if (chance(6)) out.query[reference.substr(reference.rfind('/') + 1)] = word();
    }
    for (const auto& each : api::at(operation, "requestBody.content").items()) {
      if (out.content_type.empty() || chance(2)) out.content_type = each.key();
    }
    if (chance(3)) out.accept = "application/json;as=Table";
    object["metadata"].erase("resourceVersion");
    for (int i = 0; i < 2; ++i) spoil(object);
    out.body = api::text_of(object);
    if (const std::size_t at = out.body.find("12345"); at != std::string::npos)
      out.body.replace(at, 5, one_of<std::string>({"1e999", "-0", "1.5", "18446744073709551616"}));
    if (chance(20)) out.body.resize(random_() % out.body.size());
    return out;
  }

 private:
  bool chance(unsigned of) { return random_() % of == 0; }
  template <class T>
  T one_of(const std::vector<T>& all) {
    return all[random_() % all.size()];
  }
  std::string word() {
    return one_of<std::string>({"true", "true", "1", "All", "Strict", "-1", "a=b", "1_a_b", "\xff%",
                                "..", "99999999999999999999", "metadata.uid!=x"});
  }

  void spoil(api::Json& value) {
    static const std::vector<api::Json> kOdd = api::json_of(
        R"([null, [], {}, "", "x", 0, 3, -1, true, 12345, [null], [{}], {"$patch": "delete"}, 9223372036854775807])");
    if (!value.is_structured() || value.empty() || chance(12)) {
      value = one_of(kOdd);
    } else {
      spoil(*std::next(value.begin(), static_cast<std::ptrdiff_t>(random_() % value.size())));
    }
  }

  api::Json document_;
  std::vector<api::Json> objects_;
  std::vector<std::string> paths_;
  std::mt19937 random_{static_cast<std::uint64_t>(testing::UnitTest::GetInstance()->random_seed()) *
                       static_cast<unsigned>(GTEST_FLAG_GET(shuffle))};
};

TEST_F(Routes, RandomRequestsOfTheOpenApiDocumentGiveNo500AndAnErrorChangesNothing) {
  start();
  const std::string first = ask({"GET", "/-/dump"}).body;
  std::vector<api::Json> objects;
  for (const std::string& line : lines_of(first.substr(first.find(R"("name":"n7")") - 45)))
    objects.push_back(api::json_of(line));
  std::erase_if(objects, [](const api::Json& each) { return !each.is_object(); });
  RandomRequests requests(get("/openapi.json"), objects);
  std::map<int, int> codes;
  for (int i = 0; i < test::soaked(4000, 400); ++i) {
    if (i % 50 == 49)
      ask({"POST", kBatch, {}, rack_nodes(8) + rack_job("a", 4) + rack_job("big", 5)});
    const http::Request request = requests.next();
    SCOPED_TRACE(request.method + " " + request.path + " " + request.content_type + " " +
                 request.body);
    const std::uint64_t before = service->catalogue().mark().seq;
    const http::Response response = ask(request);
    ++codes[response.code];
    ASSERT_LT(response.code, 500) << response.body;
    if (response.code >= 400) {
      ASSERT_EQ(api::json_of(response.body)["code"], response.code);
      ASSERT_EQ(service->catalogue().mark().seq, before);
    } else if (request.method != "GET") {
      ASSERT_TRUE(api::json_of(response.body).is_object()) << response.body;
    }
  }
  for (const int code : {200, 400, 404, 405, 422}) EXPECT_GT(codes[code], 0) << code;
  const api::Json hash = get("/statez")["hash"];
  service = nullptr;
  service = server::Service::start(server::Journal::open(scratch.path("data")).value(),
                                   server::Setup::of(config::built_in_settings(), "default"),
                                   settings, options)
                .value();
  router.serve(service.get());
  EXPECT_EQ(get("/statez")["hash"], hash);
}

}  // namespace
}  // namespace tessera::app_test
