// SPDX-License-Identifier: Apache-2.0
#include "server/service/stall_meter.h"

#include <gmock/gmock.h>

#include "tests/server/scheduler/served.h"

namespace tessera::server {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

constexpr std::int64_t kMeterSecond = 1'000'000'000;

TEST(StallMeter, CountsAGangWhileItLacksANodeAndWhileItRecovers) {
  test::Served served;
  for (const std::string& each : test::queue_yamls(99)) served.write(each);
  for (int i = 0; i < 4; ++i) served.write(test::node_yaml(i));
  StallMeter meter;
  live::GangPtr last;
  const auto write_at = [&](std::int64_t second, const std::string& yaml) {
    served.write(yaml);
    const live::GangPtr before = std::exchange(last, served.gang("job-a"));
    meter.note(before, last, second * kMeterSecond);
  };
  std::string unready = test::node_yaml(0);
  unready.replace(unready.find("True"), 4, "False");

  write_at(0, test::job_yaml("a", 4));
  EXPECT_THAT(meter.take(10 * kMeterSecond), IsEmpty());
  write_at(10, unready);
  EXPECT_THAT(meter.take(15 * kMeterSecond), ElementsAre(Pair("q", 16 * 5)));
  served.now += 600 * kMeterSecond;
  write_at(20, unready);
  ASSERT_EQ(last->admission, nullptr);
  write_at(30, test::node_yaml(0));
  EXPECT_THAT(meter.take(99 * kMeterSecond), ElementsAre(Pair("q", 16 * 15)));
}

}  // namespace
}  // namespace tessera::server
