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
  std::string_view domain_of(std::string_view node, const SiblingRule& rule) const {
    const auto found = nodes_.find(node);
    if (found == nodes_.end()) return {};
    return found->second->labels.find(rule.level).value_or(topology::Symbol()).view();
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

  /// An answer names no flavor, so only the nodes count that have all flavors of the pod's node.
  std::int64_t fewest_siblings(const SiblingRule& rule, const Census& census,
                               const topology::NodeFilter& filter, const NodeRecord& own) const {
    const auto has_labels = [](const NodeRecord& node, const FlavorRecord& flavor) {
      return std::ranges::all_of(flavor.node_labels, [&](const auto& label) {
        return node.labels.find(label.first) == label.second;
      });
    };
    std::set<std::string_view> domains;
    for (const auto& [name, node] : nodes_) {
      const auto is_alike = [&](const FlavorRecord& each) {
        return !has_labels(own, each) || has_labels(*node, each);
      };
      if (node->usable() && passes_filter(filter, {}, *node) &&
          std::ranges::all_of(inventory_.flavors, is_alike))
        domains.insert(domain_of(name, rule));
    }
    domains.erase("");
    std::int64_t fewest = INT32_MAX;
    for (const std::string_view domain : domains) {
      const auto found = census.by_domain.find(domain);
      fewest = std::min(fewest, found == census.by_domain.end() ? 0 : std::ssize(found->second));
    }
    return fewest;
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
        return !domain.empty() && here <= all * rule.share / kWholeShare;
      case RuleKind::kSkew:
        return !domain.empty() &&
               (here < rule.max_skew ||
                here < rule.max_skew + fewest_siblings(rule, census,
                                                       workload.gang.pod_sets[pod.pod_set].filter,
                                                       *nodes_.at(pod.node)));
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
