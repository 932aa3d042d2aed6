// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/resource_interface.h"

#include <algorithm>
#include <memory>

#include "ingest/fields/api_names.h"
#include "ingest/fields/field_errors.h"
#include "ingest/fields/fields.h"
#include "ingest/kinds/declared/datum.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

using reader::Type;
using reader::Value;
using FieldNames = std::vector<std::string>;

FieldNames with_levels(FieldNames names) {
  names.insert(names.end(), {"required", "requiredTopologyConstraintsPath", "preferred",
                             "preferredTopologyConstraintsPath"});
  return names;
}

constexpr const char* kOfLeaves[] = {
    "minReplicas", "minReplicasPath", "replicasPath", "multiplierPath", "skipZero",
    "segments",    "templatePath",    "metadataPath", "requests",       "without"};
constexpr const char* kOfInner[] = {"minSubGroups", "minSubGroupsPath"};

FieldNames group_fields(bool top) {
  FieldNames names =
      with_levels({top ? "name" : "componentName", "foreach", "skipIfPath", "podClassifier",
                   "subgroups", "topology", "topologyPath", "repeatPath", "when", "notHonoured",
                   "exclusivePath", "computeDomains"});
  names.insert(names.end(), std::begin(kOfLeaves), std::end(kOfLeaves));
  names.insert(names.end(), std::begin(kOfInner), std::end(kOfInner));
  if (top)
    names.insert(names.end(), {"groupBy", "queuePath", "priorityClassPath", "preemptibilityPath"});
  return names;
}

/// A field of the document. Each function throws the Error of a wrong value.
struct Written {
  Value value, parent;
  std::string path;
  std::string_view key = {};

  explicit operator bool() const { return value && !value.is(Type::kNull); }
  Written operator[](std::string_view name) const {
    return {value[name], value ? value : parent, (path + (path.empty() ? "" : ".")).append(name),
            name};
  }

  [[noreturn]] void refuse(Error error) const {
    const reader::Position at = (value ? value : parent).position();
    error.where = {"", static_cast<int>(at.line), static_cast<int>(at.column), "", path};
    throw DeclaredFault(std::move(error));
  }
  [[noreturn]] void refuse(const char* code, const std::string& message) const {
    refuse({ErrorCode::kInvalidInput, with_code(code, message)});
  }
  void check(bool good, const std::string& right) const {
    if (!good) refuse("BadValue", "Invalid value: " + Datum(value).shown() + ": must be " + right);
  }
  Written needed(const char* right) const {
    if (!*this) refuse("MissingField", std::string("Required value: ") + right);
    return *this;
  }
  Written map(const FieldNames& known) const {
    check(!*this || value.is(Type::kMap), "an object");
    for (Value v = value.first(); v; v = v.next()) {
      if (std::find(known.begin(), known.end(), v.key()) != known.end()) continue;
      const std::string near = did_you_mean(v.key(), known);
      (*this)[v.key()].refuse(
          "UnknownField",
          "Forbidden: unknown field" + (near.empty() ? " (right: " + joined(known) + ")" : near));
    }
    return *this;
  }
  std::vector<Written> list() const {
    check(!*this || value.is(Type::kSequence), "a list");
    check(value.size() <= FieldReader::kMostEntries, "a list of at most 1024 entries");
    std::vector<Written> items;
    for (Value v = value.first(); v; v = v.next())
      items.push_back({v, value, item(path, items.size()), key});
    return items;
  }
  std::string text() const {
    check(!*this || value.is(Type::kString), "text");
    return std::string(value.text());
  }
  std::string label_value() const {
    const std::optional<std::string> found = Datum(value).as_text();
    check(found.has_value(), "text (put it in quotes)");
    return *found;
  }
  std::int64_t count() const {
    const std::optional<std::int64_t> found = Datum(value).as_count();
    check(found || !*this, kWholeNumber);
    return found.value_or(0);
  }
  bool flag() const {
    check(!*this || value.is(Type::kBool), "true or false");
    return *this && value.boolean();
  }
  /// The position of the word; absent: 0.
  std::ptrdiff_t word(const FieldNames& words) const {
    const auto found = *this ? std::find(words.begin(), words.end(), text()) : words.begin();
    if (found == words.end())
      refuse("BadValue", "Unsupported value: " + unknown_word(text(), words));
    return found - words.begin();
  }
  template <class T>
  T parsed(Result<T> result) const {
    if (!result) refuse(result.error());
    return *std::move(result);
  }
  PathList holding(std::vector<Path> paths) const {
    return {std::move(paths), key, value.position().line};
  }
};

