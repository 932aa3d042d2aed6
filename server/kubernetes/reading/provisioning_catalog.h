// SPDX-License-Identifier: Apache-2.0
// ProvisioningCatalog: the admission checks that order nodes, their configs, and the
// ProvisioningRequests of Gangs, as the connector last saw them. Mirror owns it, and only if
// kubernetes.provisioning.enabled is set.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "server/kubernetes/ports/resource.h"
#include "server/kubernetes/reading/feed.h"

namespace tessera::kubernetes {

inline constexpr std::string_view kProvisioningConfigKind = "ProvisioningRequestConfig";

inline const Resource& provisioning_request_resource() {
  static const Resource kRequests{"autoscaling.x-k8s.io", "v1", "ProvisioningRequest",
                                  "provisioningrequests"};
  return kRequests;
}

/// The spec of a ProvisioningRequestConfig, with Kueue's defaults.
struct ProvisioningConfig {
  std::string class_name;
  std::map<std::string, std::string> parameters;
  std::vector<std::string> managed_resources;
  /// Each node label gets the value of that detail of the provisioned request.
  std::map<std::string, std::string> label_details;
  std::int64_t retries = 3, first_backoff_seconds = 60, longest_backoff_seconds = 1800;
};

/// A ProvisioningRequest that a Gang owns. Times are nanoseconds since the epoch.
struct SeenRequest {
  std::string uid;
  std::vector<std::string> templates;
  std::int64_t created = 0;
  std::optional<std::int64_t> provisioned_at;
  bool is_accepted = false, is_terminating = false;
  std::string failure;  // It names the condition that has ended the request.
  std::string message;  // This is the autoscaler's message about an open request.
  std::map<std::string, std::string> parameters, details;
  std::uint64_t seen = 0;  // This is the Mirror::tick() at which it was read.
};
using SeenRequests = std::map<std::string, SeenRequest>;  // by name

class ProvisioningCatalog {
 public:
  explicit ProvisioningCatalog(Feed& feed) : feed_(feed) {}

  /// Returns the kinds to watch. `served` has the kinds that the scheduler reads. With
  /// `kueue_runs`, the checks are Kueue's, and there are none.
  std::vector<Resource> follow_discovery(const std::vector<Resource>& served, bool kueue_runs);
  /// Takes the result of Sources::unavailable(). Returns true if the faults of checks change.
  bool set_unavailable(const std::map<std::string, std::string>& kinds);

  /// Passes the copy of an AdmissionCheck on. If Tessera serves the check, it is active exactly
  /// while it has no fault.
  void put_check(const std::string& key, live::Manifest copy);
  void erase_check(const std::string& name) { checks_.erase(name); }
  void put_default_config(const live::Manifest& manifest);
  /// For each of these three, an absent value erases the object.
  void put_config(const std::string& name, reader::Value object);
  void put_node(const std::string& name, reader::Value object, std::int64_t wall_time);
  /// Returns the Gang that owns or has owned the request.
  std::optional<Name> put_request(const Name& name, reader::Value object, std::uint64_t tick);

  bool serves(const std::string& check) const;
  /// Says why no request can be made for a served check, or returns an empty text.
  std::string fault_of(const std::string& check) const;
  /// Returns null if the check is not served, or if its config is missing.
  const ProvisioningConfig* config_of(const std::string& check) const;
  const SeenRequests& requests_of(const Name& gang) const;
  /// Returns the time since which the node has been ready, or 0 if it is not ready.
  std::int64_t ready_since(const std::string& node) const;

 private:
  struct Check {
    std::string key;
    live::Manifest copy;
    bool orders_nodes = false;
    std::string config;
  };

  void feed_checks();
  void feed(const Check& check);

  Feed& feed_;
  bool is_on_ = false;
  std::string requests_failure_;
  std::map<std::string, Check> checks_;
  std::map<std::string, ProvisioningConfig> configs_, default_configs_;
  std::unordered_map<std::string, SeenRequests> requests_;  // by the key of the Gang
  std::unordered_map<std::string, Name> owners_;            // by the key of the request
  std::unordered_map<std::string, std::int64_t> ready_since_;
};

}  // namespace tessera::kubernetes
