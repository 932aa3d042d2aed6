// SPDX-License-Identifier: Apache-2.0
// How many pages of a list a reflector holds while its tasks or its sink are slow.
#include <gtest/gtest.h>

#include "server/kubernetes/reading/reflector.h"
#include "tests/server/simulation/event_loop.h"

namespace tessera::simulation {
namespace {

/// The server answers at once, and a task takes up to 10 ms. Each page has one pod.
struct Paging : testing::Test, kubernetes::ApiClient, kubernetes::ObjectSink {
  static constexpr int kPages = 50;

  std::uint64_t send(kubernetes::Request request,
                     std::function<void(kubernetes::Answer)> done) override {
    if (request.verb != "list") return 1;
    const std::string number = std::to_string(++sent);
    most_held = std::max(most_held, sent - taken);
    done({200, R"({"metadata":{"resourceVersion":"9","continue":")" +
                   (sent < kPages ? number : "") + R"("},"items":[{"metadata":{"name":")" + number +
                   R"("}}]})"});
    return 1;
  }
  kubernetes::Answer call(kubernetes::Request) override { return {}; }
  void cancel(std::uint64_t) override {}
  void stop() override {}

  void when_ready(const std::function<void()>& ask) override { loop.after(sink_delay, ask); }
  void put(const kubernetes::Resource&, const kubernetes::Name& name, reader::Value,
           kubernetes::Prepared&&) override {
    EXPECT_EQ(name.name, std::to_string(++taken));
  }
  void erase(const kubernetes::Resource&, const kubernetes::Name&) override {}

  void list_for(std::int64_t duration) {
    const auto reflector = std::make_shared<kubernetes::Reflector>(
        kubernetes::pod_resource(),
        kubernetes::Reflector::Ports{
            process, *this, process.spawn("pods", false), *this, [] {}, {}});
    reflector->list();
    loop.run_for(duration);
  }

  EventLoop loop{1};
  Process process{loop, "replica"};
  std::int64_t sink_delay = 0;
  int sent = 0, taken = 0, most_held = 0;
};

TEST_F(Paging, PagesAreTakenInOrderAndAtMostThreeWait) {
  list_for(kSecond);
  EXPECT_EQ(taken, kPages);
  EXPECT_EQ(most_held, 3);
}

TEST_F(Paging, ASlowSinkHoldsBackTheNextPage) {
  sink_delay = kSecond;
  list_for(2500 * kMillisecond);
  EXPECT_EQ(sent, 3);
}

}  // namespace
}  // namespace tessera::simulation
