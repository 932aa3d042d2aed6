// SPDX-License-Identifier: Apache-2.0
// WorkloadIndex: which Workload object stands for a gang or a pod.
//
// Built by the linking step; positions are those of ReadContext::workload_objects. An owner is
// matched by uid, else by kind, namespace and name. Owners need not be in the input.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "ingest/drafts/owner_forest.h"

namespace tessera::ingest {

/// Which gang of its owner a Workload object is for; empty: the only one.
std::string replica_of_workload(const ObjectHeader& workload);

class WorkloadIndex {
 public:
  using Found = std::optional<std::size_t>;

  WorkloadIndex(const ReadContext& context, const OwnerForest& owners);

  Found of_gang(const GangDraft& gang) const;
  /// The one that the pod's annotation names, or that names the pod as an owner.
  Found of_pod(const ObjectHeader& pod) const;
  /// That of the object, or of an owner above it. `replica`: empty: any.
  Found at_or_above(OwnerForest::Node node, const std::string& replica = {}) const;
  Found made_for(const ObjectHeader& owner, const std::string& replica = {}) const;

 private:
  /// An object, as other objects refer to it.
  struct Reference {
    std::string_view group, kind, namespace_name, name, uid;
    std::string key() const;
  };
  struct Target {
    std::size_t position = 0;
    std::string_view uid;
  };

  Found named(const std::string& namespace_name, std::string_view name) const;
  Found owned_by(const Reference& owner, const std::string& replica) const;

  const OwnerForest& owners_;
  std::unordered_map<std::string, std::size_t> by_key_, by_owner_uid_;
  std::unordered_map<std::string, std::vector<Target>> by_owner_name_;
};

}  // namespace tessera::ingest
