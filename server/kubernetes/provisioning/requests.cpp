// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/provisioning/requests.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "ingest/fields/api_names.h"
#include "output/json/pod_set_json.h"
#include "server/api/api_json.h"
#include "server/kubernetes/reading/provisioning_catalog.h"
#include "topology/nodes/device_sets.h"
#include "topology/nodes/locks.h"

namespace tessera::kubernetes {
namespace {

using api::Json;

/// Leaves out the resources and labels that only Tessera's records of nodes have.
solver::PodSet as_autoscaler_sees(const solver::PodSet& pods, const topology::NodeFilter& flavors) {
  solver::PodSet out;
  for (const auto& [resource, amount] : topology::without_locks(pods.request)) {
    if (amount > 0 && !topology::is_device_set(resource)) out.request.set(resource, amount);
  }
  topology::NodeFilter& filter = out.filter = pods.filter;
  filter.preferred.clear();
  std::erase_if(filter.node_selector, [](const auto& label) {
    return label.first.view().starts_with(topology::kDevicePrefix);
  });
  filter.node_selector.insert(filter.node_selector.end(), flavors.node_selector.begin(),
                              flavors.node_selector.end());
  filter.tolerations.insert(filter.tolerations.end(), flavors.tolerations.begin(),
                            flavors.tolerations.end());
  return out;
}

std::string template_spec(const solver::PodSet& pods) {
  Json spec(output::pod_set_json(pods)["template"]["spec"]);
  Json& container = spec["containers"][0];
  container["image"] = "placeholder";
  const Json requests = container["resources"]["requests"];
  for (const auto& [name, amount] : requests.items()) {
    const bool needs_limit = name.find('/') != std::string::npos || name.starts_with("hugepages-");
    if (needs_limit) container["resources"]["limits"][name] = amount;
  }
  return api::text_of(spec);
}

Request create_owned(const Resource& resource, const RequestOwner& gang, const std::string& name,
                     Json object) {
  object["apiVersion"] = resource.api_version();
  object["kind"] = resource.kind;
  object["metadata"]["name"] = name;
  object["metadata"]["ownerReferences"][0] = {{"apiVersion", gang_resource().api_version()},
                                              {"kind", gang_resource().kind},
                                              {"name", gang.name.name},
                                              {"uid", gang.uid}};
  return {"create", resource.name(), resource.path(gang.name.namespace_name), api::text_of(object)};
}

}  // namespace

std::vector<RequestedPods> requested_pods(const core::WorkloadState& gang,
                                          const QueueCatalog& queues,
                                          const std::vector<std::string>& managed_resources) {
  std::map<std::string_view, const solver::PodSet*> by_name;
  for (const solver::PodSet& pods : gang.workload->gang.pod_sets) by_name.emplace(pods.name, &pods);
  std::map<std::string, std::int64_t> counts;
  for (const core::PodSetAssignment& held : gang.admission->pod_sets) {
    const auto pods = by_name.find(held.name);
    if (held.count > 0 && pods != by_name.end() &&
        uses_managed_resource(*pods->second, managed_resources))
      counts[template_spec(as_autoscaler_sees(*pods->second, queues.filter_of(held)))] +=
          held.count;
  }
  std::vector<RequestedPods> all;
  all.reserve(counts.size());
  for (const auto& [spec, count] : counts) all.push_back({spec, count});
  return all;
}

std::string request_name(const RequestOwner& gang, std::int64_t attempt) {
  constexpr std::size_t kLongestStem = 46;  // A cloud may use the name as the value of a label.
  return ingest::with_hash(gang.name.name.substr(0, kLongestStem), gang.uid) + "-" +
         std::to_string(attempt);
}

std::string template_name(const std::string& request, std::int64_t position) {
  return request + "-" + std::to_string(position);
}

const Resource& pod_template_resource() {
  static const Resource kTemplates{"", "v1", "PodTemplate", "podtemplates"};
  return kTemplates;
}

Request create_template(const RequestOwner& gang, const std::string& name,
                        const RequestedPods& pods, const std::vector<std::string>& labels) {
  Json object;
  for (const std::string& label : labels) {
    const std::size_t equals = label.find('=');
    object["metadata"]["labels"][label.substr(0, equals)] = label.substr(equals + 1);
  }
  object["template"]["spec"] = api::json_of(pods.spec);
  return create_owned(pod_template_resource(), gang, name, std::move(object));
}

Request create_provisioning_request(const RequestOwner& gang, const ProvisioningAttempt& attempt,
                                    const std::vector<RequestedPods>& pods,
                                    const std::map<std::string, std::string>& parameters) {
  Json object;
  Json& spec = object["spec"];
  spec["provisioningClassName"] = attempt.class_name;
  if (!parameters.empty()) spec["parameters"] = parameters;
  for (const RequestedPods& each : pods) {
    const std::string name = template_name(attempt.request, std::ssize(spec["podSets"]));
    spec["podSets"].push_back({{"count", each.count}, {"podTemplateRef", {{"name", name}}}});
  }
  return create_owned(provisioning_request_resource(), gang, attempt.request, std::move(object));
}

}  // namespace tessera::kubernetes
