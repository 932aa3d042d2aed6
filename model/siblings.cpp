// SPDX-License-Identifier: Apache-2.0
#include "model/siblings.h"

#include <ranges>
#include <span>

#include "model/nvlink_domains.h"
#include "model/packed_labels.h"

namespace tessera::core {
namespace {

using topology::LabelOperator;
using topology::LabelRequirement;
using LabelValue = std::optional<std::string_view>;
using RuleKind = SiblingRule::Kind;

/// Kueue's annotation selects jobs, and the rules of Kubernetes select only pods.
LabelValue written_label(const SiblingRule& rule, std::string_view of_pod, std::string_view of_job,
                         std::string_view key) {
  if (key.starts_with('@')) return label_in(of_job, key);
  const LabelValue own = label_in(of_pod, key);
  return own || rule.kind != SiblingRule::Kind::kShare ? own : label_in(of_job, key);
}

std::string_view labels_of(const SiblingLabels& labels, const solver::PodSet& pod_set) {
  for (const SiblingLabels::Role& role : labels.roles) {
    if (role.pod_set == pod_set.name) return role.labels.view();
  }
  return labels.of_pods.view();
}

/// Returns the value of a key that follows from the gang itself, or an empty text.
std::string implied_label(const Workload& workload, const solver::PodSet& pod_set,
                          std::string_view key) {
  if (key == kJobKey) return job_of(workload);
  if (pod_set.index && pod_set.index->label == key) return std::to_string(pod_set.index->offset);
  if (key == kGangKey) return workload.origin.display();
  if (key == kClaimKey) return claims_channel(pod_set) ? workload.claimed_domain : "";
  const bool has_template = workload.origin.api_version != "v1" && !workload.is_made_of_pods();
  return has_template && is_job_name_label(key) ? workload.origin.name : "";
}

std::string share_text(std::int64_t share) {
  std::string digits = std::to_string(kWholeShare + share).substr(1);
  return "0." + digits.erase(digits.find_last_not_of('0') + 1);
}

bool lists_namespace(const SiblingRule& rule, std::string_view own, std::string_view other) {
  return rule.namespaces.empty() ? own == other
                                 : rule.namespaces[0] == kAllNamespaces ||
                                       std::ranges::contains(rule.namespaces, other);
}

bool is_about_claim(const SiblingRule& rule) {
  return !rule.selector.empty() && rule.selector[0].key.view() == kUsesKey;
}

/// Returns true if the rule selects by the terms that others have, and not by their labels.
bool selects_holders(const SiblingRule& rule) {
  return rule.kind == RuleKind::kRepelled || is_about_claim(rule);
}

/// `rules` are those of a gang or pod of that namespace.
bool has_term(const std::vector<SiblingRule>& rules, const std::string& namespace_name,
              std::string_view pod_set, const SiblingRule& term) {
  const auto namespaces_of = [&](const SiblingRule& rule) {
    return rule.namespaces.empty() ? std::span(&namespace_name, 1) : std::span(rule.namespaces);
  };
  return std::ranges::any_of(rules, [&](const SiblingRule& each) {
    return (each.avoids() || is_about_claim(each)) && each.level == term.level &&
           each.selector == term.selector && each.binds(pod_set) &&
           std::ranges::equal(namespaces_of(each), namespaces_of(term));
  });
}

std::int64_t pods_with_labels(const SiblingRule& rule, const Workload& workload,
                              const solver::PodSet& pod_set, std::int64_t pods) {
  const std::string_view own = labels_of(workload.labels, pod_set);
  for (const LabelRequirement& each : rule.selector) {
    const std::string_view key = each.key.view();
    LabelValue value = written_label(rule, own, workload.labels.of_job.view(), key);
    const std::string implied = value ? "" : implied_label(workload, pod_set, key);
    if (!implied.empty()) value = implied;
    if (!is_met_by(each, value)) return 0;
    // The index is that of the first pod, and no other pod shares it.
    const bool names_indexes =
        pod_set.index && pod_set.index->label == key && each.op == LabelOperator::kIn;
    if (names_indexes) pods = std::min<std::int64_t>(pods, std::ssize(each.values));
  }
  return pods;
}

bool has_labels(const SiblingRule& rule, const PodRecord& pod) {
  return std::ranges::all_of(rule.selector, [&](const LabelRequirement& each) {
    return is_met_by(each, written_label(rule, pod.labels.of_pods.view(), pod.labels.of_job.view(),
                                         each.key.view()));
  });
}

std::vector<SiblingRule> reversed(const std::vector<SiblingRule>& rules,
                                  const std::string& namespace_name,
                                  const auto& selects_own_labels) {
  std::vector<SiblingRule> all;
  for (const SiblingRule& term : rules) {
    if (!term.avoids()) continue;
    SiblingRule& reverse =
        all.emplace_back(SiblingRule{RuleKind::kRepelled, true, term.level, term.selector});
    reverse.namespaces = term.namespaces.empty() ? std::vector{namespace_name} : term.namespaces;
    reverse.is_mutual =
        lists_namespace(term, namespace_name, namespace_name) && selects_own_labels(term);
  }
  return all;
}

}  // namespace

bool is_met_by(const LabelRequirement& requirement, LabelValue value) {
  const bool is_listed =
      value && std::any_of(requirement.values.begin(), requirement.values.end(),
                           [&](const topology::AskedText& each) { return each.view() == *value; });
  if (requirement.op == LabelOperator::kIn) return is_listed;
  if (requirement.op == LabelOperator::kNotIn) return !is_listed;
  return value.has_value() == (requirement.op == LabelOperator::kExists);
}

bool is_job_name_label(std::string_view key) {
  constexpr std::string_view kKeys[] = {"job-name",
                                        "batch.kubernetes.io/job-name",
                                        "jobset.sigs.k8s.io/jobset-name",
                                        "leaderworkerset.sigs.k8s.io/name",
                                        "training.kubeflow.org/job-name",
                                        "ray.io/cluster",
                                        "volcano.sh/job-name"};
  return std::find(std::begin(kKeys), std::end(kKeys), key) != std::end(kKeys);
}

std::string job_of(const Workload& workload) {
  const LabelValue owner = label_in(workload.labels.of_job.view(), kJobKey);
  return owner ? std::string(*owner) : workload.origin.kind + "/" + workload.origin.name;
}

LabelRequirement label_is(std::string_view key, std::string_view value) {
  return {topology::AskedText(key), LabelOperator::kIn, {topology::AskedText(value)}};
}

std::int64_t selected_pods(const SiblingRule& rule, const Workload& workload,
                           const solver::PodSet& pod_set, std::int64_t pods) {
  const auto has_it = [&] {
    return has_term(workload.sibling_rules, workload.namespace_name, pod_set.name, rule);
  };
  if (selects_holders(rule)) return has_it() ? pods : 0;
  if (rule.kind == RuleKind::kLocked && has_it()) return 0;
  return pods_with_labels(rule, workload, pod_set, pods);
}

bool selects(const SiblingRule& rule, const PodRecord& pod) {
  if (!pod.may_be_sibling() || pod.terminating) return false;
  const auto has_it = [&] { return has_term(pod.rules, pod.namespace_name, "", rule); };
  if (selects_holders(rule)) return has_it();
  if (rule.kind == RuleKind::kLocked && has_it()) return false;
  return has_labels(rule, pod);
}

bool reaches(const SiblingRule& rule, std::string_view own_namespace, std::string_view other) {
  return rule.kind == RuleKind::kRepelled || lists_namespace(rule, own_namespace, other);
}

std::vector<SiblingRule> reversed_terms(const Workload& workload) {
  return reversed(workload.sibling_rules, workload.namespace_name, [&](const SiblingRule& term) {
    return std::ranges::all_of(workload.gang.pod_sets, [&](const solver::PodSet& each) {
      return !term.binds(each.name) || pods_with_labels(term, workload, each, 1) > 0;
    });
  });
}

std::vector<SiblingRule> reversed_terms(const PodRecord& pod) {
  return reversed(pod.rules, pod.namespace_name,
                  [&](const SiblingRule& term) { return has_labels(term, pod); });
}

std::vector<std::string> repelled_pod_sets(const SiblingRule& reverse, const Workload& workload) {
  std::vector<std::string> names;
  if (!lists_namespace(reverse, {}, workload.namespace_name)) return names;
  for (const solver::PodSet& each : workload.gang.pod_sets) {
    if (pods_with_labels(reverse, workload, each, 1) > 0 &&
        !(reverse.is_mutual && selected_pods(reverse, workload, each, 1) > 0))
      names.push_back(each.name);
  }
  return names;
}

std::vector<std::string> label_values(const Workload& workload) {
  std::vector<std::string> values{workload.origin.name};
  for (const solver::PodSet& each : workload.gang.pod_sets) {
    if (each.index) values.push_back(std::to_string(each.index->offset));
    for (const auto line : std::views::split(labels_of(workload.labels, each), '\n')) {
      const std::string_view label(line);
      if (!label.empty()) values.emplace_back(label.substr(label.find('=') + 1));
    }
  }
  return values;
}

bool has_required_rule(const Workload& workload) {
  return std::any_of(workload.sibling_rules.begin(), workload.sibling_rules.end(),
                     [](const SiblingRule& each) { return each.is_required; });
}

std::string counting_key(const SiblingRule& rule) {
  std::string key = rule.level.str() + (rule.kind == SiblingRule::Kind::kShare ? "\n+" : "\n-");
  if (rule.kind == RuleKind::kLocked) key += "locked";
  if (rule.kind == RuleKind::kRepelled) key += rule.is_mutual ? "mutual" : "holders";
  for (const std::string& name : rule.namespaces) key.append(" ").append(name);
  for (const LabelRequirement& each : rule.selector) {
    key.append("\n").append(each.key.view()).append(" ") +=
        std::to_string(static_cast<int>(each.op));
    for (const topology::AskedText& value : each.values) key.append(" ").append(value.view());
  }
  return key;
}

std::string rule_key(const SiblingRule& rule) {
  std::string key = counting_key(rule) + "\n";
  for (const std::int64_t number :
       {static_cast<std::int64_t>(rule.kind), std::int64_t{rule.is_required}, rule.share,
        rule.max_skew, rule.min_domains, std::int64_t{rule.honors_affinity},
        std::int64_t{rule.honors_taints}})
    key += std::to_string(number) + ",";
  for (const std::string& name : rule.pod_sets) key += name + ",";
  return key + rule.parent.str() + "," + rule.nodes.key();
}

std::string rule_text(const SiblingRule& rule) {
  const std::string level = rule.level.str();
  if (rule.kind == SiblingRule::Kind::kShare)
    return "spreading over " + level + " with a share of " + share_text(rule.share);
  if (rule.kind == RuleKind::kSkew && rule.min_domains == kUnreachedDomains)
    return "the limit of " + std::to_string(rule.max_skew) + " for each " + level +
           " that follows from a spread constraint";
  if (rule.kind == SiblingRule::Kind::kSkew)
    return "the spread constraint over " + level + " with maxSkew " + std::to_string(rule.max_skew);
  if (rule.avoids()) return "pod anti-affinity by " + level;
  if (rule.kind == RuleKind::kRepelled) return "the anti-affinity of other pods by " + level;
  if (is_about_claim(rule)) return rule.selector[0].values[0].str();
  const std::string_view key = rule.selector.empty() ? "" : rule.selector[0].key.view();
  if (key == kClaimKey) return "ComputeDomain " + rule.selector[0].values[0].str();
  return (key == kGangKey ? "the topologyConstraint of its set by " : "pod affinity by ") + level;
}

}  // namespace tessera::core
