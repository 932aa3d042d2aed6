// SPDX-License-Identifier: Apache-2.0
// Labels of an object, and the selectors that test them.
//
// Values, usable on any thread. Operators and their treatment of absent keys are those of
// Kubernetes: NotIn and DoesNotExist match an object without the key; Gt and Lt need integers on
// both sides. A selector adds no symbols (asked_text.h).
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "topology/text/asked_text.h"
#include "topology/text/symbol.h"

namespace tessera::topology {

/// Copies share their entries, since a server has several copies of each node.
class Labels {
 public:
  using Entry = std::pair<Symbol, Symbol>;

  Labels() = default;
  /// The last entry of each key counts.
  explicit Labels(std::vector<Entry> entries);

  std::optional<Symbol> find(Symbol key) const;
  std::optional<Symbol> find(const AskedText& key) const;
  /// Adds or replaces one label. It copies all others, so use the constructor for many.
  void set(Symbol key, Symbol value);
  bool empty() const { return size() == 0; }
  std::size_t size() const { return entries_ ? size_ : 0; }
  const Entry* begin() const { return entries_.get(); }  // sorted by Symbol id, not by text
  const Entry* end() const { return begin() + size(); }
  /// Returns the entries in the byte order of their keys.
  std::vector<Entry> by_text() const;
  bool operator==(const Labels& other) const;

 private:
  std::shared_ptr<const Entry[]> entries_;
  std::size_t size_ = 0;
};

enum class LabelOperator : std::uint8_t { kIn, kNotIn, kExists, kDoesNotExist, kGt, kLt };

struct LabelRequirement {
  AskedText key;
  LabelOperator op = LabelOperator::kIn;
  std::vector<AskedText> values;

  bool matches(std::optional<Symbol> value) const;
  friend bool operator==(const LabelRequirement&, const LabelRequirement&) = default;
};

/// metav1.LabelSelector: matchLabels are read as `In` with one value. All requirements must match.
/// A selector without requirements matches everything.
struct LabelSelector {
  std::vector<LabelRequirement> requirements;
  bool matches(const Labels& labels) const;
};

}  // namespace tessera::topology
