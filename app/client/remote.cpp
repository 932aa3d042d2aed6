// SPDX-License-Identifier: Apache-2.0
#include "app/client/remote.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iomanip>
#include <nlohmann/json.hpp>
#include <sstream>
#include <thread>
#include <utility>

#include "app/console/file_writer.h"
#include "app/console/terminal.h"
#include "config/server_settings.h"
#include "server/kubernetes/ports/api_server.h"
#include "server/kubernetes/reading/discovery.h"
#include "topology/text/nearest.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

std::string or_variable(const std::string& given, const char* variable,
                        const std::string& otherwise) {
  const char* value = std::getenv(variable);
  return !given.empty() ? given : value != nullptr && *value != '\0' ? value : otherwise;
}

http::Target target_of(const ServerFlags& flags) {
  http::Target out{or_variable(flags.server, "TESSERA_SERVER", config::ServerSettings().address),
                   "", flags.authority_file, flags.certificate_file, flags.key_file};
  const std::string file = or_variable(flags.token_file, "TESSERA_TOKEN_FILE", "");
  if (!file.empty() && !(std::ifstream(file) >> out.token))
    throw CommandError(Exit::kInvalid, file + ": holds no token, or cannot be read");
  return out;
}

/// Prints the text of a header `299 - "TEXT"`, unless it was the last one printed.
void show_warning(const std::string& header) {
  static std::string last;
  if (header.empty() || std::exchange(last, header) == header) return;
  std::string code, agent, text;
  std::istringstream(header) >> code >> agent >> std::quoted(text);
  std::fprintf(stderr, "warning   %s\n", printable(text).c_str());
}

}  // namespace

std::string RemoteKind::path(const std::string& namespace_name, const std::string& name) const {
  return (group.empty() ? "/api/" : "/apis/" + group + "/") + version +
         (namespaced && !namespace_name.empty() ? "/namespaces/" + namespace_name : "") + "/" +
         plural + (name.empty() ? "" : "/" + name);
}

std::string RemoteKind::shown(const std::string& name) const {
  return printable(lower_case(kind) + (group.empty() ? "" : "." + group) + "/" + name);
}

Exit exit_of_status(int code) {
  if (code == 401 || code == 403) return Exit::kDenied;
  if (code == 404) return Exit::kNotFound;
  if (code == 409 || code == 410) return Exit::kConflict;
  if (code == 429 || code > 500) return Exit::kUnreachable;
  return code == 500 ? Exit::kInternal : Exit::kInvalid;
}

Remote::Remote(const ServerFlags& flags, bool patient)
    : client_(target_of(flags)), patient_(patient) {}

Remote::Remote(const kubernetes::Access& cluster)
    : client_({cluster.server}),
      cluster_(std::make_shared<kubernetes::ApiServer>(
          std::make_shared<kubernetes::Credentials>(cluster, kubernetes::Credentials::kNoTimeout),
          1)) {}

/// The body of a cluster's response arrives as one piece.
Result<http::Response> Remote::send(const http::Request& request,
                                    const http::Client::Pieces& pieces) {
  if (!cluster_) return client_.call(request, pieces);
  const char* verb = request.method == "PATCH"  ? "patch"
                     : request.method == "POST" ? "create"
                                                : "get";
  kubernetes::Answer answer =
      cluster_->call({verb, "", http::target_of(request), request.body, request.content_type,
                      request.accept.empty() ? "application/json" : request.accept});
  if (answer.code == 0) return fail(ErrorCode::kInternal, answer.message);
  if (answer.ok() && pieces) pieces(answer.body);
  return http::Response{answer.code, std::move(answer.body)};
}

http::Response Remote::call(const http::Request& request, const http::Client::Pieces& pieces) {
  constexpr int kBusyTries = 120, kAwayTries = 3;
  const std::string& server = client_.target().server;
  for (int tries = 1;; ++tries) {
    Result<http::Response> response = send(request, pieces);
    if (response && request.method == "GET") show_warning(response->header("Warning"));
    if (response && response->code < 300) return *std::move(response);
    const int code = response ? response->code : 503;
    std::string message = response ? api::text_at(api::json_of(response->body), "message") : "";
    if (!response && response.error().code == ErrorCode::kNotFound) {
      message = "no server at " + server + ": set --server or TESSERA_SERVER";
    } else if (message.empty()) {
      message = server + ": " +
                (response ? "the answer was " + std::to_string(code) : response.error().message);
    }
    if (code == 500 && api::text_at(api::json_of(response->body), "reason") == "StoreDamaged")
      throw CommandError(Exit::kStoreDamaged, message);
    const int most = !response ? 0 : code == 429 ? kBusyTries : code == 503 ? kAwayTries : 0;
    if (tries >= most && !(patient_ && (code == 429 || code == 503)))
      throw CommandError(exit_of_status(code), message);
    if (patient_ && tries == 1)
      std::fprintf(stderr, "warning   %s; trying again\n", printable(message).c_str());
    pause_for(1000);
  }
}

api::Json Remote::json(const http::Request& request) {
  api::Json read = api::json_of(call(request).body);
  if (!read.is_object())
    throw CommandError(Exit::kUnreachable,
                       client_.target().server + " does not answer as Tessera does");
  return read;
}

