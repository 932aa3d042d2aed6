// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/trim.h"

#include <algorithm>
#include <functional>
#include <initializer_list>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/conditions.h"
#include "ingest/fields/field_tables.h"
#include "ingest/fields/timestamp.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/node_features.h"
#include "ingest/objects/quota_groups.h"
#include "model/slots.h"
#include "server/kubernetes/reading/read_texts.h"
#include "topology/nodes/integer.h"

namespace tessera::kubernetes {
namespace {

using reader::Type;
using reader::Value;

/// Decides on a member or an item. `list` is the key of the nearest list above it, and `in_item`
/// says that it stands directly in an item of that list.
struct Place {
  Value parent, value;
  std::string_view list = {};
  bool in_item = false;
  bool keeps_items = false;  // An item that loses all its entries keeps its position.
};
using Keeps = std::function<bool(const Place&)>;

constexpr std::size_t kShortText = 256;  // This much room saves most texts from growing in steps.

bool is_one_of(std::string_view key, std::initializer_list<std::string_view> keys) {
  return std::find(keys.begin(), keys.end(), key) != keys.end();
}

/// Appends `,"key":value` or `,value`. A map or list that loses all its entries is left out too.
void append_kept(const Place& place, const Keeps& keeps, std::string& out) {
  if (!place.value || !keeps(place)) return;
  const Value value = place.value;
  const std::size_t begin = out.size();
  out += ',';
  if (!place.parent.is(Type::kSequence)) {
    live::append_string(value.key(), out);
    out += ':';
  }
  if (value.size() == 0) return live::append_json(value, out);
  const bool is_list = value.is(Type::kSequence);
  const std::size_t first = out.size();
  for (Value each = value.first(); each; each = each.next())
    append_kept({value, each, is_list ? value.key() : place.list,
                 !is_list && place.parent.is(Type::kSequence), place.keeps_items},
                keeps, out);
  if (out.size() == first) {
    if (!place.keeps_items || !place.parent.is(Type::kSequence)) return out.resize(begin);
    out += ',';
  }
  out[first] = is_list ? '[' : '{';  // in place of the first comma
  out += is_list ? ']' : '}';
}

void append_all(Value member, std::string& out) {
  static const Keeps kAll = [](const Place&) { return true; };
  if (member) append_kept({{}, member}, kAll, out);
}

/// Appends `,"key":{members}` unless there are none.
void append_map(std::string_view key, const std::string& members, std::string& out) {
  if (members.empty()) return;
  out.reserve(out.size() + key.size() + members.size() + sizeof(R"(,"":{)"));
  out.append(",\"").append(key).append("\":{").append(members, 1) += '}';
}

bool is_read_of_containers(const Place& place) {
  return !place.in_item || !is_one_of(place.list, {"containers", "initContainers"}) ||
         is_one_of(place.value.key(), {"name", "image", "resources", "ports", "restartPolicy",
                                       "restartPolicyRules"}) ||
         (place.value.key() == "volumeMounts" && ingest::has_bind_mount_options(place.value));
}

using Extent = ingest::DeclaredFields::Extent;

Extent declared_extent(const Trimming& how, std::string_view kind, std::string_view key) {
  return how.declared == nullptr ? Extent::kNothing : how.declared->extent_of(kind, key);
}

/// Appends a field that is not in `known` if it could change the placement, so that it gets its
/// warning. Of its texts, only those stay that could be a topology level.
void append_unknown(Value value, const ingest::FieldTree& known, std::string& out) {
  const auto may_be_level = [](std::string_view text) {
    return ingest::is_label_key(text) && (text.contains('/') || topology::AskedText(text).symbol());
  };
  std::string texts;
  for (std::vector open{value}; !open.empty();) {
    const Value at = open.back();
    open.pop_back();
    for (Value each = at.first(); each; each = each.next()) open.push_back(each);
    if (at.is(Type::kString) && may_be_level(at.text()))
      texts += (texts.empty() ? "" : ",") + live::json_string(at.text());
  }
  if (known.is_strict() || !texts.empty())
    out += "," + live::json_string(value.key()) + ":[" + texts + "]";
}

/// Appends a field of a job like append_kept(), without the texts that nothing reads. Maps and
/// lists stay even if they are empty then, because some readers only ask whether a field exists.
/// `known` has the fields of the map that it is in, or of the items of its list. It may be null.
void append_read(const Place& place, std::string_view kind, const ingest::FieldTree* known,
                 const Trimming& how, std::string& out) {
  const Value value = place.value;
  const bool is_item = place.parent.is(Type::kSequence), is_list = value.is(Type::kSequence);
  const std::string_view key = is_item ? place.list : value.key();
  const Extent declared = declared_extent(how, kind, key);
  const bool is_gate_of_predecessor =
      how.of_predecessor && key == "schedulingGates" && is_kueue_gate(value["name"].text());
  if (is_gate_of_predecessor || (declared == Extent::kNothing && !is_read_of_containers(place)))
    return;
  const Extent extent = std::max(declared, built_in_extent(kind, key));
  if (known != nullptr && !is_item) {
    const ingest::FieldTree::Field* field = known->find(key);
    if (field == nullptr && declared == Extent::kNothing) return append_unknown(value, *known, out);
    known = field == nullptr ? nullptr : field->below.get();
  }
  if (value.is(Type::kString) && extent == Extent::kNothing) return;
  out += ',';
  if (!is_item) {
    live::append_string(key, out);
    out += ':';
  }
  if (value.size() == 0 || extent == Extent::kAllBelow) return live::append_json(value, out);
  const std::size_t first = out.size();
  for (Value each = value.first(); each; each = each.next())
    append_read({value, each, is_list ? key : place.list, !is_list && is_item}, kind, known, how,
                out);
  if (out.size() == first) out += ',';
  out[first] = is_list ? '[' : '{';  // in place of the first comma
  out += is_list ? ']' : '}';
}

/// Keeps the allocated devices, and the first pod that they are reserved for. Their nodes matter
/// only if further pods can name the claim.
std::string claim_status(Value claim) {
  const Value status = claim["status"];
  const bool is_of_one_pod =
      static_cast<bool>(claim["metadata"]["annotations"]["resource.kubernetes.io/pod-claim-name"]);
  const Keeps keeps = [&](const Place& place) {
    if (place.value.key() == "nodeSelector") return !is_of_one_pod;
    if (place.parent.key() == "reservedFor")
      return place.value["uid"].text() == place.parent.first()["uid"].text();
    return !is_one_of(place.value.key(), {"config", "allocationTimestamp"});
  };
  std::string members;
  for (const char* key : {"allocation", "reservedFor"})
    append_kept({{}, status[key]}, keeps, members);
  return members;
}

/// Counters, times and messages change often, and say nothing that the pods do not.
std::string trimmed_status(const Resource& resource, Value status) {
  static const ingest::WorkloadKind kOther{};
  const ingest::WorkloadKind* known = ingest::find_workload_kind(resource.group, resource.kind);
  const ingest::WorkloadKind& kind = known == nullptr ? kOther : *known;
  const Keeps keeps = [&](const Place& place) {
    const std::string_view key = place.value.key();
    if (place.list == "conditions") return !place.in_item || key == "type" || key == "status";
    return place.parent.is(Type::kSequence) || key == "conditions" || key == "phase" ||
           std::count(kind.status_keys.begin(), kind.status_keys.end(), key) > 0;
  };
  std::string members;
  for (Value each = status.first(); each; each = each.next()) {
    append_kept({.parent = status, .value = each, .keeps_items = true}, keeps, members);
    if (each.key() == kind.status_flag && each.integer() > 0)
      members += "," + live::json_string(each.key()) + ":1";
  }
  // Any status of a wrapper shows that its operator has created its workloads.
  if (members.empty() && status.size() > 0 && kind.owns == ingest::Owns::kWorkloads)
    return R"(,"conditions":[])";
  return members;
}

/// `only`: the prefix of the annotations that are kept.
live::Manifest with_metadata(const Resource& resource, Value object, const Trimming& how,
                             std::string_view only = {}) {
  const Value metadata = object["metadata"];
  live::Manifest out;
  out.api_version = resource.api_version();
  out.kind = resource.kind;
  out.namespace_name = metadata["namespace"].text();
  out.name = metadata["name"].text();
  out.uid = metadata["uid"].text();
  out.created = ingest::parse_timestamp(metadata["creationTimestamp"].text());
  std::string annotations, labels;
  labels.reserve(std::size_t{64} * metadata["labels"].size());
  for (Value each = metadata["annotations"].first(); each; each = each.next()) {
    const std::string_view key = each.key();
    // Kueue's Workloads are not read where Tessera schedules, so nothing may wait for one.
    if (is_one_of(key, {ingest::kWorkloadAnnotation, ingest::kPrebuiltLabel}) &&
        !how.scheduled.empty())
      continue;
    if (key == "pod-group-name" && how.of_predecessor && is_generated_group(each.text())) continue;
    if ((key.starts_with(only) ||
         is_one_of(key,
                   {"pod-group-name", ingest::annotation::kJobSetExclusive,
                    ingest::annotation::kLwsExclusive, ingest::annotation::kLwsSubgroupExclusive,
                    ingest::annotation::kLwsSubgroupType})) &&
        !is_one_of(key, {"kubectl.kubernetes.io/last-applied-configuration", kGangAnnotation,
                         kFenceAnnotation, kTolerationsAnnotation, kSlotAnnotation,
                         ingest::annotation::kRank, ingest::annotation::kGangPath,
                         ingest::annotation::kSegmentIndex, ingest::annotation::kClusterQueue,
                         ingest::annotation::kFlavors, ingest::annotation::kScheduled,
                         ingest::annotation::kRefused}))
      append_all(each, annotations);
  }
  for (const auto& [key, value] : {std::pair(ingest::annotation::kScheduled, how.scheduled),
                                   std::pair(ingest::annotation::kRefused, how.refused),
                                   std::pair(ingest::annotation::kClusterQueue, how.cluster_queue),
                                   std::pair(ingest::annotation::kFlavors, how.flavors)}) {
    if (!value.empty())
      annotations += "," + live::json_string(key) + ":" + live::json_string(value);
  }
  for (Value each = metadata["labels"].first(); each; each = each.next()) {
    if (each.key() != ingest::kPrebuiltLabel || how.scheduled.empty()) append_all(each, labels);
  }
  out.body.metadata.reserve(annotations.size() + labels.size() + kShortText);
  append_map("annotations", annotations, out.body.metadata);
  append_all(metadata["deletionTimestamp"], out.body.metadata);
  append_map("labels", labels, out.body.metadata);
  if (how.keeps_owners) append_all(metadata["ownerReferences"], out.body.metadata);
  return out;
}

live::Manifest trimmed_node(const Resource& resource, Value object, bool is_unhealthy) {
  live::Manifest out = with_metadata(resource, object, {}, "topograph.run/");
  std::string spec, status;
  append_kept(
      {{}, object["spec"]["taints"]},
      [](const Place& place) { return place.value.key() != "timeAdded"; }, spec);
  append_all(object["spec"]["unschedulable"], spec);
  append_map("spec", spec, out.body.spec);
  append_all(object["status"]["allocatable"], status);
  append_all(object["status"]["capacity"], status);
  status += R"(,"conditions":[{"status":")";
  status +=
      !is_unhealthy && ingest::condition_is_true(object["status"], "Ready") ? "True" : "False";
  status += R"(","type":"Ready"}])";
  append_all(object["status"]["declaredFeatures"], status);
  append_map("status", status, out.body.status);
  return out;
}

