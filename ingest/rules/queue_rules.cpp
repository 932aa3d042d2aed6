// SPDX-License-Identifier: Apache-2.0
#include "ingest/rules/queue_rules.h"

#include <set>

#include "ingest/rules/value_rules.h"

namespace tessera::ingest {
namespace {

constexpr std::size_t kMostResourceGroups = 16;
constexpr std::size_t kMostOfGroup = 64;  // flavors, and resources
constexpr std::size_t kMostNodeLabels = 8;

/// The rules of spec.resourceGroups.
class QuotaRules {
 public:
  /// `above`: "cohort" or "parent", which is also the old name of the field `above_field`.
  QuotaRules(RuleCheck& check, const RuleField& spec, std::string_view above_field,
             std::string_view above)
      : check_(check),
        above_(above),
        parent_(spec[spec[above_field] ? above_field : above]),
        groups_(spec["resourceGroups"]) {}

  void check_all() {
    if (!parent_.text().empty()) check_.reference(parent_);
    check_.at_most_items(groups_, kMostResourceGroups);
    for (const RuleField& group : groups_.items()) check_group(group);
  }
  bool has_flavor(std::string_view name) const { return flavors_.count(name) > 0; }
  bool borrows_from_nobody() const { return borrows_from_nobody_; }

 private:
  void check_group(const RuleField& group);
  void check_resources(const RuleField& group, const RuleField& flavor,
                       const std::vector<RuleField>& covered);
  void check_amounts(const RuleField& quota);

