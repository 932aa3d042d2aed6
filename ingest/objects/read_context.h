// SPDX-License-Identifier: Apache-2.0
// ReadContext: every object reader gets it beside the object. It holds the records that are being
// filled, and as a FieldReader it takes the faults.
//
// One reader a kind: a function `void(ReadContext&, const ObjectHeader&, reader::Value)` named in
// ingest/kinds/registry.cpp. A reader reports every fault with its position and reads on. It leaves
// out an object that cannot be used.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <unordered_set>
#include <utility>
#include <vector>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/group_annotations.h"
#include "ingest/devices/catalog.h"
#include "ingest/fields/field_reader.h"
#include "ingest/objects/pod_resources.h"
#include "ingest/objects/volumes.h"
#include "model/inventory.h"
#include "topology/named_levels.h"
#include "topology/text/nearest.h"

namespace tessera::ingest {

struct ReplicaRange {
  std::int64_t begin = 0, end = INT64_MAX;
};

class DeviceIndex;
struct PodSetReading;
struct ResourceInterface;
struct WorkloadKind;

inline std::shared_ptr<const reader::Document> kept_text(reader::Value root) {
  auto text = std::make_shared<reader::Document>();
  text->copy(root);
  return text;
}

/// A pod, bound or not, as the linking step takes it (ingest/link/link.h). The header holds what
/// links the pod to a workload.
struct PodObject {
  ObjectHeader header;
  core::PodRecord record;  // record.node empty: not bound
  bool ended = false;      // phase Succeeded or Failed
  std::string pod_group;   // of another scheduler, if not bound: "ring (label x)"
  bool of_kai = false;     // KAI's scheduler places it
  bool failed = false;
  bool managed = false;   // Tessera schedules it in a Kubernetes cluster
  bool released = false;  // It is managed and has a node, which the rules of kinds do not see.
  std::string priority_class;
  std::vector<std::string> gates, volume_claims;
  std::vector<std::pair<std::string, std::string>> node_selector;
  /// Of a pod that waits, or is of a pod group of Kueue: all that it asks for.
  std::shared_ptr<const PodSetReading> asked;
  std::shared_ptr<const PodNeeds> needs;         // of a bound or managed pod with claims or locks
  std::shared_ptr<const reader::Document> text;  // see ReadContext::room_for_pod_texts
  topology::Amounts in_use;                      // set only if its status differs from its spec

  bool has_other_gate() const {
    return std::any_of(gates.begin(), gates.end(),
                       [](const std::string& gate) { return gate != kSchedulingGate; });
  }
};

/// The kind of a job of Slurm. Such jobs stand among the Workload objects, without names.
inline constexpr std::string_view kSlurmJobKind = "SlurmJob";

/// priority of a Workload object that names none, until it is linked.
inline constexpr std::int64_t kNoPriority = INT64_MIN;

/// An object that may own pods, or that the rule of a kind looks up. Rules run when everything is
/// read, since they look at owners and at other objects: so the text is kept until then.
struct JobObject {
  ObjectHeader header;
  const WorkloadKind* kind = nullptr;  // null: it has no built-in rule
  std::shared_ptr<const reader::Document> text = {};

