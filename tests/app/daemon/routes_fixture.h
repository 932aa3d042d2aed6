// SPDX-License-Identifier: Apache-2.0
// Routes: a Router and a Service in this process, without sockets.
#pragma once

#include <gtest/gtest.h>

#include <future>
#include <nlohmann/json.hpp>

#include "server/routes/router.h"
#include "server/service/log.h"
#include "tests/app/daemon/running_server.h"

namespace tessera::app_test {

inline constexpr const char* kBatch = "/apis/tessera.dev/v1alpha1/batch";
inline const std::string kJobs = "/apis/batch/v1/namespaces/default/jobs";
inline const std::string kWorkloads = "/apis/kueue.x-k8s.io/v1beta2/namespaces/default/workloads";

/// Two racks; job a holds the first, and job big fits nowhere.
struct Routes : testing::Test {
  void start() {
    server::configure_log(config::LogLevel::kError, config::LogFormat::kText);
    options.failpoint = [this](std::string_view point) {
      if (point == "append") const std::lock_guard wait(disk);
    };
    service = server::Service::start(server::Journal::open(scratch.path("data")).value(),
                                     server::Setup::of(config::built_in_settings(), "default"),
                                     settings, options)
                  .value();
    settings.requests_per_second = 1'000'000;
    router.configure(settings, {});
    router.serve(service.get());
    EXPECT_EQ(ask({"POST", kBatch, {}, rack_nodes(8) + rack_job("a", 4) + rack_job("big", 5)}).code,
              200);
  }

  std::future<std::function<http::Response()>> send(http::Request request) {
    const auto answer = std::make_shared<std::promise<std::function<http::Response()>>>();
    auto awaited = answer->get_future();
    router.handle(std::move(request), [answer](auto make) { answer->set_value(std::move(make)); });
    return awaited;
  }
  static std::string drained(http::Stream& stream) {
    std::string text;
    for (auto state = http::Stream::State::kMore; state == http::Stream::State::kMore;) {
      std::string piece;
      state = stream.next(piece);
      text += piece;
    }
    return text;
  }
  /// With what its stream has now.
  http::Response ask(http::Request request) {
    http::Response response = send(std::move(request)).get()();
    if (response.stream) response.body = drained(*response.stream);
    return response;
  }
  api::Json get(const std::string& path, std::map<std::string, std::string> query = {}) {
    return api::json_of(ask({"GET", path, std::move(query)}).body);
  }
  http::Response patch(const std::string& path, const std::string& text) {
    return ask({"PATCH", path, {}, text, "application/merge-patch+json"});
  }

  Scratch scratch;
  config::ServerSettings settings;
  server::ServiceOptions options{"test"};
  std::mutex disk;  // while a test holds it, nothing becomes durable
  std::unique_ptr<server::Service> service;
  server::Router router{[](const auto& done) { done({}); }};
};

}  // namespace tessera::app_test
