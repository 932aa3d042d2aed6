// SPDX-License-Identifier: Apache-2.0
#include "server/routes/router.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <nlohmann/json.hpp>
#include <span>
#include <vector>

#include "server/api/api_json.h"
#include "server/api/discovery.h"
#include "server/http/clocks.h"
#include "server/http/peer.h"
#include "server/routes/browser_guard.h"
#include "server/routes/page_routes.h"
#include "server/routes/read_routes.h"
#include "server/routes/state_routes.h"
#include "server/routes/write_routes.h"
#include "server/service/log.h"

namespace tessera::server {
namespace {

bool is_health(const std::string& path) {
  return path == "/livez" || path == "/readyz" || path == "/healthz";
}

std::unexpected<api::ApiError> no_such_path() {
  return api::refuse(404, "the server has no such path (/openapi.json lists them)");
}

/// Empty: there is no such thing.
Routed send_text(const Call& call, const std::string& text) {
  if (text.empty()) return no_such_path();
  return call.need("GET").transform([&] { call.answer({200, text + "\n"}); });
}

/// Adds a warning to the response, which `tessera get`, kubectl and the page show.
http::Respond as_standby(const http::Respond& respond, const std::string& leader) {
  const std::string warning =
      warning_header("this replica is a standby and does not show the leader's decisions; " +
                     (leader.empty() ? "no leader is known" : "the leader is " + leader));
  return [respond, warning](std::function<http::Response()> make) {
    respond([warning, make = std::move(make)] {
      http::Response response = make();
      response.headers.emplace_back("Warning", warning);
      return response;
    });
  };
}

struct Route {
  std::string_view path;
  Role role;
  Routed (*run)(Call&);
};

/// All take GET only.
constexpr Route kRoutes[] = {
    {"/statez", Role::kViewer, read_statez},
    {"/metrics", Role::kViewer, read_metrics},
    {"/-/usage", Role::kViewer, read_usage},
    {"/-/recent-use", Role::kViewer, read_recent_use},
    {"/-/ledger", Role::kViewer, read_ledger},
    {"/-/map", Role::kViewer, read_map},
    {"/-/workloads", Role::kViewer, read_workloads},
    {"/-/queues", Role::kViewer, read_queues},
    {"/-/dump", Role::kViewer, read_dump},
    {"/-/settings", Role::kViewer, read_setup},
    {"/-/journal", Role::kAdmin, read_journal},
    {"/-/snapshot", Role::kAdmin, read_snapshot},
    {"/-/kinds", Role::kViewer, [](Call& call) { return send_text(call, api::all_resources()); }},
    {"/apis", Role::kViewer, [](Call& call) { return send_text(call, api::group_list()); }},
    {"/api", Role::kViewer,
     [](Call& call) {
       return send_text(
           call, R"({"kind":"APIVersions","versions":["v1"],"serverAddressByClientCIDRs":[]})");
     }},
    {"/openapi.json", Role::kViewer,
     [](Call& call) { return send_text(call, api::openapi_document(TESSERA_VERSION)); }},
    // An empty protobuf message. kubectl needs one, and then leaves validation to the server.
    {"/openapi/v2", Role::kViewer,
     [](Call& call) {
       return call.answer({200, "", "application/octet-stream"}), Routed();
     }},
    // kubectl compares major and minor with its own: they name the API that we speak.
    {"/version", Role::kViewer, [](Call& call) {
       return send_text(
           call, R"({"major":"1","minor":"20","gitVersion":"v1.20.0+tessera.)" TESSERA_VERSION
                 R"(","gitCommit":"","gitTreeState":"","buildDate":"","goVersion":"",)"
                 R"("compiler":"c++","platform":"linux","tessera":")" TESSERA_VERSION "\"}");
     }}};

std::vector<std::string> segments_of(const std::string& path) {
  std::vector<std::string> segments;
  for (std::size_t from = 1, to = 0; from < path.size(); from = to + 1) {
    to = std::min(path.find('/', from), path.size());
    segments.push_back(path.substr(from, to - from));
  }
  return segments;
}

