// SPDX-License-Identifier: Apache-2.0
#include "server/api/write_rules.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "model/resize.h"

namespace tessera::api {
namespace {

void add_paths(const Json& a, const Json& b, const std::string& path,
               std::vector<std::string>& paths) {
  if (a == b) return;
  if (a.is_array() && b.is_array() && a.size() == b.size()) {
    for (std::size_t i = 0; i < a.size(); ++i)
      add_paths(a[i], b[i], path + "[" + std::to_string(i) + "]", paths);
  } else if (a.is_object() && b.is_object()) {
    for (const auto& [key, value] : a.items())
      add_paths(value, b.value(key, Json()), path + "." + key, paths);
    for (const auto& [key, value] : b.items()) {
      if (!a.contains(key)) paths.push_back(path + "." + key);
    }
  } else {
    paths.push_back(path);
  }
}

/// The fields below `path` that differ.
std::vector<std::string> differences(const Json& a, const Json& b, const std::string& path) {
  std::vector<std::string> paths;
  add_paths(at(a, path), at(b, path), path, paths);
  return paths;
}

}  // namespace

Error field_error(const std::string& field, std::string message) {
  return {ErrorCode::kInvalidInput, std::move(message), {"", 0, 0, "", field}};
}

Fixed changes_of_fixed(live::ObjectStore& objects, const live::Object& before,
                       const live::Object& after, const live::Probe& probe) {
  Fixed out;
  const auto changed = [&](const std::string& path) {
    return differences(json_of(before.text()), json_of(after.text()), path);
  };
  const std::string& kind = after.kind->kind;
  if (const char* field = kind == "PriorityClass" ? "value"
                          : kind == "Topology"    ? "spec.levels"
                                                  : nullptr) {
    if (!changed(field).empty())
      out.causes.push_back(
          field_error(field, "cannot change: delete the " + kind + " and create it again"));
  }
  std::map<std::string, std::string> held;  // keys by identity
  for (std::string& key : objects.gangs().of_source(before.key())) {
    const live::GangPtr gang = objects.gangs().find(key);
    // In a cluster, the slots of a gang follow every change of its objects.
    if (gang->admission && !gang->evicting && !gang->managed)
      held[live::identity_of(*gang->workload, gang->stored)] = std::move(key);
  }
  if (held.empty()) return out;
  // Both are read with today's defaults: so only what the client changed differs.
  std::map<std::string, core::Workload> asked;
  for (live::Linked::Gang& each : objects.cluster().reader().link({&before}).gangs)
    asked.emplace(live::identity_of(each.workload, each.stored), each.workload);
  for (const live::Linked::Gang& each : probe.alone->gangs) {
    const std::string identity = live::identity_of(each.workload, each.stored);
    if (!held.contains(identity) || !asked.contains(identity) || after.kind->is_pod()) continue;
    const std::string field = live::fixed_field_that_differs(asked[identity], each.workload);
    if (field.empty()) continue;
    const live::GangPtr gang = objects.gangs().find(held[identity]);
    const bool may_resize = asked[identity].elastic || gang->workload->is_made_of_pods();
    if (may_resize && !gang->theirs && core::differs_only_in_size(asked[identity], each.workload)) {
      out.resizes = true;
      continue;
    }
    out.gangs.push_back(held[identity]);
    if (!out.causes.empty()) continue;
    std::vector<std::string> paths =
        changed(field == "spec.queueName" && !each.stored ? "metadata.labels" : "spec");
    if (paths.empty()) paths = {"metadata"};
    for (const std::string& path : paths)
      out.causes.push_back(
          field_error(path, "workload " + held[identity] + " is admitted, so its " + field +
                                " cannot change: delete it, or set active: false first"));
  }
  return out;
}

std::string first_user(live::ObjectStore& objects, const Item& item) {
  const ingest::KindRole role = item.kind().reader.role;
  const bool is_queue = role == ingest::KindRole::kQueue && item.namespace_name().empty();
  std::set<std::string_view> flavors;
  for (const core::FlavorRecord& each : objects.cluster().definitions()->flavors) {
    if (role == ingest::KindRole::kFlavor
            ? each.name == item.name()
            : role == ingest::KindRole::kTopology && each.topology == item.name())
      flavors.insert(each.name);
  }
  // Without flavors, gangs use the topologies directly.
  const bool any =
      role == ingest::KindRole::kTopology && !objects.cluster().definitions()->has_flavors;
  std::string first;
  if (!is_queue && !any && flavors.empty()) return first;
  for (const auto& [key, gang] : objects.gangs().all()) {
    if (!gang->admission) continue;
    bool uses = any || (is_queue && gang->admission->cluster_queue == item.name());
    for (const core::PodSetAssignment& pod_set : gang->admission->pod_sets) {
      for (const auto& each : pod_set.flavors) uses = uses || flavors.contains(each.flavor.view());
    }
    if (uses && (first.empty() || key < first)) first = key;
  }
  return first;
}

Answer<Json> edits_between(const core::WorkloadState& gang, const Json& before, const Json& after,
                           std::vector<std::string>& warnings) {
  const core::Workload& workload = *gang.workload;
  const Json earlier = json_of(gang.edits ? gang.edits->text : "{}");
  Json edits = Json::object();
  for (const std::string& path : differences(before, after, "spec")) {
    if (path == "spec.active" || path == "spec.priority") continue;
    return invalid(
        "Workload", workload.name,
        {field_error(path, "follows from " + workload.origin.display() + ": change it there")});
  }
  // What the server wrote itself follows the job, also after an edit.
  const auto keep = [&](const std::string& part, Json& out) {
    for (const auto& [key, value] : at(after, part).items()) {
      const Json& was = at(before, part);
      if (at(earlier, part).contains(key) || !was.contains(key) || was[key] != value)
        out[key] = value;
    }
  };
  keep("spec", edits["spec"]);
  keep("metadata.labels", edits["metadata"]["labels"]);
  keep("metadata.annotations", edits["metadata"]["annotations"]);
  edits["status"] = at(after, "status");
  const auto not_kept = [&](const std::string& path) {
    warnings.push_back(path + ": follows from " + workload.origin.display() +
                       ", so this change is not kept");
  };
  Json own = at(before, "metadata");
  own.update(at(after, "metadata"));
  for (const auto& [key, value] : own.items()) {
    const Json was = at(before, "metadata").value(key, Json()),
               is = at(after, "metadata").value(key, Json());
    if (key != "labels" && key != "annotations") {
      if (was != is && key != "generation") not_kept("metadata." + key);
      continue;
    }
    for (const auto& [name, text] : was.items()) {
      if (!is.contains(name) && !at(earlier, "metadata." + key).contains(name))
        not_kept("metadata." + key + "." + name);
    }
  }
  return edits;
}

}  // namespace tessera::api
