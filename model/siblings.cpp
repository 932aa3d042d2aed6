// SPDX-License-Identifier: Apache-2.0
#include "model/siblings.h"

#include "model/nvlink_domains.h"
#include "model/packed_labels.h"

namespace tessera::core {
namespace {

using topology::LabelOperator;
using topology::LabelRequirement;
using LabelValue = std::optional<std::string_view>;

bool is_met_by(const LabelRequirement& requirement, LabelValue value) {
  const bool is_listed =
      value && std::any_of(requirement.values.begin(), requirement.values.end(),
                           [&](const topology::AskedText& each) { return each.view() == *value; });
  if (requirement.op == LabelOperator::kIn) return is_listed;
  if (requirement.op == LabelOperator::kNotIn) return !is_listed;
  return value.has_value() == (requirement.op == LabelOperator::kExists);
}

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

}  // namespace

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

bool selects(const SiblingRule& rule, const PodRecord& pod) {
  if (pod.labels.empty() || pod.terminating) return false;
  return std::all_of(rule.selector.begin(), rule.selector.end(), [&](const LabelRequirement& each) {
    return is_met_by(each, written_label(rule, pod.labels.of_pods.view(), pod.labels.of_job.view(),
                                         each.key.view()));
  });
}

bool has_required_rule(const Workload& workload) {
  return std::any_of(workload.sibling_rules.begin(), workload.sibling_rules.end(),
                     [](const SiblingRule& each) { return each.is_required; });
}

std::string counting_key(const SiblingRule& rule) {
  std::string key = rule.level.str() + (rule.kind == SiblingRule::Kind::kShare ? "\n+" : "\n-");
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
  return key;
}

std::string rule_text(const SiblingRule& rule) {
  const std::string level = rule.level.str();
  if (rule.kind == SiblingRule::Kind::kShare)
    return "spreading over " + level + " with a share of " + share_text(rule.share);
  if (rule.kind == SiblingRule::Kind::kSkew)
    return "the spread constraint over " + level + " with maxSkew " + std::to_string(rule.max_skew);
  if (rule.kind == SiblingRule::Kind::kApart) return "pod anti-affinity by " + level;
  const std::string_view key = rule.selector.empty() ? "" : rule.selector[0].key.view();
  if (key == kClaimKey) return "ComputeDomain " + rule.selector[0].values[0].str();
  return (key == kGangKey ? "the topologyConstraint of its set by " : "pod affinity by ") + level;
}

}  // namespace tessera::core