  RuleCheck& check_;
  const std::string above_;
  const RuleField parent_, groups_;
  std::set<std::string_view> flavors_;
  bool borrows_from_nobody_ = false;
};

void QuotaRules::check_group(const RuleField& group) {
  const RuleField flavors = group["flavors"];
  const std::vector<RuleField> covered = group["coveredResources"].items();
  check_.at_most_items(group["coveredResources"], kMostOfGroup);
  check_.at_most_items(flavors, kMostOfGroup);
  check_.unique_names(flavors);
  for (const RuleField& name : covered) {
    if (!name.text().empty()) check_label_key(check_, name, name.text());
  }
  for (const RuleField& flavor : flavors.items()) {
    check_resources(group, flavor, covered);
    const RuleField name = flavor["name"];
    if (name.text().empty()) continue;
    check_.reference(name);
    if (flavors_.insert(name.text()).second) continue;
    check_.refuse(name, FaultType::kDuplicate, in_quotes(name.text()));
  }
}

/// Kueue wants the resources in the order of coveredResources. The reader takes any order.
void QuotaRules::check_resources(const RuleField& group, const RuleField& flavor,
                                 const std::vector<RuleField>& covered) {
  const RuleField list = flavor["resources"];
  const std::vector<RuleField> quotas = list.items();
  if (!covered.empty() && !quotas.empty() && quotas.size() != covered.size()) {
    check_
        .relation(group,
                  in_quotes(flavor["name"].text()) +
                      ": flavors must have the same number of resources as the coveredResources")
        .instead_of(list);
  }
  for (std::size_t i = 0; i < quotas.size(); ++i) {
    const RuleField name = quotas[i]["name"];
    if (name && i < covered.size() && name.text() != covered[i].text()) {
      check_.invalid(name, name.text(), "must match the name in coveredResources").instead_of(list);
    }
    check_amounts(quotas[i]);
  }
}

void QuotaRules::check_amounts(const RuleField& quota) {
  check_not_negative(check_, quota["nominalQuota"]);
  for (const std::string_view key : {"borrowingLimit", "lendingLimit"}) {
    const RuleField limit = quota[key];
    check_not_negative(check_, limit);
    if (!parent_.text().empty() || !limit.quantity()) continue;
    check_.invalid(limit, limit.text(), "must be nil when " + above_ + " is empty");
    if (key == "borrowingLimit") borrows_from_nobody_ = true;
  }
}

void check_fair_sharing(RuleCheck& check, const RuleField& sharing) {
  const RuleField weight = sharing["weight"];
  const auto quantity = weight.quantity();
  if (!quantity) return;
  if (quantity->sign() < 0) {
    check.invalid(sharing, weight.text(), kNotNegative).instead_of(weight);
  } else if (quantity->nano_value() == 1) {
    check.invalid(sharing, weight.text(), "When not 0, weight must be > 10e-9");
  }
}

void check_preemption(RuleCheck& check, const RuleField& preemption) {
  if (preemption["reclaimWithinCohort"].text_or("Never") == "Never" &&
      preemption["borrowWithinCohort"]["policy"].text_or("Never") != "Never") {
    check.refuse(preemption, FaultType::kInvalid,
                 "reclaimWithinCohort=Never and borrowWithinCohort.Policy!=Never");
  }
}

void check_fungibility(RuleCheck& check, const RuleField& fungibility) {
  constexpr std::string_view kNext = "TryNextFlavor";
  const RuleField preference = fungibility["preference"];
  if (!preference.value().is(reader::Type::kString)) return;
  check.one_of(preference, {"BorrowingOverPreemption", "PreemptionOverBorrowing"});
  if (fungibility["whenCanBorrow"].text() == kNext &&
      fungibility["whenCanPreempt"].text_or(kNext) == kNext) {
    return;
  }
  check.refuse(preference, FaultType::kInvalid,
               "preference " + in_quotes(preference.text()) +
                   " requires both whenCanBorrow and whenCanPreempt to be TryNextFlavor");
  check.relation(
      fungibility,
      "preference can only be set when both whenCanBorrow and whenCanPreempt are TryNextFlavor");
}

void check_selector_expression(RuleCheck& check, const RuleField& expression) {
  const RuleField key = expression["key"], values = expression["values"];
  const std::string_view op = expression["operator"].text();
  if (op == "In" || op == "NotIn") {
    if (values.size() == 0 && values.text().empty()) {
      check.refuse(values, FaultType::kRequired,
                   "must be specified when `operator` is 'In' or 'NotIn'");
    }
  } else if (op == "Exists" || op == "DoesNotExist") {
    if (values.size() > 0) {
      check.refuse(values, FaultType::kForbidden,
                   "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
    }
  } else if (!op.empty()) {
    check.invalid(expression["operator"], op, "not a valid selector operator");
  }
  if (!key.text().empty()) check_label_key(check, key, key.text());
  for (const RuleField& value : values.items()) check_label_value(check, value, value.text());
}

}  // namespace

void cluster_queue_rules(RuleCheck& check, const RuleField& root) {
  const RuleField spec = root["spec"];
  QuotaRules quotas(check, spec, "cohortName", "cohort");
  quotas.check_all();
  if (quotas.borrows_from_nobody()) {
    check.relation(spec, "borrowingLimit must be nil when cohort is empty");
  }
  check_preemption(check, spec["preemption"]);
  check_fungibility(check, spec["flavorFungibility"]);
  check_fair_sharing(check, spec["fairSharing"]);
  for (const RuleField& expression : spec["namespaceSelector"]["matchExpressions"].items()) {
    check_selector_expression(check, expression);
  }
  for (const RuleField& rule : spec["admissionChecksStrategy"]["admissionChecks"].items()) {
    for (const RuleField& flavor : rule["onFlavors"].items()) {
      if (quotas.has_flavor(flavor.text())) continue;
      check.refuse(flavor, FaultType::kUnsupported,
                   in_quotes(flavor.text()) + ": must be a flavor of spec.resourceGroups");
    }
  }
}

void cohort_rules(RuleCheck& check, const RuleField& root) {
  const RuleField spec = root["spec"];
  QuotaRules(check, spec, "parentName", "parent").check_all();
  check_fair_sharing(check, spec["fairSharing"]);
}

void local_queue_rules(RuleCheck& check, const RuleField& root) {
  check.reference(root["spec"]["clusterQueue"]);
}

void resource_flavor_rules(RuleCheck& check, const RuleField& root) {
  const RuleField spec = root["spec"];
  check.reference(spec["topologyName"]);
  check.at_most_items(spec["nodeLabels"], kMostNodeLabels);
  check_taint_list(check, spec["nodeTaints"]);
  check_toleration_list(check, spec["tolerations"]);
}

}  // namespace tessera::ingest