class InterfaceCompiler {
 public:
  ResourceInterface compile(const Written& root) {
    root.map({"apiVersion", "kind", "metadata", "spec", "status"});
    const Written spec = root["spec"]
                             .needed("targetGVK and gangScheduling")
                             .map({"targetGVK", "priority", "mode", "gangScheduling"});
    const Written target = spec["targetGVK"]
                               .needed("the group, version and kind of the owners")
                               .map({"group", "version", "kind"});
    made_.group = target["group"].needed("the API group, or \"\" for the core group").text();
    made_.version = target["version"].needed("a version, or \"*\" for all").text();
    made_.kind = target["kind"].needed("the kind of the owners").text();
    target["group"].check(made_.group.find_first_of("*/") == std::string::npos,
                          "one API group, without its version");
    target["version"].check(!made_.version.empty(), "a version, or \"*\" for all");
    target["kind"].check(!made_.kind.empty() && made_.kind != "*", "one kind");
    const Written priority = spec["priority"];
    priority.check(!priority || priority.value.integer(), "a whole number");
    made_.priority = priority.value.integer().value_or(0);
    made_.mode = static_cast<ResourceInterface::Mode>(
        spec["mode"].word({"Enforce", "Fallback", "Default", "Disabled"}));
    const Written gangs = spec["gangScheduling"].map({"podGroups", "firstMatch", "unclassified"});
    made_.first_match = gangs["firstMatch"].flag();
    made_.unclassified = static_cast<ResourceInterface::Unclassified>(
        gangs["unclassified"].word({"hold", "handoff", "default"}));
    for (const Written& each : gangs["podGroups"].list()) made_.groups.push_back(group(each, 0));
    if (without_classifier_ && leaves_ > 1)
      without_classifier_->refuse("ClassifierMissing",
                                  "Required value: only a sole leaf outside any foreach takes all "
                                  "pods ({} matches every pod)");
    return std::move(made_);
  }

 private:
  enum class Gives : std::uint8_t { kText, kCount, kFlag, kObject };

  GroupRule group(const Written& at, int depth) {
    constexpr int kMostDepth = 32;
    const bool top = depth == 0;
    at.check(at.value.is(Type::kMap), "an object");
    at.map(group_fields(top));
    GroupRule rule;
    const std::size_t outer = variables_.size();
    rule.each = bind(at["foreach"]);
    rule.repeat = paths(at["repeatPath"], Gives::kCount);
    sources_.resize(variables_.size());
    if (!rule.repeat.empty()) variables_.insert(variables_.end(), {"", "index"});
    sources_.resize(variables_.size());
    rule.name = name_template(at[top ? "name" : "componentName"]);
    const std::vector<Written> below = at["subgroups"].list();
    check_places(at, below.empty(), top);
    rule.skip_if = paths(at["skipIfPath"], Gives::kFlag);
    rule.when = conditions(at["when"]);
    rule.not_honoured = conditions(at["notHonoured"]);
    rule.classifier = classifier(at["podClassifier"]);
    rule.levels = levels(at);
    rule.exclusive = paths(at["exclusivePath"], Gives::kText);
    for (const Written& each : at["computeDomains"].list())
      rule.compute_domains.push_back(compute_domain(each));
    rule.group_by = paths(at["groupBy"], Gives::kText, PathUse::kPod);
    rule.queue = paths(at["queuePath"], Gives::kText, PathUse::kOwners);
    rule.priority_class = paths(at["priorityClassPath"], Gives::kText, PathUse::kOwners);
    rule.preemptibility = paths(at["preemptibilityPath"], Gives::kText, PathUse::kOwners);
    if (below.empty()) {
      leaf(at, rule);
    } else {
      rule.minimum = with_literal(at["minSubGroupsPath"], at["minSubGroups"], Gives::kCount);
    }
    at.check(depth <= kMostDepth, "at most 32 subgroups deep");
    for (const Written& each : below) rule.subgroups.push_back(group(each, depth + 1));
    variables_.resize(outer);
    return rule;
  }

  /// Adds the variables of a foreach.
  PathList bind(const Written& each) {
    if (!each) return {};
    PathList list =
        noted(each.holding({each.parsed(parse_foreach(each.text(), variables_))}), Gives::kObject);
    const std::string source = last_key(list.paths[0]);
    sources_.resize(variables_.size());
    sources_.end()[-2].clear();
    sources_.back() = source;
    return list;
  }

  std::vector<ConditionRule> conditions(const Written& at) {
    std::vector<ConditionRule> rules;
    for (const Written& each : at.list()) {
      each.map({"path", "operator", "values"});
      ConditionRule& rule = rules.emplace_back();
      rule.path = paths(each["path"].needed("the field to test"), Gives::kText);
      const std::ptrdiff_t word = each["operator"].word({"Exists", "DoesNotExist", "In", "NotIn"});
      rule.negated = word % 2 == 1;
      for (const Written& value : each["values"].list()) rule.values.push_back(value.label_value());
      each["values"].check(rule.values.empty() == (word < 2),
                           "a list of values with In and NotIn, and absent otherwise");
    }
    return rules;
  }

