// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/pod_selector.h"

#include <algorithm>
#include <span>

#include "server/objects/object.h"

namespace tessera::kubernetes {

PodSelector::PodSelector(reader::Value selector) : present_(selector.is(reader::Type::kMap)) {
  for (reader::Value each = selector["matchLabels"].first(); each; each = each.next())
    requirements_.push_back({std::string(each.key()), "In", {std::string(each.text())}});
  for (reader::Value each = selector["matchExpressions"].first(); each; each = each.next()) {
    requirements_.push_back(
        {std::string(each["key"].text()), std::string(each["operator"].text())});
    for (reader::Value value = each["values"].first(); value; value = value.next())
      requirements_.back().values.emplace(value.text());
  }
}

bool PodSelector::matches(std::string_view packed) const {
  return present_ &&
         std::all_of(requirements_.begin(), requirements_.end(), [&](const Requirement& each) {
           const std::optional<std::string_view> value = label_in(packed, each.key);
           const bool found = value && (!each.op.ends_with("In") || each.values.contains(*value));
           return found == (each.op == "In" || each.op == "Exists");
         });
}

void PodSelector::narrow(const PodSelector& other) {
  present_ = present_ && other.present_;
  requirements_.insert(requirements_.end(), other.requirements_.begin(), other.requirements_.end());
}

std::vector<PodTerm> joint_terms(std::vector<PodTerm> terms) {
  if (terms.size() < 2) return terms;
  PodTerm all = terms[0];
  for (const PodTerm& each : std::span(terms).subspan(1)) {
    all.text += each.text;
    all.selector.narrow(each.selector);
    if (each.namespaces.empty()) continue;
    if (all.namespaces.empty()) all.namespaces = each.namespaces;
    std::erase_if(all.namespaces,
                  [&](const auto& name) { return !each.namespaces.contains(name); });
    if (all.namespaces.empty()) all.selector = PodSelector();
  }
  for (PodTerm& each : terms) {
    each.text = all.text + each.topology_key;
    each.selector = all.selector;
    each.namespaces = all.namespaces;
  }
  return terms;
}

std::vector<PodTerm> required_pod_terms(const std::string& namespace_name, reader::Value affinity) {
  std::vector<PodTerm> terms;
  for (reader::Value each = affinity["requiredDuringSchedulingIgnoredDuringExecution"].first();
       each; each = each.next()) {
    const std::string_view key = each["labelSelector"]["matchExpressions"].first()["key"].text();
    if (key == "jobset.sigs.k8s.io/job-key" ||
        (key.starts_with("leaderworkerset.sigs.k8s.io/") && key.ends_with("group-key")))
      continue;
    PodTerm term{namespace_name, std::string(each["topologyKey"].text()),
                 PodSelector(each["labelSelector"])};
    live::append_json(each, term.text);
    for (reader::Value name = each["namespaces"].first(); name; name = name.next())
      term.namespaces.emplace(name.text());
    if (term.namespaces.empty()) term.namespaces = {namespace_name};
    if (each["namespaceSelector"].is(reader::Type::kMap)) term.namespaces.clear();
    term.needs_namespace_labels = each["namespaceSelector"].size() > 0;
    term.has_label_keys = each["matchLabelKeys"].size() + each["mismatchLabelKeys"].size() > 0;
    terms.push_back(std::move(term));
  }
  return terms;
}

}  // namespace tessera::kubernetes
