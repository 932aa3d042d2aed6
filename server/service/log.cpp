// SPDX-License-Identifier: Apache-2.0
#include "server/service/log.h"

#include <spdlog/logger.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <memory>
#include <mutex>

#include "server/objects/object.h"
#include "topology/text/printable.h"

namespace tessera::server {
namespace {

struct Log {
  std::mutex mutex;
  spdlog::logger logger{"tessera", std::make_shared<spdlog::sinks::stderr_sink_st>()};
  bool json = false, journald = false;
};

Log& the_log() {
  static Log log;
  return log;
}

constexpr std::array kLevels = {spdlog::level::debug, spdlog::level::info, spdlog::level::warn,
                                spdlog::level::err, spdlog::level::off};

/// systemd names the device and inode of the stream that goes to its journal.
bool goes_to_journald() {
  const char* named = std::getenv("JOURNAL_STREAM");
  struct stat file = {};
  return named != nullptr && fstat(STDERR_FILENO, &file) == 0 &&
         std::to_string(file.st_dev) + ":" + std::to_string(file.st_ino) == named;
}

}  // namespace

void configure_log(LogLevel level, config::LogFormat format) {
  Log& log = the_log();
  const std::lock_guard lock(log.mutex);
  log.json = format == config::LogFormat::kJson;
  log.journald = format == config::LogFormat::kAuto && goes_to_journald();
  log.logger.set_level(kLevels[static_cast<std::size_t>(level)]);
  log.logger.set_pattern(log.json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","message":%v})"
                         : log.journald ? "%v"
                                        : "%Y-%m-%dT%H:%M:%S.%eZ %-7l %v",
                         spdlog::pattern_time_type::utc);
}

void write_log(LogLevel level, const std::string& text) {
  constexpr std::array kPriorities = {"<7>", "<6>", "<4>", "<3>"};  // sd-daemon(3)
  const auto at = static_cast<std::size_t>(level);
  Log& log = the_log();
  const std::lock_guard lock(log.mutex);
  if (!log.logger.should_log(kLevels[at])) return;
  const std::string line = log.json ? live::json_string(printable(text))
                                    : (log.journald ? kPriorities[at] : "") + printable(text);
  log.logger.log(kLevels[at], spdlog::string_view_t(line));
}

}  // namespace tessera::server
