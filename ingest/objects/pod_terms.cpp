// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/pod_terms.h"

#include <algorithm>
#include <span>

#include "ingest/fields/fields.h"
#include "model/siblings.h"

namespace tessera::ingest {
namespace {

using reader::Value;
using topology::AskedText;

std::string text_of(const PodTerm& term) {
  core::SiblingRule rule{.selector = term.selector.requirements().value_or(Requirements())};
  rule.namespaces.assign_range(term.namespaces);
  return term.topology_key + (term.selector.requirements() ? counting_key(rule) : "");
}

}  // namespace

PodSelector::PodSelector(Value selector) {
  if (!selector.is(reader::Type::kMap)) return;
  Requirements all;
  for (Value each = selector["matchLabels"].first(); each; each = each.next())
    all.push_back(core::label_is(each.key(), each.text()));
  for (Value each = selector["matchExpressions"].first(); each; each = each.next()) {
    const std::optional<topology::LabelOperator> op = selector_operator(each["operator"].text());
    if (!op) return;
    all.push_back({AskedText(each["key"].text()), *op, {}});
    for (Value value = each["values"].first(); value; value = value.next())
      all.back().values.emplace_back(value.text());
  }
  requirements_ = std::move(all);
}

bool PodSelector::matches(std::string_view packed) const {
  return requirements_ && std::ranges::all_of(*requirements_, [&](const auto& each) {
           return core::is_met_by(each, core::label_in(packed, each.key.view()));
         });
}

void PodSelector::narrow(const std::optional<Requirements>& further) {
  if (requirements_ && further) return requirements_->append_range(*further);
  requirements_.reset();
}

PodTerm read_pod_term(const std::string& namespace_name, Value written, const OwnLabel& own_label) {
  PodTerm term{std::string(written["topologyKey"].text()), PodSelector(written["labelSelector"])};
  for (Value name = written["namespaces"].first(); name; name = name.next())
    term.namespaces.emplace(name.text());
  if (term.namespaces.empty()) term.namespaces = {namespace_name};
  if (written["namespaceSelector"].is(reader::Type::kMap)) term.namespaces.clear();
  term.needs_namespace_labels = written["namespaceSelector"].size() > 0;
  for (const std::string_view field : {"matchLabelKeys", "mismatchLabelKeys"}) {
    const bool must_differ = field == "mismatchLabelKeys";
    for (Value key = written[field].first(); key; key = key.next()) {
      term.has_label_keys = true;
      const std::optional<std::string> own = own_label ? own_label(key.text()) : std::nullopt;
      term.spares_own_gang = term.spares_own_gang || (must_differ && !own);
      if (!own) continue;
      topology::LabelRequirement rule = core::label_is(key.text(), *own);
      if (must_differ) rule.op = topology::LabelOperator::kNotIn;
      term.selector.narrow(Requirements{rule});
    }
  }
  term.text = text_of(term);
  return term;
}

bool is_exclusive_term(Value term) {
  const std::string_view key = term["labelSelector"]["matchExpressions"].first()["key"].text();
  return key == "jobset.sigs.k8s.io/job-key" ||
         (key.starts_with("leaderworkerset.sigs.k8s.io/") && key.ends_with("group-key"));
}

std::vector<PodTerm> required_pod_terms(const std::string& namespace_name, Value affinity) {
  std::vector<PodTerm> terms;
  for (Value each = affinity["requiredDuringSchedulingIgnoredDuringExecution"].first(); each;
       each = each.next()) {
    if (!is_exclusive_term(each)) terms.push_back(read_pod_term(namespace_name, each));
  }
  return terms;
}

std::vector<PodTerm> joint_terms(std::vector<PodTerm> terms) {
  if (terms.size() < 2) return terms;
  PodTerm all = terms[0];
  for (const PodTerm& each : std::span(terms).subspan(1)) {
    all.selector.narrow(each.selector.requirements());
    if (each.namespaces.empty()) continue;
    if (all.namespaces.empty()) all.namespaces = each.namespaces;
    std::erase_if(all.namespaces,
                  [&](const auto& name) { return !each.namespaces.contains(name); });
    if (all.namespaces.empty()) all.selector = PodSelector();
  }
  for (PodTerm& each : terms) {
    each.selector = all.selector;
    each.namespaces = all.namespaces;
    each.text = text_of(each);
  }
  return terms;
}

}  // namespace tessera::ingest
