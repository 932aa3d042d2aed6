// SPDX-License-Identifier: Apache-2.0
// Decides which pods a SiblingRule selects, and words the rule for people.
#pragma once

#include <string>

#include "model/pod_record.h"
#include "model/workload.h"

namespace tessera::core {

/// Returns true for a label into which a controller puts the name of its job.
bool is_job_name_label(std::string_view key);
/// Returns the value of kJobKey.
std::string job_of(const Workload& workload);
topology::LabelRequirement label_is(std::string_view key, std::string_view value);

/// Returns how many of the first `pods` pods of the pod set the rule selects.
std::int64_t selected_pods(const SiblingRule& rule, const Workload& workload,
                           const solver::PodSet& pod_set, std::int64_t pods);
bool selects(const SiblingRule& rule, const PodRecord& pod);

bool has_required_rule(const Workload& workload);
/// Returns a text that is equal for rules that count the same siblings in the same way.
std::string counting_key(const SiblingRule& rule);
/// Returns a text that is equal only for equal rules.
std::string rule_key(const SiblingRule& rule);
/// Returns a noun phrase, such as "pod anti-affinity by rack".
std::string rule_text(const SiblingRule& rule);

}  // namespace tessera::core
