// SPDX-License-Identifier: Apache-2.0
// Autoscaler: a model of Cluster Autoscaler's side of ProvisioningRequests, and of the garbage
// collector for them. It also checks each request that Tessera creates, from the objects alone.
#pragma once

#include "tests/server/simulation/cluster.h"

namespace tessera::simulation {

inline constexpr const char* kRequests = "provisioningrequests";
inline constexpr const char* kRequestConfigs = "provisioningrequestconfigs";
/// Each new node has this label, whose value is the name of its request.
inline constexpr const char* kOrderLabel = "example.com/order";

class Autoscaler {
 public:
  /// What becomes of a request.
  enum class Response : std::uint8_t {
    kOneRack,    // It is provisioned, and its nodes join a new rack.
    kScattered,  // It is provisioned, and each node joins a rack of its own.
    kNoNodes,    // It is provisioned, but no node joins.
    kExpired,    // It is provisioned, no node joins, and its booking expires.
    kFailed,
    kPending,  // It is accepted, and nothing else happens.
    kIgnored,
  };

  /// Installs the kinds, and adds the AdmissionCheck "nodes" with the config "nodes".
  explicit Autoscaler(Cluster& cluster);

  void add_check_to(const std::string& queue);
  /// Applies a merge patch to the spec of the config.
  void configure(const Json& spec) { server_.patch(kRequestConfigs, "nodes", {{"spec", spec}}); }
  void set_condition(const std::string& request, const std::string& type, bool holds,
                     const std::string& message = "");
  /// Returns the names of all requests that were ever created, in their order.
  const std::vector<std::string>& created() const { return created_; }
  /// In a cluster at rest, each request and each template must belong to a present admission.
  void check_leftovers();

  std::function<Response()> respond = [] { return Response::kOneRack; };
  std::int64_t longest_delay = 2 * kSecond;  // Each step of the autoscaler takes up to this long.

 private:
  void follow(const std::string& resource, const Json& before, const Json& after);
  void check_creation(const Json& request);
  void check_gang(const Json& before, const Json& after);
  void check_release(const Json& pod);
  void collect_garbage();
  /// Runs the step after a delay, unless that request is gone by then.
  void later(const Json& request, std::function<void()> step);
  void accept(const Json& request);
  void provision(const Json& request, Response response);
  /// Returns null if the object's Gang is gone.
  const Json& gang_of(const Json& object);

  Cluster& cluster_;
  FakeApiServer& server_;
  std::vector<std::string> created_;
  std::set<std::string> late_;  // These requests were created after their admission had ended.
  std::int64_t racks_ = 0;
};

}  // namespace tessera::simulation
