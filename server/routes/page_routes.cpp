// SPDX-License-Identifier: Apache-2.0
#include "server/routes/page_routes.h"

#include "output/html/page.h"

namespace tessera::server {
namespace {

constexpr const char* kPagePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for "
    "'script'";

Routed ask_overview(Call& call, OverviewQuestion question) {
  return call.number("after").transform([&](std::uint64_t after) {
    question.after = after;
    call.service.overview(std::move(question), [respond =
                                                    call.respond](api::Answer<std::string> text) {
      respond([text = std::move(text)] {
        if (!text) return error_response(text.error());
        return http::Response{
            text->empty() ? 204 : 200, *text, "application/json", {{"Cache-Control", "no-store"}}};
      });
    });
  });
}

}  // namespace

bool is_page_path(std::string_view path) {
  return path == "/" || path == "/ui" || path.starts_with("/ui/");
}

/// All links of the page are relative, so that it also works below the prefix of a proxy.
http::Response page_response(const http::Request& request) {
  if (request.method != "GET" && request.method != "HEAD")
    return error_response({405, "this path takes GET only"});
  if (request.path == "/") return {302, "", "text/plain", {{"Location", "ui"}}};
  if (request.path == "/ui/") return {301, "", "text/plain", {{"Location", "../ui"}}};
  const std::optional<output::PageFile> file = output::page_file(
      request.path == "/ui" ? "index.html" : request.path.substr(std::size("/ui")));
  if (!file) return error_response({404, "the page has no such file"});
  return {200,
          std::string(file->bytes),
          std::string(file->type),
          {{"Content-Security-Policy", kPagePolicy},
           {"X-Content-Type-Options", "nosniff"},
           {"Referrer-Policy", "no-referrer"},
           {"Cache-Control", "no-cache"}}};
}

Routed read_map(Call& call) {
  const http::Request& in = call.request;
  if (in.parameter("level").empty() != in.parameter("domain").empty())
    return api::refuse(400, "level and domain go together");
  return call.flag("unhealthy").and_then([&](bool unhealthy) {
    return ask_overview(call, {output::MapScope{in.parameter("flavor"), in.parameter("level"),
                                                in.parameter("domain"), in.parameter("workload"),
                                                in.parameter("search"), unhealthy}});
  });
}

Routed read_workloads(Call& call) {
  constexpr std::uint64_t kUsual = 100, kMost = 1000;
  const http::Request& in = call.request;
  const auto offset = call.number("offset"), limit = call.number("limit");
  if (!offset || !limit) return std::unexpected(offset ? limit.error() : offset.error());
  if (*limit > kMost) return api::refuse(400, "limit must be at most 1000");
  return call.flag("descending").and_then([&](bool descending) {
    return ask_overview(
        call, {RosterQuery{in.parameter("workload"), in.parameter("search"), in.parameter("queue"),
                           in.parameter("result"), in.parameter("sort"), descending, *offset,
                           *limit == 0 ? kUsual : *limit}});
  });
}

Routed read_queues(Call& call) { return ask_overview(call, {OverviewQuestion::Queues()}); }

}  // namespace tessera::server
