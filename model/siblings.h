// SPDX-License-Identifier: Apache-2.0
// Decides which pods a SiblingRule selects, and words the rule for people.
#pragma once

#include <string>

#include "model/pod_record.h"
#include "model/workload.h"

namespace tessera::core {

/// `value` is that of the requirement's label, or nothing if the label is absent.
bool is_met_by(const topology::LabelRequirement& requirement,
               std::optional<std::string_view> value);
/// Returns true for a label into which a controller puts the name of its job.
bool is_job_name_label(std::string_view key);
/// Returns the value of kJobKey.
std::string job_of(const Workload& workload);
topology::LabelRequirement label_is(std::string_view key, std::string_view value);

/// Returns how many of the first `pods` pods of the pod set the rule selects.
std::int64_t selected_pods(const SiblingRule& rule, const Workload& workload,
                           const solver::PodSet& pod_set, std::int64_t pods);
bool selects(const SiblingRule& rule, const PodRecord& pod);

/// Returns true if a gang of `own_namespace` can have siblings in `other` under this rule.
bool reaches(const SiblingRule& rule, std::string_view own_namespace, std::string_view other);
/// Returns a rule kRepelled for each anti-affinity of the gang or pod.
std::vector<SiblingRule> reversed_terms(const Workload& workload);
std::vector<SiblingRule> reversed_terms(const PodRecord& pod);
/// Returns the pod sets that such a rule keeps away. If it is mutual, those with the same term have
/// their own rule.
std::vector<std::string> repelled_pod_sets(const SiblingRule& reverse, const Workload& workload);
/// Returns the values that the labels of the gang's pods have. Each selector that selects one of
/// these pods with the operator `In` lists one of them.
std::vector<std::string> label_values(const Workload& workload);

bool has_required_rule(const Workload& workload);
/// Returns a text that is equal for rules that count the same siblings in the same way.
std::string counting_key(const SiblingRule& rule);
/// Returns a text that is equal only for equal rules.
std::string rule_key(const SiblingRule& rule);
/// Returns a noun phrase, such as "pod anti-affinity by rack".
std::string rule_text(const SiblingRule& rule);

}  // namespace tessera::core
