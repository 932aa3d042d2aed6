// SPDX-License-Identifier: Apache-2.0
// What an order waits for when copies arrive faster than the scheduler takes them.
#include "server/kubernetes/reading/feed.h"

#include <gtest/gtest.h>

#include "tests/server/simulation/event_loop.h"

namespace tessera::simulation {
namespace {

struct Feeding : testing::Test, kubernetes::SchedulerPort {
  std::vector<api::Item> recovered() override { return {}; }
  std::shared_ptr<const server::Basis> basis() override { return nullptr; }
  std::string trouble() override { return {}; }
  void summarize(std::set<std::string>, std::function<void(Texts)>) override {}
  void write(std::vector<api::Write> writes, std::size_t,
             std::function<void(server::Results)> done) override {
    written += writes.size();
    put(3000);
    loop.after(kSecond, [done, size = writes.size()] {
      done(std::vector<api::Answer<api::Written>>(size));
    });
  }
  void order(std::vector<core::Order>, std::optional<server::Visibility>,
             std::function<void(bool)> done) override {
    written_before_order = written;
    done(true);
  }
  /// Each key sorts before all earlier ones.
  void put(int count) {
    for (int i = 0; i < count; ++i)
      feed.put(std::to_string(--last_key), {}, kubernetes::Feed::Urgency::kSoon);
  }

  EventLoop loop{1};
  Process process{loop, "replica"};
  kubernetes::Feed feed{{process, *this, process.spawn("feed", false), {}, {}}};
  std::size_t written = 0, written_before_order = 0;
  int last_key = 900'000;
};

TEST_F(Feeding, AnOrderFollowsAllEarlierCopiesAndNoLaterOne) {
  put(5000);
  EXPECT_TRUE(feed.is_behind());
  feed.order({}, std::nullopt, [] {});
  loop.run_for(4 * kSecond);
  EXPECT_EQ(written_before_order, 5000U);
  EXPECT_FALSE(feed.is_pending("899999"));
  EXPECT_TRUE(feed.is_pending("894999"));
}

}  // namespace
}  // namespace tessera::simulation
