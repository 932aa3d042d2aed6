// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/registry.h"

#include <algorithm>

#include "ingest/fields/field_tables.h"
#include "ingest/kinds/declared/resource_interface.h"
#include "ingest/objects/class_objects.h"
#include "ingest/objects/device_objects.h"
#include "ingest/objects/kai_queues.h"
#include "ingest/objects/limit_ranges.h"
#include "ingest/objects/nodes.h"
#include "ingest/objects/pods.h"
#include "ingest/objects/queue_objects.h"
#include "ingest/objects/topology_objects.h"
#include "ingest/objects/volume_reader.h"
#include "ingest/workloads/pod_group.h"
#include "ingest/workloads/workload_object.h"

namespace tessera::ingest {
namespace {

template <auto list>
Shelf shelf() {
  Shelf made;
  made.size = [](ReadContext& context) { return list(context).size(); };
  made.remove = [](ReadContext& context, const std::vector<bool>& gone) {
    auto& records = list(context);
    std::size_t kept = 0;
    for (std::size_t i = 0; i < records.size(); ++i) {
      if (i < gone.size() && gone[i]) continue;
      if (kept != i) records[kept] = std::move(records[i]);
      ++kept;
    }
    records.erase(records.begin() + static_cast<std::ptrdiff_t>(kept), records.end());
  };
  return made;
}

auto& nodes(ReadContext& c) { return c.inventory.nodes; }
auto& pods(ReadContext& c) { return c.pods; }
auto& namespaces(ReadContext& c) { return c.inventory.namespaces; }
auto& topologies(ReadContext& c) { return c.inventory.topologies; }
auto& kai_topologies(ReadContext& c) { return c.kai_topologies; }
auto& flavors(ReadContext& c) { return c.inventory.flavors; }
auto& cluster_queues(ReadContext& c) { return c.inventory.cluster_queues; }
auto& local_queues(ReadContext& c) { return c.inventory.local_queues; }
auto& kai_queues(ReadContext& c) { return c.inventory.kai_queues; }
auto& cohorts(ReadContext& c) { return c.inventory.cohorts; }
auto& checks(ReadContext& c) { return c.inventory.checks; }
auto& priority_classes(ReadContext& c) { return c.priority_classes; }
auto& workload_priority_classes(ReadContext& c) { return c.workload_priority_classes; }
auto& limit_ranges(ReadContext& c) { return c.limit_ranges; }
auto& runtime_classes(ReadContext& c) { return c.runtime_classes; }
auto& claims(ReadContext& c) { return c.claims; }
auto& volume_objects(ReadContext& c) { return c.volume_objects; }
auto& slices(ReadContext& c) { return c.slices; }
auto& device_classes(ReadContext& c) { return c.device_classes; }
auto& taint_rules(ReadContext& c) { return c.taint_rules; }
auto& workload_objects(ReadContext& c) { return c.workload_objects; }
auto& pod_groups(ReadContext& c) { return c.pod_groups; }
auto& jobs(ReadContext& c) { return c.jobs; }

auto& references(ReadContext& c) { return c.references; }

auto& interfaces(ReadContext& c) { return c.interfaces; }

void keep_object(ReadContext& context, const ObjectHeader& header, reader::Value root) {
  const WorkloadKind* kind = find_workload_kind(header.group, header.kind);
  (kind->owns == Owns::kNothing ? context.references : context.jobs)
      .push_back({header, kind, kept_text(root)});
}

void keep_owner(ReadContext& context, const ObjectHeader& header, reader::Value root) {
  context.jobs.push_back({header, nullptr, kept_text(root)});
}

std::vector<KindReader> make_kinds() {
  constexpr std::string_view kKueue = "kueue.x-k8s.io";
  const std::vector<std::string_view> v1 = {"v1"}, v1beta1 = {"v1beta1"};
  const std::vector<std::string_view> beta = {"v1beta1", "v1beta2"};
  const std::vector<std::string_view> alpha_and_beta = {"v1alpha1", "v1beta1", "v1beta2"};
  const std::vector<std::string_view> v1alpha1 = {"v1alpha1"}, v1alpha2 = {"v1alpha2"}, v2 = {"v2"},
                                      v2alpha2 = {"v2alpha2"};
  const std::vector<std::string_view> of_devices = {"v1alpha3", "v1beta1", "v1beta2", "v1"};
  using enum HeaderParts;
  constexpr KindRole kOther = KindRole::kOther;
  return {
      {"", "Node", v1, false, kIdentity, kOther, read_node, shelf<nodes>()},
      {"", "Pod", v1, true, kAll, KindRole::kWorkload, read_pod, shelf<pods>()},
      {"", "Namespace", v1, false, kIdentity, kOther, read_namespace, shelf<namespaces>()},
      {"", "LimitRange", v1, true, kIdentity, kOther, read_limit_range, shelf<limit_ranges>()},
      {"", kVolumeClaimKind, v1, true, kIdentity, kOther, read_volume_object,
       shelf<volume_objects>()},
      {"", kVolumeKind, v1, false, kIdentity, kOther, read_volume_object, shelf<volume_objects>()},
      {"storage.k8s.io", kStorageClassKind, v1, false, kIdentity, kOther, read_volume_object,
       shelf<volume_objects>()},
      {"node.k8s.io", "RuntimeClass", v1, false, kIdentity, kOther, read_runtime_class,
       shelf<runtime_classes>()},
      {"resource.nvidia.com", "ComputeDomain", v1beta1, true, kIdentity, kOther,
       read_compute_domain, shelf<claims>()},
      {"resource.k8s.io", "ResourceClaim", of_devices, true, kIdentity, kOther, read_resource_claim,
       shelf<claims>()},
      {"resource.k8s.io", "ResourceClaimTemplate", of_devices, true, kIdentity, kOther,
       read_resource_claim, shelf<claims>()},
      {"resource.k8s.io", "ResourceSlice", of_devices, false, kIdentity, kOther,
       read_resource_slice, shelf<slices>()},
      {"resource.k8s.io", "DeviceClass", of_devices, false, kIdentity, kOther, read_device_class,
       shelf<device_classes>()},
      {"resource.k8s.io", "DeviceTaintRule", of_devices, false, kIdentity, kOther,
       read_device_taint_rule, shelf<taint_rules>()},
      {kKueue, "Topology", alpha_and_beta, false, kIdentity, KindRole::kTopology,
       read_kueue_topology, shelf<topologies>()},
      {"kai.scheduler", "Topology", v1alpha1, false, kIdentity, KindRole::kTopology,
       read_kai_topology, shelf<kai_topologies>()},
      {"kai.scheduler", "ResourceInterface", v1, false, kIdentity, kOther, read_resource_interface,
       shelf<interfaces>()},
      {kKueue, "ResourceFlavor", beta, false, kIdentity, KindRole::kFlavor, read_resource_flavor,
       shelf<flavors>()},
      {kKueue, "ClusterQueue", beta, false, kIdentity, KindRole::kQueue, read_cluster_queue,
       shelf<cluster_queues>()},
      {kKueue, "LocalQueue", beta, true, kIdentity, KindRole::kQueue, read_local_queue,
       shelf<local_queues>()},
      {"scheduling.run.ai", "Queue", v2, false, kIdentity, KindRole::kQueue, read_kai_queue,
       shelf<kai_queues>()},
      {"scheduling.run.ai", "PodGroup", v2alpha2, true, kAll, KindRole::kPodGroup, read_pod_group,
       shelf<pod_groups>()},
      {kKueue, "Cohort", alpha_and_beta, false, kIdentity, kOther, read_cohort, shelf<cohorts>()},
      {kKueue, "AdmissionCheck", beta, false, kIdentity, kOther, read_admission_check,
       shelf<checks>()},
      {"scheduling.k8s.io", "PriorityClass", v1, false, kIdentity, kOther, read_priority_class,
       shelf<priority_classes>()},
      {kKueue, "WorkloadPriorityClass", beta, false, kIdentity, kOther,
       read_workload_priority_class, shelf<workload_priority_classes>()},
      {kKueue, "Workload", beta, true, kAll, KindRole::kWorkload, read_workload,
       shelf<workload_objects>()},
  };
}

}  // namespace

#define TESSERA_KIND(file) void register_##file(WorkloadKinds&);
TESSERA_KIND_FILES
#undef TESSERA_KIND

const WorkloadKinds& workload_kinds() {
  static const WorkloadKinds kKinds = [] {
    WorkloadKinds kinds;
#define TESSERA_KIND(file) register_##file(kinds);
    TESSERA_KIND_FILES
#undef TESSERA_KIND
    return kinds;
  }();
  return kKinds;
}

const WorkloadKind* find_workload_kind(std::string_view group, std::string_view kind) {
  for (const WorkloadKind& each : workload_kinds()) {
    if (each.kind == kind && each.group == group) return &each;
  }
  return nullptr;
}

std::span<const KindReader> known_kinds() {
  static const std::vector<KindReader> kKinds = [] {
    std::vector<KindReader> kinds = make_kinds();
    for (KindReader& kind : kinds) kind.table = field_table_of(kind.group, kind.kind);
    for (const WorkloadKind& each : workload_kinds()) {
      if (each.bundle != nullptr) continue;  // pods have a reader of their own
      const bool job = each.owns != Owns::kNothing;
      kinds.push_back({each.group, each.kind, each.versions, each.namespaced, HeaderParts::kAll,
                       job ? KindRole::kJob : KindRole::kOther, keep_object,
                       job ? shelf<jobs>() : shelf<references>(), each.fields});
    }
    return kinds;
  }();
  return kKinds;
}

const KindReader* find_kind(std::string_view group, std::string_view kind) {
  const auto kinds = known_kinds();
  const auto found = std::find_if(kinds.begin(), kinds.end(), [&](const KindReader& reader) {
    return reader.kind == kind && reader.group == group;
  });
  return found == kinds.end() ? nullptr : &*found;
}

KindReader owner_reader(std::string_view group, std::string_view kind) {
  return {group, kind, {}, true, HeaderParts::kAll, KindRole::kJob, keep_owner, shelf<jobs>()};
}

bool makes_workloads(const KindReader& kind) {
  return kind.role == KindRole::kJob || kind.role == KindRole::kWorkload;
}

const KindControl& control_of(std::string_view api_version, std::string_view kind) {
  static const KindControl kDefaults;
  const WorkloadKind* known = find_workload_kind(split_api_version(api_version).group, kind);
  return known == nullptr ? kDefaults : known->control;
}

}  // namespace tessera::ingest