  reader::Value root() const { return text ? text->root() : reader::Value(); }
  std::tuple<std::string_view, std::string_view, std::string_view> key() const {
    return {header.kind, header.namespace_name, header.name};
  }
};

/// Where a group of a PodGroup says what it asks of the topology.
struct TopologyPlaces {
  Where topology, required, preferred;
};

/// Where the levels of a gang tree are written.
struct WrittenLevels {
  std::vector<TopologyPlaces> places = {};  // of each group
  AnnotationPlaces annotated = {};
};

/// A KAI PodGroup, before it is linked with its pods: its gang has groups and no pod
/// sets. Levels are as written until then.
struct PodGroupObject {
  ObjectHeader header;
  core::Workload workload;
  WrittenLevels levels;
  std::string preemptibility, preemption_delay, staleness;
  std::optional<bool> mark_unschedulable;
  std::optional<std::int64_t> backoff;
  bool broken = false;  // its subGroups make no tree, so that all its pods are in one group
};

/// A PriorityClass or WorkloadPriorityClass.
struct PriorityClassObject {
  std::string name;
  std::int64_t value = 0;
  bool global_default = false, never_preempts = false;
};

/// Bounds and defaults of one type of a LimitRange.
struct LimitRangeItem {
  topology::Amounts limits, requests;  // defaults
  topology::Amounts most, least;       // that may be asked for
};
struct LimitRangeObject {
  std::string namespace_name, name;
  LimitRangeItem containers, pods;
};

struct RuntimeClassObject {
  std::string name;
  topology::Amounts overhead;
  topology::NodeFilter scheduling = {};  // The API server adds it to each pod of the class.
};

/// The resources that nodes have. Each is a row of numbers over all cells, so there is a cap.
class NodeResources {
 public:
  static constexpr std::size_t kMost = 1024;
  /// False: the resource is new and one too many.
  bool add(topology::Symbol resource) {
    return names_.count(resource) > 0 || (names_.size() < kMost && names_.insert(resource).second);
  }

 private:
  std::unordered_set<topology::Symbol> names_;
};

class ReadContext : public FieldReader {
 public:
  core::Inventory inventory;  // records in reading order
  NodeResources node_resources;
  /// Annotations of nodes, by their names: topograph's id, and Slinky's "TOPOLOGY:UNIT".
  std::vector<std::pair<topology::Symbol, std::string>> instance_ids, slurm_units;
  std::vector<JobObject> jobs;
  std::vector<JobObject> references;  // by key(), once everything is read
  std::vector<std::pair<ObjectHeader, core::Workload>> workload_objects;
  std::vector<PodObject> pods;
  std::vector<PodGroupObject> pod_groups;
  std::vector<topology::TopologySpec> kai_topologies;  // Kueue's are in the inventory
  topology::CarriedLabels further_levels;  // that a derived topology gets if workloads name them
  std::vector<PriorityClassObject> priority_classes, workload_priority_classes;
  std::set<std::string> asked_classes;  // the names that were looked up among those
  std::vector<LimitRangeObject> limit_ranges;
  std::vector<RuntimeClassObject> runtime_classes;
  std::vector<ClaimObject> claims;  // by key(), once everything is read
  std::vector<VolumeObject> volume_objects;
  std::shared_ptr<const VolumeIndex> volumes;  // It is null if there are no such objects.
  std::vector<SliceObject> slices;
  std::vector<TaintRuleObject> taint_rules;
  std::vector<DeviceClassObject> device_classes;
  DeviceCatalog devices;
  bool matches_features =
      false;  // Some node declares features, so pods get only nodes with theirs.
  std::shared_ptr<const DeviceIndex> allocations;  // If it is null, pods count as their templates.
  std::vector<std::shared_ptr<const ResourceInterface>> interfaces;
  /// So many more values of pods are kept for a ResourceInterface that may come later and read
  /// more than their metadata. Such a document lifts the bound.
  std::int64_t room_for_pod_texts = 200'000;
  /// The pods of this context may be only some of those that exist.
  bool has_some_pods = false;
  /// No further object can come, as it can in a server.
  bool is_whole_input = false;
  /// Tessera schedules a cluster, whose controllers will create the pods of these objects.
  bool expects_pods = false;
  /// A kind with WorkloadKind::replica_counts makes gangs only for these replicas.
  ReplicaRange only_replicas;
  bool reads_ready_count = false;  // Such a kind has used ReplicaCounts::ready.
  /// A rule looked for an object that is not there. Its faults may end when that object comes.
  mutable bool lacks_object = false;
  PodResourcesBook pod_resources;
  Speller speller;  // for names in and of PodGroups

  /// Null: `references` lacks it.
  const JobObject* reference(std::string_view kind, std::string_view namespace_name,
                             std::string_view name) const {
    const std::tuple key(kind, namespace_name, name);
    const auto at = std::partition_point(references.begin(), references.end(),
                                         [&](const JobObject& each) { return each.key() < key; });
    if (at != references.end() && at->key() == key) return &*at;
    lacks_object = true;
    return nullptr;
  }
};

}  // namespace tessera::ingest
