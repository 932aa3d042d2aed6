// SPDX-License-Identifier: Apache-2.0
// ProvisioningAttempt: the field status.provisioning of a Gang (docs/reference/kubernetes.md). A
// value.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "model/document/value.h"
#include "solver/gang/gang.h"

namespace tessera::kubernetes {

struct ProvisioningAttempt {
  std::int64_t number = 0;  // It only rises. It is 0 until the gang first needs nodes.
  std::int64_t failures = 0;
  std::string last_failure = {};
  /// Once the attempt has failed, the next may begin at this time, in nanoseconds since the epoch.
  std::int64_t retry_at = 0;

  // These are empty once the request and its templates are deleted.
  std::string request = {}, class_name = {};
  std::int64_t templates = 0;
  std::vector<std::string> managed_resources = {};
  std::map<std::string, std::string> node_selector = {};

  bool has_failed() const { return retry_at != 0; }
};

/// Returns true if nodes are ordered for the pod set. An empty list stands for all resources.
bool uses_managed_resource(const solver::PodSet& pods, const std::vector<std::string>& managed);

ProvisioningAttempt attempt_in(reader::Value provisioning);
nlohmann::json attempt_json(const ProvisioningAttempt& attempt);

}  // namespace tessera::kubernetes
