// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/regroup.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace tessera::ingest {
namespace {

/// A group with what lies below it. Its range of pod sets is that of the gang as it was.
struct Branch {
  solver::GangGroup group;
  bool wanted = false;  // it or a branch below holds one of the pod sets, or a pod that runs
  std::vector<Branch> children = {};
};

Branch branch_of(const solver::Gang& gang, std::uint32_t at, const PodSetNameSet& names) {
  const solver::GangGroup& group = gang.groups[at];
  Branch branch{group, !group.running.empty()};
  for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p)
    branch.wanted = branch.wanted || names.contains(gang.pod_sets[p].name);
  for (std::uint32_t child = at + 1; child < group.end; child = gang.groups[child].end)
    branch.wanted =
        branch.children.emplace_back(branch_of(gang, child, names)).wanted || branch.wanted;
  return branch;
}

bool is_plain(const solver::PodSet& pods) {
  return !pods.topology.explicit_request() && !pods.min_count && pods.filter.preferred.empty();
}

/// A leaf cannot share a level with another one, and cannot balance a part of its pods.
bool fits_in_leaf(const solver::PodSet& pods) {
  const solver::TopologyRequest& asked = pods.topology;
  return (pods.unit.empty() || !asked.explicit_request()) && (!asked.balance || !pods.min_count);
}

/// Gives each pod set a leaf, which takes its levels and its minimum.
void make_tree(solver::Gang& gang) {
  const auto size = static_cast<std::uint32_t>(gang.pod_sets.size());
  gang.groups.resize(size + 1);
  gang.groups[0].end = size + 1;
  gang.groups[0].min_children = size;
  for (std::uint32_t p = 0; p < size; ++p) {
    solver::GangGroup& leaf = gang.groups[p + 1];
    solver::PodSet& pods = gang.pod_sets[p];
    leaf.name = pods.name;
    leaf.min_pods = std::exchange(pods.min_count, {}).value_or(pods.count);
    leaf.topology.required = std::exchange(pods.topology.required, {});
    leaf.topology.preferred = std::exchange(pods.topology.preferred, {});
    leaf.balance = std::exchange(pods.topology.balance, {});
    pods.topology.unconstrained = false;
    leaf.pods_begin = p;
    leaf.pods_end = p + 1;
    leaf.end = p + 2;
    pods.unit.clear();
  }
}

/// Puts a new group between the branch and its parent.
void wrap(Branch& branch, const std::string& name) {
  Branch inner = std::exchange(branch, {{}, true});
  branch.group.name = name;
  if (inner.group.name.empty()) std::swap(branch.group.name, inner.group.name);  // It was the root.
  branch.group.topology.topology = inner.group.topology.topology;
  branch.group.min_children = 1;
  branch.children.push_back(std::move(inner));
}

/// `name` is for a group that is made.
Branch& smallest_branch(Branch& from, bool keeps_order, const std::string& name) {
  std::vector<Branch>& children = from.children;
  const auto wanted = [](const Branch& each) { return each.wanted; };
  const auto first = std::find_if(children.begin(), children.end(), wanted);
  if (first == children.end()) return from;
  if (std::none_of(first + 1, children.end(), wanted))
    return smallest_branch(*first, keeps_order, name);
  if (from.group.min_children != std::ssize(children) || from.group.spread.level ||
      from.group.balance)
    return from;
  const auto end = keeps_order ? std::find_if(children.rbegin(), children.rend(), wanted).base()
                               : std::stable_partition(first, children.end(), wanted);
  if (end - first == std::ssize(children)) return from;
  Branch around{{}, true, {std::make_move_iterator(first), std::make_move_iterator(end)}};
  around.group.name = name;
  around.group.topology.topology = from.group.topology.topology;
  around.group.min_children = end - first;
  from.group.min_children -= end - first - 1;
  *first = std::move(around);
  return *(children.erase(first + 1, end) - 1);
}

/// Writes branches as the groups and pod sets of a workload.
class BranchWriter {
 public:
  explicit BranchWriter(core::Workload& workload)
      : out_(workload),
        pod_sets_(std::exchange(workload.gang, {}).pod_sets),
        templates_(std::exchange(workload.templates, {})),
        quota_(std::exchange(workload.quota_requests, {})) {}

  /// Returns the number that `marked` gets, or 0 if it is not below `branch`.
  std::uint32_t write(const Branch& branch, std::uint32_t parent, const Branch& marked) {
    solver::Gang& gang = out_.gang;
    const auto self = static_cast<std::uint32_t>(gang.groups.size());
    solver::GangGroup& group = gang.groups.emplace_back(branch.group);
    group.parent = parent;
    group.pods_begin = static_cast<std::uint32_t>(gang.pod_sets.size());
    for (std::uint32_t p = branch.group.pods_begin; p < branch.group.pods_end; ++p) {
      gang.pod_sets.push_back(std::move(pod_sets_[p]));
      out_.templates.push_back(templates_[p]);
      out_.quota_requests.push_back(std::move(quota_[p]));
    }
    group.pods_end = static_cast<std::uint32_t>(gang.pod_sets.size());
    std::uint32_t found = &branch == &marked ? self : 0;
    for (const Branch& child : branch.children) found = std::max(found, write(child, self, marked));
    gang.groups[self].end = static_cast<std::uint32_t>(gang.groups.size());
    return found;
  }

 private:
  core::Workload& out_;
  std::vector<solver::PodSet> pod_sets_;
  std::vector<std::uint32_t> templates_;
  std::vector<topology::Amounts> quota_;
};

std::string unused_name(const std::vector<solver::GangGroup>& groups, const std::string& stem) {
  std::string name = stem;
  const auto has_name = [&](const solver::GangGroup& each) { return each.name == name; };
  for (int n = 2; std::any_of(groups.begin(), groups.end(), has_name); ++n)
    name = stem + "-" + std::to_string(n);
  return name;
}

/// `is_taken` says whether the smallest group cannot take the level, so that it gets a new parent.
template <class IsTaken>
solver::GangGroup* regroup(const PodSetNameSet& names, core::Workload& workload,
                           const IsTaken& is_taken) {
  if (!workload.gang.is_tree()) make_tree(workload.gang);
  const std::string name = unused_name(workload.gang.groups, "together");
  Branch root = branch_of(workload.gang, 0, names);
  Branch& smallest = smallest_branch(root, workload.origin_label.empty(), name);
  if (is_taken(smallest.group)) wrap(smallest, name);
  const std::uint32_t number = BranchWriter(workload).write(root, 0, smallest);
  return &workload.gang.groups[number];
}

bool can_be_tree(const solver::Gang& gang, bool (*fits)(const solver::PodSet&)) {
  return gang.is_tree() || std::all_of(gang.pod_sets.begin(), gang.pod_sets.end(), fits);
}

}  // namespace

solver::GangGroup* group_of_pod_sets(const PodSetNameSet& names, core::Workload& workload) {
  if (!can_be_tree(workload.gang, is_plain)) return nullptr;
  return regroup(names, workload, [](const solver::GangGroup&) { return false; });
}

solver::GangGroup* group_without_level(const PodSetNameSet& names, core::Workload& workload) {
  if (!can_be_tree(workload.gang, fits_in_leaf)) return nullptr;
  return regroup(names, workload, [](const solver::GangGroup& group) {
    return group.topology.required.has_value();
  });
}

}  // namespace tessera::ingest
