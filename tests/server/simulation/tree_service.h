// SPDX-License-Identifier: Apache-2.0
// TreeService: an operator that runs a service as one PodGroup of KAI. Each replica is a subgroup
// that requires a rack, with one leaf for prefill and one for decode.
#pragma once

#include "tests/server/simulation/workloads.h"

namespace tessera::simulation {

inline const std::string& leaf_of(const Json& pod) {
  return text(pod, {"metadata", "labels", "kai.scheduler/subgroup-name"});
}
inline std::string replica_of(const std::string& leaf) { return leaf.substr(0, leaf.find('-')); }

/// Names the part of a workload that requires one rack: a replica, a slice, or else nothing.
inline std::string part_of(const Json& pod) {
  const std::int64_t slice = number(pod, {"metadata", "annotations", kSliceAnnotation});
  return slice > 0 ? std::to_string(index_of(pod) / slice) : replica_of(leaf_of(pod));
}

using PodsByLeaf = std::map<std::string, std::int64_t>;
/// Returns for each replica of the PodGroup whether these pods meet its minimum.
std::map<std::string, bool> whole_replicas(const Json& group, PodsByLeaf pods);
bool has_enough_replicas(const Json& group, const PodsByLeaf& pods);

class TreeService {
 public:
  static constexpr const char* kName = "serve";

  /// It must be constructed before a replica of Tessera starts.
  TreeService(EventLoop& loop, FakeApiServer& server, Workloads& workloads);

  /// Writes the PodGroup with these replicas, whose names have no hyphen. Their pods follow.
  void scale_to(const std::set<std::string>& replicas);
  /// Changes the number of pods in a leaf such as "one-decode", and not its minimum.
  void set_pods(const std::string& leaf, std::int64_t pods);

  JobSpec pod_spec{kName};
  Json spec{{"minSubGroup", 1}};  // These are the fields of the PodGroup beside its subgroups.
  std::int64_t decoders = 1;      // This is the minimum of each decode leaf.
  bool reuses_names = true;       // A new pod then waits until its predecessor is gone.
  bool deletes_pods = true;

 private:
  void queue();
  void sync();
  void create_pod(const std::string& leaf, std::int64_t index);

  EventLoop& loop_;
  FakeApiServer& server_;
  Workloads& workloads_;
  PodsByLeaf wanted_;
  bool is_queued_ = false;
  std::int64_t pods_created_ = 0;
};

}  // namespace tessera::simulation
