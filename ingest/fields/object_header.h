// SPDX-License-Identifier: Apache-2.0
// ObjectHeader: the type, the name and the place of an object, as every kind has them.
//
// The loader fills in the type and the position, read_metadata() (metadata.h) the rest. The readers
// of kinds and the linking step use it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "topology/text/result.h"

namespace tessera::ingest {

/// Whether an object came with -C (kState), or with -f or a trace (kRequest): that decides what the
/// object means.
enum class Role : std::uint8_t { kState, kRequest };

using TextMap = std::map<std::string, std::string, std::less<>>;

/// "kueue.x-k8s.io" and "v1beta2"; the group of "v1" is empty.
struct GroupVersion {
  std::string_view group, version;
};
inline GroupVersion split_api_version(std::string_view api_version) {
  const std::size_t slash = api_version.find('/');
  if (slash == std::string_view::npos) return {"", api_version};
  return {api_version.substr(0, slash), api_version.substr(slash + 1)};
}

/// A text in an unknown field under `spec` that could be a topology level.
struct UnknownText {
  std::string text;
  Where where;
};

/// The parts of metadata that every kind shares.
struct ObjectHeader {
  std::string api_version;  // "kueue.x-k8s.io/v1beta2"
  std::string group;        // "kueue.x-k8s.io"; empty for core/v1
  std::string version;      // "v1beta2"
  std::string kind, namespace_name, name, uid;
  std::int64_t created = INT64_MIN;  // nanoseconds since the epoch; INT64_MIN: absent
  TextMap labels,
      annotations;  // scalars of any type, as text
  std::int64_t generation = 0;
  struct Owner {
    std::string api_version, kind, name, uid;
    bool controller = false;
  };
  std::vector<Owner> owners;
  /// The pod group of Kubernetes that its spec names; in v1alpha1 "workload/group/replica key".
  std::string member_of;
  bool deleted = false;  // has a deletionTimestamp: it is going away
  bool faulty = false;   // metadata has faults: the object counts only for what it holds
  Role role = Role::kState;
  Where where;
  std::int64_t number = 0;  // among the objects of the input
  std::vector<UnknownText> unknown_texts;

  /// Empty if absent.
  std::string_view label(std::string_view key) const {
    const auto found = labels.find(key);
    return found == labels.end() ? std::string_view() : found->second;
  }
  std::string_view annotation(std::string_view key) const {
    const auto found = annotations.find(key);
    return found == annotations.end() ? std::string_view() : found->second;
  }
  bool refers_to(std::string_view owner_kind, std::string_view owner_name) const {
    for (const Owner& owner : owners) {
      if (owner.kind == owner_kind && owner.name == owner_name) return true;
    }
    return false;
  }
  std::string display() const {
    if (name.empty()) return kind;
    return kind + " " + (namespace_name.empty() ? name : namespace_name + "/" + name);
  }
};

}  // namespace tessera::ingest
