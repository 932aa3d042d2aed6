// SPDX-License-Identifier: Apache-2.0
// The PodTemplates and the ProvisioningRequest of a gang. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "model/workload_state.h"
#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/reading/provisioning_attempt.h"
#include "server/kubernetes/reading/queue_catalog.h"

namespace tessera::kubernetes {

inline constexpr std::size_t kMostRequestedPodSets = 32;

/// Equal pods, for which nodes are ordered.
struct RequestedPods {
  std::string spec;  // This is the JSON of a pod spec.
  std::int64_t count = 0;
};

/// What Tessera adds to the objects of a request.
struct RequestOptions {
  std::map<std::string, std::string> parameters;
  std::vector<std::string> template_labels;  // Each is KEY=VALUE.
};

/// Returns the admitted pods that use a managed resource. Equal templates are merged.
std::vector<RequestedPods> requested_pods(const core::WorkloadState& gang,
                                          const QueueCatalog& queues,
                                          const std::vector<std::string>& managed_resources);

/// The Gang that owns the objects.
struct RequestOwner {
  Name name;
  std::string uid;
};

std::string request_name(const RequestOwner& gang, std::int64_t attempt);
std::string template_name(const std::string& request, std::int64_t position);
const Resource& pod_template_resource();

Request create_template(const RequestOwner& gang, const std::string& name,
                        const RequestedPods& pods, const std::vector<std::string>& labels);
Request create_provisioning_request(const RequestOwner& gang, const ProvisioningAttempt& attempt,
                                    const std::vector<RequestedPods>& pods,
                                    const std::map<std::string, std::string>& parameters);

}  // namespace tessera::kubernetes
