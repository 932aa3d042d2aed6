// SPDX-License-Identifier: Apache-2.0
// The log of a server, on stderr. Any thread. spdlog stays behind this header.
#pragma once

#include <cstdint>
#include <string>

namespace tessera::server {

enum class LogLevel : std::uint8_t { kDebug, kInfo, kWarning, kError };

/// The values of `log.level` and `log.format`.
void configure_log(const std::string& level, const std::string& format);
/// One line: control characters of `text` are escaped.
void write_log(LogLevel level, const std::string& text);

}  // namespace tessera::server