  PathList name_template(const Written& at) {
    const Written name = at.needed("a name, a path, or text with {paths}");
    return noted(name.holding(name.parsed(parse_template(name.text(), variables_))), Gives::kText);
  }

  ComputeDomainRule compute_domain(const Written& at) {
    at.map({"name", "when"});
    return {name_template(at["name"]), conditions(at["when"])};
  }

  RequestRule request(const Written& at) {
    at.map({"foreach", "resourcePath", "amountPath"});
    const std::size_t outer = variables_.size();
    RequestRule rule;
    rule.each = bind(at["foreach"]);
    rule.resource = paths(at["resourcePath"].needed("the name of a resource"), Gives::kText);
    rule.amount = paths(at["amountPath"].needed("the amount for one pod"), Gives::kText);
    variables_.resize(outer);
    return rule;
  }

  static void check_places(const Written& at, bool is_leaf, bool top) {
    for (const char* key : kOfLeaves) {
      if (!is_leaf && at[key])
        at[key].refuse(
            "Misplaced",
            "Forbidden: this is a field of leaves; a group with subgroups has minSubGroups");
    }
    for (const char* key : kOfInner) {
      if (is_leaf && at[key])
        at[key].refuse("Misplaced", "Forbidden: there are no subgroups; a leaf has minReplicas");
    }
    if (!is_leaf && !top && at["podClassifier"])
      at["podClassifier"].refuse("Misplaced",
                                 "Forbidden: pods belong to leaves; move it to the subgroups");
  }

  void leaf(const Written& at, GroupRule& rule) {
    rule.minimum = with_literal(at["minReplicasPath"], at["minReplicas"], Gives::kCount);
    rule.replicas = paths(at["replicasPath"], Gives::kCount);
    rule.multiplier = paths(at["multiplierPath"], Gives::kCount);
    rule.pod_template = paths(at["templatePath"], Gives::kObject);
    rule.pod_metadata = paths(at["metadataPath"], Gives::kObject);
    for (const Written& each : at["requests"].list()) rule.requests.push_back(request(each));
    rule.without = at["without"].count();
    rule.skip_zero = at["skipZero"].flag();
    if (rule.minimum.empty() && rule.replicas.empty())
      at["minReplicas"].needed("a leaf needs minReplicas, minReplicasPath or replicasPath");
    leaves_ += variables_.empty() ? 1 : 2;
    if (!at["podClassifier"] && !without_classifier_) without_classifier_ = at["podClassifier"];
    const Written cut = at["segments"].map(with_levels({"sizePath", "indexLabel", "indexOffset"}));
    if (!cut) return;
    rule.segments.size = paths(cut["sizePath"].needed("the pods of one segment"), Gives::kCount);
    rule.segments.index_label = cut["indexLabel"].text();
    rule.segments.index_offset = cut["indexOffset"].count();
    rule.segments.levels = levels(cut);
  }

  LevelRule levels(const Written& at) {
    LevelRule rule;
    rule.topology = with_literal(at["topologyPath"], at["topology"], Gives::kText);
    rule.required =
        with_literal(at["requiredTopologyConstraintsPath"], at["required"], Gives::kText);
    rule.preferred =
        with_literal(at["preferredTopologyConstraintsPath"], at["preferred"], Gives::kText);
    for (const std::string key : {"required", "preferred"})
      at[key].check(at[key].text().empty() || is_label_key(at[key].text()),
                    "a level (a path belongs in " + key + "TopologyConstraintsPath)");
    return rule;
  }

  ClassifierRule classifier(const Written& at) {
    at.map({"matchLabels", "matchExpressions", "index"});
    ClassifierRule rule;
    const Written labels = at["matchLabels"];
    labels.check(!labels || labels.value.is(Type::kMap), "an object");
    for (Value v = labels.value.first(); v; v = v.next()) {
      rule.expressions.push_back({std::string(v.key())});
      rule.expressions.back().values = {Written{v, v, member(labels.path, v.key())}.label_value()};
    }
    for (const Written& each : at["matchExpressions"].list())
      rule.expressions.push_back(expression(each));
    if (const Written index = at["index"].map({"label", "from", "to"})) {
      rule.index_label = index["label"].needed("the label that holds the index").text();
      index["label"].check(!rule.index_label.empty(), "a label");
      rule.from = paths(index["from"], Gives::kCount);
      rule.to = paths(index["to"], Gives::kCount);
    }
    return rule;
  }

