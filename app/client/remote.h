// SPDX-License-Identifier: Apache-2.0
// Start here. Remote: the server as a command sees it: its kinds, its answers, and its refusals as
// exit codes.
//
// Main thread only. Every failure is thrown as a CommandError.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "app/console/command_error.h"
#include "server/api/api_json.h"
#include "server/http/client.h"

namespace tessera::kubernetes {
struct Access;
class ApiServer;
}  // namespace tessera::kubernetes

namespace tessera::app {

/// Empty texts: $TESSERA_SERVER or 127.0.0.1:7272, and $TESSERA_TOKEN_FILE.
struct ServerFlags {
  std::string server, token_file, authority_file, certificate_file, key_file;
};

struct RemoteKind {
  std::string group, version, kind, plural;
  bool namespaced = false;

  /// Of the object; without a name, of the list; without a namespace, of all namespaces.
  std::string path(const std::string& namespace_name, const std::string& name = "") const;
  /// "job.batch/train", as kubectl prints it.
  std::string shown(const std::string& name) const;
};

struct RemoteObject {
  RemoteKind kind;
  std::string name;  // empty: all of the kind
};

/// Of an HTTP status of 400 or more.
Exit exit_of_status(int code);

class Remote {
 public:
  /// `patient`: it waits for a server that is away, without an end.
  explicit Remote(const ServerFlags& flags, bool patient = false);

  /// Talks to a Kubernetes API server, which has the same paths for objects.
  explicit Remote(const kubernetes::Access& cluster);

  bool is_cluster() const { return cluster_ != nullptr; }
  const http::Target& target() const { return client_.target(); }
  /// A success. Asks again after 429 and 503.
  http::Response call(const http::Request& request, const http::Client::Pieces& pieces = {});
  api::Json json(const http::Request& request);
  /// Calls `take` with each page of a list.
  void list(http::Request request, const std::function<void(api::Json&)>& take);

  /// `type`: "wl", "jobs", "Job", "jobs.batch.volcano.sh".
  RemoteKind kind(const std::string& type);
  std::optional<RemoteKind> find_kind(const std::string& type);
  /// `words`: TYPE[,TYPE...], TYPE NAME..., or TYPE/NAME...
  std::vector<RemoteObject> objects(const std::vector<std::string>& words, bool need_names);
  /// Returns the DrainPreview for nodes, or for domains that are named as LEVEL/DOMAIN.
  api::Json preview_drain(const std::vector<std::string>& objects, bool evict);

 private:
  Result<http::Response> send(const http::Request& request, const http::Client::Pieces& pieces);
  void read_kinds();

  http::Client client_;
  std::shared_ptr<kubernetes::ApiServer> cluster_;
  bool patient_ = false;
  std::vector<std::pair<RemoteKind, std::vector<std::string>>> kinds_;  // with all their names
};

/// Runs `show`. With `watch` it runs it again, at most once a second, whenever the server changes.
int show_and_watch(const ServerFlags& flags, bool watch, const std::function<int()>& show);
void pause_for(int milliseconds);
/// Throws if stdout cannot be written, and ends the command quietly if its reader has gone.
void print(std::string_view text);

}  // namespace tessera::app
