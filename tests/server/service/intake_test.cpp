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

TEST(Intake, WarningsSeeTheWholeBatch) {
  server::Arrivals arrivals;
  server::Intake intake(std::make_unique<server::Scheduler>(), 0, arrivals);
  ASSERT_TRUE(intake.configure(Served().setup, {}, 0));
  std::string batch;
  for (const std::string name : {"known", "absent"}) {
    std::string job = job_yaml(name, 1);
    batch += job.insert(job.find("containers"), "priorityClassName: " + name + ", ");
  }
  batch +=
      "---\n{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: known}, "
      "value: 1}";
  server::Results results;
  intake.write(
      api::writes_of(batch, {}).value(), [&](server::Results got) { results = std::move(got); }, 0);
  intake.end_turn(0, server::Intake::Save::kNo).replies.at(0)(true);
  EXPECT_EQ(results->at(0)->warnings.size(), 0U);
  EXPECT_EQ(results->at(1)->warnings.size(), 1U);
}

}  // namespace
}  // namespace tessera::test
