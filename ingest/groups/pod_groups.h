// SPDX-License-Identifier: Apache-2.0
// PodGroups: which pods belong to which KAI PodGroup, and the gang that they make together.
//
// Used by the linking step, which keeps the lists of the context meanwhile. A pod is a member if
// its annotation names a PodGroup of its namespace and KAI's scheduler places it. The result does
// not depend on the order of the input.
#pragma once

#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "ingest/groups/gang_pods.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// The label by which a pod names its leaf.
inline constexpr const char* kLeafLabel = "kai.scheduler/subgroup-name";

/// The PodGroup that the annotation of a pod names, or an empty text.
std::string named_pod_group(const ObjectHeader& pod);

class PodGroups {
 public:
  explicit PodGroups(ReadContext& context);

  /// Position in ReadContext::pod_groups of the group that the pod at this position of
  /// ReadContext::pods is a member of.
  std::optional<std::size_t> group_of(std::size_t pod) const { return group_of_[pod]; }
  /// True for a member that names a leaf of its group. Known once the group is taken.
  bool in_leaf(std::size_t pod) const { return in_leaf_[pod]; }
  /// True if the input holds the PodGroup that the pod names, whoever places the pod.
  bool knows(const ObjectHeader& pod) const;

  struct Gang {
    core::Workload workload;
    Role role = Role::kState;  // kRequest if the group or a pod of it came with the request
    bool settled = false;      // nothing of it waits
  };
  /// The gang of a group, with its pods. Call it once a group.
  Gang take(std::size_t group);

 private:
  std::optional<std::size_t> find(const ObjectHeader& pod) const;

  ReadContext& context_;
  std::unordered_map<std::string, std::size_t> by_key_;
  std::vector<std::optional<std::size_t>> group_of_;  // parallel to the pods
  std::vector<bool> in_leaf_;                         // parallel to the pods
  std::vector<std::vector<std::size_t>> members_;     // of each group: positions of its pods
};

}  // namespace tessera::ingest
