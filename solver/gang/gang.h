// SPDX-License-Identifier: Apache-2.0
// Gang: what is placed together, as the solver sees it: pod sets with their requests, filters and
// topology requests, and, if it is a gang tree, the groups that hold them.
//
// Filled by ingest/, immutable afterwards, read on any thread. A request is the effective request
// of one pod WITHOUT the pod slot: the solver adds pods:1 itself. What counts
// against quota is in model/workload.h.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "topology/nodes/node_filter.h"

namespace tessera::solver {

using topology::Amounts;
using topology::Symbol;

/// Consecutive runs of `size` pods that must share a domain of `level`. Layers go from coarse to
/// fine.
struct SliceLayer {
  Symbol level;           // node label
  std::int64_t size = 0;  // 0: a slice level was given without a size (refused)
  friend bool operator==(const SliceLayer&, const SliceLayer&) = default;
};

/// What a pod set asks of the topology. At most one of required, preferred, unconstrained is set.
struct TopologyRequest {
  std::optional<Symbol> required;  // node label of a level
  std::optional<Symbol> preferred;
  std::optional<bool> unconstrained;  // `false` alone is explicit and can never be placed
  std::vector<SliceLayer> layers;     // slice constraints, the highest level first
  /// The pods are divided evenly over the fewest domains of this level. Not beside
  /// `layers`.
  std::optional<Symbol> balance = {};

  /// An index label alone is no explicit request.
  bool explicit_request() const {
    return required.has_value() || preferred.has_value() || unconstrained.has_value() ||
           !layers.empty() || balance.has_value();
  }
  friend bool operator==(const TopologyRequest&, const TopologyRequest&) = default;
};

/// How a pod's labels give its rank. Only handed on: placement does not use it.
struct IndexRule {
  std::string label;
  std::string sub_label;  // empty: none
  std::int64_t sub_count = 0;
  std::int64_t offset = 0;
  friend bool operator==(const IndexRule&, const IndexRule&) = default;
};

/// Interchangeable pods of one role.
struct PodSet {
  std::string name;
  std::int64_t count = 0;
  std::optional<std::int64_t> min_count;
  Amounts request;  // of one pod
  topology::NodeFilter filter;
  TopologyRequest topology;
  std::string unit;  // podSetGroupName: leader and workers placed together; empty: none
  std::optional<IndexRule> index;
  /// The names of the pods, by rank. Empty: the controller of the gang makes the names.
  std::vector<std::string> pods;
};

/// Levels of one topology that the pods of a group share. With both levels the preferred one is
/// tried inside a domain of the required one.
struct GroupTopology {
  std::string topology;                       // its name; empty: the only topology there is
  std::optional<Symbol> required, preferred;  // node label of a level, or its alias
  friend bool operator==(const GroupTopology&, const GroupTopology&) = default;
};

/// Who is kept out of an exclusive domain.
enum class ExclusiveScope : std::uint8_t {
  kNamespace,      // other exclusive groups of the gang's namespace
  kAllNamespaces,  // all other exclusive groups
  kEveryone,       // all other pods
};
inline constexpr std::array<std::string_view, 3> kScopeNames = {"Namespace", "AllNamespaces",
                                                                "Everyone"};

/// A group lies in one domain of the level and owns it.
struct GroupExclusive {
  std::optional<Symbol> level;  // nothing: the group is not exclusive
  ExclusiveScope scope = ExclusiveScope::kNamespace;
  friend bool operator==(const GroupExclusive&, const GroupExclusive&) = default;
};

/// The child groups lie in different domains of a level, at most `most` in each.
struct GroupSpread {
  std::optional<Symbol> level;  // nothing: they may lie anywhere
  std::int64_t most = 1;
  friend bool operator==(const GroupSpread&, const GroupSpread&) = default;
};

/// The pods touch at most `most` domains of a level. Only for a gang of one pod
/// set without slices, of which all pods are needed and none runs.
struct GroupMaxDomains {
  std::optional<Symbol> level;  // nothing: any number
  std::int64_t most = 1;
  friend bool operator==(const GroupMaxDomains&, const GroupMaxDomains&) = default;
};

/// An inner node of a gang tree. It has pod sets or child groups, never both.
/// It is met if `min_pods` pods at or below it run and `min_children` of its child groups are met.
/// A group that is not met gets no pods. All its levels are of its topology.
struct GangGroup {
  std::string name;          // unique in the gang; of the root: empty
  std::uint32_t parent = 0;  // of the root: 0
  std::uint32_t end = 0;     // the groups below are [self + 1, end)
  /// Its own pod sets are [pods_begin, pods_end). The minimum tries them in their order.
  std::uint32_t pods_begin = 0, pods_end = 0;
  std::int64_t min_pods = 0, min_children = 0;
  GroupTopology topology;
  GroupExclusive exclusive;
  GroupSpread spread;
  GroupMaxDomains max_domains;
  /// Its child groups, or else its pods, are divided evenly over the fewest domains of this level.
  /// They are equal, and all are needed.
  std::optional<Symbol> balance;
  /// The nodes of its pods that run already, one entry for each pod. These pods are in no pod set.
  std::vector<std::string> running;

  /// Every level that the group can name.
  std::array<std::optional<Symbol>, 6> levels() const {
    return {topology.required, topology.preferred, exclusive.level, spread.level,
            balance,           max_domains.level};
  }
  friend bool operator==(const GangGroup&, const GangGroup&) = default;
};

struct Gang {
  std::vector<PodSet> pod_sets;  // spec order; of a gang tree in the order of their groups
  /// Pre-order, the root first. Empty: one group that needs all pods, and whose pod sets say
  /// themselves what they ask of the topology.
  std::vector<GangGroup> groups = {};

  bool is_tree() const { return !groups.empty(); }
  bool has_preferred_level() const {
    const auto prefers = [](const auto& each) { return each.topology.preferred.has_value(); };
    return std::ranges::any_of(pod_sets, prefers) || std::ranges::any_of(groups, prefers);
  }
  bool has_exclusive_group() const {
    return std::any_of(groups.begin(), groups.end(),
                       [](const GangGroup& group) { return group.exclusive.level.has_value(); });
  }
  std::int64_t child_count(std::uint32_t group) const {
    std::int64_t children = 0;
    for (std::uint32_t c = group + 1; c < groups[group].end; c = groups[c].end) ++children;
    return children;
  }
};

}  // namespace tessera::solver