  ClassifierRule::Expression expression(const Written& at) {
    using Takes = ClassifierRule::Expression::Takes;
    at.map({"key", "operator", "value", "values", "valuePath"});
    ClassifierRule::Expression made{at["key"].needed("a label").text()};
    const std::ptrdiff_t word =
        at["operator"]
            .needed("such as Equals")
            .word({"Exists", "DoesNotExist", "Equals", "NotEquals", "In", "NotIn"});
    made.takes = static_cast<Takes>(word / 2);
    made.negated = word % 2 == 1;
    const std::string literal = made.takes == Takes::kValue ? "value" : "values";
    const int given = (at["value"] ? 1 : 0) + (at["values"] ? 1 : 0) + (at["valuePath"] ? 1 : 0);
    if (made.takes == Takes::kNothing ? given > 0
                                      : given != 1 || !(at[literal] || at["valuePath"])) {
      at.refuse(
          "BadValue",
          "Invalid value: " + at["operator"].text() + " takes " +
              (made.takes == Takes::kNothing ? "no value" : "either " + literal + " or valuePath"));
    }
    if (at["value"]) made.values = {at["value"].label_value()};
    for (const Written& each : at["values"].list()) made.values.push_back(each.label_value());
    made.path = paths(at["valuePath"], Gives::kText);
    return made;
  }

  PathList paths(const Written& at, Gives gives, PathUse use = PathUse::kValue) {
    if (!at) return {};
    PathList list = at.holding({});
    for (const Written& each : at.value.is(Type::kSequence) ? at.list() : std::vector{at}) {
      Path& path =
          list.paths.emplace_back(each.parsed(parse_path(each.value.text(), variables_, use)));
      if (path.root != Path::Root::kLiteral || (each.value.is(Type::kString) && path.text.empty()))
        continue;
      const Datum literal(each.value);
      const bool fits = gives == Gives::kCount  ? literal.as_count().has_value()
                        : gives == Gives::kFlag ? literal.as_flag().has_value()
                                                : gives == Gives::kText && literal.as_text();
      each.check(fits, "a path, which begins with . or $, or a value that this field can have");
      path.text = literal.as_text().value_or(path.text);
    }
    return noted(std::move(list), gives);
  }

  PathList with_literal(const Written& list, const Written& literal, Gives gives) {
    PathList all = list ? paths(list, gives) : literal.holding({});
    if (literal)
      all.paths.push_back({Path::Root::kLiteral, gives == Gives::kCount
                                                     ? std::to_string(literal.count())
                                                     : literal.text()});
    return all;
  }

  /// Returns the key below which the path ends. It is empty for an index and for a map's key.
  std::string last_key(const Path& path) const {
    const auto last =
        std::ranges::find_last(path.steps, Path::Step::Kind::kMember, &Path::Step::kind);
    if (!last.empty()) return last.front().key;
    return path.root == Path::Root::kVariable ? sources_[static_cast<std::size_t>(path.number)]
                                              : "";
  }

  void note_fields(const Path& path, Gives gives) {
    using enum DeclaredFields::Extent;
    const std::string_view kind = path.root == Path::Root::kPod     ? "Pod"
                                  : path.root == Path::Root::kOwner ? DeclaredFields::kAnyOwner
                                                                    : std::string_view(made_.kind);
    for (const Path::Step& step : path.steps) {
      if (step.kind == Path::Step::Kind::kMember) made_.fields.add(kind, step.key, kValue);
    }
    const bool reads_entries = path.root == Path::Root::kVariable && path.steps.empty();
    if (reads_entries && gives != Gives::kObject && !last_key(path).empty())
      made_.fields.add(kind, last_key(path), kAllBelow);
  }

  PathList noted(PathList list, Gives gives) {
    for (const Path& path : list.paths) {
      note_fields(path, gives);
      const bool of_pod = path.root == Path::Root::kPod ||
                          (made_.kind == "Pod" && path.root == Path::Root::kObject);
      if (of_pod && !(path.steps.size() > 1 && path.steps[0].key == "metadata" &&
                      is_in_header(path.steps[1].key)))
        made_.reads_pod_text = true;
    }
    return list;
  }

  ResourceInterface made_;
  VariableNames variables_;
  std::vector<std::string> sources_;  // Each variable has the last_key() of its foreach.
  std::int64_t leaves_ = 0;           // one in a foreach counts twice
  std::optional<Written> without_classifier_;
};

}  // namespace

void read_resource_interface(ReadContext& context, const ObjectHeader& header, Value root) {
  try {
    auto made = std::make_shared<ResourceInterface>(InterfaceCompiler().compile({root, root, ""}));
    made->name = header.name;
    made->where = context.where(header, root["spec"]["targetGVK"], "spec.targetGVK");
    if (made->reads_pod_text) context.room_for_pod_texts = INT64_MAX;
    context.interfaces.push_back(std::move(made));
  } catch (DeclaredFault& fault) {
    fault.error.where.file = header.where.file;
    fault.error.where.object = header.display();
    context.errors.push_back(std::move(fault.error));
  }
}

}  // namespace tessera::ingest
