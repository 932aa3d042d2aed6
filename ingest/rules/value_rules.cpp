// SPDX-License-Identifier: Apache-2.0
#include "ingest/rules/value_rules.h"

#include <set>

#include "ingest/fields/api_names.h"

namespace tessera::ingest {
namespace {

constexpr std::size_t kMostTaints = 8;  // and tolerations

void check_effect(RuleCheck& check, const RuleField& list, const RuleField& effect) {
  const std::string_view word = effect.text();
  if (word.empty() || word == "NoSchedule" || word == "PreferNoSchedule" || word == "NoExecute") {
    return;
  }
  check
      .relation(
          list,
          in_quotes(word) +
              ": supported taint effect values: 'NoSchedule', 'PreferNoSchedule', 'NoExecute'")
      .instead_of(effect);
}

void check_toleration(RuleCheck& check, const RuleField& list, const RuleField& one) {
  const RuleField key = one["key"], value = one["value"];
  const std::string_view op = one["operator"].text();
  if (!key.text().empty()) {
    check_label_key(check, key, key.text());
  } else if (op != "Exists") {
    check.relation(list, "operator must be Exists when key is empty").instead_of(one);
  }
  if (op.empty() || op == "Equal") {
    check_label_value(check, value, value.text());
  } else if (op != "Exists") {
    check
        .relation(list, in_quotes(op) + ": supported toleration values: 'Equal'(default), 'Exists'")
        .instead_of(one["operator"]);
  } else if (!value.text().empty()) {
    check.relation(list, "a value must be empty when 'operator' is 'Exists'").instead_of(value);
  }
  if (one["tolerationSeconds"] && one["effect"].text() != "NoExecute") {
    check.relation(list, "effect must be 'NoExecute' when 'tolerationSeconds' is set");
  }
  check_effect(check, list, one["effect"]);
}

}  // namespace

void check_label_key(RuleCheck& check, const RuleField& field, std::string_view key) {
  for (const std::string& fault : label_key_faults(key)) check.invalid(field, key, fault);
}

void check_label_value(RuleCheck& check, const RuleField& field, std::string_view value) {
  for (const std::string& fault : label_value_faults(value)) check.invalid(field, value, fault);
}

void check_label_map(RuleCheck& check, const RuleField& labels) {
  for (const RuleField& label : labels.entries()) {
    check_label_key(check, labels, label.value().key());
    check_label_value(check, labels, label.text());
  }
}

void check_taint_list(RuleCheck& check, const RuleField& taints) {
  check.at_most_items(taints, kMostTaints);
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const RuleField& taint : taints.items()) {
    const RuleField key = taint["key"], effect = taint["effect"];
    if (key.text().empty()) continue;  // the reader asks for it
    check_label_key(check, key, key.text());
    check_label_value(check, taint["value"], taint["value"].text());
    check_effect(check, taints, effect);
    if (seen.emplace(key.text(), effect.text()).second) continue;
    check.refuse(taint, FaultType::kDuplicate,
                 in_quotes(key.text()) + ": taints must be unique by key and effect pair");
  }
}

void check_toleration_list(RuleCheck& check, const RuleField& tolerations) {
  check.at_most_items(tolerations, kMostTaints);
  for (const RuleField& one : tolerations.items()) {
    if (one.value().is(reader::Type::kMap)) check_toleration(check, tolerations, one);
  }
}

void check_not_negative(RuleCheck& check, const RuleField& amount) {
  if (!amount.text().starts_with('-')) return;
  const auto quantity = amount.quantity();
  if (quantity && quantity->sign() < 0) check.invalid(amount, amount.text(), kNotNegative);
}

}  // namespace tessera::ingest
