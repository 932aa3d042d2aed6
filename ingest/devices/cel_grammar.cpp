// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/cel_grammar.h"

#include <re2/re2.h>

#include <algorithm>
#include <cctype>

#include "ingest/devices/selector_syntax.h"
#include "ingest/fields/field_text.h"

namespace tessera::ingest::cel {
namespace {

/// Returns the pattern of all forms of a string or of bytes with this quote.
std::string quoted_with(char quote) {
  const std::string one(1, quote), three(3, quote);
  const std::string escape =
      R"(\\(?:[abfnrtv"'\\?`]|[xX][[:xdigit:]]{2}|u[[:xdigit:]]{4}|U[[:xdigit:]]{8}|[0-3][0-7]{2}))";
  return "[bB]?(?:[rR]" + three + ".*?" + three + "|[rR]" + one + "[^\\n\\r" + one + "]*" + one +
         "|" + three + "(?:[^\\\\]|" + escape + ")*?" + three + "|" + one + "(?:[^\\\\\\n\\r" +
         one + "]|" + escape + ")*" + one + ")";
}

class Grammar {
 public:
  explicit Grammar(std::string_view text) : text_(text), left_(text.data(), text.size()) {
    advance();
  }

  std::string error() {
    if ((expression() && token_.empty()) || is_too_deep_) return {};
    if (token_.empty()) return "it ends too early";
    const bool is_quote = token_ == "'" || token_ == "\"";
    return (is_quote ? "a string without an end, or with an unknown escape,"
                     : "unexpected " + in_quotes(token_)) +
           " at character " + std::to_string(token_.data() - text_.data() + 1);
  }

 private:
  static constexpr int kMostDepth = 100;

  void advance() {
    static const RE2 kToken(
        R"((?s)(?:\s|//[^\n]*)*(?:()" + quoted_with('"') + "|" + quoted_with('\'') +
            R"(|0x[[:xdigit:]]+[uU]?|\d*\.\d+(?:[eE][+-]?\d+)?|\d+(?:[eE][+-]?\d+|[uU])?))"
            R"(|([[:alpha:]_]\w*|`[\w./ -]+`|&&|\|\||[=!<>]=|.?)))",
        RE2::Latin1);
    re2::StringPiece literal, other;
    RE2::Consume(&left_, kToken, &literal, &other);
    is_literal_ = !literal.empty();
    token_ = is_literal_ ? std::string_view(literal.data(), literal.size())
                         : std::string_view(other.data(), other.size());
  }

  bool take(std::initializer_list<std::string_view> any) {
    if (std::find(any.begin(), any.end(), token_) == any.end()) return false;
    advance();
    return true;
  }

  bool name() {
    if (is_literal_ || token_.empty() || token_ == "in") return false;
    const bool is_name = std::isalpha(static_cast<unsigned char>(token_[0])) != 0 ||
                         token_[0] == '_' || (token_[0] == '`' && token_.size() > 1);
    return is_name && take({token_});
  }

  /// The precedence of operators does not decide whether a text is valid.
  bool expression() {
    is_too_deep_ = is_too_deep_ || ++depth_ > kMostDepth;
    if (is_too_deep_) return false;
    do {
      if (!operand()) return false;
    } while (take({"||", "&&", "==", "!=", "<", "<=", ">", ">=", "in", "+", "-", "*", "/", "%"}));
    if (take({"?"}) && !(expression() && take({":"}) && expression())) return false;
    --depth_;
    return true;
  }

  bool operand() {
    while (take({"!", "-"})) continue;
    for (bool is_valid = primary(); is_valid;) {
      if (take({"."})) {
        take({"?"});
        is_valid = name() && call();
      } else if (take({"["})) {
        take({"?"});
        is_valid = expression() && take({"]"});
      } else {
        return true;
      }
    }
    return false;
  }

  bool primary() {
    if (is_literal_) return take({token_});
    if (take({"("})) return expression() && take({")"});
    if (take({"["})) return items("]");
    if (take({"{"})) return items("}");
    take({"."});
    return name() && call();
  }

  /// A name may have arguments, or the fields of a message.
  bool call() { return take({"("}) ? items(")") : !take({"{"}) || items("}"); }

  bool items(std::string_view end) {
    while (!take({end})) {
      take({"?"});
      if (!expression() || (end == "}" && !(take({":"}) && expression()))) return false;
      if (!take({","})) return take({end});
    }
    return true;
  }

  std::string_view text_, token_;
  re2::StringPiece left_;
  int depth_ = 0;
  bool is_literal_ = false, is_too_deep_ = false;
};

}  // namespace

std::string syntax_error(std::string_view expression) {
  return expression.size() > kMostBytes ? "" : Grammar(expression).error();
}

}  // namespace tessera::ingest::cel
