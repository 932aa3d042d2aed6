// SPDX-License-Identifier: Apache-2.0
#include "server/api/selector.h"

#include <re2/re2.h>

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>
#include <optional>

#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::api {
namespace {

std::optional<std::int64_t> whole_number(const std::string& text) {
  std::int64_t number = 0;
  const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (fault != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace

Answer<std::vector<Selector::Term>> Selector::terms_of(std::string_view text, bool of_labels) {
  static const RE2 kTerm(
      R"(\s*(!?)\s*([\w./-]+)(?:\s*(==?|!=|>|<)\s*([\w./:-]*)|\s+(in|notin)\s*\(([\w.,\s-]*)\))?\s*(?:,|$))");
  static const RE2 kValue(R"(\s*([\w.-]*)\s*,)");
  using enum Term::Test;
  std::vector<Term> terms;
  for (re2::StringPiece rest(text.data(), text.size()); !rest.empty();) {
    std::string negated, key, sign, value, word, list;
    const bool read = RE2::Consume(&rest, kTerm, &negated, &key, &sign, &value, &word, &list);
    const bool compares = sign == ">" || sign == "<";
    Term term{key};
    term.test = sign == "!=" || word == "notin" ? kNotIn
                : compares                      ? (sign == ">" ? kAbove : kBelow)
                : !sign.empty() || word == "in" ? kIn
                : negated.empty()               ? kExists
                                                : kAbsent;
    if (!sign.empty()) term.values.push_back(value);
    if (!word.empty()) list += ',';
    re2::StringPiece values(list);
    while (RE2::Consume(&values, kValue, &value)) term.values.push_back(value);
    if (!read || !values.empty() || (!negated.empty() && term.test != kAbsent) ||
        (compares && !whole_number(value)) || (!of_labels && (sign.empty() || compares)))
      return refuse(400, of_labels ? "labelSelector cannot be read (right: a=b,c!=d,e in (f,g),!h)"
                                   : "fieldSelector cannot be read (right: metadata.name=x)");
    terms.push_back(std::move(term));
  }
  return terms;
}

Answer<Selector> Selector::parse(std::string namespace_name, std::string_view labels,
                                 std::string_view fields) {
  static const std::vector<std::string> kFields = {
      "metadata.name",      "metadata.namespace", "metadata.uid",
      "spec.nodeName",      "spec.queueName",     "spec.clusterQueue",
      "spec.schedulerName", "spec.unschedulable", "status.phase"};
  const auto of_labels = terms_of(labels, true), of_fields = terms_of(fields, false);
  if (!of_labels || !of_fields)
    return std::unexpected(of_labels ? of_fields.error() : of_labels.error());
  for (const Term& term : *of_fields) {
    if (std::find(kFields.begin(), kFields.end(), term.key) == kFields.end())
      return refuse(400, "fieldSelector: \"" + term.key + "\" is not one of " + joined(kFields) +
                             did_you_mean(term.key, kFields));
  }
  Selector out;
  out.namespace_name_ = std::move(namespace_name);
  out.labels_ = *of_labels;
  out.fields_ = *of_fields;
  return out;
}

bool Selector::Term::holds(const std::string* value) const {
  if (value == nullptr) return test == Test::kAbsent || test == Test::kNotIn;
  if (test == Test::kExists || test == Test::kAbsent) return test == Test::kExists;
  if (test == Test::kIn || test == Test::kNotIn)
    return (std::find(values.begin(), values.end(), *value) != values.end()) == (test == Test::kIn);
  const auto number = whole_number(*value), bound = whole_number(values[0]);
  return number && (test == Test::kAbove ? number > bound : number < bound);
}

bool Selector::matches(const Item& item) const {
  if (!namespace_name_.empty() && item.namespace_name() != namespace_name_) return false;
  Json whole;
  for (const Term& term : fields_) {
    if (term.key != "metadata.name" && whole.is_null()) whole = json_of(item.text());
    std::string value = term.key == "metadata.name" ? item.name() : text_at(whole, term.key);
    if (value.empty() && term.key == "spec.unschedulable") value = "false";
    if (!term.holds(&value)) return false;
  }
  if (labels_.empty()) return true;
  const Json metadata = item.metadata();
  const Json& labels = at(metadata, "labels");
  return std::all_of(labels_.begin(), labels_.end(), [&](const Term& term) {
    const auto found = labels.find(term.key);
    return term.holds(found == labels.end() ? nullptr : found->get_ptr<const std::string*>());
  });
}

}  // namespace tessera::api
