// SPDX-License-Identifier: Apache-2.0
// The labels of an object as one text, with a line KEY=VALUE for each. This form is used where
// labels are kept for every pod or gang.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "model/document/value.h"

namespace tessera::core {

/// If a key is added twice, its first value counts.
inline void add_label(std::string_view key, std::string_view value, std::string& packed) {
  packed.append(key).append("=").append(value) += '\n';
}

inline std::string packed_labels(reader::Value labels) {
  std::string packed;
  for (reader::Value each = labels.first(); each; each = each.next())
    add_label(each.key(), each.text(), packed);
  packed.shrink_to_fit();
  return packed;
}

/// Returns nothing if the label is absent.
inline std::optional<std::string_view> label_in(std::string_view packed, std::string_view key) {
  for (std::size_t end = 0; (end = packed.find('\n')) != std::string_view::npos;
       packed.remove_prefix(end + 1)) {
    if (key.size() < end && packed[key.size()] == '=' && packed.starts_with(key))
      return packed.substr(key.size() + 1, end - key.size() - 1);
  }
  return std::nullopt;
}

}  // namespace tessera::core
