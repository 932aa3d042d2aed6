// SPDX-License-Identifier: Apache-2.0
// TreeProblem: a gang tree as its search sees it: groups in pre-order, leaves of equal pods, and
// what already runs.
//
// Made once for a decision; read by every part of the search, on any thread. Hosts are numbers into
// the list that the DomainRuns were made from. Amounts are exact units of the rows of `capacity`.
// A group is met when its leaves have the pods that they must have, `min_children` of its child
// groups are met, and `min_pods` pods are placed at or below it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "solver/choice/options.h"
#include "solver/counting/count_table.h"
#include "topology/capacity.h"
#include "topology/domain_runs.h"

namespace tessera::solver {

/// What one pod takes, by row of the search (PrivateRoom): only rows with a value above 0.
struct Need {
  struct Part {
    std::uint32_t row;
    std::int64_t value;
    friend auto operator<=>(const Part&, const Part&) = default;  // NOLINT(*-nullptr)
  };
  std::vector<Part> parts;
  bool unknown = false;  // asks for what no node has: fits nowhere
  friend auto operator<=>(const Need&, const Need&) = default;  // NOLINT(*-nullptr)
};

/// A level of one of the topologies.
struct TreeLevel {
  int runs = -1;  // index into TreeProblem::runs
  int level = -1;
  explicit operator bool() const { return level >= 0; }
  friend auto operator<=>(const TreeLevel&, const TreeLevel&) = default;  // NOLINT(*-nullptr)
};

/// Pods of one leaf on one host.
struct HostPods {
  std::uint32_t host = 0;
  std::int64_t pods = 0;
  friend bool operator==(const HostPods&, const HostPods&) = default;
};

/// How many pods of one kind the domains of a topology take, counted before (solver/index). Valid
/// until the capacity changes.
struct CountedPods {
  int runs = -1;                      // index into TreeProblem::runs
  const InnerRows* counts = nullptr;  // by domain of a tree
  /// By level, and by domain of the runs: the domain of that tree; UINT32_MAX: it has none, and
  /// takes nothing. Levels behind the last are not counted.
  std::span<const std::vector<std::uint32_t>> domains;

  bool has(TreeLevel level) const {
    return runs == level.runs && level && level.level < std::ssize(domains);
  }
  std::int64_t in(TreeLevel level, std::uint32_t domain) const {
    const std::uint32_t at = domains[static_cast<std::size_t>(level.level)][domain];
    return at == UINT32_MAX ? 0 : counts->rows.get(0, at);
  }
};

/// Pods that take the same and may go to the same hosts, in whichever leaf they are.
struct PodClass {
  Need need;
  Need quota;  // its rows are those of TreeProblem::quota
  /// By host: true where the pods may not go (filters, nodes that take no pods). Null: nowhere.
  std::shared_ptr<const std::vector<bool>> barred;
  CountedPods counted = {};
  /// If this is set, the pods may go only to these hosts, which are sorted. `counted` is then
  /// empty.
  std::shared_ptr<const std::vector<std::uint32_t>> only = {};

  bool bars(std::uint32_t host) const {
    return (barred && (*barred)[host]) || (only && !std::ranges::binary_search(*only, host));
  }
};

/// A leaf of the gang tree: equal pods, directly below one group.
struct TreePods {
  std::uint32_t group = 0, pod_class = 0;
  std::int64_t must = 0;  // pods without which the group is not met
  std::int64_t more = 0;  // further pods: elastic, or for `min_pods`
};

/// Called with a host, on any thread.
using HostTest = std::function<bool(std::uint32_t)>;

/// The group has a domain to itself.
struct TreeExclusive {
  TreeLevel level;  // in the topology of the group's own level, which is as fine or finer
  /// Who may not be there: every other pod; else only other exclusive groups.
  bool everyone = false;
  std::uint32_t foreign = 0;  // index into TreeProblem::foreign
};

/// The child groups lie in different domains of `level`, at most `most` in each. Each child has a
/// level of the same topology that is as fine or finer.
struct TreeSpread {
  TreeLevel level;
  std::int64_t most = 1;
};

struct TreeGroup {
  std::uint32_t parent = 0;  // the root: 0
  std::uint32_t end = 0;     // the groups below are [self + 1, end)
  TreeLevel required, preferred;
  std::int64_t min_children = 0;  // of the child groups
  std::int64_t min_pods = 0;      // pods to place at or below it; the search chooses which
  bool in_order = false;          // a child gets pods only if the child before has all of its own
  bool short_of_pods = false;     // it can never meet its minimum
  TreeExclusive exclusive;
  TreeSpread spread;
  std::vector<std::uint32_t> running;  // hosts of its own pods that run already, ascending
};

struct TreeProblem {
  std::vector<TreeGroup> groups;  // pre-order; [0] is the root
  std::vector<TreePods> pods;     // in the order of their groups
  std::vector<PodClass> classes;
  /// At least one. Groups without a level stay close together in the first.
  std::vector<const topology::DomainRuns*> runs;
  const topology::Capacity* capacity = nullptr;
  topology::Basis basis = topology::Basis::kFree;
  DomainChoice choice = DomainChoice::kTightest;
  std::span<const topology::CellId> cells;  // by host; whoever made the problem keeps them
  std::vector<std::uint32_t> rows;          // of the capacity, by row of the search
  std::vector<std::int64_t> quota;          // what the gang may take; empty: no limit
  /// Without `quota`, this says how far the gang could grow. It guides the choice of domains.
  std::vector<std::int64_t> growth_quota;
  HostTest in_use;  // some workload uses the host
  /// One for each scope of exclusive groups: another gang keeps such a group from owning the host.
  std::vector<HostTest> foreign;
  /// By leaf: pods that run and that the capacity does not know of yet. Empty: none.
  std::vector<std::vector<HostPods>> unbooked;
  /// A group chooses among the first so many domains that could take it. With a limit a refusal
  /// proves nothing.
  std::size_t most_candidates = SIZE_MAX;

  const topology::DomainRuns& runs_of(TreeLevel level) const {
    return *runs[static_cast<std::size_t>(level.runs)];
  }
  std::span<const std::int64_t> quota_to_grow() const {
    return quota.empty() ? growth_quota : quota;
  }
  const PodClass& class_of(std::uint32_t leaf) const { return classes[pods[leaf].pod_class]; }
  /// True if `inner` is `group` or below it.
  bool holds(std::uint32_t group, std::uint32_t inner) const {
    return group <= inner && inner < groups[group].end;
  }
  std::int64_t free(std::uint32_t host, std::size_t row) const {
    return capacity->rows(basis).get(rows[row], index(cells[host]));
  }
};

enum class TreeVerdict : std::uint8_t {
  kPlaced,   // the minimum is placed, or was before
  kRefused,  // proved: no placement exists
  kBounded,  // the steps are used up; nothing is known
};

struct TreeAnswer {
  TreeVerdict verdict = TreeVerdict::kRefused;
  std::vector<std::vector<HostPods>> pods;  // by leaf; hosts ascending
  std::int64_t steps = 0;
};

}  // namespace tessera::solver
