// SPDX-License-Identifier: Apache-2.0
#include "model/verify/sibling_rules.h"

#include <algorithm>
#include <set>

#include "model/siblings.h"

namespace tessera::core {
namespace {

using RuleKind = SiblingRule::Kind;
using topology::NodeRecord;

/// The siblings under one rule. Each is the position of its workload, or kOtherPod.
struct Census {
  static constexpr std::size_t kOtherPod = SIZE_MAX;

  std::map<std::string_view, std::multiset<std::size_t>> by_domain;
  std::map<std::string_view, std::multiset<std::size_t>> by_parent;
  std::vector<std::pair<const NodeRecord*, std::size_t>> with_nodes;  // Only a skew has these.
  std::multiset<std::size_t> all;
  std::multiset<std::size_t> binding;  // These were there before, or have the same rule.

  static std::int64_t without(const std::multiset<std::size_t>& siblings, std::size_t own) {
    return static_cast<std::int64_t>(siblings.size() - siblings.count(own));
  }
};

class SiblingCheck {
 public:
  SiblingCheck(const Inventory& inventory, const NodesByName& nodes,
               const std::vector<AnsweredPod>& placed, const std::vector<AnsweredPod>& held)
      : inventory_(inventory), nodes_(nodes), placed_(placed), held_(held) {}

  std::vector<BrokenRule> run() {
    std::map<std::size_t, std::vector<const AnsweredPod*>> by_gang;
    for (const AnsweredPod& pod : placed_) {
      if (nodes_.contains(pod.node)) by_gang[pod.workload].push_back(&pod);
    }
    const std::map<std::string, SiblingRule> terms = terms_of_running_pods();
    for (const auto& [position, pods] : by_gang) {
      const Workload& workload = inventory_.workloads[position];
      for (const SiblingRule& rule : workload.sibling_rules) {
        if (rule.is_required) check(rule, pods);
      }
      for (const auto& [key, term] : terms) {
        std::vector<std::string> pod_sets = repelled_pod_sets(term, workload);
        if (pod_sets.empty()) continue;
        SiblingRule own = term;
        own.pod_sets = std::move(pod_sets);
        check(own, pods);
      }
    }
    return std::move(broken_);
  }

 private:
  std::map<std::string, SiblingRule> terms_of_running_pods() const {
    std::map<std::string, SiblingRule> terms;
    const auto add = [&](const auto& holder) {
      for (const SiblingRule& each : reversed_terms(holder))
        terms.emplace(counting_key(each), each);
    };
    for (const PodRecord& pod : inventory_.pods) add(pod);
    for (const Workload& each : inventory_.workloads) {
      if (each.status.admission) add(each);
    }
    return terms;
  }

  /// Returns an empty text if the node is in no domain.
  std::string_view domain_of(std::string_view node, topology::Symbol level) const {
    const auto found = nodes_.find(node);
    if (found == nodes_.end()) return {};
    return found->second->labels.find(level).value_or(topology::Symbol()).view();
  }
  std::string_view domain_of(std::string_view node, const SiblingRule& rule) const {
    return domain_of(node, rule.level);
  }

  const Census& census_of(const SiblingRule& rule, const std::string& namespace_name) {
    const auto [at, is_new] = censuses_.try_emplace({namespace_name, rule_key(rule)});
    Census& census = at->second;
    if (!is_new) return census;
    const auto add = [&](std::string_view node, std::size_t sibling, bool binds) {
      const std::string_view domain = domain_of(node, rule);
      if (domain.empty()) return;
      std::multiset<std::size_t>& own = census.by_domain[domain];
      if (rule.kind == RuleKind::kShare && sibling != Census::kOtherPod && own.contains(sibling))
        return;
      own.insert(sibling);
      census.all.insert(sibling);
      census.by_parent[domain_of(node, rule.parent)].insert(sibling);
      if (rule.kind == RuleKind::kSkew) census.with_nodes.emplace_back(nodes_.at(node), sibling);
      if (binds) census.binding.insert(sibling);
    };
    std::set<std::pair<std::string_view, std::string_view>> gangs_of_pods;
    for (const PodRecord& pod : inventory_.pods) {
      if (!reaches(rule, namespace_name, pod.namespace_name) || !selects(rule, pod)) continue;
      if (rule.kind != RuleKind::kShare || pod.workload.empty() ||
          gangs_of_pods.emplace(pod.workload, domain_of(pod.node.view(), rule)).second)
        add(pod.node.view(), Census::kOtherPod, true);
    }
    for (const auto* pods : {&held_, &placed_}) {
      for (const AnsweredPod& pod : *pods) {
        const Workload& other = inventory_.workloads[pod.workload];
        if (reaches(rule, namespace_name, other.namespace_name) &&
            pod.rank < selected_pods(rule, other, other.gang.pod_sets[pod.pod_set], INT64_MAX))
          add(pod.node, pod.workload,
              pods == &held_ || std::ranges::contains(other.sibling_rules, rule));
      }
    }
    return census;
  }

