// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/prepared.h"

#include "ingest/objects/job_parts.h"
#include "server/kubernetes/reading/node_room.h"
#include "server/kubernetes/reading/trim.h"

namespace tessera::kubernetes {
namespace {

bool is_bound_by_others(reader::Value pod, const std::string& scheduler_name) {
  const reader::Value spec = pod["spec"], metadata = pod["metadata"];
  return !spec["nodeName"].text().empty() && spec["schedulerName"].text() != scheduler_name &&
         !spec["schedulingGates"] && !metadata["annotations"][kGangAnnotation] &&
         kueue_workload_of(pod).empty() && ingest::kueue_pod_group(metadata).empty();
}

bool has_any_condition(reader::Value node, const config::NodeConditions& listed) {
  for (auto each = node["status"]["conditions"].first(); each && !listed.empty();
       each = each.next()) {
    const auto is_same = [&](const config::NodeCondition& one) {
      return each["type"].text() == one.type && each["status"].text() == one.status;
    };
    if (std::any_of(listed.begin(), listed.end(), is_same)) return true;
  }
  return false;
}

}  // namespace

Name name_of(reader::Value object) {
  const reader::Value metadata = object["metadata"];
  return {std::string(metadata["namespace"].text()), std::string(metadata["name"].text())};
}

ingest::ReadContext read_devices(const Resource& resource, reader::Value object) {
  const Name name = name_of(object);
  ingest::ObjectHeader header;
  std::tie(header.kind, header.namespace_name, header.name) =
      std::tie(resource.kind, name.namespace_name, name.name);
  ingest::ReadContext read;
  resource.stored->reader.read(read, header, object);
  return read;
}

Prepared prepare_object(const Resource& resource, reader::Value object,
                        const std::string& scheduler_name,
                        const config::NodeConditions& unhealthy) {
  Prepared out;
  if (resource.is("", "Pod") && is_bound_by_others(object, scheduler_name)) {
    out.pod = std::make_unique<Pod>(pod_of(name_of(object), object, scheduler_name));
    out.copy = trimmed_pod(*out.pod, object, {});
  } else if (resource.is("", "Node")) {
    out.node = node_record_of(name_of(object).name, object);
    const bool is_unhealthy = has_any_condition(object, unhealthy);
    if (is_unhealthy) out.node->ready = false;
    out.copy.emplace(trimmed(resource, object, {.is_unhealthy = is_unhealthy})).kept_labels =
        out.node->labels;
  } else if (resource.is("resource.k8s.io", "ResourceSlice")) {
    out.slices = read_devices(resource, object).slices;
    out.copy = trimmed(resource, object, {});
  }
  return out;
}

}  // namespace tessera::kubernetes