void Remote::list(http::Request request, const std::function<void(api::Json&)>& take) {
  request.query["limit"] = "2000";
  do {
    api::Json page = json(request);
    request.query["continue"] = api::text_at(page, "metadata.continue");
    take(page);
  } while (!request.query["continue"].empty());
}

void Remote::read_kinds() {
  const auto add = [this](const RemoteKind& kind, std::vector<std::string> names) {
    for (const std::string& name : {kind.plural, lower_case(kind.kind)})
      names.insert(names.end(), {name, name + "." + kind.group});
    kinds_.emplace_back(kind, std::move(names));
  };
  if (!cluster_) {
    const api::Json listed = json({"GET", "/-/kinds"});
    for (const api::Json& each : api::at(listed, "resources")) {
      const auto text = [&](const char* key) { return api::text_at(each, key); };
      auto names = each.value("shortNames", std::vector<std::string>());
      if (text("kind") == "Workload" && text("group") == "kueue.x-k8s.io")
        names.insert(names.end(), {"gang", "gangs"});
      add({text("group"), text("version"), text("kind"), text("name"),
           api::at(each, "namespaced") == true},
          std::move(names));
    }
    return;
  }
  auto found = kubernetes::discover([this](auto request) { return cluster_->call(request); });
  if (!found)
    throw CommandError(
        found.error().code == 0 ? Exit::kUnreachable : exit_of_status(found.error().code),
        "the Kubernetes API server cannot be read: " + found.error().message);
  // Without Kueue, the Gangs are the only records of workloads.
  found->served.push_back(kubernetes::gang_resource());
  for (const kubernetes::Resource& each : found->served) {
    const live::ApiKind* known = each.stored;
    add({each.group, each.version, each.kind, each.plural, !known || known->reader.namespaced},
        !known                      ? std::vector<std::string>{"wl", "workload", "workloads"}
        : known->short_name.empty() ? std::vector<std::string>()
                                    : std::vector{known->short_name});
  }
}

std::optional<RemoteKind> Remote::find_kind(const std::string& type) {
  if (kinds_.empty()) read_kinds();
  for (const auto& [kind, names] : kinds_) {
    if (std::find(names.begin(), names.end(), lower_case(type)) != names.end()) return kind;
  }
  return std::nullopt;
}

RemoteKind Remote::kind(const std::string& type) {
  if (std::optional<RemoteKind> found = find_kind(type)) return *std::move(found);
  std::vector<std::string> known;
  for (const auto& [kind, names] : kinds_) known.insert(known.end(), names.begin(), names.end());
  throw CommandError(Exit::kUsage,
                     "the server has no type \"" + type + "\"" + did_you_mean(type, known));
}

std::vector<RemoteObject> Remote::objects(const std::vector<std::string>& words, bool need_names) {
  std::vector<RemoteObject> out;
  const bool slashed = words[0].find('/') != std::string::npos;
  for (std::size_t i = slashed ? 0 : 1; i < words.size(); ++i) {
    const std::size_t slash = words[i].find('/');
    const std::string name = slash == std::string::npos ? words[i] : words[i].substr(slash + 1);
    if (slashed != (slash != std::string::npos) || name.empty() ||
        name.find('/') != std::string::npos)
      throw CommandError(
          Exit::kUsage,
          "\"" + words[i] + "\": write TYPE/NAME... or TYPE NAME..., and the namespace with -n");
    out.push_back({kind(slashed ? words[i].substr(0, slash) : words[0]), name});
  }
  if (out.empty() && need_names)
    throw CommandError(Exit::kUsage, "a name is missing: " + words[0] + "/NAME");
  if (!out.empty()) return out;
  std::istringstream types(words[0] + ",");
  for (std::string each; std::getline(types, each, ',');) out.push_back({kind(each), ""});
  return out;
}

api::Json Remote::preview_drain(const std::vector<std::string>& objects, bool evict) {
  try {
    return json({.method = "POST",
                 .path = "/-/drain-preview",
                 .body = api::text_of({{"objects", objects}, {"evict", evict}}),
                 .content_type = "application/json"});
  } catch (const CommandError& error) {
    if (error.exit() != Exit::kConflict) throw;
    throw CommandError(Exit::kUsage, error.what());  // The name is ambiguous.
  }
}

int show_and_watch(const ServerFlags& flags, bool watch, const std::function<int()>& show) {
  if (!watch) return show();
  Remote remote(flags);
  for (std::string shown;; pause_for(1000)) {
    const std::string seq = api::text_at(remote.json({"GET", "/statez"}), "seq");
    if (seq == shown) continue;
    print(is_terminal(STDOUT_FILENO) ? "\033[H\033[2J" : shown.empty() ? "" : "\n");
    shown = seq;
    show();
  }
}

void pause_for(int milliseconds) {
  std::this_thread::sleep_for(std::chrono::milliseconds(milliseconds));
}

void print(std::string_view text) {
  if (write_all(STDOUT_FILENO, text)) return;
  if (errno == EPIPE) throw CommandError(Exit::kDone, "");
  throw CommandError(Exit::kInternal,
                     std::string("stdout: cannot be written: ") + std::strerror(errno));
}

}  // namespace tessera::app