  /// An answer names no flavor, so this asks for all flavors of the pod's own node.
  bool has_flavors_of(const NodeRecord& own, const NodeRecord& node) const {
    const auto has_labels = [](const NodeRecord& of, const FlavorRecord& flavor) {
      return std::ranges::all_of(flavor.node_labels, [&](const auto& label) {
        return of.labels.find(label.first) == label.second;
      });
    };
    return std::ranges::all_of(inventory_.flavors, [&](const FlavorRecord& each) {
      return !has_labels(own, each) || has_labels(node, each);
    });
  }

  /// Where it is open whether the constraint counts a node, the answer is the one that favors the
  /// pod.
  bool keeps_skew(const SiblingRule& rule, const Census& census, const AnsweredPod& pod) const {
    const NodeRecord& own = *nodes_.at(pod.node);
    const topology::NodeFilter& filter =
        inventory_.workloads[pod.workload].gang.pod_sets[pod.pod_set].filter;
    topology::NodeFilter counted = rule.nodes;
    counted.tolerations = filter.tolerations;
    if (!rule.honors_taints)
      counted.tolerations = {{{}, topology::TolerationOperator::kExists, {}, {}, {}}};
    const auto is_counted = [&](const NodeRecord& node) {
      return (node.usable() || !rule.honors_taints) && passes_filter(counted, {}, node) &&
             (!rule.honors_affinity || has_flavors_of(own, node));
    };
    const std::int64_t here = std::ranges::count_if(census.with_nodes, [&](const auto& each) {
      return each.second != pod.workload &&
             each.first->labels.find(rule.level) == own.labels.find(rule.level) &&
             is_counted(*each.first);
    });
    return here < rule.max_skew || std::ranges::all_of(nodes_, [&](const auto& each) {
             const auto found = census.by_domain.find(domain_of(each.first, rule));
             const std::int64_t there =
                 found == census.by_domain.end() ? 0 : std::ssize(found->second);
             return here < rule.max_skew + there || domain_of(each.first, rule).empty() ||
                    !is_counted(*each.second);
           });
  }

  bool is_kept(const SiblingRule& rule, const AnsweredPod& pod) {
    const Workload& workload = inventory_.workloads[pod.workload];
    const Census& census = census_of(rule, workload.namespace_name);
    const std::string_view domain = domain_of(pod.node, rule);
    const auto own = census.by_domain.find(domain);
    const std::int64_t here =
        own == census.by_domain.end() ? 0 : Census::without(own->second, pod.workload);
    const std::int64_t all = Census::without(census.all, pod.workload);
    switch (rule.kind) {
      case RuleKind::kShare:
        return !domain.empty() &&
               (here == 0 ||
                here <= Census::without(census.by_parent.at(domain_of(pod.node, rule.parent)),
                                        pod.workload) *
                            rule.share / kWholeShare);
      case RuleKind::kSkew:
        return !domain.empty() && (here < rule.max_skew || keeps_skew(rule, census, pod));
      case RuleKind::kTogether:
        return here > 0 || Census::without(census.binding, pod.workload) == 0;
      case RuleKind::kBeside:
        return here > 0;
      case RuleKind::kAlone:
        return all == 0;
      default:
        return here == 0;
    }
  }

  void check(const SiblingRule& rule, const std::vector<const AnsweredPod*>& pods) {
    const Workload& workload = inventory_.workloads[pods[0]->workload];
    std::set<std::string_view> seen;
    for (const AnsweredPod* pod : pods) {
      if (!rule.binds(workload.gang.pod_sets[pod->pod_set].name) ||
          !seen.insert(domain_of(pod->node, rule)).second || is_kept(rule, *pod))
        continue;
      broken_.push_back(
          {"Siblings", workload.key(),
           "has a pod on " + pod->node + ", which " + rule_text(rule) + " rules out"});
    }
  }

  const Inventory& inventory_;
  const NodesByName& nodes_;
  const std::vector<AnsweredPod>&placed_, &held_;
  std::map<std::pair<std::string, std::string>, Census>
      censuses_;  // They are by namespace and rule.
  std::vector<BrokenRule> broken_;
};

}  // namespace

std::vector<BrokenRule> check_sibling_rules(const Inventory& inventory, const NodesByName& nodes,
                                            const std::vector<AnsweredPod>& placed,
                                            const std::vector<AnsweredPod>& held) {
  return SiblingCheck(inventory, nodes, placed, held).run();
}

}  // namespace tessera::core
