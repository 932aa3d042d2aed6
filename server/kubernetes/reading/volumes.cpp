// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/volumes.h"

#include <nlohmann/json.hpp>

#include "server/api/api_json.h"
#include "server/objects/object.h"

namespace tessera::kubernetes {
namespace {

std::string allowed_topologies(reader::Value storage_class) {
  api::Json terms;
  for (reader::Value each = storage_class["allowedTopologies"].first(); each; each = each.next()) {
    if (each["matchLabelExpressions"].size() == 0) continue;
    std::string text;
    live::append_json(each["matchLabelExpressions"], text);
    for (api::Json& rule : terms.emplace_back()["matchExpressions"] = api::json_of(text))
      rule["operator"] = "In";
  }
  return terms.is_null() ? "" : api::text_of(terms);
}

/// Older volumes name their zones in labels, separated by "__". kube-scheduler does not apply these
/// to a node without a zone.
std::string labelled_zones(reader::Value volume) {
  constexpr const char* kZone = "topology.kubernetes.io/zone";
  const reader::Value labels = volume["metadata"]["labels"];
  std::string_view rest =
      (labels[kZone] ? labels[kZone] : labels["failure-domain.beta.kubernetes.io/zone"]).text();
  if (rest.empty()) return {};
  api::Json terms;
  api::Json& rule = terms[0]["matchExpressions"][0] = {{"key", kZone}, {"operator", "In"}};
  for (std::size_t end = 0; (end = rest.find("__")) != std::string_view::npos;) {
    rule["values"].push_back(rest.substr(0, end));
    rest.remove_prefix(end + 2);
  }
  rule["values"].push_back(rest);
  terms[1]["matchExpressions"][0] = {{"key", kZone}, {"operator", "DoesNotExist"}};
  return api::text_of(terms);
}

}  // namespace

const std::vector<Resource>& Volumes::resources() {
  static const std::vector<Resource> kAll = {
      {"", "v1", "PersistentVolumeClaim", "persistentvolumeclaims"},
      {"", "v1", "PersistentVolume", "persistentvolumes"},
      {"storage.k8s.io", "v1", "StorageClass", "storageclasses"}};
  return kAll;
}

std::set<std::string> Volumes::put(const Resource& resource, const Name& name,
                                   reader::Value object) {
  const reader::Value spec = object["spec"];
  if (resource.kind == "StorageClass") {
    classes_.erase(name.name);
    if (object["volumeBindingMode"].text() == "WaitForFirstConsumer")
      classes_[name.name] = allowed_topologies(object);
  } else if (resource.kind == "PersistentVolume") {
    const reader::Value terms = spec["nodeAffinity"]["required"]["nodeSelectorTerms"];
    volumes_[name.name] = terms ? "" : labelled_zones(object);
    if (terms) live::append_json(terms, volumes_[name.name]);
    if (!object) volumes_.erase(name.name);
  } else if (object) {
    claims_[name.key()] = {std::string(spec["volumeName"].text()),
                           std::string(spec["storageClassName"].text()),
                           object["status"]["phase"].text() == "Bound",
                           !object["metadata"]["deletionTimestamp"].text().empty(),
                           spec["accessModes"].first().text() == "ReadWriteOncePod"};
  } else {
    claims_.erase(name.key());
  }
  return take_readers(name);
}

std::set<std::string> Volumes::use(const Name& claim, const std::string& pod, bool runs) {
  std::set<std::string>& users = users_[claim.key()];
  const bool changed = runs ? users.insert(pod).second : users.erase(pod) > 0;
  if (users.empty()) users_.erase(claim.key());
  const auto found = claims_.find(claim.key());
  return changed && found != claims_.end() && found->second.single ? take_readers(claim)
                                                                   : std::set<std::string>();
}

std::set<std::string> Volumes::take_readers(const Name& name) {
  auto readers = readers_.extract(name.key());
  return readers ? std::move(readers.mapped()) : std::set<std::string>();
}

Volumes::Access Volumes::access(const Name& claim, const std::string& reader) {
  const auto unless_unreadable = [&](const std::string& resource,
                                     const char* fault) -> std::string {
    const auto denied = unreadable_.find(resource);
    if (denied == unreadable_.end()) return fault;
    return denied->second ? "" : "is not known while " + resource + " cannot be listed";
  };
  const auto found = claims_.find(claim.key());
  const Claim own = found == claims_.end() ? Claim() : found->second;
  const auto volume = volumes_.find(own.volume);
  const bool is_usable = own.bound && !own.deleted && volume != volumes_.end();
  if (!is_usable || own.single) readers_[claim.key()].insert(reader);
  if (is_usable) {
    const auto users = own.single ? users_.find(claim.key()) : users_.end();
    return {"", volume->second, true, own.single,
            users == users_.end() ? "" : *users->second.begin()};
  }
  if (found == claims_.end())
    return {unless_unreadable("persistentvolumeclaims", "does not exist")};
  if (own.deleted) return {"is being deleted"};
  readers_[Name{"", own.bound ? own.volume : own.storage_class}.key()].insert(reader);
  if (own.bound)
    return {own.volume.empty() ? "" : unless_unreadable("persistentvolumes", "has no volume"), "",
            true};
  if (const auto late = classes_.find(own.storage_class);
      late != classes_.end() && own.volume.empty())
    return {"", late->second, false, own.single};
  return {unless_unreadable("storageclasses.storage.k8s.io", "is not bound")};
}

std::set<std::string> Volumes::forget() {
  std::set<std::string> all;
  for (auto& [key, readers] : std::exchange(readers_, {})) all.merge(readers);
  return all;
}

}  // namespace tessera::kubernetes
