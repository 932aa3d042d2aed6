// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/sibling_rules.h"

#include <algorithm>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/field_text.h"
#include "ingest/groups/group_levels.h"
#include "ingest/objects/job_parts.h"
#include "model/siblings.h"
#include "topology/derive.h"

namespace tessera::ingest {
namespace {

using core::SiblingRule;
using RuleKind = SiblingRule::Kind;

constexpr std::size_t kMostRulesOfGang = 8;

/// Returns each rule once, with the pod sets that have it.
std::vector<SiblingRule> merged_rules(const ReadContext& context, const core::Workload& workload) {
  std::vector<SiblingRule> rules;
  std::vector<const SiblingRule*> written;
  for (std::size_t p = 0; p < workload.templates.size(); ++p) {
    for (const SiblingRule& rule :
         context.pod_resources[workload.templates[p]].needs.sibling_rules) {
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
      const bool is_kept = rule.kind == RuleKind::kShare      ? take_share(rule)
                           : rule.kind == RuleKind::kTogether ? take_affinity(rule)
                                                              : take_spread(rule);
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
    std::string fault;
    for (std::size_t p = 0; fault.empty() && p < workload_.gang.pod_sets.size(); ++p) {
      const std::string& name = workload_.gang.pod_sets[p].name;
      if (rule.binds(name) && !lies_in_one_domain(p, rule.level))
        fault = "pod set " + name + " must require a level at least as narrow as " +
                rule.level.str() + ": set " + std::string(annotation::kRequired);
    }
    if (!level && topology_ != nullptr && !topology_->derived)
      fault = "the topologyKey " + rule.level.str() + " is no level of topology " + topology_->name;
    if (!has_hosts()) fault = "it needs a topology that ends at kubernetes.io/hostname";
    if (!fault.empty())
      refuse("Invalid value: " + fault, member("metadata.annotations", annotation::kSpreading));
    return fault.empty();
  }

  bool take_affinity(const SiblingRule& rule) {
    const auto names_own_job = [&](const topology::LabelRequirement& each) {
      return core::is_job_name_label(each.key.view()) &&
             each == core::label_is(each.key.view(), workload_.origin.name);
    };
    const bool has_no_siblings =
        workload_.origin.replica.empty() &&
        std::any_of(rule.selector.begin(), rule.selector.end(), names_own_job);
    if (!has_no_siblings && !has_hosts()) add_not_honoured(workload_, kPeersPhrase);
    return !has_no_siblings && has_hosts();
  }

  /// A spread constraint or an anti-affinity is about whole gangs if it selects one pod of each.
  bool take_spread(const SiblingRule& rule) {
    const bool repels = rule.kind == RuleKind::kApart;
    std::int64_t selected = 0, selected_with_rule = 0, with_rule = 0;
    for (const solver::PodSet& each : workload_.gang.pod_sets) {
      const std::int64_t pods = core::selected_pods(rule, workload_, each, each.count);
      selected += pods;
      selected_with_rule += rule.binds(each.name) ? pods : 0;
      with_rule += rule.binds(each.name) ? each.count : 0;
    }
    const bool is_by_host = rule.level == topology::hostname_label();
    if (selected == 1 && selected_with_rule == 1 && (!repels || with_rule == 1) && !is_by_host &&
        has_hosts())
      return true;
    // In a cluster, the connector keeps a constraint by host, and an anti-affinity to other pods.
    const bool is_refused = rule.is_required && !is_by_host && (!repels || selected > 0);
    if (is_refused) {
      refuse(repels ? kAntiAffinityRefusal : kSpreadRefusal);
    } else if (!rule.is_required || !context_.expects_pods) {
      add_not_honoured(workload_, repels ? kAntiAffinityPhrase : kSpreadPhrase);
    }
    return false;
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
  if (!has(std::mem_fn(&PodNeeds::other_spread))) std::erase(workload.not_honoured, kSpreadPhrase);
  RuleLinker linker(context, workload);
  for (const std::uint32_t number : workload.templates) {
    if (const auto& fault = context.pod_resources[number].needs.spreading_fault)
      linker.refuse(*fault);
  }
  linker.link();
}

}  // namespace tessera::ingest
