// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/sibling_terms.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_text.h"
#include "ingest/fields/fields.h"
#include "ingest/objects/node_filter_reader.h"
#include "model/siblings.h"
#include "model/slots.h"
#include "topology/text/nearest.h"

namespace tessera::ingest {
namespace {

using core::SiblingRule;
using reader::Value;
using topology::AskedText;
using topology::LabelOperator;

/// All pods meet this. A rule never counts the pods of its own gang.
topology::LabelRequirement any_other_gang() {
  return {AskedText(core::kGangKey), LabelOperator::kNotIn, {}};
}

bool is_hard(Value constraint) {
  return constraint["whenUnsatisfiable"].text() != "ScheduleAnyway";
}

bool honors_affinity(Value constraint) {
  return constraint["nodeAffinityPolicy"].text() != "Ignore";
}

bool is_too_large(const Requirements& selector) {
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
    const Requirements selector = selector_of(at(all, "workloadLabelSelectors"));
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

  static Requirements selector_of(const Json& list) {
    const std::string name = "workloadLabelSelectors";
    if (!list.is_null() && !list.is_array()) refuse(name, "must be a list of label requirements");
    Requirements selector;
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

SiblingRule rule_of_term(SiblingRule::Kind kind, topology::Symbol level, const PodTerm& term,
                         const std::string& namespace_name) {
  const Requirements of_no_pod{{AskedText(core::kGangKey), LabelOperator::kIn, {}}};
  SiblingRule rule{kind, true, level, term.selector.requirements().value_or(of_no_pod)};
  if (term.spares_own_gang) rule.selector.push_back(any_other_gang());
  if (term.namespaces.empty()) rule.namespaces.emplace_back(core::kAllNamespaces);
  if (term.namespaces != std::set{namespace_name}) rule.namespaces.append_range(term.namespaces);
  return rule;
}

bool spares_own_gang(const SiblingRule& rule) {
  return std::ranges::contains(rule.selector, any_other_gang());
}

std::string selector_fault(Value written, const PodTerm& term) {
  const std::optional<Requirements>& all = term.selector.requirements();
  if (!all)
    return written["labelSelector"].is(reader::Type::kMap)
               ? "Invalid value: an operator must be In, NotIn, Exists or DoesNotExist"
               : "";
  if (std::ranges::any_of(*all, [](const auto& each) { return each.key.view().starts_with('@'); }))
    return "Invalid value: a key must be that of a label";
  return is_too_large(*all) ? "Too many: a selector has at most " +
                                  std::to_string(kMostSelectorEntries) + " keys and values together"
                            : "";
}

std::optional<SiblingRule> spread_rule(Value spec, Value constraint, const PodTerm& term,
                                       topology::Symbol level) {
  const std::int64_t skew = constraint["maxSkew"].integer().value_or(0);
  if (skew <= 0) return std::nullopt;
  const Requirements selector = term.selector.requirements().value_or(Requirements());
  // Kubernetes counts no pod for an empty selector, but still demands the label of a node.
  SiblingRule rule{.kind = SiblingRule::Kind::kSkew,
                   .is_required = is_hard(constraint),
                   .level = level,
                   .selector = selector,
                   .max_skew = selector.empty() ? kAnySkew : std::min(skew, kAnySkew),
                   .min_domains = std::min(constraint["minDomains"].integer().value_or(0),
                                           core::kUnreachedDomains - 1),
                   .honors_affinity = honors_affinity(constraint),
                   .honors_taints = constraint["nodeTaintsPolicy"].text() == "Honor"};
  if (rule.honors_affinity) {
    FieldReader unused;  // The reader of the pod reports these faults.
    const topology::NodeFilter own = read_node_filter(
        unused, {}, constraint[kWrittenSpecKey] ? constraint[kWrittenSpecKey] : spec, "");
    rule.nodes = {.tolerations = {},
                  .node_selector = own.node_selector,
                  .required = own.required,
                  .preferred = {}};
  }
  for (Value each = spec["topologySpreadConstraints"].first(); each; each = each.next()) {
    const std::string_view key = each["topologyKey"].text();
    if (is_hard(each) == rule.is_required && key != level.view())
      core::require_label({AskedText(key), LabelOperator::kExists, {}}, rule.nodes);
  }
  return rule;
}

bool misjudges_restricted_pod(Value constraint) {
  return is_hard(constraint) && honors_affinity(constraint) &&
         constraint["minDomains"].integer() > 1;
}

SiblingRule limit_for_each_node(const SiblingRule& spread) {
  return {.kind = SiblingRule::Kind::kSkew,
          .level = topology::hostname_label(),
          .selector = spread.selector,
          .max_skew = spread.max_skew,
          .min_domains = core::kUnreachedDomains,
          .honors_affinity = false,
          .pod_sets = spread.pod_sets};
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

}  // namespace tessera::ingest
