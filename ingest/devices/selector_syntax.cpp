// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/selector_syntax.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <span>

#include "topology/nodes/integer.h"

namespace tessera::ingest::cel {
namespace {

using Tokens = std::span<const std::string_view>;
using NamedOp = std::pair<std::string_view, Op>;

constexpr auto kRelations = std::to_array<NamedOp>({{"==", Op::kEqual},
                                                    {"!=", Op::kUnequal},
                                                    {"<", Op::kLess},
                                                    {"<=", Op::kAtMost},
                                                    {">", Op::kGreater},
                                                    {">=", Op::kAtLeast},
                                                    {"in", Op::kIn}});
constexpr auto kMethods = std::to_array<NamedOp>({{"startsWith", Op::kStartsWith},
                                                  {"endsWith", Op::kEndsWith},
                                                  {"contains", Op::kContains},
                                                  {"compareTo", Op::kCompareTo},
                                                  {"isLessThan", Op::kIsLessThan},
                                                  {"isGreaterThan", Op::kIsGreaterThan}});
constexpr auto kGetters = std::to_array<NamedOp>({{"lowerAscii", Op::kLowerAscii},
                                                  {"major", Op::kMajor},
                                                  {"minor", Op::kMinor},
                                                  {"patch", Op::kPatch}});
constexpr auto kFunctions = std::to_array<NamedOp>(
    {{"quantity", Op::kQuantity}, {"semver", Op::kSemver}, {"isSemver", Op::kIsSemver}});
constexpr auto kQuantifiers = std::to_array<NamedOp>({{"exists", Op::kExists}, {"all", Op::kAll}});
constexpr auto kDeviceFields = std::to_array<NamedOp>(
    {{"driver", Op::kDriver}, {"attributes", Op::kAttributes}, {"capacity", Op::kCapacity}});

Op op_named(std::span<const NamedOp> table, std::string_view name) {
  const auto found = std::find_if(table.begin(), table.end(),
                                  [&](const NamedOp& each) { return each.first == name; });
  return found == table.end() ? Op::kUnknown : found->second;
}

bool is_of_word(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }
bool is_quote(char c) { return c == '"' || c == '\''; }

bool is_name(std::string_view token) {
  return std::ranges::all_of(token, is_of_word) &&
         std::isdigit(static_cast<unsigned char>(token[0])) == 0;
}

bool is_raw_string(std::string_view text) {
  return text.size() > 1 && (text[0] == 'r' || text[0] == 'R') && is_quote(text[1]);
}

/// Returns 0 for bytes, and for a string that does not end or has three quotes.
std::size_t token_length(std::string_view text) {
  if (is_raw_string(text)) {
    const std::size_t last = text.find(text[1], 2);
    const bool has_three_quotes = text.substr(1).starts_with(std::string(3, text[1]));
    return last == std::string_view::npos || has_three_quotes ? 0 : last + 1;
  }
  std::size_t end = 1;
  if (is_of_word(text[0])) {
    while (end < text.size() && is_of_word(text[end])) ++end;
    return end < text.size() && is_quote(text[end]) ? 0 : end;
  }
  if (is_quote(text[0])) {
    while (end < text.size() && text[end] != text[0]) end += text[end] == '\\' ? 2U : 1U;
    return end >= text.size() || text.starts_with(std::string(3, text[0])) ? 0 : end + 1;
  }
  if (text.starts_with("//")) return std::min(text.find('\n'), text.size());
  for (const char* pair : {"&&", "||", "==", "!=", "<=", ">=", ".?"}) {
    if (text.starts_with(pair)) return 2;
  }
  return 1;
}

std::vector<std::string_view> tokens_of(std::string_view text) {
  std::vector<std::string_view> tokens;
  while (!text.empty()) {
    const std::size_t length = token_length(text);
    if (length == 0) return {};
    if (std::isspace(static_cast<unsigned char>(text[0])) == 0 && !text.starts_with("//"))
      tokens.push_back(text.substr(0, length));
    text.remove_prefix(length);
  }
  return tokens;
}

/// Returns 1 for a bracket that opens, and -1 for one that closes.
int nesting_of(std::string_view token) {
  if (token == "(" || token == "[" || token == "{") return 1;
  return token == ")" || token == "]" || token == "}" ? -1 : 0;
}

/// Splits at each separator that stands outside all brackets.
std::vector<Tokens> split_at(Tokens tokens, std::string_view separator) {
  std::vector<Tokens> parts;
  std::size_t begin = 0;
  int depth = 0;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    depth += nesting_of(tokens[i]);
    if (depth != 0 || tokens[i] != separator) continue;
    parts.push_back(tokens.subspan(begin, i - begin));
    begin = i + 1;
  }
  parts.push_back(tokens.subspan(begin));
  return parts;
}

Term term_of(Op op, Term first, std::optional<Term> second = {}) {
  Term term{op};
  if (op == Op::kUnknown) return term;
  term.operands.push_back(std::move(first));
  if (second) term.operands.push_back(*std::move(second));
  return term;
}

Term literal_of(std::string_view token) {
  if (token == "true" || token == "false") return {Op::kBool, {}, {}, token == "true" ? 1 : 0};
  if (const auto number = topology::parse_integer(token)) return {Op::kInt, {}, {}, *number};
  if (is_raw_string(token))
    return {Op::kString, {}, std::string(token.substr(2, token.size() - 3))};
  if (is_name(token)) return {Op::kVariable, {}, std::string(token)};
  if (!is_quote(token[0])) return {};
  Term term{Op::kString};
  for (std::size_t i = 1; i + 1 < token.size(); ++i) {
    if (token[i] == '\\') {
      ++i;
      if (!is_quote(token[i]) && token[i] != '\\') return {};
    }
    term.text += token[i];
  }
  return term;
}

Term parse_expression(Tokens tokens, std::size_t depth);
Term parse_member(Tokens tokens, std::size_t depth);

Term parse_list(Tokens inside, std::size_t depth) {
  Term list{Op::kList};
  for (const Tokens each : split_at(inside, ",")) {
    if (!each.empty()) list.operands.push_back(parse_expression(each, depth + 1));
  }
  return list;
}

/// Go also accepts (?<name>...), which older versions of RE2 know only as (?P<name>...).
std::string in_syntax_of_re2(std::string pattern) {
  for (std::size_t at = 0; at < pattern.size(); at += pattern[at] == '\\' ? 2 : 1) {
    if (std::string_view(pattern).substr(at).starts_with("(?<")) pattern.insert(at + 2, "P");
  }
  return pattern;
}

/// Only a literal pattern is in the subset, so that it is compiled once.
Term match_of(Term text, const Term& pattern) {
  if (pattern.op != Op::kString) return {};
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kMostBytesOfPattern);
  options.set_never_capture(true);
  Term term = term_of(Op::kMatches, std::move(text));
  term.pattern = std::make_shared<const RE2>(in_syntax_of_re2(pattern.text), options);
  return term.pattern->error_code() == RE2::ErrorPatternTooLarge ? Term() : term;
}

