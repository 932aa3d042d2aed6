// SPDX-License-Identifier: Apache-2.0
#include "server/routes/call.h"

#include <charconv>

#include "topology/text/wording.h"

namespace tessera::server {

void Call::answer(http::Response response) const {
  respond([response = std::move(response)]() mutable { return std::move(response); });
}

api::Answer<void> Call::need(Role role) const {
  if (caller.role >= role) return {};
  const auto name = [](Role of) { return std::string(kRoleNames[static_cast<std::size_t>(of)]); };
  return api::refuse(
      403, caller.name + " has the role " + name(caller.role) + "; this needs " + name(role));
}

api::Answer<void> Call::need(const std::string& method) const {
  if (request.method == method) return {};
  return api::refuse(405, "this path takes " + method + " only");
}

api::Answer<bool> Call::flag(const std::string& name) const {
  const std::string value = lower_case(request.parameter(name));
  if (value == "true" || value == "1") return true;
  if (value == "false" || value == "0" || value.empty()) return false;
  return api::refuse(400, name + " must be true or false");
}

api::Answer<std::uint64_t> Call::number(const std::string& name) const {
  const std::string value = request.parameter(name);
  if (const auto read = number_of(value.empty() ? "0" : value)) return *read;
  return api::refuse(400, name + " must be a whole number, 0 or more");
}

std::optional<std::uint64_t> number_of(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (fault != std::errc() || end != text.data() + text.size() || number < 0) return std::nullopt;
  return static_cast<std::uint64_t>(number);
}

http::Response error_response(const api::ApiError& error) {
  http::Response out{error.code, error.json() + "\n"};
  if (error.code == 429 || error.code == 503) out.headers.emplace_back("Retry-After", "1");
  if (error.code == 401) out.headers.emplace_back("WWW-Authenticate", "Bearer");
  return out;
}

std::unexpected<api::ApiError> not_found(const Resource& resource) {
  return std::unexpected(
      api::ApiError{404,
                    resource.kind->resource() + " \"" + resource.name + "\" not found",
                    "",
                    {},
                    resource.kind->plural,
                    resource.name});
}

std::string warning_header(std::string text) {
  constexpr std::size_t kLongest = 400;
  text.resize(std::min(text.size(), kLongest));
  for (char& c : text) c = c < ' ' || c > '~' ? '?' : c;
  return "299 - " + live::json_string(text);
}

}  // namespace tessera::server
