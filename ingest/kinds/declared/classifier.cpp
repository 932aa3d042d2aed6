// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/classifier.h"

#include <algorithm>
#include <map>

#include "ingest/fields/field_text.h"
#include "ingest/fields/shown_names.h"
#include "topology/nodes/integer.h"

namespace tessera::ingest {
namespace {

[[noreturn]] void refuse_null(const Scope& scope, const PathList& list) {
  scope.refuse(list, {{}, list.paths.data()}, "ValueMissing",
               "Required value: a classifier needs the value of " + path_texts(list));
}

std::vector<std::string> values_of(Scope& scope, const ClassifierRule::Expression& rule) {
  if (rule.path.empty()) return rule.values;
  const Scope::Found found = scope.first(rule.path);
  if (found.path == nullptr) refuse_null(scope, rule.path);
  if (rule.takes != ClassifierRule::Expression::Takes::kValues ||
      !found.datum.value.is(reader::Type::kSequence))
    return {scope.text(rule.path, found)};
  std::vector<std::string> values;
  for (reader::Value v = found.datum.value.first(); v; v = v.next())
    values.push_back(scope.text(rule.path, {Datum(v), found.path}));
  return values;
}

bool names_values(const LabelTest& test) {
  return test.kind == LabelTest::Kind::kValues && !test.negated;
}

}  // namespace

bool LabelTest::passes(const ObjectHeader& pod) const {
  const auto label = pod.labels.find(key);
  if (label == pod.labels.end()) return negated;
  if (kind != Kind::kRange)
    return negated != (kind == Kind::kExists ||
                       std::binary_search(values.begin(), values.end(), label->second));
  const std::optional<std::int64_t> index = topology::parse_digits(label->second);
  return index >= from && index <= to;
}

void add_tests(Scope& scope, const ClassifierRule& rule, Classifier& out) {
  for (const ClassifierRule::Expression& each : rule.expressions) {
    std::vector<std::string> values = values_of(scope, each);
    std::sort(values.begin(), values.end());
    values.erase(std::unique(values.begin(), values.end()), values.end());
    const bool exists = each.takes == ClassifierRule::Expression::Takes::kNothing;
    out.push_back({each.key, exists ? LabelTest::Kind::kExists : LabelTest::Kind::kValues,
                   each.negated, std::move(values)});
  }
  for (const LabelTest& test : out) {
    scope.spend({}, sizeof(LabelTest));
    for (const std::string& text : test.values) scope.spend({}, sizeof(std::string) + text.size());
  }
  if (rule.index_label.empty()) return;
  LabelTest range{rule.index_label, LabelTest::Kind::kRange};
  for (const auto& [list, end] :
       {std::pair(&rule.from, &range.from), std::pair(&rule.to, &range.to)}) {
    const std::optional<std::int64_t> number = scope.count(*list);
    if (!number && !list->empty()) refuse_null(scope, *list);
    *end = number.value_or(*end);
  }
  out.push_back(std::move(range));
}

LeafMatcher::LeafMatcher(const std::vector<Classifier>& leaves) : leaves_(leaves) {
  std::map<Label, std::size_t> uses;
  for (const Classifier& leaf : leaves) {
    for (const LabelTest& test : leaf) {
      keys_.insert(test.key);
      for (const std::string& value : test.values) ++uses[{test.key, value}];
    }
  }
  const auto rivals = [&](const LabelTest& test) {
    std::size_t sum = 0;
    for (const std::string& value : test.values) sum += uses[{test.key, value}];
    return names_values(test) ? sum : SIZE_MAX;
  };
  for (std::size_t i = 0; i < leaves.size(); ++i) {
    const auto rarest = std::min_element(
        leaves[i].begin(), leaves[i].end(),
        [&](const LabelTest& a, const LabelTest& b) { return rivals(a) < rivals(b); });
    if (rarest == leaves[i].end() || !names_values(*rarest)) {
      unfiled_.push_back(i);
    } else {
      for (const std::string& value : rarest->values) by_label_[{rarest->key, value}].push_back(i);
    }
  }
}

std::vector<std::size_t> LeafMatcher::matches(const ObjectHeader& pod) const {
  std::vector<std::size_t> found = unfiled_;
  for (const auto& [key, value] : pod.labels) {
    if (const auto filed = by_label_.find({key, value}); filed != by_label_.end())
      found.insert(found.end(), filed->second.begin(), filed->second.end());
  }
  std::erase_if(found, [&](std::size_t i) {
    return !std::all_of(leaves_[i].begin(), leaves_[i].end(),
                        [&](const LabelTest& test) { return test.passes(pod); });
  });
  std::sort(found.begin(), found.end());
  return found;
}

std::string LeafMatcher::tested_labels(const ObjectHeader& pod) const {
  std::vector<std::string> parts;
  for (const std::string_view key : keys_)
    parts.push_back(pod.labels.contains(key) ? std::string(key) + "=" + in_quotes(pod.label(key))
                                             : "no label " + std::string(key));
  return shown_names(parts);
}

}  // namespace tessera::ingest