/// The members of a pod's spec without nodeName, and without what a release has added.
std::string spec_as_created(const Pod& pod, Value object, const Trimming& how) {
  const auto is_declared = [&](std::string_view key) {
    return declared_extent(how, "Pod", key) != Extent::kNothing;
  };
  const bool restricted = !pod.binds && !restricted_node(object).empty();
  const std::int64_t added =
      topology::parse_integer(object["metadata"]["annotations"][kTolerationsAnnotation].text())
          .value_or(0);
  std::int64_t own_tolerations =
      object["spec"]["tolerations"].size() - std::max<std::int64_t>(0, added);
  const Keeps keeps = [&](const Place& place) {
    // The successor of a pod that Kueue has placed will not select that host.
    if (pod.of_predecessor && pod.bound && place.parent.key() == "nodeSelector")
      return place.value.key() != topology::hostname_label().view();
    if (!place.parent.is(Type::kSequence))
      return is_read_of_containers(place) || is_declared(place.value.key());
    if (place.list == "schedulingGates")
      return !is_own_gate(place.value["name"].text(), pod.of_predecessor);
    if (place.list == "tolerations") return own_tolerations-- > 0;
    return true;
  };
  const Keeps keeps_of_terms = [](const Place& place) {
    return place.parent.key() != "matchFields" || place.value.next();
  };
  std::string spec;
  for (Value each = object["spec"].first(); each; each = each.next()) {
    const std::string_view key = each.key();
    if (key == "nodeName") continue;
    if (key == "affinity" && restricted) {
      std::string affinity, of_nodes;
      for (Value part = each["nodeAffinity"].first(); part; part = part.next())
        append_kept({{}, part}, part.key().starts_with("required") ? keeps_of_terms : keeps,
                    of_nodes);
      append_map("nodeAffinity", of_nodes, affinity);
      append_all(each["podAffinity"], affinity);
      append_all(each["podAntiAffinity"], affinity);
      append_map("affinity", affinity, spec);
    } else if (is_declared(key) ||
               is_one_of(key, {"containers", "initContainers", "resources", "overhead", "affinity",
                               "nodeSelector", "tolerations", "schedulerName", "schedulingGates",
                               "priority", "priorityClassName", "runtimeClassName", "hostNetwork",
                               "hostUsers", "resourceClaims", "topologySpreadConstraints",
                               "schedulingGroup", "workloadRef"})) {
      append_kept({{}, each}, keeps, spec);
    }
  }
  return spec;
}

