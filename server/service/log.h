// SPDX-License-Identifier: Apache-2.0
// The log of a server, on stderr. Any thread. spdlog stays behind this header.
#pragma once

#include <string>

#include "config/server_settings.h"

namespace tessera::server {

using config::LogLevel;

void configure_log(LogLevel level, config::LogFormat format);
/// One line: control characters of `text` are escaped.
void write_log(LogLevel level, const std::string& text);

}  // namespace tessera::server
