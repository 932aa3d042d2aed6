// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/sibling_terms.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_text.h"
#include "ingest/fields/fields.h"
#include "model/siblings.h"
#include "topology/text/nearest.h"

namespace tessera::ingest {
namespace {

using core::SiblingRule;
using reader::Value;
using topology::AskedText;
using topology::LabelOperator;

std::optional<LabelOperator> selector_operator(std::string_view name) {
  if (name == "In") return LabelOperator::kIn;
  if (name == "NotIn") return LabelOperator::kNotIn;
  if (name == "Exists") return LabelOperator::kExists;
  if (name == "DoesNotExist") return LabelOperator::kDoesNotExist;
  return std::nullopt;
}

bool is_too_large(const PodSelector& selector) {
  std::size_t entries = selector.size();
  for (const topology::LabelRequirement& each : selector) entries += each.values.size();
  return entries > kMostSelectorEntries;
}

/// Reads the JSON value of Kueue's annotation. It stops at the first fault.
class SpreadingReader {
 public:
  using Json = nlohmann::json;
  struct Fault {
    std::string message;
  };
  using LevelOf = std::function<std::optional<topology::Symbol>(const std::string&)>;

  static std::vector<SiblingRule> read(std::string_view text, const LevelOf& level_of) {
    constexpr std::size_t kMostBytes = 32UL * 1024;
    if (text.size() > kMostBytes) throw Fault{"Too long: must have at most 32768 bytes"};
    const Json all = Json::parse(text, nullptr, false);
    if (!all.is_object()) throw Fault{"Invalid value: must be a JSON object with the field rules"};
    check_keys(all, "", {"rules", "workloadLabelSelectors"});
    const Json& rules = at(all, "rules");
    if (!rules.is_array() || rules.empty() || rules.size() > 2)
      refuse("rules", "must be a list of one or two rules");
    const PodSelector selector = selector_of(at(all, "workloadLabelSelectors"));
    std::vector<SiblingRule> read;
    for (const Json& each : rules) {
      const std::string path = item("rules", read.size());
      read.push_back(rule_of(each, path, level_of));
      read.back().selector = selector;
      if (read.size() == 2 && read[0].level == read[1].level)
        refuse(path + ".topologyKey", "must differ from that of the first rule");
    }
    return read;
  }

 private:
  [[noreturn]] static void refuse(const std::string& path, const std::string& detail) {
    throw Fault{"Invalid value: " + path + ": " + detail};
  }

  static const Json& at(const Json& object, const char* key) {
    static const Json kAbsent;
    const auto found = object.find(key);
    return found == object.end() ? kAbsent : *found;
  }

  static std::string text_at(const Json& object, const char* key) {
    const Json& value = at(object, key);
    if (value.is_string()) return value.get<std::string>();
    return value.is_null() ? "" : value.is_structured() ? "{}" : value.dump();
  }

  static void check_keys(const Json& object, const std::string& path,
                         const std::vector<std::string>& known) {
    if (!object.is_object()) refuse(path, "must be a JSON object");
    for (const auto& each : object.items()) {
      if (std::find(known.begin(), known.end(), each.key()) != known.end()) continue;
      refuse(path.empty() ? in_quotes(each.key()) : member(path, each.key()),
             unknown_key(nearest(each.key(), known)));
    }
  }

  static std::string label_key(const Json& object, const char* key, const std::string& path) {
    std::string text = text_at(object, key);
    if (!at(object, key).is_string() || !is_label_key(text))
      refuse(path + "." + key, "must be the key of a label");
    return text;
  }

  static SiblingRule rule_of(const Json& written, const std::string& path,
                             const LevelOf& level_of) {
    check_keys(written, path, {"topologyKey", "maxShareAllowingPlacement", "enforcementMode"});
    SiblingRule rule;
    rule.level = level_of(label_key(written, "topologyKey", path)).value_or(topology::Symbol());
    const auto share = topology::Quantity::parse(text_at(written, "maxShareAllowingPlacement"));
    rule.share = share ? share->nano_value().value_or(0) : 0;
    if (rule.share <= 0 || rule.share >= core::kWholeShare)
      refuse(path + ".maxShareAllowingPlacement",
             "must be a quantity above 0 and below 1, such as \"0.45\"");
    const std::string mode = text_at(written, "enforcementMode");
    if (!mode.empty() && mode != "Required" && mode != "Preferred")
      refuse(path + ".enforcementMode", "must be Required or Preferred");
    rule.is_required = mode != "Preferred";
    return rule;
  }

  static PodSelector selector_of(const Json& list) {
    const std::string name = "workloadLabelSelectors";
    if (!list.is_null() && !list.is_array()) refuse(name, "must be a list of label requirements");
    PodSelector selector;
    for (const Json& each : list)
      selector.push_back(requirement_of(each, item(name, selector.size())));
    if (is_too_large(selector))
      refuse(name, "must have at most " + std::to_string(kMostSelectorEntries) +
                       " keys and values together");
    return selector;
  }

