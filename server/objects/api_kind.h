// SPDX-License-Identifier: Apache-2.0
// ApiKind: a kind of object that the server keeps, with the names that it has in paths.
//
// There is one for each reader, and one for each other kind that a ResourceInterface declares or
// that came as a fact. Thread-safe. A kind stays until the process ends, so its address names it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/kinds/registry.h"

namespace tessera::live {

struct ApiKind {
  /// kMember: jobs, pods, pod groups and Workloads, which are linked with each other.
  enum class Part : std::uint8_t { kNode, kDefinition, kMember };

  std::string group, kind, plural, short_name;
  std::vector<std::string> versions;  // the preferred one last
  ingest::KindReader reader;
  Part part = Part::kMember;
  bool built_in = true;

  bool is_pod() const { return kind == "Pod" && group.empty(); }
  bool is_workload() const { return kind == "Workload" && group == "kueue.x-k8s.io"; }
  /// ComputeDomains, ResourceClaims and their templates, which users write beside their jobs.
  bool is_claim() const {
    return reader.namespaced && (group == "resource.k8s.io" || group == "resource.nvidia.com") &&
           built_in;
  }
  bool is_of_devices() const { return group == "resource.k8s.io"; }
  bool is_of_volumes() const { return built_in && ingest::is_volume_kind(kind); }
  bool is_of_users() const {
    return part == Part::kMember || is_claim() || (is_of_volumes() && reader.namespaced);
  }
  bool takes(std::string_view version) const;
  std::string api_version(const std::string& version) const {
    return group.empty() ? version : group + "/" + version;
  }
  /// "jobs.batch"
  std::string resource() const { return group.empty() ? plural : plural + "." + group; }
  /// "jobs.batch/ml/train": names an object among all others.
  std::string key(const std::string& namespace_name, const std::string& name) const {
    std::string text;
    text.reserve(plural.size() + group.size() + namespace_name.size() + name.size() + 3);
    text.append(plural).append(group.empty() ? 0 : 1, '.').append(group) += '/';
    (text += namespace_name) += '/';
    text += name;
    return text;
  }
};

std::vector<const ApiKind*> api_kinds();
/// By kind or by plural. Null: unknown.
const ApiKind* find_api_kind(std::string_view group, std::string_view name);
/// Finds the kind, or adds it as an owner of pods. Null: there are too many.
const ApiKind* add_api_kind(std::string_view group, std::string_view kind,
                            std::string_view version);
const ApiKind& workload_kind();
const ApiKind& pod_kind();
const ApiKind& node_kind();

}  // namespace tessera::live
