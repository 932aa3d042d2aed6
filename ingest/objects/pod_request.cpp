// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/pod_request.h"

#include <set>
#include <unordered_map>

#include "ingest/fields/field_text.h"

namespace tessera::ingest {
namespace {

ContainerResources read_resources(FieldReader& context, const ObjectHeader& header,
                                  reader::Value resources, const std::string& path) {
  ContainerResources read;
  read.requests = context.asked_amounts(header, resources, "requests", path);
  read.limits = context.asked_amounts(header, resources, "limits", path);
  return read;
}

ContainerResources read_container(FieldReader& context, const ObjectHeader& header,
                                  reader::Value container, const std::string& path) {
  if (!container.is(reader::Type::kMap)) context.error(header, container, path, "must be a map");
  const reader::Value resources = context.map(header, container, "resources", path);
  if (!resources) return {};
  const std::string resources_path = path + ".resources";
  ContainerResources read = read_resources(context, header, resources, resources_path);
  if (read.asked().find(topology::pods_resource()) != nullptr) {
    context.error(header, resources, resources_path,
                  "a container cannot request \"pods\" (each pod takes one slot of its node)");
    read.requests.erase(topology::pods_resource());
    read.limits.erase(topology::pods_resource());
  }
  return read;
}

bool is_sidecar(FieldReader& context, const ObjectHeader& header, reader::Value container,
                const std::string& path) {
  const auto policy = context.text(header, container, "restartPolicy", path);
  if (!policy || *policy == "Always") return policy.has_value();
  if (*policy == "Never" || *policy == "OnFailure") return false;
  context.error(header, container["restartPolicy"], path + ".restartPolicy",
                in_quotes(*policy) + " is unknown (right: Always, for a sidecar)");
  return false;
}

/// Calls `visit` with each request and limit, and with a function that gives its path.
template <class Visit>
void for_each_amount(reader::Value resources, const std::string& path, const Visit& visit) {
  for (const char* key : {"requests", "limits"}) {
    for (reader::Value each = resources[key].first(); each; each = each.next())
      visit(each, [&] { return member(path + ".resources." + key, each.key()); });
  }
}

bool is_fraction_of_device(reader::Value amount) {
  if (amount.key().find('/') == std::string_view::npos || amount.integer()) return false;
  const auto quantity = topology::Quantity::parse(amount.text());
  return quantity && quantity->milli_value().value_or(0) % 1000 != 0;
}

void warn_of_container(FieldReader& context, const ObjectHeader& header, reader::Value container,
                       const std::set<std::string_view>& claims, const std::string& path) {
  for_each_amount(container["resources"], path, [&](reader::Value amount, const auto& field) {
    if (is_fraction_of_device(amount))
      context.warning(header, amount, field(), "must be a whole number, and is rounded up");
  });
  std::size_t number = 0;
  for (reader::Value each = container["resources"]["claims"].first(); each;
       each = each.next(), ++number) {
    if (claims.contains(each["name"].text())) continue;
    context.warning(
        header, each, item(path + ".resources.claims", number),
        "gets no devices: the pod's resourceClaims has no " + in_quotes(each["name"].text()));
  }
}

}  // namespace

void warn_of_lost_requests(FieldReader& context, const ObjectHeader& header, reader::Value spec,
                           const std::string& path) {
  for_each_amount(spec["resources"], path, [&](reader::Value amount, const auto& field) {
    if (!is_pod_level(amount.key()))
      context.warning(header, amount, field(),
                      "has no effect here: write it in the resources of a container");
  });
  std::set<std::string_view> claims;
  for (reader::Value each = spec["resourceClaims"].first(); each; each = each.next())
    claims.insert(each["name"].text());
  for (const char* list : {"containers", "initContainers"}) {
    std::size_t number = 0;
    for (reader::Value each = spec[list].first(); each; each = each.next())
      warn_of_container(context, header, each, claims, item(path + "." + list, number++));
  }
}

PodResources read_pod_resources(FieldReader& context, const ObjectHeader& header,
                                reader::Value spec, const std::string& path) {
  PodResources read;
  std::size_t index = 0;
  const reader::Value containers = context.sequence(header, spec, "containers", path);
  for (reader::Value c = containers.first(); c; c = c.next()) {
    read.containers.push_back(
        read_container(context, header, c, item(path + ".containers", index++)));
  }
  index = 0;
  const reader::Value inits = context.sequence(header, spec, "initContainers", path);
  for (reader::Value c = inits.first(); c; c = c.next()) {
    const std::string init_path = item(path + ".initContainers", index++);
    read.inits.push_back(read_container(context, header, c, init_path));
    read.inits.back().sidecar = is_sidecar(context, header, c, init_path);
  }
  if (const reader::Value resources = context.map(header, spec, "resources", path)) {
    read.pod = read_resources(context, header, resources, path + ".resources");
  }
  read.overhead = context.asked_amounts(header, spec, "overhead", path);
  read.runtime_class = context.text(header, spec, "runtimeClassName", path).value_or("");
  return read;
}

topology::Amounts effective_request(FieldReader& context, const ObjectHeader& header,
                                    reader::Value spec, const std::string& path) {
  return read_pod_resources(context, header, spec, path).effective_request();
}

topology::Amounts request_in_use(reader::Value pod) {
  FieldReader unused;  // The reader of the pod reports the faults of its spec.
  PodResources resources = read_pod_resources(unused, {}, pod["spec"], "spec");
  bool is_infeasible = false;
  for (reader::Value each = pod["status"]["conditions"].first(); each; each = each.next()) {
    if (each["type"].text() == "PodResizePending")
      is_infeasible = each["reason"].text() == "Infeasible";
  }
  // The kubelet will never carry out an infeasible resize, so only the status counts then.
  const auto follow = [&](topology::Amounts& requests, reader::Value status) {
    topology::Amounts used = unused.asked_amounts({}, status["resources"], "requests", "status");
    used.raise_to(unused.asked_amounts({}, status, "allocatedResources", "status"));
    for (const auto& [resource, amount] : used)
      requests.set(resource, is_infeasible ? amount : std::max(amount, requests.get(resource)));
  };
  if (resources.pod) follow(resources.pod->requests, pod["status"]);
  const auto raise = [&](std::vector<ContainerResources>& containers, reader::Value specs,
                         reader::Value statuses) {
    std::unordered_map<std::string_view, reader::Value> by_name;
    for (reader::Value each = statuses.first(); each; each = each.next())
      by_name.emplace(each["name"].text(), each);
    reader::Value spec = specs.first();
    for (std::size_t i = 0; i < containers.size() && !by_name.empty(); ++i, spec = spec.next()) {
      containers[i].requests = containers[i].asked();
      follow(containers[i].requests, by_name[spec["name"].text()]);
    }
  };
  raise(resources.containers, pod["spec"]["containers"], pod["status"]["containerStatuses"]);
  raise(resources.inits, pod["spec"]["initContainers"], pod["status"]["initContainerStatuses"]);
  return resources.effective_request();
}

}  // namespace tessera::ingest
