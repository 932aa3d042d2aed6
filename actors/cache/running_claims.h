// SPDX-License-Identifier: Apache-2.0
// RunningClaims: the exclusive domains that are owned through running pods, and not through an
// admission. It follows the pods one by one.
//
// Part of ClusterCache. It is void when a node changes a label for which uses() is true.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "actors/cache/cluster_usage.h"

namespace tessera::core {

class RunningClaims {
 public:
  /// The exclusive groups of the workload own their domains as long as it has a bound pod.
  void set_workload(const Workload& workload, bool has_pods, ClusterUsage& usage);
  /// For a pod with PodRecord::exclusive_label.
  void set_pod(const PodRecord& pod, bool runs, ClusterUsage& usage);

  bool uses(Symbol label) const { return hosts_.contains(label.view()); }
  /// Call this when a node comes or goes while no pod owns a domain.
  void forget_hosts();

 private:
  using HostsByValue = std::unordered_map<Symbol, std::vector<std::uint32_t>>;
  /// The ids of a label and its value, whether all namespaces count, the namespace and the
  /// workload.
  using Owner = std::tuple<std::uint32_t, std::uint32_t, bool, std::string, std::string>;

  std::map<std::string, Claims::List> of_workloads_;
  std::map<Owner, std::map<std::string, std::shared_ptr<const Claim>>> of_pods_;  // By pod name.
  std::map<std::string, HostsByValue, std::less<>> hosts_;  // By label; filled on first use.
};

}  // namespace tessera::core