  static topology::LabelRequirement requirement_of(const Json& written, const std::string& path) {
    check_keys(written, path, {"key", "operator", "values"});
    const std::optional<LabelOperator> op = selector_operator(text_at(written, "operator"));
    if (!op) refuse(path + ".operator", "must be In, NotIn, Exists or DoesNotExist");
    topology::LabelRequirement read{AskedText(label_key(written, "key", path)), *op, {}};
    const Json& values = at(written, "values");
    const bool are_texts = values.is_array() &&
                           std::all_of(values.begin(), values.end(), std::mem_fn(&Json::is_string));
    if (!values.is_null() && !are_texts) refuse(path + ".values", "must be a list of texts");
    for (const Json& each : values) read.values.emplace_back(each.get<std::string>());
    const bool needs_values = *op == LabelOperator::kIn || *op == LabelOperator::kNotIn;
    if (needs_values == read.values.empty())
      refuse(path + ".values",
             needs_values ? "this operator needs a value" : "this operator takes no values");
    return read;
  }
};

}  // namespace

std::optional<PodSelector> sibling_selector(const ObjectHeader& header, Value term,
                                            const OwnLabel& own_label) {
  const Value written = term["labelSelector"], namespaces = term["namespaces"];
  const bool is_of_own_namespace =
      !term["namespaceSelector"].is(reader::Type::kMap) &&
      (namespaces.size() == 0 ||
       (namespaces.size() == 1 && namespaces.first().text() == header.namespace_name));
  if (!written.is(reader::Type::kMap) || !is_of_own_namespace ||
      term["mismatchLabelKeys"].size() > 0)
    return std::nullopt;
  PodSelector selector;
  for (Value each = written["matchLabels"].first(); each; each = each.next())
    selector.push_back(core::label_is(each.key(), each.text()));
  for (Value each = written["matchExpressions"].first(); each; each = each.next()) {
    const std::optional<LabelOperator> op = selector_operator(each["operator"].text());
    if (!op) return std::nullopt;
    selector.push_back({AskedText(each["key"].text()), *op, {}});
    for (Value value = each["values"].first(); value; value = value.next())
      selector.back().values.emplace_back(value.text());
  }
  for (Value key = term["matchLabelKeys"].first(); key; key = key.next()) {
    if (const std::optional<std::string> own = own_label(key.text()))
      selector.push_back(core::label_is(key.text(), *own));
  }
  const auto is_reserved = [](const auto& each) { return each.key.view().starts_with('@'); };
  if (is_too_large(selector) || std::any_of(selector.begin(), selector.end(), is_reserved))
    return std::nullopt;
  return selector;
}

bool read_spread_constraints(FieldReader& context, const ObjectHeader& header,
                             const WrittenPod& pod, const OwnLabel& own_label,
                             std::vector<SiblingRule>& rules) {
  constexpr const char* kField = "topologySpreadConstraints";
  const Value list = pod.spec[kField];
  if (list.size() == 0 || !context.few_enough(header, list, kField, pod.spec_path)) return true;
  bool has_all = true;
  std::size_t number = 0;
  for (Value each = list.first(); each; each = each.next()) {
    const std::string path = item(pod.spec_path + "." + kField, number++);
    const std::string_view key = each["topologyKey"].text(),
                           mode = each["whenUnsatisfiable"].text();
    const std::optional<PodSelector> selector = sibling_selector(header, each, own_label);
    SiblingRule rule{SiblingRule::Kind::kSkew, mode != "ScheduleAnyway"};
    rule.max_skew = std::min<std::int64_t>(each["maxSkew"].integer().value_or(0), INT32_MAX);
    const auto level =
        selector && is_label_key(key) && rule.max_skew > 0
            ? context.asked_name(header, each["topologyKey"], path + ".topologyKey", key)
            : std::nullopt;
    if (!level || !selector) {
      has_all = false;
      continue;
    }
    rule.level = *level;
    rule.selector = *selector;
    rule.min_domains = each["minDomains"].integer().value_or(0);
    rule.honors_affinity = each["nodeAffinityPolicy"].text() != "Ignore";
    rule.honors_taints = each["nodeTaintsPolicy"].text() == "Honor";
    rules.push_back(std::move(rule));
  }
  return has_all;
}

std::optional<Error> read_spreading_annotation(FieldReader& context, const ObjectHeader& header,
                                               const WrittenPod& pod,
                                               std::vector<SiblingRule>& rules) {
  const Value written = pod.metadata["annotations"][annotation::kSpreading];
  if (!written) return std::nullopt;
  const std::string field = member(pod.metadata_path + ".annotations", annotation::kSpreading);
  const auto level_of = [&](const std::string& key) {
    return context.asked_name(header, written, field, key);
  };
  try {
    for (SiblingRule& rule : SpreadingReader::read(written.text(), level_of))
      rules.push_back(std::move(rule));
  } catch (SpreadingReader::Fault& fault) {
    return Error{ErrorCode::kConflict, std::move(fault.message),
                 context.where(header, written, field)};
  }
  return std::nullopt;
}

std::optional<Error> oversized_selector(FieldReader& context, const ObjectHeader& header,
                                        const WrittenPod& pod) {
  std::size_t number = 0;
  for (Value each = pod.spec["topologySpreadConstraints"].first(); each;
       each = each.next(), ++number) {
    const Value selector = each["labelSelector"];
    std::size_t entries =
        2 * std::size_t{selector["matchLabels"].size() + each["matchLabelKeys"].size()};
    for (Value rule = selector["matchExpressions"].first(); rule; rule = rule.next())
      entries += 1 + rule["values"].size();
    if (entries <= kMostSelectorEntries || each["whenUnsatisfiable"].text() == "ScheduleAnyway")
      continue;
    return Error{ErrorCode::kConflict,
                 "Too many: a selector has at most " + std::to_string(kMostSelectorEntries) +
                     " keys and values together",
                 context.where(header, selector,
                               item(pod.spec_path + ".topologySpreadConstraints", number) +
                                   ".labelSelector")};
  }
  return std::nullopt;
}

}  // namespace tessera::ingest
