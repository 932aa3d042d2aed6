// SPDX-License-Identifier: Apache-2.0
#include "model/verify/exclusive_rule.h"

#include <set>
#include <tuple>

namespace tessera::core {
namespace {

using solver::ExclusiveScope;

class ExclusiveRule {
 public:
  ExclusiveRule(const Inventory& inventory, const NodesByName& nodes)
      : inventory_(inventory), nodes_(nodes) {}

  std::vector<BrokenRule> run(const std::vector<AnsweredPod>& placed,
                              const std::vector<AnsweredPod>& held) {
    // What was there comes first, so that it counts as old.
    for (std::size_t w = 0; w < inventory_.workloads.size(); ++w) {
      for (std::uint32_t g = 0; g < groups(w).size(); ++g) {
        for (const std::string& node : groups(w)[g].running) add_owners({w, g}, node, false);
      }
    }
    for (const AnsweredPod& pod : held) add_pod(pod, false);
    for (const AnsweredPod& pod : placed) add_pod(pod, true);
    for (const auto& [node, owners] : owners_) {
      for (const auto& [owner, fresh] : owners) check(owner, fresh, node);
    }
    check_bound_pods();
    check_owning_pods();
    std::vector<BrokenRule> broken;
    for (const auto& [owner, other] : shared_)
      broken.push_back({"Exclusive", owner, "shares its domain with " + other});
    return broken;
  }

 private:
  using Group = std::pair<std::size_t, std::uint32_t>;  // workload, group; of a flat gang 0
  using ByNode = std::map<std::string_view, std::map<Group, bool>>;  // true: through the answer

  const std::vector<solver::GangGroup>& groups(std::size_t workload) const {
    return inventory_.workloads[workload].gang.groups;
  }
  ExclusiveScope scope(Group owner) const {
    return groups(owner.first)[owner.second].exclusive.scope;
  }
  std::string name(Group group) const {
    return of_group(inventory_.workloads[group.first], group.second);
  }
  bool holds(Group outer, Group inner) const {
    return outer.first == inner.first && outer.second <= inner.second &&
           inner.second < groups(outer.first)[outer.second].end;
  }

  void add_pod(const AnsweredPod& pod, bool fresh) {
    const auto& all = groups(pod.workload);
    const auto own = std::partition_point(
        all.begin(), all.end(), [&](const auto& each) { return each.pods_end <= pod.pod_set; });
    const Group group{pod.workload, static_cast<std::uint32_t>(own - all.begin())};
    pods_[pod.node][group] = fresh;
    if (!all.empty()) add_owners(group, pod.node, fresh);
  }

  /// A pod of the group is on the node: every exclusive group from there up owns a domain.
  void add_owners(Group group, const std::string& node, bool fresh) {
    const solver::GangGroup& each = groups(group.first)[group.second];
    if (group.second != 0) add_owners({group.first, each.parent}, node, fresh);
    if (!each.exclusive.level || owners_[node].contains(group)) return;
    const std::vector<AnsweredPod> none;
    const GangPlaces places(inventory_.workloads[group.first], none, nodes_, inventory_.topologies);
    const auto domain = [&](std::string_view of) {
      return places.domain(of, each.topology.topology, *each.exclusive.level);
    };
    auto& level = domains_[{each.topology.topology, each.exclusive.level->str()}];
    if (level.empty()) {
      for (const auto& [other, record] : nodes_) level[domain(other)].push_back(other);
    }
    if (!domain(node)) return;
    for (const std::string_view inside : level[domain(node)]) owners_[inside].emplace(group, fresh);
  }

  void check(Group owner, bool fresh, std::string_view node) {
    for (const auto& [other, other_fresh] : owners_.at(node)) {
      const bool counts = scope(owner) != ExclusiveScope::kNamespace ||
                          inventory_.workloads[owner.first].namespace_name ==
                              inventory_.workloads[other.first].namespace_name;
      if (counts && (fresh || other_fresh) && !holds(owner, other) && !holds(other, owner))
        shared_.emplace(name(owner), name(other));
    }
    if (scope(owner) != ExclusiveScope::kEveryone) return;
    for (const auto& [other, other_fresh] : pods_[node]) {
      if ((fresh || other_fresh) && !holds(owner, other)) shared_.emplace(name(owner), name(other));
    }
  }

  /// Pods that stand for themselves count if they use GPUs: those of DaemonSets run everywhere.
  void check_bound_pods() {
    for (const PodRecord& pod : inventory_.pods) {
      if (pod.request.get(topology::gpu_resource()) <= 0) continue;
      for (const auto& [owner, fresh] : owners_[pod.node.view()]) {
        if (fresh && scope(owner) == ExclusiveScope::kEveryone)
          shared_.emplace(name(owner), "pod " + pod.namespace_name + "/" + pod.name);
      }
    }
  }

  /// Pods that own the domain of a node label through their annotation.
  void check_owning_pods() {
    for (const PodRecord& pod : inventory_.pods) {
      const auto own = nodes_.find(pod.node.view());
      if (pod.exclusive_label.empty() || own == nodes_.end()) continue;
      const Symbol label = Symbol::find(pod.exclusive_label.view());
      const std::optional<Symbol> domain = own->second->labels.find(label);
      for (const auto& [node, owners] : owners_) {
        const auto other = nodes_.find(node);
        if (!domain || other == nodes_.end() || other->second->labels.find(label) != domain)
          continue;
        for (const auto& [owner, fresh] : owners) {
          if (fresh &&
              (pod.exclusive_in_all_namespaces || scope(owner) != ExclusiveScope::kNamespace ||
               inventory_.workloads[owner.first].namespace_name == pod.namespace_name))
            shared_.emplace(name(owner), "pod " + pod.namespace_name + "/" + pod.name);
        }
      }
    }
  }

  const Inventory& inventory_;
  const NodesByName& nodes_;
  ByNode owners_, pods_;
  /// Nodes by topology and level, and by domain.
  std::map<std::pair<std::string, std::string>,
           std::map<std::optional<std::string>, std::vector<std::string_view>>>
      domains_;
  std::set<std::pair<std::string, std::string>> shared_;
};

}  // namespace

std::vector<BrokenRule> check_exclusive(const Inventory& inventory, const NodesByName& nodes,
                                        const std::vector<AnsweredPod>& placed,
                                        const std::vector<AnsweredPod>& held) {
  return ExclusiveRule(inventory, nodes).run(placed, held);
}

}  // namespace tessera::core
