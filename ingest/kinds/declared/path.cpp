// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/path.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "ingest/fields/field_errors.h"
#include "topology/text/nearest.h"
#include "topology/text/utf8.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

class PathParser {
 public:
  PathParser(std::string_view text, const VariableNames& variables)
      : text_(text), variables_(variables) {}

  /// Stops at the first character that is no part of a path.
  Path path(PathUse use) {
    const std::size_t begin = at_;
    Path made;
    if (take("$")) {
      variable(use, made);
    } else {
      made.root = use == PathUse::kPod ? Path::Root::kPod : Path::Root::kObject;
      expect(".", "a path, which begins with . or $");
      if (!ended() && std::string_view("[ }").find(next()) == std::string_view::npos) at_ = begin;
    }
    while (!syntax_ && (next() == '.' || next() == '[')) {
      Path::Step& added = made.steps.emplace_back();
      added.offset = at_ - begin;
      step(added);
      if (added.kind == Path::Step::Kind::kEach && use != PathUse::kForeach)
        misuse("ListInScalar", "[] gives many values where one is wanted: bind it with foreach");
    }
    made.text = text_.substr(begin, at_ - begin);
    return made;
  }

  std::string name() {
    const std::size_t begin = at_;
    const auto is_letter = [](char c) { return c == '_' || ((c | 32) >= 'a' && (c | 32) <= 'z'); };
    if (!is_letter(next()))
      wants("a name of ASCII letters, digits, _ and - (write other keys as [\"key\"])");
    while (is_letter(next()) || next() == '-' || (next() >= '0' && next() <= '9')) ++at_;
    return std::string(text_.substr(begin, at_ - begin));
  }

  std::string until_brace() {
    const std::size_t begin =
        std::exchange(at_, std::min(text_.find_first_of("{}", at_), text_.size()));
    return std::string(text_.substr(begin, at_ - begin));
  }

  bool take(std::string_view word) {
    if (syntax_ || !text_.substr(at_).starts_with(word)) return false;
    at_ += word.size();
    return true;
  }
  void expect(std::string_view word, const char* what) {
    if (!take(word)) wants(what);
  }
  void skip_blanks() {
    while (next() == ' ' || next() == '\t') ++at_;
  }
  void misuse(const char* code, const std::string& detail) {
    if (!misuse_) misuse_ = fault(code, detail);
  }

  template <class T>
  Result<T> finish(T parsed) {
    if (!ended()) wants("the end (there are no filters, sums or functions)");
    if (syntax_ || misuse_) return fail(syntax_ ? *syntax_ : *misuse_);
    return parsed;
  }

 private:
  bool ended() const { return at_ == text_.size(); }
  char next() const { return ended() ? '\0' : text_[at_]; }
  Error fault(const char* code, const std::string& detail) const {
    return {ErrorCode::kInvalidInput,
            with_code(code, "Invalid value: " + in_quotes(text_) + ": " + detail)};
  }
  void wants(const char* what) {
    if (!syntax_)
      syntax_ = fault("PathSyntax", "character " + std::to_string(at_ + 1) + " must be " + what);
  }

  void variable(PathUse use, Path& made) {
    const std::string word = name();
    if (word == "pod") {
      made.root = Path::Root::kPod;
      if (use != PathUse::kPod)
        misuse("NotAllowedHere", "$pod may stand in groupBy only: the tree exists before its pods");
    } else if (word == "owner") {
      made.root = Path::Root::kOwner;
      expect("[", "[, as in $owner[1]");
      made.number = integer();
      expect("]", "]");
      if (use != PathUse::kOwners)
        misuse("NotAllowedHere",
               "$owner may stand in queuePath, priorityClassPath and preemptibilityPath only");
    } else {
      made.root = Path::Root::kVariable;
      // The innermost: each repeatPath binds $index.
      made.number = variables_.rend() - std::find(variables_.rbegin(), variables_.rend(), word) - 1;
      if (made.number < 0)
        misuse("UnboundVariable",
               "no foreach above binds $" + word + did_you_mean(word, variables_));
    }
  }

