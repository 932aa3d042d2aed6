// SPDX-License-Identifier: Apache-2.0
// WorkloadKind: all that Tessera knows of one kind of workload.
//
// Each file of ingest/kinds fills in some. Immutable afterwards, read on any thread. Every function
// may be null.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/drafts/gang_draft.h"
#include "ingest/drafts/kind_control.h"

namespace tessera::ingest {

class Reading;

/// What an object is to the objects below it.
enum class Owns : std::uint8_t {
  kGangs,      // they are parts of its gangs, and wait if it is not in the input
  kMembers,    // the same, and a pod that names it is its member, whoever owns the pod
  kWorkloads,  // they are workloads of their own
  kPods,       // each pod is a workload, also if it is not in the input
  kNothing,    // rules only look it up
};

struct ReplicaCounts {
  std::int64_t all = 0;
  std::int64_t ready = 0;  // The first so many replicas run, unless pods say which do.
};

struct WorkloadKind {
  std::string_view group, kind;
  std::vector<std::string_view> versions = {};  // empty: any
  std::string_view fields = {};                 // a table for FieldTree::parse(); empty: not judged
  bool namespaced = true;
  Owns owns = Owns::kGangs;
  /// The rule: adds gangs, or hands off to the objects below.
  void (*read)(Reading&) = nullptr;
  std::string_view index_label = {};  // of its pods, for segments of a ResourceInterface
  JobProgress (*progress)(reader::Value status) = nullptr;
  /// The name of the object of this kind that `below` belongs to by its labels; else empty.
  std::string_view (*named_by)(const ObjectHeader& below) = nullptr;
  /// The name of a pod, without a random end. Default: "<origin>-<pod set>-<rank>".
  std::string (*pod_name)(const core::Origin&, const solver::PodSet&, std::int64_t rank) = nullptr;
  /// Of Pod: pods without an owner that have one key are read together. Empty: alone.
  std::string_view (*bundle)(const ObjectHeader& pod, Dialect) = nullptr;
  /// Of a kind that describes the cluster: runs once, before topologies are settled.
  void (*prepare)(ReadContext&, const WorkloadKind&) = nullptr;
  /// The path of the field that suspends such an object. Empty: it cannot be suspended.
  std::vector<std::string_view> suspend = {};
  /// The seconds that such an object may run, by its spec. Nothing: it has no limit.
  std::optional<std::int64_t> (*limit)(reader::Value spec) = nullptr;
  std::string_view kai_class = "train";  // the priority class if none is named
  bool elastic = false;                  // Kueue takes it as an elastic job
  bool serving = false;         // it never ends: Kueue does not check a limit of its run time
  bool building_block = false;  // under KAI's rules an unknown owner above it is the workload

  /// The keys of the status that `read` and `progress` use, at any depth. The copy of a cluster's
  /// object has only these, its phase and its conditions.
  std::vector<std::string_view> status_keys = {};
  /// A counter of the status that is only compared with zero. The copy has at most 1.
  std::string_view status_flag = {};
  KindControl control = {};
  /// Of a kind with a gang for each replica: all that `read` takes from the status. Such a kind
  /// follows ReadContext::only_replicas and sets ReadContext::reads_ready_count.
  ReplicaCounts (*replica_counts)(reader::Value object) = nullptr;

  bool is_suspended(reader::Value object) const {
    for (const std::string_view key : suspend) object = object[key];
    return object.text() == "true";
  }
};

inline std::optional<std::int64_t> active_deadline(reader::Value spec) {
  return spec["activeDeadlineSeconds"].integer();
}

using WorkloadKinds = std::vector<WorkloadKind>;

}  // namespace tessera::ingest
