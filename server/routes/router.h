// SPDX-License-Identifier: Apache-2.0
// Router: finds out who asks, and which route a path names (docs/guide/server.md lists them).
//
// Any thread. It knows no sockets, so tests call it directly. Until it has a Service, and after
// that is taken away, it answers /livez alone.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <string>

#include "server/routes/call.h"
#include "server/routes/event_texts.h"
#include "server/service/liveness.h"

namespace tessera::server {

struct Reloaded {
  std::string profile;
  std::vector<std::string> warnings;
};

class Router : public http::Handler {
 public:
  /// Reads the configuration again, on another thread, and calls its argument with the result.
  using Reload = std::function<void(std::function<void(Result<Reloaded>)>)>;

  /// `open`: /metrics needs no token. `only_metrics`: it has that path and health, no others.
  explicit Router(Reload reload, bool only_metrics = false, bool open = false)
      : reload_(std::move(reload)), only_metrics_(only_metrics), open_(open) {}

  void configure(config::ServerSettings settings, Tokens tokens);
  /// Before the first request. Health fails while `liveness` says that a thread has stalled.
  void watch(std::shared_ptr<const Liveness> liveness) { liveness_ = std::move(liveness); }
  /// Before the first request, in a Kubernetes cluster. The metrics listener then takes any Host.
  void follow_cluster(std::function<kubernetes::ReplicaStatus()> status) {
    replica_ = std::move(status);
  }
  /// Null: none. Returns when no route uses the earlier one any more.
  void serve(Service* service);

  std::optional<http::Response> screen(const http::Request& head) override;
  void handle(http::Request request, const http::Respond& respond) override;
  http::Response refusal(int code, const std::string& message) override;
  std::size_t most_body_bytes() override;

 private:
  struct Rules {
    config::ServerSettings settings;
    Tokens tokens;
    std::string own_names;  // for names_this_machine()
    std::string own_users;  // A server without tokens names them when it refuses another.
  };
  std::shared_ptr<const Rules> rules();
  api::Answer<Caller> caller_of(const http::Request& request);
  bool within_rate(const std::string& caller);
  Routed route(Call& call);
  Routed reload(Call& call);

  const Reload reload_;
  const bool only_metrics_, open_;
  const std::shared_ptr<EventTexts> watches_ = std::make_shared<EventTexts>();
  std::shared_ptr<const Liveness> liveness_;

  std::function<kubernetes::ReplicaStatus()> replica_;
  std::shared_mutex service_mutex_;
  Service* service_ = nullptr;

  std::mutex mutex_;
  std::shared_ptr<const Rules> rules_ = std::make_shared<Rules>();
  std::map<std::string, std::int64_t> paid_until_;  // by caller: when its requests so far are due
};

}  // namespace tessera::server