Term method_of(Term object, std::string_view name, std::optional<Term> argument) {
  if (object.op == Op::kOptional) {
    if (name != (argument ? "orValue" : "hasValue")) return {};
    if (argument) object.operands.push_back(*std::move(argument));
    return {name == "orValue" ? Op::kOrValue : Op::kHas, std::move(object.operands)};
  }
  if (!argument) return term_of(op_named(kGetters, name), std::move(object));
  if (name == "matches") return match_of(std::move(object), *argument);
  return term_of(op_named(kMethods, name), std::move(object), std::move(argument));
}

/// Reads `cel.bind(name, value, body)`, `list.exists(name, body)` and `list.all(name, body)`.
Term parse_macro(Tokens head, const std::vector<Tokens>& arguments, std::size_t depth) {
  if (head.size() < 3 || head[head.size() - 2] != "." || arguments[0].size() != 1) return {};
  const bool binds = head.size() == 3 && head[0] == "cel" && head[2] == "bind";
  if (arguments.size() != (binds ? 3 : 2)) return {};
  Term term = term_of(binds ? Op::kBind : op_named(kQuantifiers, head.back()),
                      binds ? parse_expression(arguments[1], depth + 1)
                            : parse_member(head.first(head.size() - 2), depth),
                      parse_expression(arguments.back(), depth + 1));
  term.text = arguments[0][0];
  return term;
}

