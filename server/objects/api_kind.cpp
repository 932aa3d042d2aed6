// SPDX-License-Identifier: Apache-2.0
#include "server/objects/api_kind.h"

#include <algorithm>
#include <deque>
#include <map>
#include <mutex>

#include "topology/text/wording.h"

namespace tessera::live {
namespace {

std::string plural_of(std::string_view kind) {
  std::string word = lower_case(kind);
  if (word.ends_with('s')) return word + "es";
  if (word.ends_with('y') && !word.ends_with("ay")) return word.substr(0, word.size() - 1) + "ies";
  return word + "s";
}

struct KindTable {
  KindTable() {
    const std::map<std::string, std::string> short_names = {
        {"nodes", "no"},
        {"pods", "po"},
        {"namespaces", "ns"},
        {"workloads.kueue.x-k8s.io", "wl"},
        {"clusterqueues.kueue.x-k8s.io", "cq"},
        {"localqueues.kueue.x-k8s.io", "lq"},
        {"resourceflavors.kueue.x-k8s.io", "rf"},
        {"topologies.kueue.x-k8s.io", "topo"},
        {"priorityclasses.scheduling.k8s.io", "pc"},
        {"leaderworkersets.leaderworkerset.x-k8s.io", "lws"}};
    for (const ingest::KindReader& reader : ingest::known_kinds()) {
      ApiKind& kind = add(reader.group, reader.kind);
      kind.reader = reader;
      if (!reader.versions.empty())
        kind.versions.assign(reader.versions.begin(), reader.versions.end());
      if (!makes_workloads(reader) && reader.role != ingest::KindRole::kPodGroup)
        kind.part = kind.resource() == "nodes" ? ApiKind::Part::kNode : ApiKind::Part::kDefinition;
      if (short_names.contains(kind.resource())) kind.short_name = short_names.at(kind.resource());
    }
  }
  ApiKind& add(std::string_view group, std::string_view name) {
    ApiKind& kind = all.emplace_back();
    kind.group = group;
    kind.kind = name;
    kind.plural = plural_of(name);
    // What discovery lists for a reader that takes any version.
    kind.versions = {"v1alpha1", "v1alpha2", "v1beta1", "v1"};
    return kind;
  }
  const ApiKind* find(std::string_view group, std::string_view name) const {
    for (const ApiKind& each : all) {
      if ((each.kind == name || each.plural == name) && each.group == group) return &each;
    }
    return nullptr;
  }

  std::mutex mutex;
  std::deque<ApiKind> all;
};

KindTable& kind_table() {
  static KindTable table;
  return table;
}

}  // namespace

bool ApiKind::takes(std::string_view version) const {
  return reader.versions.empty() ||
         std::find(versions.begin(), versions.end(), version) != versions.end();
}

std::vector<const ApiKind*> api_kinds() {
  const std::lock_guard lock(kind_table().mutex);
  std::vector<const ApiKind*> kinds;
  for (const ApiKind& each : kind_table().all) kinds.push_back(&each);
  return kinds;
}

const ApiKind* find_api_kind(std::string_view group, std::string_view name) {
  // Objects of one kind come in long runs, and no kind is ever removed.
  thread_local const ApiKind* last = nullptr;
  if (last != nullptr && last->kind == name && last->group == group) return last;
  const std::lock_guard lock(kind_table().mutex);
  return last = kind_table().find(group, name);
}

const ApiKind* add_api_kind(std::string_view group, std::string_view kind,
                            std::string_view version) {
  constexpr std::size_t kMostKinds = 1024;
  KindTable& table = kind_table();
  const std::lock_guard lock(table.mutex);
  if (const ApiKind* known = table.find(group, kind)) return known;
  if (table.all.size() >= kMostKinds || table.find(group, plural_of(kind)) != nullptr)
    return nullptr;
  ApiKind& made = table.add(group, kind);
  made.reader = ingest::owner_reader(made.group, made.kind);
  made.built_in = false;
  if (version.starts_with('v')) made.versions = {std::string(version)};
  return &made;
}

const ApiKind& workload_kind() {
  static const ApiKind* const kKind = find_api_kind("kueue.x-k8s.io", "Workload");
  return *kKind;
}

const ApiKind& node_kind() {
  static const ApiKind* const kKind = find_api_kind("", "Node");
  return *kKind;
}

const ApiKind& pod_kind() {
  static const ApiKind* const kKind = find_api_kind("", "Pod");
  return *kKind;
}

}  // namespace tessera::live
