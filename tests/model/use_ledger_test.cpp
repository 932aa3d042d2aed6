// SPDX-License-Identifier: Apache-2.0
#include "model/use_ledger.h"

#include <gtest/gtest.h>

#include <cmath>
#include <random>

#include "model/codec/record_text.h"

namespace tessera::core {
namespace {

constexpr std::int64_t kLedgerSecond = 1'000'000'000, kLedgerYear = kLedgerSecond * 3600 * 8760;

TEST(UseLedger, DecaysAsRealNumbersDo) {
  std::mt19937_64 bits(1);  // NOLINT(cert-msc51-cpp): the test must be repeatable
  const auto any = [&] { return static_cast<std::int64_t>(bits() >> (1 + bits() % 60)); };
  for (int i = 0; i < 20'000; ++i) {
    const UseLedger ledger(UseRecord{1 + any() % kLedgerYear});
    const UseEntry entry{.account = {}, .use = any(), .held = any()};
    const std::int64_t time = any() % (70 * ledger.half_life());
    const double left =
        std::exp2(-static_cast<double>(time) / static_cast<double>(ledger.half_life()));
    const auto distance = static_cast<double>(entry.use - entry.held);
    ASSERT_NEAR(static_cast<double>(ledger.use_at(entry, time) - entry.held), distance * left,
                1 + std::abs(distance) * 1e-14);
  }
}

TEST(UseLedger, OneGpuSecondCountsAtTheLongestHalfLifeAndTimeDoesNotGoBack) {
  UseLedger ledger(UseRecord{kLedgerYear});
  UseEntry& entry = ledger.open({});
  ledger.hold(entry, kUseUnit, 1, 0);
  ledger.hold(entry, kUseUnit, 1, kLedgerSecond / 2);
  ledger.hold(entry, 0, 0, kLedgerSecond);
  ledger.hold(entry, 0, 0, 1);
  EXPECT_EQ(std::tuple(entry.use, entry.gpu_seconds, entry.time), std::tuple(22, 1, kLedgerSecond));
  ledger.set_half_life(0, kLedgerSecond);
  EXPECT_EQ(ledger.use_at(entry, kLedgerSecond), 0);
}

TEST(UseLedger, AddsAnEarlierLedgerThatHasAnotherUnit) {
  for (const auto& [own, earlier] : {std::pair(0, 10), {10, 0}}) {
    const auto record = [](std::int64_t shift) {
      return UseRecord{.half_life = kLedgerYear,
                       .entries = {{.account = {}, .use = (1024 * kUseUnit) >> shift}},
                       .shift = shift};
    };
    UseLedger ledger(record(own));
    ledger.inherit(record(earlier));
    const UseLedger stored(read_use_record(text_of_value(ledger.record())).value());
    EXPECT_EQ(shares_at(stored, 0).at(0).recent_use, 2048);
  }
}

TEST(UseLedger, ReadsTheStoredFormAndRefusesEachDamagedOne) {
  const std::string text =
      R"({"entries":[{"account":{"kind":"LocalQueue","name":"ml/a"},"gpuSeconds":7,"parent":{"name":"c"},"use":5}],"halfLife":9,"holders":["ml/job-x"]})";
  EXPECT_EQ(text_of_value(read_use_record(text).value()), text);
  for (std::size_t size = 0; size < text.size(); ++size)
    EXPECT_FALSE(read_use_record(text.substr(0, size)));
  for (const char* bad :
       {R"({"halfLife":-1})", R"({"shift":63})", R"({"entries":[{"use":-1}]})",
        R"({"entries":[{"account":{"kind":"Team"}}]})", R"({"entries":[{"account":{"kind":9}}]})"})
    EXPECT_FALSE(read_use_record(bad)) << bad;
}

}  // namespace
}  // namespace tessera::core
