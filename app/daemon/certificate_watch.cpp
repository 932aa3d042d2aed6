// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/certificate_watch.h"

#include <fstream>
#include <sstream>

#include "server/http/clocks.h"
#include "server/service/log.h"

namespace tessera::server {
namespace {

std::string text_of_file(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

}  // namespace

std::optional<http::Tls> CertificateWatch::poll(const config::ServerSettings& settings) {
  if (settings.cert_file.empty() || steady_nanoseconds() < next_poll_) return std::nullopt;
  next_poll_ = steady_nanoseconds() + config::kNanosPerSecond;
  http::Tls read{text_of_file(settings.cert_file), text_of_file(settings.key_file),
                 text_of_file(settings.client_ca_file)};
  if (read == seen_) return std::nullopt;
  seen_ = read;
  Result<void> valid = read.check();
  if (read.client_authority.empty() && !settings.client_ca_file.empty())
    valid = fail(ErrorCode::kInvalidInput, "clientCAFile holds no certificate");
  if (valid) return read;
  write_log(LogLevel::kWarning, "the old certificate stays in use: " + valid.error().message);
  return std::nullopt;
}

}  // namespace tessera::server
