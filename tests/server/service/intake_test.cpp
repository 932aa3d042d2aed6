// SPDX-License-Identifier: Apache-2.0
#include "server/service/intake.h"

#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

TEST(Intake, TakesASnapshotOnceABurstOfRowsIsOver) {
  constexpr std::int64_t kTenth = 100'000'000;
  for (const std::uint64_t rows : {100U, 6000U}) {
    server::Arrivals arrivals;
    server::Intake intake(std::make_unique<server::Scheduler>(), rows, arrivals);
    std::int64_t now = 0;
    ASSERT_TRUE(intake.configure(Served().setup, {}, now));
    const auto saves = [&] {
      return intake.end_turn(now += kTenth, server::Intake::Save::kIfDue).snapshot != nullptr;
    };
    for (int i = 0; i < 20; ++i) {
      intake.write(
          api::writes_of(node_yaml(i), {}).value(), [](const server::Results&) {}, now);
      EXPECT_FALSE(saves());
    }
    for (int i = 1; i < 20; ++i) EXPECT_EQ(saves(), i == 10 && rows > 100) << i;
  }
}

}  // namespace
}  // namespace tessera::test
