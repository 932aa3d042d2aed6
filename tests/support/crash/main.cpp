// SPDX-License-Identifier: Apache-2.0
// crash_server CONFIG POINT COUNT BUG: `tessera serve` that kills itself when it passes a failpoint
// for the COUNT-th time. POINT `power` cuts the power. BUG: none, no-sync or answers-early.
#include <csignal>
#include <string>

#include "app/daemon/daemon.h"
#include "tests/support/crash/power_cut.h"

int main(int argc, char** argv) {
  if (argc != 5) return 2;
  const std::string point = argv[2], bug = argv[4];
  std::uint64_t count = std::stoull(argv[3]);
  std::signal(SIGPIPE, SIG_IGN);
  if (point == "power") tessera::test::install_power_cut(count, count);
  tessera::server::TestHooks hooks;
  hooks.store.syncs = bug != "no-sync";
  hooks.service.answers_early = bug == "answers-early";
  hooks.service.failpoint = [&](const char* passed) {
    if (point == passed && --count == 0) raise(SIGKILL);
  };
  tessera::server::ServeFlags flags;
  flags.config = argv[1];
  return static_cast<int>(serve(flags, read_server_config(flags), hooks));
}
