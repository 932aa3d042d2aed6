// SPDX-License-Identifier: Apache-2.0
// Held: what one workload holds: pods on cells, quota in queues. OthersUse: what pods hold that
// stand for themselves.
//
// Made and kept by ClusterUsage; owners are told both. Plain values. A part names a cell, whatever
// flavor or label led there, so that the same amounts can be given back when those are gone.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/quota/ledger.h"
#include "config/profile.h"
#include "topology/capacity.h"

namespace tessera::core {

/// What one pod takes, with its rows looked up. Equal requests share one PodRequest.
struct PodRequest {
  topology::Amounts request;  // of the pod itself
  topology::Amounts amounts;  // with its slot, without locks
  topology::Amounts locks;    // that it holds; their rows come and go
  topology::RowAmounts rows;
  std::uint64_t hash = 0;  // amounts_hash() of `amounts`
};

/// A domain that an exclusive group owns (claims.h).
struct Claim {
  std::string workload, namespace_name;  // the first: Workload::key()
  solver::ExclusiveScope scope = solver::ExclusiveScope::kNamespace;
  bool of_running = false;   // through pods that ran before, not through an admission
  std::uint32_t pod_on = 0;  // a host with a pod of the group
  std::vector<std::uint32_t> hosts;
};

/// What one workload holds.
struct Held {
  struct Pods {
    topology::CellId cell;
    std::uint32_t pod_set;
    std::int64_t pods;
  };
  struct Quota {
    QuotaNode queue;
    QuotaColumn column;
    std::int64_t amount;
    friend bool operator==(const Quota&, const Quota&) = default;
  };
  std::vector<std::shared_ptr<const PodRequest>> requests;  // by pod set
  std::vector<Pods> pods;
  std::vector<Quota> quota;
  std::vector<std::shared_ptr<const Claim>> claims;
  /// The admission leaves open on which node a pod runs, and its bound pods say it: `pods` changes
  /// with them.
  bool follows_pods = false;
  /// A slot that was charged for another request than that of its pod set refers to one of the last
  /// `requests`. These are the pod sets of those.
  std::vector<std::uint32_t> variants = {};

  std::uint32_t pod_set_of(const Pods& part) const {
    const std::size_t pod_sets = requests.size() - variants.size();
    return part.pod_set < pod_sets ? part.pod_set : variants[part.pod_set - pod_sets];
  }
};

/// What pods use that no admission stands for: pods without a workload, and pods that run where the
/// admission of their workload does not name them.
struct OthersUse {
  std::map<topology::NodeId, topology::Amounts> pods;  // without locks
  std::unordered_map<topology::Symbol, std::map<topology::NodeId, std::int64_t>> locks;
  /// These are the namespaces and names of the pods of workloads. Whether any other pod counts
  /// follows from `rule`, which is absent in a world without pods.
  std::set<std::pair<std::string, std::string>> counted;
  std::optional<config::PodUsage> rule;
  std::map<std::pair<std::string, std::string>, std::vector<Held::Quota>> quota;
};

}  // namespace tessera::core
