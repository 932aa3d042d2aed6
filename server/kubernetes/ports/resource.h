// SPDX-License-Identifier: Apache-2.0
// Resource: one kind of object in one version, as the API server serves it. A value.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "server/objects/api_kind.h"

namespace tessera::kubernetes {

struct Resource {
  std::string group, version, kind, plural;
  const live::ApiKind* stored = nullptr;  // null: the scheduler does not read it

  std::string api_version() const { return group.empty() ? version : group + "/" + version; }
  /// "jobs.batch"
  std::string name() const { return group.empty() ? plural : plural + "." + group; }
  /// Of all objects, of those of a namespace, or of one.
  std::string path(const std::string& namespace_name = {}, const std::string& object = {}) const {
    return (group.empty() ? "/api/" : "/apis/") + api_version() +
           (namespace_name.empty() ? "" : "/namespaces/" + namespace_name) + "/" + plural +
           (object.empty() ? "" : "/" + object);
  }
  bool is(std::string_view its_group, std::string_view its_kind) const {
    return kind == its_kind && group == its_group;
  }
  friend bool operator==(const Resource&, const Resource&) = default;
};

/// Names an object among those of its resource.
struct Name {
  std::string namespace_name, name;
  std::string key() const {
    std::string text;
    text.reserve(namespace_name.size() + name.size() + 1);
    (text.append(namespace_name) += '/') += name;
    return text;
  }
  static Name of_key(const std::string& key) {
    return {key.substr(0, key.find('/')), key.substr(key.find('/') + 1)};
  }
};

inline const Resource& pod_resource() {
  static const Resource kPods{"", "v1", "Pod", "pods", &live::pod_kind()};
  return kPods;
}

inline const Resource& gang_resource() {
  static const Resource kGangs{"tessera.dev", "v1alpha1", "Gang", "gangs"};
  return kGangs;
}

}  // namespace tessera::kubernetes
