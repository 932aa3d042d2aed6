// SPDX-License-Identifier: Apache-2.0
// read_value(): undoes TextWriter in one pass. A general JSON parser is too slow for recovery.
#include <charconv>
#include <concepts>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/codec/record_fields.h"
#include "model/codec/record_text.h"

namespace tessera::core {
namespace {

/// Takes canonical text only: keys in their order, no white space. Safe for any bytes.
class CanonicalReader {
 public:
  explicit CanonicalReader(std::string_view& text) : rest_(text) {}

  template <HasFields T>
  bool read(T& out) {
    bool good = skip("{");
    const auto read_entry = [&]<class Entry>(const Entry& entry) {
      if constexpr (Entry::kWritten) {
        if (good && skip(entry.quoted_key())) good = read(out.*entry.member) && ends_part('}');
      } else if constexpr (std::is_same_v<Entry, Retired>) {
        std::int64_t unused = 0;
        if (good && skip(entry.quoted_key)) good = read(unused) && ends_part('}');
      }
    };
    std::apply([&](const auto&... entries) { (read_entry(entries), ...); }, kFields<T>);
    return good && skip("}");
  }

 private:
  bool skip(std::string_view word) {
    if (word.empty()) return true;
    // Most keys are absent, and their last byte shows it.
    if (rest_.size() < word.size() || rest_[word.size() - 1] != word.back()) return false;
    if (word.size() > 1 && !rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  bool ends_part(char bracket) { return skip(",") || rest_.starts_with(bracket); }

  template <class ReadOne>
  bool read_parts(std::string_view brackets, ReadOne read_one) {
    if (!skip(brackets.substr(0, 1))) return false;
    while (!skip(brackets.substr(1))) {
      if (!read_one() || !ends_part(brackets[1])) return false;
    }
    return true;
  }

  /// `out` is valid until the next text.
  bool read_text(std::string_view& out) {
    if (!skip("\"")) return false;
    out = rest_.substr(0, rest_.find('"'));
    if (out.find('\\') == std::string_view::npos) return skip(out) && skip("\"");
    for (unescaped_.clear(); !skip("\""); rest_.remove_prefix(1)) {
      if (rest_.size() > 5 && skip("\\u00")) {
        unsigned char code = 0;
        std::from_chars(rest_.data(), rest_.data() + 2, code, 16);
        rest_.remove_prefix(1);
        unescaped_ += static_cast<char>(code);
        continue;
      }
      skip("\\");
      if (rest_.empty()) return false;
      unescaped_ += rest_[0];
    }
    out = unescaped_;
    return true;
  }

  bool read(bool& out) { return (out = skip("true")) || skip("false"); }
  template <std::integral M>
  bool read(M& out) {
    const auto [end, fault] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), out);
    rest_.remove_prefix(static_cast<std::size_t>(end - rest_.data()));
    return fault == std::errc();
  }
  template <HasNames E>
  bool read(E& out) {
    std::string_view name;
    if (!read_text(name)) return false;
    for (std::size_t i = 0; i < std::size(kNames<E>); ++i) {
      out = static_cast<E>(i);
      if (kNames<E>[i] == name) return true;
    }
    return false;
  }
  template <class Text>
  requires std::same_as<Text, std::string> || std::same_as<Text, Symbol> ||
      std::same_as<Text, topology::AskedText>
  bool read(Text& out) {
    std::string_view text;
    if (!read_text(text)) return false;
    out = Text(text);
    return true;
  }
  template <class M>
  bool read(std::optional<M>& out) {
    return read(out.emplace());
  }
  template <class M>
  bool read(std::shared_ptr<const M>& out) {
    const auto made = std::make_shared<M>();
    out = made;
    return read(*made);
  }
  template <class M>
  bool read(std::vector<M>& out) {
    out.clear();
    return read_parts("[]", [&] { return read(out.emplace_back()); });
  }
  template <class M>
  bool read(std::pair<M, M>& out) {
    return skip("[") && read(out.first) && skip(",") && read(out.second) && skip("]");
  }

  template <class M, class Map>
  bool read_map(Map& out) {
    return read_parts("{}", [&] {
      Symbol key;
      M value{};
      if (!read(key) || !skip(":") || !read(value)) return false;
      out.set(key, value);
      return true;
    });
  }
  bool read(topology::Labels& out) {
    std::vector<topology::Labels::Entry> entries;
    const bool good = read_parts("{}", [&] {
      auto& [key, value] = entries.emplace_back();
      return read(key) && skip(":") && read(value);
    });
    out = topology::Labels(std::move(entries));
    return good;
  }
  bool read(Amounts& out) { return read_map<std::int64_t>(out); }
  bool read(ResourceFlavors& out) { return read_map<Symbol>(out); }
  bool read(DomainList& out) {
    std::vector<Symbol> values;
    return read_parts("[]", [&] {
      values.clear();
      std::int64_t pods = 0;
      bool good = skip("[");
      while (good && rest_.starts_with('"')) good = read(values.emplace_back()) && skip(",");
      if (!good || !read(pods) || !skip("]") || values.empty() ||
          (!out.empty() && values.size() != out[0].values.size()))
        return false;
      out.add(values, pods);
      return true;
    });
  }

  std::string_view& rest_;
  std::string unescaped_;
};

}  // namespace

template <class T>
bool read_value(std::string_view& text, T& out) {
  return CanonicalReader(text).read(out);
}
template bool read_value(std::string_view&, AdmittedTerms&);
template bool read_value(std::string_view&, GangOrder&);
template bool read_value(std::string_view&, InheritedUse&);
template bool read_value(std::string_view&, BudgetChanges&);
template bool read_value(std::string_view&, HandoverList&);
template bool read_value(std::string_view&, StoredObject&);
template bool read_value(std::string_view&, UseRecord&);
template bool read_value(std::string_view&, WorkloadState&);

}  // namespace tessera::core
