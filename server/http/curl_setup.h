// SPDX-License-Identifier: Apache-2.0
// What Client and Transport share in their use of libcurl. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "server/http/message.h"

namespace tessera::http {

/// Sets the URL and the options of every transfer. Loopback never goes through a proxy.
void prepare_handle(void* curl, const std::string& url);

/// 0 before the status line has arrived.
int code_of(void* curl);

/// Copies the status code, and the headers Warning, Retry-After and Tessera-Retry.
void read_head(void* curl, Response& response);

/// Percent-encodes all but letters, digits, "-", "." and the characters of `kept`.
std::string escaped(std::string_view text, std::string_view kept = {});

struct UrlParts {
  std::string host, port;  // both are empty if the URL is malformed
  std::string path = {};
};
UrlParts parts_of(const std::string& url);

}  // namespace tessera::http
