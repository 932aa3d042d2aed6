// SPDX-License-Identifier: Apache-2.0
// Selector: which items a list or a watch is about: a namespace, `labelSelector`, `fieldSelector`.
//
// A value; any thread. Its texts never become symbols, since clients bring texts without end.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/api_error.h"
#include "server/api/item.h"

namespace tessera::api {

class Selector {
 public:
  /// Each may be empty. 400 names what cannot be read.
  static Answer<Selector> parse(std::string namespace_name, std::string_view labels,
                                std::string_view fields);

  bool matches(const Item& item) const;
  /// False: only the namespace counts.
  bool filters() const { return !labels_.empty() || !fields_.empty(); }

 private:
  struct Term {
    enum class Test : std::uint8_t { kIn, kNotIn, kExists, kAbsent, kAbove, kBelow };
    std::string key;
    Test test = Test::kExists;
    std::vector<std::string> values = {};

    /// `value`: null if there is none.
    bool holds(const std::string* value) const;
  };
  static Answer<std::vector<Term>> terms_of(std::string_view text, bool of_labels);

  std::string namespace_name_;
  std::vector<Term> labels_, fields_;
};

}  // namespace tessera::api
