// SPDX-License-Identifier: Apache-2.0
// Rules for values that several of Kueue's kinds hold: labels, tolerations, amounts.
//
// Called by the rules of the kinds in this room. The labels of metadata, of selectors and of
// flavors are checked with the table of fields instead (ingest/fields/field_tree.h).
#pragma once

#include "ingest/rules/rule_check.h"

namespace tessera::ingest {

inline constexpr std::string_view kNotNegative = "must be greater than or equal to 0";

/// The finding stands at `field`, which holds the key or the value.
void check_label_key(RuleCheck& check, const RuleField& field, std::string_view key);
void check_label_value(RuleCheck& check, const RuleField& field, std::string_view value);
void check_label_map(RuleCheck& check, const RuleField& labels);

void check_taint_list(RuleCheck& check, const RuleField& taints);
void check_toleration_list(RuleCheck& check, const RuleField& tolerations);
void check_not_negative(RuleCheck& check, const RuleField& amount);

}  // namespace tessera::ingest