  void step(Path::Step& made) {
    if (take(".")) {
      made.key = take("\"") ? rest_of_string() : name();
      return;
    }
    take("[");
    if (take("\"")) {
      made.key = rest_of_string();
    } else if (next() == ']') {
      made.kind = Path::Step::Kind::kEach;
    } else {
      made.kind = Path::Step::Kind::kIndex;
      made.index = integer();
    }
    expect("]", "]");
  }

  std::int64_t integer() {
    std::int64_t number = INT64_MAX;  // stays if there are too many digits: beyond every list
    const auto read = std::from_chars(text_.data() + at_, text_.data() + text_.size(), number);
    if (read.ec == std::errc::invalid_argument) wants("a whole number, or a key in double quotes");
    at_ = static_cast<std::size_t>(read.ptr - text_.data());
    return number;
  }

  std::string rest_of_string() {
    std::string key;
    while (!syntax_ && !ended() && next() != '"') {
      if (take("\\u")) {
        append_character(code_point(), key);
      } else if (!take("\\")) {
        key += text_[at_++];
      } else if (const std::size_t which = std::string_view("\"\\nt").find(next()); which < 4) {
        key += "\"\\\n\t"[which];
        ++at_;
      } else {
        wants("one of \" \\ n t u");
      }
    }
    expect("\"", "the closing quote");
    return key;
  }

  unsigned hex_unit() {
    const std::string_view digits = text_.substr(at_, 4);
    unsigned unit = 0;
    if (std::from_chars(digits.data(), digits.data() + digits.size(), unit, 16).ptr -
            digits.data() !=
        4)
      wants("four hex digits");
    at_ += digits.size();
    return unit;
  }

  unsigned code_point() {
    const unsigned high = hex_unit();
    if (high < 0xD800 || high > 0xDFFF) return high;
    const unsigned low = high < 0xDC00 && take("\\u") ? hex_unit() : 0;
    if (low < 0xDC00 || low > 0xDFFF) wants("the other half of the surrogate pair");
    return 0x10000 + ((high & 0x3FF) << 10) + (low & 0x3FF);
  }

  const std::string_view text_;
  const VariableNames& variables_;
  std::size_t at_ = 0;
  std::optional<Error> syntax_, misuse_;
};

bool is_path(std::string_view text) { return text.starts_with('.') || text.starts_with('$'); }

}  // namespace

Result<Path> parse_path(std::string_view text, const VariableNames& variables, PathUse use) {
  if (!is_path(text)) return Path{Path::Root::kLiteral, std::string(text)};
  PathParser parser(text, variables);
  return parser.finish(parser.path(use));
}

Result<std::vector<Path>> parse_template(std::string_view text, const VariableNames& variables) {
  PathParser parser(text, variables);
  if (is_path(text)) return parser.finish(std::vector{parser.path(PathUse::kValue)});
  std::vector<Path> parts{{Path::Root::kLiteral, parser.until_brace()}};
  while (parser.take("{")) {
    parts.push_back(parser.path(PathUse::kValue));
    parser.expect("}", "}");
    parts.push_back({Path::Root::kLiteral, parser.until_brace()});
  }
  return parser.finish(std::move(parts));
}

Result<Path> parse_foreach(std::string_view text, VariableNames& variables) {
  PathParser parser(text, variables);
  Path path = parser.path(PathUse::kForeach);
  if (std::none_of(path.steps.begin(), path.steps.end(),
                   [](const Path::Step& step) { return step.kind == Path::Step::Kind::kEach; }))
    path.steps.push_back({Path::Step::Kind::kEach, "", 0, path.text.size()});
  const auto bind = [&] {
    parser.skip_blanks();
    parser.expect("$", "a variable, such as $item");
    const std::string name = parser.name();
    if (name == "pod" || name == "owner")
      parser.misuse("ReservedVariable", "$" + name + " is reserved: choose another name");
    if (std::find(variables.begin(), variables.end(), name) != variables.end())
      parser.misuse("ShadowedVariable", "$" + name + " is bound already: choose another name");
    variables.push_back(name);
    parser.skip_blanks();
  };
  parser.skip_blanks();
  parser.expect("as", "\"as\" (right: .spec.groups[] as $group)");
  bind();
  if (parser.take(",")) {
    bind();
  } else {
    variables.insert(variables.end() - 1, "");
  }
  return parser.finish(std::move(path));
}

}  // namespace tessera::ingest