/// `rest`: the segments after the version.
std::optional<Resource> resource_of(const std::string& group, const std::string& version,
                                    std::span<const std::string> rest) {
  Resource out;
  if (rest.size() > 2 && rest[0] == "namespaces" && rest[2] != "status") {
    out.namespace_name = rest[1];
    rest = rest.subspan(2);
  }
  out.kind = live::find_api_kind(group, rest[0]);
  if (out.kind == nullptr || out.kind->plural != rest[0] || !out.kind->takes(version) ||
      rest.size() > 3)
    return std::nullopt;
  out.api_version = out.kind->api_version(version);
  if (rest.size() > 1) out.name = rest[1];
  if (rest.size() > 2) out.part = rest[2];
  const bool placed = out.kind->reader.namespaced ? out.name.empty() || !out.namespace_name.empty()
                                                  : out.namespace_name.empty();
  const bool of_gang = out.part == "explain" || out.part == "assignment" || out.part == "pods";
  const bool known = of_gang ? out.kind->part == live::ApiKind::Part::kMember
                             : out.part.empty() || out.part == "status";
  return placed && known ? std::optional(out) : std::nullopt;
}

}  // namespace

void Router::configure(config::ServerSettings settings, Tokens tokens) {
  const std::lock_guard lock(mutex_);
  std::array<char, HOST_NAME_MAX + 1> machine{};
  gethostname(machine.data(), HOST_NAME_MAX);
  std::string names = settings.address + " " + settings.metrics_address + " " +
                      settings.allowed_hosts + " " + machine.data();
  rules_ = std::make_shared<Rules>(
      Rules{std::move(settings), std::move(tokens), std::move(names), http::trusted_peers()});
  paid_until_.clear();
}

void Router::serve(Service* service) {
  const std::unique_lock lock(service_mutex_);
  service_ = service;
}

std::shared_ptr<const Router::Rules> Router::rules() {
  const std::lock_guard lock(mutex_);
  return rules_;
}

std::size_t Router::most_body_bytes() {
  return static_cast<std::size_t>(rules()->settings.max_body_bytes);
}

http::Response Router::refusal(int code, const std::string& message) {
  if (code == 500) write_log(LogLevel::kError, "a request failed: " + message);
  return error_response({code, message});
}

api::Answer<Caller> Router::caller_of(const http::Request& request) {
  const std::shared_ptr<const Rules> now = rules();
  const bool any_host = only_metrics_ && replica_;
  if ((open_ || now->settings.tokens_file.empty()) && !any_host &&
      !names_this_machine(request, now->own_names))
    return api::refuse(403,
                       "without a token the Host must be an IP address, a name of this machine, or "
                       "one of server.allowedHosts");
  if (open_) return Caller{Role::kViewer, ""};
  if (now->settings.tokens_file.empty() && request.is_of_stranger) {
    if (request.path == "/metrics") return Caller{Role::kViewer, ""};
    return api::refuse(403, "without tokens, this server serves only " + now->own_users +
                                ": ask its administrator to add you to that group, or to set "
                                "server.auth.tokensFile and give you a token");
  }
  if (std::optional<Caller> caller = now->tokens.find(request.token)) return *std::move(caller);
  return api::refuse(401, request.token.empty() ? "a token is needed: Authorization: Bearer TOKEN"
                                                : "the token is not known");
}

/// A caller may be two seconds' worth of requests ahead.
bool Router::within_rate(const std::string& caller) {
  const std::int64_t now = steady_nanoseconds();
  const std::lock_guard lock(mutex_);
  std::int64_t& paid = paid_until_[caller];
  if (paid >= now + 2 * config::kNanosPerSecond) return false;
  paid = std::max(paid, now) + config::kNanosPerSecond / rules_->settings.requests_per_second;
  return true;
}

std::optional<http::Response> Router::screen(const http::Request& head) {
  if (is_page_path(head.path) && !only_metrics_ && !head.lacks_certificate)
    return page_response(head);
  if (is_cross_origin(head))
    return refusal(403, "a web page of another origin may not use this server");
  if (is_health(head.path)) return std::nullopt;
  if (head.lacks_certificate)
    return refusal(401, "the server asks for a client certificate that it trusts");
  const api::Answer<Caller> caller = caller_of(head);
  if (!caller) return error_response(caller.error());
  if (head.path == "/metrics" || within_rate(caller->name)) return std::nullopt;
  return refusal(429, "too many requests (server.limits.requestsPerSecond)");
}

