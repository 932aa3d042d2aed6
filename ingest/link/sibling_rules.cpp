// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/sibling_rules.h"

#include <algorithm>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/field_text.h"
#include "ingest/groups/group_levels.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/sibling_terms.h"
#include "model/siblings.h"
#include "topology/derive.h"
#include "topology/nodes/locks.h"

namespace tessera::ingest {
namespace {

using core::SiblingRule;
using RuleKind = SiblingRule::Kind;

constexpr std::size_t kMostRulesOfGang = 8;

/// In a cluster, the connector keeps the terms about unrelated pods, because it sees all pods until
/// the release.
bool is_left_to_connector(const SiblingRule& rule) {
  return !rule.namespaces.empty() || rule.kind == RuleKind::kBeside || spares_own_gang(rule) ||
         (rule.avoids() && rule.level == topology::hostname_label());
}

/// Returns each rule once, with the pod sets that have it.
std::vector<SiblingRule> merged_rules(const ReadContext& context, const core::Workload& workload) {
  std::vector<SiblingRule> rules;
  std::vector<const SiblingRule*> written;
  for (std::size_t p = 0; p < workload.templates.size(); ++p) {
    for (const SiblingRule& rule :
         context.pod_resources[workload.templates[p]].needs.sibling_rules) {
      if (context.expects_pods && is_left_to_connector(rule)) continue;
      const auto is_same = [&](const SiblingRule* each) { return *each == rule; };
      const auto at = static_cast<std::size_t>(
          std::find_if(written.begin(), written.end(), is_same) - written.begin());
      if (at == written.size()) {
        written.push_back(&rule);
        rules.push_back(rule);
      }
      const std::string& name = workload.gang.pod_sets[p].name;
      if (rules[at].pod_sets.empty() || rules[at].pod_sets.back() != name)
        rules[at].pod_sets.push_back(name);
      if (rules.size() > kMostRulesOfGang) return rules;
    }
  }
  for (SiblingRule& each : rules) {
    if (each.pod_sets.size() == workload.gang.pod_sets.size()) each.pod_sets.clear();
  }
  return rules;
}

class RuleLinker {
 public:
  RuleLinker(const ReadContext& context, core::Workload& workload)
      : context_(context),
        workload_(workload),
        topology_(own_topology(context.inventory, workload)) {}

  void link() {
    std::vector<SiblingRule> rules = merged_rules(context_, workload_);
    if (rules.size() > kMostRulesOfGang)
      return refuse("Too many: a gang has at most " + std::to_string(kMostRulesOfGang) +
                    " different spreading rules, spread constraints and terms of pod affinity");
    for (SiblingRule& rule : rules) {
      const bool is_kept = rule.kind == RuleKind::kShare  ? take_share(rule)
                           : rule.kind == RuleKind::kSkew ? take_spread(rule)
                           : rule.joins()                 ? take_affinity(rule)
                                                          : take_anti_affinity(rule);
      if (is_kept) workload_.sibling_rules.push_back(std::move(rule));
    }
  }

  /// The pods of an admitted gang have their places.
  void refuse(Error fault) {
    if (!workload_.status.quota_reserved && workload_.invalid.empty())
      workload_.invalid.push_back(std::move(fault));
  }

 private:
  void refuse(std::string message, std::string field = {}) {
    Where where = workload_.where;
    where.field = std::move(field);
    refuse({ErrorCode::kConflict, std::move(message), std::move(where)});
  }

  /// Node filters have no effect on a topology that ends above the host.
  bool has_hosts() const { return topology_ == nullptr || topology_->host_level(); }

  bool is_as_narrow(const std::optional<topology::Symbol>& level, topology::Symbol key) const {
    if (!level || *level == key || topology_ == nullptr) return level.has_value();
    const std::optional<int> own = topology_->find_level(level->view()),
                             other = topology_->find_level(key.view());
    return own && other ? *own >= *other
                        : topology_->derived || *level == topology::hostname_label();
  }

  /// The levels of a ComputeDomain are preferred only until the gang is planned.
  bool lies_in_one_domain(std::size_t pod_set, topology::Symbol key) const {
    const auto binds = [&](const auto& asked) {
      return is_as_narrow(asked.required, key) ||
             (!workload_.compute_domain.empty() && is_as_narrow(asked.preferred, key));
    };
    const solver::Gang& gang = workload_.gang;
    const auto confines = [&](const solver::GangGroup& each) {
      return each.pods_begin <= pod_set && pod_set < gang.groups[each.end - 1].pods_end &&
             (binds(each.topology) || is_as_narrow(each.exclusive.level, key));
    };
    return gang.pod_sets[pod_set].count <= 1 || binds(gang.pod_sets[pod_set].topology) ||
           std::any_of(gang.groups.begin(), gang.groups.end(), confines);
  }

  bool take_share(SiblingRule& rule) {
    if (rule.selector.empty()) {
      const core::Origin& origin = workload_.origin;
      const std::string job = core::job_of(workload_);
      if (origin.replica.empty() && job == origin.kind + "/" + origin.name)
        add_not_honoured(workload_,
                         "spreading without workloadLabelSelectors (its job has only one gang)");
      rule.selector = {core::label_is(core::kJobKey, job)};
    }
    const std::optional<int> level =
        topology_ == nullptr ? std::nullopt : topology_->find_level(rule.level.view());
    if (level) rule.level = topology_->levels[static_cast<std::size_t>(*level)].label;
    if (level > 0) rule.parent = topology_->levels[static_cast<std::size_t>(*level - 1)].label;
    const bool lacks_level = !level && topology_ != nullptr && !topology_->derived;
    if (lacks_level && !rule.is_required) return false;
    std::string fault;
    for (std::size_t p = 0; fault.empty() && p < workload_.gang.pod_sets.size(); ++p) {
      const std::string& name = workload_.gang.pod_sets[p].name;
      if (rule.binds(name) && !lies_in_one_domain(p, rule.level))
        fault = "pod set " + name + " must require a level at least as narrow as " +
                rule.level.str() + ": set " + std::string(annotation::kRequired);
    }
    if (lacks_level)
      fault = "the topologyKey " + rule.level.str() + " is no level of topology " + topology_->name;
    if (!has_hosts()) fault = "it needs a topology that ends at kubernetes.io/hostname";
    if (!fault.empty())
      refuse("Invalid value: " + fault, member("metadata.annotations", annotation::kSpreading));
    return fault.empty();
  }

