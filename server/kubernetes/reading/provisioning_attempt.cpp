// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/provisioning_attempt.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "ingest/fields/timestamp.h"

namespace tessera::kubernetes {

bool uses_managed_resource(const solver::PodSet& pods, const std::vector<std::string>& managed) {
  return managed.empty() || std::any_of(managed.begin(), managed.end(), [&](const auto& name) {
           return pods.request.get(topology::Symbol(name)) > 0;
         });
}

ProvisioningAttempt attempt_in(reader::Value provisioning) {
  const auto count = [&](const char* key, std::int64_t most) {
    return std::clamp<std::int64_t>(provisioning[key].integer().value_or(0), 0, most);
  };
  constexpr std::int64_t kMostTemplates = 32;
  ProvisioningAttempt out{count("attempt", INT32_MAX), count("failures", INT32_MAX)};
  out.last_failure = provisioning["lastFailure"].text();
  out.retry_at = ingest::parse_timestamp(provisioning["retryAt"].text()).value_or(0);
  out.request = provisioning["request"].text();
  out.class_name = provisioning["className"].text();
  out.templates = count("podTemplates", kMostTemplates);
  for (reader::Value each = provisioning["managedResources"].first(); each; each = each.next())
    out.managed_resources.emplace_back(each.text());
  for (reader::Value each = provisioning["nodeSelector"].first(); each; each = each.next())
    out.node_selector.emplace(each.key(), each.text());
  return out;
}

nlohmann::json attempt_json(const ProvisioningAttempt& attempt) {
  nlohmann::json out{{"attempt", attempt.number}};
  if (attempt.failures > 0) out["failures"] = attempt.failures;
  if (!attempt.last_failure.empty()) out["lastFailure"] = attempt.last_failure;
  if (attempt.has_failed()) out["retryAt"] = ingest::timestamp_text(attempt.retry_at);
  if (attempt.request.empty()) return out;
  out["request"] = attempt.request;
  out["className"] = attempt.class_name;
  out["podTemplates"] = attempt.templates;
  if (!attempt.managed_resources.empty()) out["managedResources"] = attempt.managed_resources;
  if (!attempt.node_selector.empty()) out["nodeSelector"] = attempt.node_selector;
  return out;
}

}  // namespace tessera::kubernetes
