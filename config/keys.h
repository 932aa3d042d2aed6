// SPDX-License-Identifier: Apache-2.0
// Key: one row of the table of the configuration's keys (key_table.h), and how a file is read by
// it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "config/settings.h"
#include "config/value_reader.h"

namespace tessera::config {

/// The settings, and the items of the lists that enclose a key.
struct Item {
  Settings& settings;
  std::size_t position = 0, parent = 0;

  Item inner(std::size_t at) const { return {settings, at, position}; }
};

/// A value of the file.
struct Given {
  ValueReader& file;
  reader::Value value;
  std::string field;

  Given child(std::string_view key) const;
  /// Calls `visit` with each entry of a list.
  void for_each(const std::function<void(const Given&)>& visit) const;
  /// Reports the message unless the condition holds. Returns the condition.
  bool require(bool holds, const std::string& message) const;
};

struct Key {
  /// How `config view` writes a map or a list.
  enum class Style : std::uint8_t { kBlock, kOneLine, kItemsOnOneLine };
  /// Applies a rule that the form cannot express. A map or an item that fails it is left out.
  using Check = std::function<bool(const Given&, Item)>;

  std::string name, about;
  Form form;
  Style style = Style::kBlock;
  bool is_required = false, needs_restart = false, takes_null = false;
  bool is_of_server = false;     // No decision depends on it.
  bool is_alias = false;         // It is read, but not shown.
  bool is_shown_if_set = false;  // Even --effective leaves out its default.
  Check check = {};

  // A value has these members.
  std::function<void(const Given&, Item)> read = {};
  std::function<std::vector<std::string>(Item)> words = {};  // They are YAML.
  std::function<void(Item to, Item from)> copy = {};
  std::vector<std::string> default_words = {};

  // A map or a list of maps has these. A map that may be absent has a size of 0 or 1.
  std::vector<Key> keys = {};
  std::function<std::size_t(Item)> size = {};
  std::function<void(Item, std::size_t)> resize = {};

  const Key* find(std::string_view key) const;
};

/// Reads one entry of a map into the settings.
void read_entry(const Key& map, const Given& given, reader::Value entry, Item at);
/// Reads the entries of a map, and returns false if it lacks a required key or fails its check.
bool read_map(const Key& map, const Given& given, Item at);

/// Quotes a text unless YAML reads it unchanged.
std::string yaml_text(const std::string& text);

}  // namespace tessera::config
