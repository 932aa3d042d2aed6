// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/selector.h"

#include <re2/re2.h>

#include <algorithm>
#include <compare>
#include <functional>

#include "ingest/devices/selector_syntax.h"
#include "ingest/devices/semantic_version.h"
#include "ingest/fields/field_text.h"
#include "topology/nodes/integer.h"
#include "topology/nodes/quantity.h"
#include "topology/text/stable_hash.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace cel {
namespace {

/// kDomains is `device.attributes` or `device.capacity`, and kFields is one domain of it.
enum class Type : std::uint8_t {
  kUnknown,
  kError,
  kBool,
  kInt,
  kString,
  kQuantity,
  kVersion,
  kDomains,
  kFields
};

struct Datum {
  Type type = Type::kUnknown;
  std::int64_t number = 0;  // A quantity counts in thousandths.
  std::string text = {};    // An error has its cause here.
  DeviceFields::Section section = DeviceFields::Section::kAttributes;

  bool is(bool truth) const { return type == Type::kBool && (number != 0) == truth; }
  bool is_map() const { return type == Type::kDomains || type == Type::kFields; }
};

Datum truth_of(bool value) { return {Type::kBool, value ? 1 : 0}; }

Datum error_of(std::string cause) { return {Type::kError, 0, std::move(cause)}; }

std::string name_of_type(const Datum& datum) {
  constexpr std::array kNames = {"",           "",          "a boolean", "an integer", "a string",
                                 "a quantity", "a version", "a map",     "a map"};
  return kNames.at(static_cast<std::size_t>(datum.type));
}

Datum wrong_type(const Datum& datum, const std::string& wanted) {
  return error_of(name_of_type(datum) + " stands in place of " + wanted);
}

Datum version_of(std::string_view text) {
  return SemanticVersion::parse(text) ? Datum{Type::kVersion, 0, std::string(text)}
                                      : error_of(in_quotes(text) + " is not a version like 1.2.3");
}

SemanticVersion version_in(const Datum& datum) {
  return SemanticVersion::parse(datum.text).value_or(SemanticVersion());
}

Datum quantity_of(std::string_view text) {
  const auto quantity = topology::Quantity::parse(text);
  if (!quantity) return error_of(in_quotes(text) + " is not a quantity");
  const std::optional<std::int64_t> milli = quantity->milli_value();
  return milli ? Datum{Type::kQuantity, *milli} : Datum();
}

Datum datum_of(DeviceFields::Field field) {
  using enum DeviceFields::Type;
  if (field.type == kBool) return truth_of(field.text == "true");
  if (field.type == kString) return {Type::kString, 0, std::string(field.text)};
  if (field.type == kQuantity) return quantity_of(field.text);
  if (field.type == kVersion) return version_of(field.text);
  const auto number = field.type == kInt ? topology::parse_integer(field.text) : std::nullopt;
  return number ? Datum{Type::kInt, *number} : Datum();
}

Datum compare(Op op, const Datum& a, const Datum& b) {
  if (a.is_map() || b.is_map()) return {};
  const std::strong_ordering order = a.type == Type::kString ? a.text <=> b.text
                                     : a.type == Type::kVersion
                                         ? version_in(a).compare(version_in(b))
                                         : a.number <=> b.number;
  // Quantities and versions have methods in place of operators, and refuse other types in `==`.
  const bool has_methods = a.type == Type::kQuantity || a.type == Type::kVersion;
  if (op == Op::kUnequal || (op == Op::kEqual && (a.type == b.type || !has_methods)))
    return truth_of((a.type == b.type && std::is_eq(order)) == (op == Op::kEqual));
  if (a.type != b.type) return error_of(name_of_type(a) + " is compared with " + name_of_type(b));
  const bool is_method = op == Op::kCompareTo || op == Op::kIsLessThan || op == Op::kIsGreaterThan;
  if (is_method != has_methods)
    return error_of(name_of_type(a) + (is_method ? " needs an operator such as <"
                                                 : " needs a method such as isLessThan"));
  if (op == Op::kCompareTo) return {Type::kInt, std::is_eq(order) ? 0 : std::is_lt(order) ? -1 : 1};
  if (op == Op::kAtMost) return truth_of(std::is_lteq(order));
  if (op == Op::kAtLeast) return truth_of(std::is_gteq(order));
  return truth_of(op == Op::kLess || op == Op::kIsLessThan ? std::is_lt(order) : std::is_gt(order));
}

Datum of_strings(Op op, const Datum& a, const Datum& b) {
  if (a.type != Type::kString || b.type != Type::kString)
    return wrong_type(a.type == Type::kString ? b : a, "a string");
  if (op == Op::kSemver) return version_of(a.text);
  if (op == Op::kIsSemver) return truth_of(SemanticVersion::parse(a.text).has_value());
  if (op == Op::kQuantity) return quantity_of(a.text);
  if (op == Op::kLowerAscii) return {Type::kString, 0, lower_case(a.text)};
  if (op == Op::kContains) return truth_of(a.text.find(b.text) != std::string::npos);
  return truth_of(op == Op::kStartsWith ? a.text.starts_with(b.text) : a.text.ends_with(b.text));
}

Datum match(const Datum& text, const RE2& pattern) {
  if (text.type == Type::kUnknown || text.type == Type::kError) return text;
  if (text.type != Type::kString) return wrong_type(text, "a string");
  if (!pattern.ok()) return error_of(in_quotes(pattern.pattern()) + " is not a regular expression");
  return truth_of(RE2::PartialMatch(text.text, pattern));
}

Datum part_of_version(Op op, const Datum& version) {
  if (version.type != Type::kVersion) return wrong_type(version, "a version");
  return {Type::kInt, version_in(version).numbers.at(op == Op::kMajor   ? 0
                                                     : op == Op::kMinor ? 1
                                                                        : 2)};
}

struct Evaluator {
  std::string_view driver;
  const DeviceFields& fields;
  FieldTrust trust;
  std::vector<std::pair<std::string_view, Datum>> variables = {};  // The innermost is the last.
  std::size_t steps = 0;

