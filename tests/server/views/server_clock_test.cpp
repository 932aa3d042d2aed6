// SPDX-License-Identifier: Apache-2.0
#include "server/views/server_clock.h"

#include <gtest/gtest.h>

namespace tessera::test {
namespace {

constexpr std::int64_t kOneSecond = 1'000'000'000, kSomeDay = 1'800'000'000 * kOneSecond;

/// Seconds since kSomeDay, after so many steady seconds and with the machine's clock off by `step`.
double read_clock(server::ServerClock& clock, std::int64_t steady, std::int64_t step) {
  const std::int64_t now = clock.at(kSomeDay + (steady + step) * kOneSecond, steady * kOneSecond);
  return static_cast<double>(now - kSomeDay) / kOneSecond;
}

TEST(ServerClock, RunsOnAfterAStepBackAndMeetsTheMachineAgain) {
  server::ServerClock clock;
  EXPECT_EQ(read_clock(clock, 0, 0), 0);
  EXPECT_EQ(read_clock(clock, 100, -3600), 99);
  EXPECT_EQ(read_clock(clock, 360'000, -3600), 356'400);
  EXPECT_EQ(read_clock(clock, 360'010, -3600), 356'410);
}

TEST(ServerClock, FollowsAStepForwardOnlyIfItLasts) {
  server::ServerClock clock;
  read_clock(clock, 0, 0);
  EXPECT_EQ(read_clock(clock, 10, 1'000'000), 10);
  EXPECT_EQ(read_clock(clock, 20, 0), 20);
  EXPECT_EQ(read_clock(clock, 30, 500), 30);
  EXPECT_EQ(read_clock(clock, 89, 500), 89);
  EXPECT_EQ(read_clock(clock, 90, 500), 590);
}

TEST(ServerClock, RunsOnFromAJournalThatIsAhead) {
  server::ServerClock clock;
  clock.resume(kSomeDay + 1000 * kOneSecond);
  EXPECT_EQ(read_clock(clock, 0, 0), 1000);
  EXPECT_EQ(read_clock(clock, 100, 0), 1099);
}

}  // namespace
}  // namespace tessera::test
