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

/// Gives each pod set a leaf. False if a pod set asks for something that a leaf cannot.
bool make_tree(solver::Gang& gang) {
  const auto is_plain = [](const solver::PodSet& each) {
    return !each.topology.explicit_request() && !each.min_count && each.filter.preferred.empty();
  };
  if (!std::all_of(gang.pod_sets.begin(), gang.pod_sets.end(), is_plain)) return false;
  const auto size = static_cast<std::uint32_t>(gang.pod_sets.size());
  gang.groups.resize(size + 1);
  gang.groups[0].end = size + 1;
  gang.groups[0].min_children = size;
  for (std::uint32_t p = 0; p < size; ++p) {
    solver::GangGroup& leaf = gang.groups[p + 1];
    leaf.name = gang.pod_sets[p].name;
    leaf.min_pods = gang.pod_sets[p].count;
    leaf.pods_begin = p;
    leaf.pods_end = p + 1;
    leaf.end = p + 2;
    gang.pod_sets[p].unit.clear();
  }
  return true;
}

/// `name` is for a group that is made.
const Branch& smallest_branch(Branch& from, bool keeps_order, const std::string& name) {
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

}  // namespace

solver::GangGroup* group_of_pod_sets(const PodSetNameSet& names, core::Workload& workload) {
  if (!workload.gang.is_tree() && !make_tree(workload.gang)) return nullptr;
  const std::vector<solver::GangGroup>& groups = workload.gang.groups;
  std::string name = "together";
  for (int n = 2; std::any_of(groups.begin(), groups.end(),
                              [&](const auto& each) { return each.name == name; });
       ++n)
    name = "together-" + std::to_string(n);
  Branch root = branch_of(workload.gang, 0, names);
  const Branch& smallest = smallest_branch(root, workload.origin_label.empty(), name);
  const std::uint32_t number = BranchWriter(workload).write(root, 0, smallest);
  return &workload.gang.groups[number];
}

}  // namespace tessera::ingest