void Router::handle(http::Request request, const http::Respond& respond) {
  const auto answer = [&](const http::Response& response) {
    respond([response] { return response; });
  };
  const std::shared_lock lock(service_mutex_);
  if (is_health(request.path) && liveness_) {
    if (const char* stall = liveness_->stalled(rules()->settings.liveness_timeout))
      return answer(refusal(503, stall + std::string(" (server.livenessTimeout)")));
  }
  if (service_ == nullptr && request.path != "/livez")
    return answer(refusal(503, "the server starts or stops"));
  const auto replica = replica_ && service_ != nullptr ? replica_() : kubernetes::ReplicaStatus();
  if (request.path == "/readyz" && !replica.trouble.empty())
    return answer(refusal(503, replica.trouble));
  if (is_health(request.path))
    return answer(request.method == "GET" || request.method == "HEAD"
                      ? http::Response{200, "ok\n", "text/plain"}
                      : refusal(405, "this path takes GET only"));
  const std::shared_ptr<const Rules> now = rules();
  const std::string asked = request.method + " " + request.path;
  const Routed routed = caller_of(request).and_then([&](Caller caller) {
    write_log(LogLevel::kDebug, asked + (caller.name.empty() ? "" : " by " + caller.name));
    const http::Respond warning =
        replica.role == "standby" ? as_standby(respond, replica.leader) : nullptr;
    Call call{std::move(request), warning ? warning : respond, std::move(caller), *service_,
              now->settings};
    call.replica = replica;
    call.is_known = [this, token = call.request.token] {
      return open_ || rules()->tokens.find(token).has_value();
    };
    return route(call);
  });
  if (!routed) answer(error_response(routed.error()));
}

Routed Router::reload(Call& call) {
  return call.need("POST").and_then([&] { return call.need(Role::kAdmin); }).transform([&] {
    reload_([respond = call.respond](Result<Reloaded> done) {
      respond([done = std::move(done)] {
        if (!done)
          return error_response({422, "the old configuration stays: " + done.error().text()});
        return http::Response{200, api::text_of({{"apiVersion", "v1"},
                                                 {"kind", "Status"},
                                                 {"status", "Success"},
                                                 {"code", 200},
                                                 {"profile", done->profile},
                                                 {"warnings", done->warnings}}) +
                                       "\n"};
      });
    });
  });
}

Routed Router::route(Call& call) {
  std::string path = call.request.path;
  if (path.size() > 1 && path.ends_with('/')) path.pop_back();
  if (only_metrics_ && path != "/metrics")
    return api::refuse(404, "this address has /metrics, /livez and /readyz only");
  for (const Route& each : kRoutes) {
    if (each.path == path)
      return call.need("GET").and_then([&] { return call.need(each.role); }).and_then([&] {
        return each.run(call);
      });
  }
  if (path == "/-/reload") return reload(call);
  if (path == "/-/drain-preview")
    return call.need("POST").and_then([&] { return preview_drain(call); });
  if (path == "/apis/tessera.dev/v1alpha1/batch") return write_batch(call);
  std::vector<std::string> segments = segments_of(path);
  if (segments.size() < 2 || std::count(segments.begin(), segments.end(), "") > 0)
    return no_such_path();
  if (segments[0] == "decisions" && segments.size() == 2)
    return call.need("GET").and_then([&] { return read_decision(call, segments[1]); });
  if (segments[0] == "api") {
    segments.insert(segments.begin() + 1, "");  // the core group
  } else if (segments[0] != "apis") {
    return no_such_path();
  }
  if (segments.size() == 2) return send_text(call, api::group_text(segments[1]));
  if (segments.size() == 3) return send_text(call, api::resource_list(segments[1], segments[2]));
  const std::optional<Resource> resource =
      resource_of(segments[1], segments[2], std::span(segments).subspan(3));
  if (!resource) return no_such_path();
  return call.request.method == "GET" ? read_objects(call, *resource, watches_)
                                      : write_object(call, *resource);
}

}  // namespace tessera::server