/// Returns the members of a pod's status. Those of its containers matter only during a resize.
std::string pod_status(const Pod& pod, Value object) {
  if (has_ended(object))
    return R"(,"phase":)" + live::json_string(object["status"]["phase"].text());
  std::string conditions, status;
  if ((pod.managed || !pod.gang.empty()) && pod.ready)
    conditions = R"(,{"status":"True","type":"Ready"})";
  if (!pod.in_use.empty() && core::exceeds(pod.request, pod.in_use))
    conditions += R"(,{"reason":"Infeasible","status":"True","type":"PodResizePending"})";
  if (!conditions.empty()) status = R"(,"conditions":[)" + conditions.substr(1) + "]";
  for (const char* key : {"resourceClaimStatuses", "extendedResourceClaimStatus"})
    append_all(object["status"][key], status);
  if (pod.in_use.empty()) return status;
  const Keeps keeps = [](const Place& place) {
    return !place.in_item ||
           is_one_of(place.value.key(), {"name", "resources", "allocatedResources"});
  };
  for (const char* key :
       {"containerStatuses", "initContainerStatuses", "resources", "allocatedResources"})
    append_kept({{}, object["status"][key]}, keeps, status);
  return status;
}

}  // namespace

live::Manifest trimmed(const Resource& resource, Value object, const Trimming& how) {
  if (resource.is("", "Node")) return trimmed_node(resource, object, how.is_unhealthy);
  live::Manifest out = with_metadata(resource, object, how);
  const bool is_job = !resource.stored->built_in ||
                      ingest::find_workload_kind(resource.group, resource.kind) != nullptr;
  // A claim or a class may have opaque parameters for its driver.
  const Keeps keeps = [&](const Place& place) {
    if (resource.stored->is_of_devices())
      return place.value.key() != "config" || place.parent.key() == "attributes";
    return resource.kind == "ResourceInterface" || is_read_of_containers(place);
  };
  for (Value each = object.first(); each; each = each.next()) {
    if (is_one_of(each.key(), {"apiVersion", "kind", "metadata", "status"})) continue;
    is_job ? append_read({{}, each}, resource.kind,
                         ingest::field_tree_of(resource.stored->reader.table), how, out.body.spec)
           : append_kept({{}, each}, keeps, out.body.spec);
  }
  if (resource.stored->is_workload()) {
    append_all(object["status"], out.body.status);
  } else if (!resource.stored->built_in) {
    if (object["status"])
      append_read({{}, object["status"]}, resource.kind, nullptr, how, out.body.status);
  } else if (const Value quotas = ingest::effective_quotas(object)) {
    out.body.status = R"(,"status":{"effectiveQuotas":{"resourceGroups":)";
    live::append_json(quotas["resourceGroups"], out.body.status);
    out.body.status += "}}";
  } else if (resource.kind == "LocalQueue") {
    std::string status;
    append_all(object["status"]["fairSharing"], status);
    append_map("status", status, out.body.status);
  } else if (resource.kind == "ResourceClaim") {
    append_map("status", claim_status(object), out.body.status);
  } else if (resource.stored->reader.role != ingest::KindRole::kQueue &&
             !resource.stored->is_claim()) {
    append_map("status", trimmed_status(resource, object["status"]), out.body.status);
  }
  return out;
}

live::Manifest trimmed_pod(const Pod& pod, Value object, const Trimming& how) {
  const bool asks =
      pod.managed ||
      (how.waiting_pods && (!pod.bound || !ingest::kueue_pod_group(object["metadata"]).empty()));
  live::Manifest out = with_metadata(pod_resource(), object, how, asks ? "" : "kueue.x-k8s.io/");
  std::string spec;
  spec.reserve(kShortText);
  if (asks) {
    spec = spec_as_created(pod, object, how);
  } else {
    for (const char* key : {"containers", "initContainers", "resources", "overhead", "hostNetwork",
                            "resourceClaims", "schedulerName", "schedulingGroup", "workloadRef"})
      append_kept({{}, object["spec"][key]}, is_read_of_containers, spec);
    std::string affinity;
    append_all(object["spec"]["affinity"]["podAntiAffinity"], affinity);
    append_map("affinity", affinity, spec);
  }
  // A pod uses its node from its release on.
  out.bound = pod.released();
  if (out.bound) spec += R"(,"nodeName":)" + live::json_string(pod.node);
  append_map("spec", spec, out.body.spec);
  append_map("status", pod_status(pod, object), out.body.status);
  return out;
}

}  // namespace tessera::kubernetes
