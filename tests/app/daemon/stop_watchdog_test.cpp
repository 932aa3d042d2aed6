// SPDX-License-Identifier: Apache-2.0
// A stuck thread fails /livez, and cannot keep the process from ending.
#include "app/daemon/stop_watchdog.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>

#include "server/kubernetes/ports/actors.h"

namespace tessera::app_test {
namespace {

constexpr std::int64_t kOneDay = 86'400 * kubernetes::kSecond;

[[noreturn]] void hang() {
  for (;;) pause();
}

TEST(StopWatchdogDeathTest, SigtermEndsAProcessWhoseMainThreadIsStuck) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto run = [] {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
    const server::StopWatchdog watchdog(std::make_shared<server::Liveness>(), kOneDay, 0);
    kill(getpid(), SIGTERM);
    hang();
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(1), "the stop takes too long");
}

TEST(StopWatchdogDeathTest, LivenessWatchesTheThreadOfTheConnector) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto run = [] {
    const auto liveness = std::make_shared<server::Liveness>();
    kubernetes::Actors actors(liveness);
    const kubernetes::ActorPtr actor = actors.spawn("stuck", false);
    actor->post([] { hang(); });
    server::StopWatchdog watchdog(liveness, 0, kOneDay);
    watchdog.note_stop();
    hang();
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(1), "the Kubernetes connector makes no progress");
}

}  // namespace
}  // namespace tessera::app_test