  Datum evaluate(const Term& term) {
    if (++steps > kMostSteps) return {};
    switch (term.op) {
      case Op::kVariable:
        return value_of(term.text);
      case Op::kBind:
        return body_with(term, evaluate(term.operands[0]));
      case Op::kExists:
      case Op::kAll:
        return quantify(term);
      case Op::kUnknown:
      case Op::kList:
      case Op::kOptional:
        return {};
      case Op::kBool:
        return {Type::kBool, term.number};
      case Op::kInt:
        return {Type::kInt, term.number};
      case Op::kString:
        return {Type::kString, 0, term.text};
      case Op::kDriver:
        return {Type::kString, 0, std::string(driver)};
      case Op::kAttributes:
        return {Type::kDomains};
      case Op::kCapacity:
        return {Type::kDomains, 0, {}, DeviceFields::Section::kCapacity};
      case Op::kAnd:
      case Op::kOr:
        return combine(term.operands, term.op == Op::kOr,
                       [this](const Term& each) { return evaluate(each); });
      case Op::kMatches:
        return match(evaluate(term.operands[0]), *term.pattern);
      case Op::kOrValue:
        return value_or_default(term);
      default:
        break;
    }
    const Datum first = evaluate(term.operands[0]);
    if (term.op == Op::kIn && term.operands[1].op == Op::kList)
      return is_among(first, term.operands[1]);
    return apply(term.op, first, term.operands.size() > 1 ? evaluate(term.operands[1]) : first);
  }

  Datum value_of(std::string_view name) const {
    const auto found =
        std::ranges::find_last(variables, name, [](const auto& each) { return each.first; });
    return found.empty() ? Datum() : found.front().second;
  }

  Datum body_with(const Term& macro, Datum value) {
    variables.emplace_back(macro.text, std::move(value));
    Datum result = evaluate(macro.operands[1]);
    variables.pop_back();
    return result;
  }

  Datum quantify(const Term& macro) {
    if (macro.operands[0].op != Op::kList) return {};
    return combine(macro.operands[0].operands, macro.op == Op::kExists,
                   [&](const Term& each) { return body_with(macro, evaluate(each)); });
  }

  Datum value_or_default(const Term& term) {
    const Datum map = evaluate(term.operands[0]), key = evaluate(term.operands[1]);
    Datum is_there = apply(Op::kHas, map, key);
    if (is_there.type != Type::kBool) return is_there;
    return is_there.is(true) ? apply(Op::kIndex, map, key) : evaluate(term.operands[2]);
  }

  /// As in CEL, one decisive operand outweighs the errors of the others.
  static Datum combine(const std::vector<Term>& operands, bool decisive,
                       const std::function<Datum(const Term&)>& value_of_operand) {
    Datum result = truth_of(!decisive);
    for (const Term& each : operands) {
      Datum own = value_of_operand(each);
      if (own.is(decisive)) return own;
      if (own.type == Type::kUnknown || (own.type == Type::kError && result.type == Type::kBool)) {
        result = std::move(own);
      } else if (own.type != Type::kBool && result.type == Type::kBool) {
        result = wrong_type(own, "a boolean");
      }
    }
    return result;
  }

  static bool is_literal(const Term& term) { return term.operands.empty(); }

  Datum is_among(const Datum& wanted, const Term& list) {
    if (wanted.type == Type::kUnknown || wanted.type == Type::kError) return wanted;
    bool found = false;
    for (const Term& each : list.operands) {
      Datum equal = apply(Op::kEqual, wanted, evaluate(each));
      if (equal.type == Type::kError && is_literal(each)) continue;  // It has another type.
      if (equal.type != Type::kBool) return equal;
      found = found || equal.is(true);
    }
    return truth_of(found);
  }

