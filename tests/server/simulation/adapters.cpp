// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/adapters.h"

namespace tessera::simulation {

Adapters::Adapters(Cluster& cluster) : cluster_(cluster) {
  for (const char* resource : {"deviceclasses", "resourceclaims", "resourceclaimtemplates"})
    server_.install(resource);
  for (const char* name : {"nic", "rdma"}) {
    Json device_class = named(name);
    device_class["spec"]["selectors"][0]["cel"]["expression"] = "device.attributes['dra.net'].rdma";
    server_.put("deviceclasses", device_class);
    add_template(name, name, 1);
  }
  for (const auto& [name, node] : server_.all("nodes")) publish(name, kGpusPerNode);
  server_.observe([this](const std::string& resource, const Json& before, const Json& after) {
    const Json& object = after.is_null() ? before : after;
    if (resource == "pods" && !field(object, {"spec", "resourceClaims"}).is_null())
      cluster_.loop.after(0, [this, name = name_of(object)] { sync(name); });
  });
}

void Adapters::publish(const std::string& node, std::int64_t count, const std::string& driver) {
  Json slice = named(node);
  slice["spec"] = {{"driver", driver}, {"nodeName", node}, {"pool", {{"name", node}}}};
  for (std::int64_t i = 0; i < count; ++i)
    slice["spec"]["devices"].push_back(
        {{"name", "d" + std::to_string(i)}, {"attributes", {{"dra.net/rdma", {{"bool", true}}}}}});
  server_.put("resourceslices", slice);
}

void Adapters::add_template(const std::string& name, const std::string& device_class,
                            std::int64_t count) {
  Json object = named(name);
  object["spec"]["spec"]["devices"]["requests"][0] = {
      {"name", "r"}, {"exactly", {{"deviceClassName", device_class}, {"count", count}}}};
  server_.put("resourceclaimtemplates", object);
}

/// A claim has the name of its pod.
void Adapters::sync(const std::string& name) {
  const Json pod = server_.get("pods", name);
  if (pod.is_null() || has_ended(pod)) return server_.erase("resourceclaims", name);
  if (server_.get("resourceclaims", name).is_null()) {
    Json own = named(name), status;
    own["metadata"]["annotations"]["resource.kubernetes.io/pod-claim-name"] = "c";
    own["spec"] =
        field(server_.get("resourceclaimtemplates",
                          text(pod, {"spec", "resourceClaims", "resourceClaimTemplateName"})),
              {"spec", "spec"});
    server_.put("resourceclaims", own);
    status["resourceClaimStatuses"][0] = {{"name", "c"}, {"resourceClaimName", name}};
    server_.patch("pods", name, {{"status", status}});
  }
  const std::string& node = text(pod, {"spec", "nodeName"});
  if (!node.empty() && !server_.get("resourceclaims", name).contains("status")) allocate(pod, node);
}

void Adapters::allocate(const Json& pod, const std::string& node) {
  const Json& slice = field(server_.get("resourceslices", node), {"spec"});
  std::set<std::string> free;
  for (const Json& each : field(slice, {"devices"})) free.insert(text(each, {"name"}));
  for (const auto& [name, other] : server_.all("resourceclaims")) {
    for (const Json& each : field(other, {"status", "allocation", "devices", "results"})) {
      if (each["pool"] == node) free.erase(text(each, {"device"}));
    }
  }
  const std::int64_t count = number(server_.get("resourceclaims", name_of(pod)),
                                    {"spec", "devices", "requests", "exactly", "count"});
  if (std::ssize(free) < count)
    return cluster_.checker.report(1, name_of(pod) + " lacks devices on " + node);
  Json status;
  status["reservedFor"][0] = {{"resource", "pods"}, {"name", name_of(pod)}};
  for (std::int64_t i = 0; i < count; ++i)
    status["allocation"]["devices"]["results"].push_back(
        {{"request", "r"},
         {"driver", slice["driver"]},
         {"pool", node},
         {"device", free.extract(free.begin()).value()}});
  server_.patch("resourceclaims", name_of(pod), {{"status", status}});
}

}  // namespace tessera::simulation
