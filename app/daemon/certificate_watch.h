// SPDX-License-Identifier: Apache-2.0
// CertificateWatch: finds a certificate that was renewed in its files, as by cert-manager.
#pragma once

#include <optional>

#include "config/server_settings.h"
#include "server/http/listener.h"

namespace tessera::server {

class CertificateWatch {
 public:
  explicit CertificateWatch(http::Tls served) : seen_(std::move(served)) {}

  /// Returns the texts of the files if they are new and valid. It reads them at most once a second,
  /// and logs a change that is not valid.
  std::optional<http::Tls> poll(const config::ServerSettings& settings);

 private:
  http::Tls seen_;
  std::int64_t next_poll_ = 0;
};

}  // namespace tessera::server
