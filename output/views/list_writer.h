// SPDX-License-Identifier: Apache-2.0
// ListWriter: a v1 List as JSON or YAML, written item by item, so that a long one is never held.
#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "output/text/table.h"

namespace tessera::output {

using ItemSink = std::function<void(const nlohmann::ordered_json&)>;

/// An empty object with room for so many keys: one that grows copies all its values.
nlohmann::ordered_json object_for(std::size_t keys);

/// One YAML document.
std::string yaml_text(const nlohmann::ordered_json& value);

class ListWriter {
 public:
  ListWriter(bool yaml, TextSink out);

  /// Begins the next list of the object: "items", "errors".
  void begin(std::string_view key);
  void add(const nlohmann::ordered_json& item);
  void finish();

 private:
  void end_list();

  const bool yaml_;
  TextSink out_;
  std::string text_;
  std::optional<std::size_t> items_;  // of the open list
};

}  // namespace tessera::output
