// SPDX-License-Identifier: Apache-2.0
#include "app/console/signals.h"

#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <string_view>

namespace tessera::app {
namespace {

constexpr int kInterruptedExit = 130, kTimeoutExit = 10;

// The file to remove if a signal ends the process. A fixed buffer, since a signal handler may not
// allocate.
constexpr std::size_t kLongestPath = 4096;
char partial_file[kLongestPath] = {};
volatile std::sig_atomic_t has_partial_file = 0;

void end(const char* message, int exit_code) {
  if (has_partial_file != 0) unlink(partial_file);
  // Nothing is left to do if stderr is gone.
  if (write(STDERR_FILENO, message, std::strlen(message)) < 0) _exit(exit_code);
  _exit(exit_code);
}

std::atomic<bool> defers_interrupt = false;
std::atomic<std::int64_t> interrupted_at = 0;  // milliseconds of the steady clock

extern "C" void on_interrupt(int signal) {
  constexpr std::string_view kSaid = "interrupted\n";
  if (!defers_interrupt || (signal != SIGINT && signal != SIGTERM))
    end(kSaid.data(), kInterruptedExit);
  timespec clock = {};
  clock_gettime(CLOCK_MONOTONIC, &clock);
  const std::int64_t now = 1 + clock.tv_sec * 1000 + clock.tv_nsec / 1'000'000;
  if (std::int64_t first = 0; !interrupted_at.compare_exchange_strong(first, now)) {
    // timeout(1) signals both the process and its group. That is one interruption.
    constexpr std::int64_t kEchoMilliseconds = 200;
    if (now - first > kEchoMilliseconds) end(kSaid.data(), kInterruptedExit);
    return;
  }
  const int before = errno;
  [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, kSaid.data(), kSaid.size());
  errno = before;
}
extern "C" void on_alarm(int) { end("error     the time of --timeout is over\n", kTimeoutExit); }

void on_signal(int signal, void (*action)(int)) {
  struct sigaction told = {};
  told.sa_handler = action;
  sigemptyset(&told.sa_mask);
  sigaction(signal, &told, nullptr);
}

}  // namespace

void catch_signals() {
  for (const int signal : {SIGINT, SIGTERM, SIGQUIT, SIGUSR1, SIGUSR2, SIGXCPU}) {
    on_signal(signal, on_interrupt);
  }
  struct sigaction before = {};
  const bool ignored = sigaction(SIGHUP, nullptr, &before) == 0 && before.sa_handler == SIG_IGN;
  if (!ignored) on_signal(SIGHUP, on_interrupt);  // nohup ignores it
  on_signal(SIGALRM, on_alarm);
  // The write fails instead, and the command says so.
  on_signal(SIGPIPE, SIG_IGN);
  on_signal(SIGXFSZ, SIG_IGN);
}

Interruption::Interruption() { defers_interrupt = true; }
Interruption::~Interruption() { defers_interrupt = false; }
bool Interruption::came() { return interrupted_at != 0; }

void set_time_limit(std::int64_t nanoseconds) {
  constexpr std::int64_t kMicro = 1'000, kSecond = 1'000'000'000;
  if (nanoseconds <= 0) return;
  itimerval timer = {};
  timer.it_value.tv_sec = static_cast<time_t>(nanoseconds / kSecond);
  timer.it_value.tv_usec = static_cast<suseconds_t>(nanoseconds % kSecond / kMicro);
  setitimer(ITIMER_REAL, &timer, nullptr);
}

bool remove_if_interrupted(const std::string& path) {
  if (path.size() >= kLongestPath) return false;
  std::memcpy(partial_file, path.c_str(), path.size() + 1);
  has_partial_file = 1;
  return true;
}

void keep_if_interrupted() { has_partial_file = 0; }

}  // namespace tessera::app