/// `head` stands before the parentheses.
Term parse_call(Tokens head, Tokens inside, std::size_t depth) {
  const std::vector<Tokens> arguments = split_at(inside, ",");
  if (arguments.size() == 2 && head.size() == 1 && head[0] == "matches")
    return match_of(parse_expression(arguments[0], depth + 1),
                    parse_expression(arguments[1], depth + 1));
  if (arguments.size() > 1) return parse_macro(head, arguments, depth);
  Term argument = parse_expression(inside, depth + 1);
  if (head.empty()) return argument;
  if (head.size() == 1 && head[0] == "has" && argument.op == Op::kIndex)
    return {Op::kHas, std::move(argument.operands)};
  if (head.size() == 1) return term_of(op_named(kFunctions, head[0]), std::move(argument));
  if (head.size() < 3 || head[head.size() - 2] != ".") return {};
  return method_of(parse_member(head.first(head.size() - 2), depth), head.back(),
                   inside.empty() ? std::nullopt : std::optional(std::move(argument)));
}

/// Reads a value with its fields, indexes and calls from the right.
Term parse_member(Tokens tokens, std::size_t depth) {
  const std::size_t size = tokens.size();
  if (size <= 1) return size == 0 ? Term() : literal_of(tokens[0]);
  if (size == 2 && tokens[0] == "-") return literal_of(std::string("-").append(tokens[1]));
  const bool is_optional = tokens[size - 2] == ".?";
  if ((tokens[size - 2] == "." || is_optional) &&
      std::isdigit(static_cast<unsigned char>(tokens.back()[0])) == 0) {
    if (size == 3 && tokens[0] == "device" && !is_optional)
      return {op_named(kDeviceFields, tokens[2])};
    return term_of(is_optional ? Op::kOptional : Op::kIndex,
                   parse_member(tokens.first(size - 2), depth),
                   Term{Op::kString, {}, std::string(tokens.back())});
  }
  std::size_t open = size - 1;
  for (int nesting = nesting_of(tokens[open]); nesting < 0 && open > 0;)
    nesting += nesting_of(tokens[--open]);
  if (open == size - 1) return {};
  const Tokens head = tokens.first(open), inside = tokens.subspan(open + 1, size - open - 2);
  if (tokens[open] == "(" && tokens.back() == ")") return parse_call(head, inside, depth);
  if (tokens[open] != "[" || tokens.back() != "]") return {};
  if (head.empty()) return parse_list(inside, depth);
  const bool has_mark = !inside.empty() && inside[0] == "?";
  return term_of(has_mark ? Op::kOptional : Op::kIndex, parse_member(head, depth),
                 parse_expression(inside.subspan(has_mark ? 1 : 0), depth + 1));
}

Term parse_unary(Tokens tokens, std::size_t depth) {
  if (tokens.empty() || tokens[0] != "!") return parse_member(tokens, depth);
  return term_of(Op::kNot, parse_unary(tokens.subspan(1), depth));
}

Term parse_expression(Tokens tokens, std::size_t depth) {
  if (depth > kMostNesting || split_at(tokens, "?").size() > 1) return {};
  for (const auto& [name, op] : {NamedOp("||", Op::kOr), NamedOp("&&", Op::kAnd)}) {
    const std::vector<Tokens> parts = split_at(tokens, name);
    if (parts.size() == 1) continue;
    Term term{op};
    for (const Tokens each : parts) term.operands.push_back(parse_expression(each, depth));
    return term;
  }
  for (const auto& [name, op] : kRelations) {
    const std::vector<Tokens> sides = split_at(tokens, name);
    if (sides.size() == 2)
      return term_of(op, parse_unary(sides[0], depth), parse_unary(sides[1], depth));
  }
  return parse_unary(tokens, depth);
}

}  // namespace

std::vector<std::string> words_of(std::string_view expression) {
  std::vector<std::string> words;
  while (!expression.empty()) {
    const auto end = std::ranges::find_if_not(expression, is_of_word);
    if (end != expression.begin()) words.emplace_back(expression.begin(), end);
    expression = {end == expression.end() ? end : end + 1, expression.end()};
  }
  return words;
}

Term parse(std::string_view expression, std::size_t& budget) {
  if (expression.size() > kMostBytes) return {};
  const std::vector<std::string_view> tokens = tokens_of(expression);
  const auto patterns =
      static_cast<std::size_t>(std::count(tokens.begin(), tokens.end(), "matches"));
  const std::size_t cost = tokens.size() + patterns * kTokensOfPattern;
  if (cost > budget) return {};
  budget -= cost;
  return parse_expression(tokens, 0);
}

}  // namespace tessera::ingest::cel