  /// Returns true if the rule selects only pods of this gang.
  bool has_no_siblings(const SiblingRule& rule) const {
    const auto names_own_job = [&](const topology::LabelRequirement& each) {
      return core::is_job_name_label(each.key.view()) &&
             each == core::label_is(each.key.view(), workload_.origin.name);
    };
    return workload_.origin.replica.empty() && std::ranges::any_of(rule.selector, names_own_job);
  }

  /// Above the hosts, a rule by host is left to kube-scheduler, as the choice of the node is.
  bool can_keep(const SiblingRule& rule) {
    if (!has_hosts() && rule.level != topology::hostname_label() && !context_.expects_pods)
      refuse("spec.affinity: " + rule_text(rule) +
             " to other pods needs a topology that ends at kubernetes.io/hostname");
    return has_hosts();
  }

  bool take_affinity(const SiblingRule& rule) {
    if (rule.kind == RuleKind::kBeside) return can_keep(rule);
    if (!has_no_siblings(rule) && !has_hosts()) add_not_honoured(workload_, kPeersPhrase);
    return !has_no_siblings(rule) && has_hosts();
  }

  /// These count the pods of the gang.
  struct OwnPods {
    std::int64_t selected = 0, selected_with_rule = 0, with_rule = 0;
  };

  std::int64_t selected_in(const SiblingRule& rule, const solver::PodSet& pods) const {
    const std::string& name = workload_.namespace_name;
    if (spares_own_gang(rule) || !reaches(rule, name, name)) return 0;
    return core::selected_pods(rule, workload_, pods, pods.count);
  }

  OwnPods own_pods(const SiblingRule& rule) const {
    OwnPods own;
    for (const solver::PodSet& each : workload_.gang.pod_sets) {
      const std::int64_t pods = selected_in(rule, each);
      own.selected += pods;
      own.selected_with_rule += rule.binds(each.name) ? pods : 0;
      own.with_rule += rule.binds(each.name) ? each.count : 0;
    }
    return own;
  }

  /// A spread constraint is about whole gangs if it selects one pod of each. In a cluster, one by
  /// host may yet become a lock by the labels of the pods.
  bool take_spread(SiblingRule& rule) {
    const OwnPods own = own_pods(rule);
    const bool is_by_host = rule.level == topology::hostname_label();
    const bool is_of_one_pod = own.selected == 1 && own.selected_with_rule == 1;
    if (has_hosts() && (is_of_one_pod || rule.max_skew == kAnySkew)) return true;
    if (rule.is_required && is_by_host && own.selected_with_rule > 0) {
      rule = limit_for_each_node(rule);
      give_distinct_nodes(rule);
      return has_hosts();
    }
    if (!rule.is_required) add_not_honoured(workload_, kSpreadPhrase);
    if (rule.is_required && !(is_by_host && context_.expects_pods)) refuse(kSpreadRefusal);
    return false;
  }

  bool take_anti_affinity(const SiblingRule& rule) {
    const OwnPods own = own_pods(rule);
    if (context_.expects_pods && own.selected_with_rule == 0) return false;
    if (rule.level == topology::hostname_label()) {
      if (own.selected > (rule.kind == RuleKind::kLocked ? own.selected_with_rule : 0))
        give_distinct_nodes(rule);
      return !has_no_siblings(rule) && can_keep(rule);
    }
    const bool is_of_one_pod =
        own.selected == 1 && own.selected_with_rule == 1 && own.with_rule == 1;
    if (own.selected == 0 || is_of_one_pod) return can_keep(rule);
    refuse(kAntiAffinityRefusal);
    return false;
  }

  /// The rule keeps some pods of the gang from others, which no lock of its own covers.
  void give_distinct_nodes(const SiblingRule& rule) {
    for (solver::PodSet& each : workload_.gang.pod_sets) {
      if (rule.binds(each.name) || selected_in(rule, each) > 0)
        each.request.set(topology::distinct_nodes_lock(), 1);
    }
  }

  const ReadContext& context_;
  core::Workload& workload_;
  const topology::TopologySpec* topology_;
};

}  // namespace

void add_sibling_rules(const ReadContext& context, core::Workload& workload) {
  const auto has = [&](const auto& test) {
    return std::any_of(
        workload.templates.begin(), workload.templates.end(),
        [&](std::uint32_t number) { return test(context.pod_resources[number].needs); });
  };
  if (!has(
          [](const PodNeeds& each) { return !each.sibling_rules.empty() || each.spreading_fault; }))
    return;
  std::erase(workload.not_honoured, kSpreadingPhrase);
  RuleLinker linker(context, workload);
  for (const std::uint32_t number : workload.templates) {
    if (const auto& fault = context.pod_resources[number].needs.spreading_fault)
      linker.refuse(*fault);
  }
  linker.link();
}

}  // namespace tessera::ingest
