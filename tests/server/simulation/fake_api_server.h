// SPDX-License-Identifier: Apache-2.0
// FakeApiServer: a model of the Kubernetes API server, with versions, conflicts, paged lists,
// watches, patches, binding and eviction. All namespaced objects are in the namespace "ml".
//
// tests/data/api-requests.jsonl holds requests that it must answer as a real server does.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "server/kubernetes/ports/api_client.h"
#include "tests/server/simulation/event_loop.h"
#include "tests/server/simulation/manifests.h"

namespace tessera::simulation {

using kubernetes::Answer;
using kubernetes::Request;

/// The parts of a request's path.
struct Target {
  explicit Target(const std::string& path);

  std::string api_version, resource, name, subresource;
  std::map<std::string, std::string> query;
};

class FakeApiServer {
 public:
  using Objects = std::map<std::string, Json>;  // by name
  /// `before` is null for a new object, and `after` for a deleted one.
  using Observer =
      std::function<void(const std::string& resource, const Json& before, const Json& after)>;
  /// Takes one line of a watch, and returns false if the watch has ended.
  using Watcher = std::function<bool(const std::string& line)>;

  explicit FakeApiServer(EventLoop& loop) : loop_(loop) {}

  Answer handle(const Request& request);
  /// Sends the events after the request's resourceVersion, and then all new ones.
  void watch(const Request& request, Watcher watcher);
  /// Returns the line of a watch that has sent everything.
  std::string bookmark() const {
    return R"({"type":"BOOKMARK","object":{"metadata":{"resourceVersion":")" +
           std::to_string(version_) + "\"}}}\n";
  }
  /// Forgets the history, so that older versions and the tokens of lists get 410.
  void compact();
  /// Only the tokens of lists get 410, as when etcd is compacted behind the watch cache.
  void expire_lists() { listings_.clear(); }
  /// Serves a kind that is absent by default.
  /// `api_version` replaces the usual one, because several groups have PodGroups.
  void install(const std::string& resource, const std::string& api_version = {}) {
    installed_[resource] = api_version;
  }
  /// A server may return fewer items than a client asks for.
  void set_page_size(std::size_t items) { page_size_ = items; }

  // The models of users and controllers work on the objects directly. Resources are plural names.
  const Objects& all(const std::string& resource) { return stores_[resource].objects; }
  /// Returns null if there is no such object.
  const Json& get(const std::string& resource, const std::string& name);
  /// Creates or replaces an object, and returns its text.
  std::string put(const std::string& resource, Json object);
  /// Adds an object of another cluster, which keeps its uid.
  void restore(const std::string& resource, Json object);
  /// Applies a merge patch if the object exists.
  void patch(const std::string& resource, const std::string& name, const Json& change);
  void erase(const std::string& resource, const std::string& name);
  /// A pod that is bound and has not ended only becomes Terminating.
  void delete_pod(const std::string& name);
  /// Returns false if a budget forbids the eviction of the pod. A budget has the name of the app
  /// that it selects.
  bool take_disruption(const Json& pod);
  /// It is called with each pod whose eviction by a client a budget forbids.
  std::function<void(const Json& pod)> on_refused_eviction = [](const Json&) {};
  /// An observer must not change any object.
  void observe(Observer observer) { observers_.push_back(std::move(observer)); }

 private:
  struct Store {
    Objects objects;
    std::map<std::string, std::string> texts;
    std::map<std::int64_t, std::string> events;  // by version
    std::int64_t compacted = 0;
    std::vector<Watcher> watchers;
  };
  /// The rest of a list, as it was when its first page was read.
  struct Listing {
    std::int64_t version = 0;
    std::vector<std::pair<std::string, std::string>> items;  // These are names and texts.
  };

  Answer list(Target& target);
  Answer create(const Target& target, Json object);
  Answer update(const Target& target, const Json& old, Json object);
  Answer apply_status(const Target& target, const Json& old, const Json& body);
  Answer bind(const Json& pod, const Json& binding);
  void publish(const std::string& resource, const Json& before, const Json& after,
               const std::string& object);

  EventLoop& loop_;
  std::map<std::string, Store> stores_;
  std::map<std::string, Listing> listings_;  // by token
  std::map<std::string, std::string> installed_;
  std::vector<Observer> observers_;
  std::int64_t version_ = 1, tokens_ = 0;
  std::size_t page_size_ = 500;
};

}  // namespace tessera::simulation
