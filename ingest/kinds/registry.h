// SPDX-License-Identifier: Apache-2.0
// Registry: which kinds are read, in which versions, by which reader.
//
// A workload kind is one file of this folder: NAME.cpp defines register_NAME(), and the build lists
// the files. Other objects (nodes, queues) are rows in registry.cpp. One object gives at most one
// record, so that a later version of the same object can replace it.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/drafts/workload_kind.h"
#include "ingest/fields/field_tree.h"
#include "ingest/fields/metadata.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// The list of the context that holds a kind's records. Removing records keeps the order of the
/// others.
struct Shelf {
  std::size_t (*size)(ReadContext&) = nullptr;
  void (*remove)(ReadContext&, const std::vector<bool>& gone) = nullptr;
};

enum class KindRole : std::uint8_t {
  kOther,
  kQueue,     // its presence means that the input has queues
  kFlavor,    // its presence means that the input has flavors
  kTopology,  // its presence means that no topology is derived
  kJob,       // a workload kind
  kWorkload,  // makes workloads, but owns no pods
  kPodGroup,  // makes a workload of pods that name it, and none without them
};

struct KindReader {
  std::string_view group, kind;
  std::vector<std::string_view> versions;  // empty: any
  bool namespaced = false;
  HeaderParts parts = HeaderParts::kAll;
  KindRole role = KindRole::kOther;
  void (*read)(ReadContext&, const ObjectHeader&, reader::Value) = nullptr;
  Shelf shelf;
  std::string_view table = {};  // the fields that such an object can have: field_tree_of()
};

std::span<const KindReader> known_kinds();

/// The reader of a kind, whatever the version; null if the kind is not read.
const KindReader* find_kind(std::string_view group, std::string_view kind);

/// For a kind without a built-in rule. The two texts must outlive the reader.
KindReader owner_reader(std::string_view group, std::string_view kind);

/// True if such an object may stand for a workload.
bool makes_workloads(const KindReader& kind);

const WorkloadKinds& workload_kinds();
/// Null if the kind is not known.
const WorkloadKind* find_workload_kind(std::string_view group, std::string_view kind);

/// Returns the defaults if the kind is not known.
const KindControl& control_of(std::string_view api_version, std::string_view kind);
inline const KindControl& control_of(const core::Workload& workload) {
  return control_of(workload.origin.api_version, workload.origin.kind);
}
inline bool is_batch_job(const core::Workload& workload) {
  return workload.origin.kind.ends_with("Job") || control_of(workload).is_batch;
}

}  // namespace tessera::ingest