  /// An operation with one operand gets it twice.
  Datum apply(Op op, const Datum& a, const Datum& b) const {
    for (const Type type : {Type::kUnknown, Type::kError}) {
      if (a.type == type || b.type == type) return a.type == type ? a : b;
    }
    switch (op) {
      case Op::kNot:
        return a.type == Type::kBool ? truth_of(a.is(false)) : wrong_type(a, "a boolean");
      case Op::kMajor:
      case Op::kMinor:
      case Op::kPatch:
        return part_of_version(op, a);
      case Op::kIndex:
      case Op::kHas:
        return look_up(op, a, b);
      case Op::kIn:
        return look_up(op, b, a);
      case Op::kQuantity:
      case Op::kSemver:
      case Op::kIsSemver:
      case Op::kLowerAscii:
      case Op::kContains:
      case Op::kStartsWith:
      case Op::kEndsWith:
        return of_strings(op, a, b);
      default:
        return compare(op, a, b);
    }
  }

  /// Every domain exists. A name without a domain belongs to that of the driver.
  Datum look_up(Op op, const Datum& map, const Datum& key) const {
    if (!map.is_map()) return wrong_type(map, "a map");
    if (key.type != Type::kString) return wrong_type(key, "a string");
    if (map.type == Type::kDomains)
      return op == Op::kIndex ? Datum{Type::kFields, 0, key.text, map.section} : Datum();
    auto field = fields.find(map.section, map.text + "/" + key.text);
    if (!field && map.text == driver && key.text.find('/') == std::string::npos)
      field = fields.find(map.section, key.text);
    if (trust == FieldTrust::kNone || (!field && trust == FieldTrust::kSomeMissing)) return {};
    if (op != Op::kIndex) return truth_of(field.has_value());
    if (field) return datum_of(*field);
    const bool is_capacity = map.section == DeviceFields::Section::kCapacity;
    return error_of(std::string("a device has no ") + (is_capacity ? "capacity " : "attribute ") +
                    in_quotes(map.text + "/" + key.text));
  }
};

/// Returns false if the value of the term may be unknown although all fields have known types. A
/// list can only follow `in`, and the map of domains can only be indexed.
bool is_plain(const Term& term, Op parent) {
  const bool is_map = term.op == Op::kAttributes || term.op == Op::kCapacity;
  if (term.op == Op::kUnknown || term.op == Op::kOptional || term.op == Op::kVariable ||
      term.op == Op::kExists || term.op == Op::kAll ||
      (term.op == Op::kList && parent != Op::kIn) || (is_map && parent != Op::kIndex))
    return false;
  return std::all_of(term.operands.begin(), term.operands.end(),
                     [&](const Term& each) { return is_plain(each, term.op); });
}

}  // namespace
}  // namespace cel

DeviceSelector::DeviceSelector(const std::vector<std::string>& expressions) {
  if (expressions.empty()) return;
  cel::Term all{cel::Op::kAnd};
  std::string text;
  std::size_t budget = cel::kMostTokens;
  for (const std::string& each : expressions) {
    all.operands.push_back(cel::parse(each, budget));
    text.append(each) += '\0';
  }
  hash_ = std::max<std::uint64_t>(1, stable_hash(text));
  words_ =
      std::make_shared<std::set<std::string, std::less<>>>(std::from_range, cel::words_of(text));
  is_plain_ = cel::is_plain(all, all.op);
  root_ = std::make_shared<cel::Term>(std::move(all));
}

bool DeviceSelector::may_match(std::string_view driver, const DeviceFields& fields,
                               FieldTrust trust) const {
  if (!root_) return true;
  const cel::Datum result = cel::Evaluator{driver, fields, trust}.evaluate(*root_);
  return result.type == cel::Type::kUnknown || result.is(true);
}

bool DeviceSelector::is_undecided(std::string_view driver, const DeviceFields& fields) const {
  return root_ && (!is_plain_ || fields.has_other_type()) &&
         cel::Evaluator{driver, fields, FieldTrust::kComplete}.evaluate(*root_).type ==
             cel::Type::kUnknown;
}

/// A selector that names none of the fields may go through all of them.
std::uint64_t DeviceSelector::hash_of_inputs(std::string_view driver,
                                             const DeviceFields& fields) const {
  std::uint64_t named = 0, all = 0;
  for (const auto& [name, text] : fields.all()) {
    const std::uint64_t own = stable_hash(std::string(name).append("=").append(text));
    all += own;
    if (words_->contains(name.substr(name.find('/') + 1))) named += own;
  }
  return stable_hash(driver) + (named == 0 ? all : named);
}

std::string DeviceSelector::failure(std::string_view driver, const DeviceFields& fields) const {
  if (!root_) return {};
  cel::Datum result = cel::Evaluator{driver, fields, FieldTrust::kComplete}.evaluate(*root_);
  return result.type == cel::Type::kError ? std::move(result.text) : "";
}

}  // namespace tessera::ingest
