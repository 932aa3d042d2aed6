// SPDX-License-Identifier: Apache-2.0
#include "config/keys.h"

#include <algorithm>

namespace tessera::config {
namespace {

/// `config view --effective` of earlier releases printed these keys, so files and journals have
/// them.
bool is_retired(const Key& map, reader::Value entry) {
  const std::string path = map.name + "." + std::string(entry.key());
  return path == "search.maxSteps" || path == "search.stepNanoseconds" ||
         (path == "tls.cbcCiphers" && entry.text() == "false");
}

/// Adds an item to a list, or makes an optional map present.
void read_item(const Key& key, const Given& given, Item at) {
  const bool is_list = key.form.type == Form::Type::kMaps;
  const std::size_t before = is_list ? key.size(at) : 0;
  key.resize(at, before + 1);
  if (!read_map(key, given, is_list ? at.inner(before) : at)) key.resize(at, before);
}

void read_key(const Key& key, const Given& given, Item at) {
  if (key.takes_null && given.value.is(reader::Type::kNull)) return;
  if (key.form.type == Form::Type::kMaps) {
    given.for_each([&](const Given& each) { read_item(key, each, at); });
  } else if (key.resize) {
    read_item(key, given, at);
  } else if (key.form.type == Form::Type::kMap) {
    read_map(key, given, at);
  } else {
    const std::size_t errors = given.file.error_count();
    key.read(given, at);
    if (key.check && given.file.error_count() == errors) key.check(given, at);
  }
}

}  // namespace

Given Given::child(std::string_view key) const {
  return {file, value[key] ? value[key] : value,
          (field.empty() ? "" : field + ".") + std::string(key)};
}

void Given::for_each(const std::function<void(const Given&)>& visit) const {
  std::size_t position = 0;
  for (const reader::Value each : file.entries(value, field))
    visit({file, each, ValueReader::numbered(field, position++)});
}

bool Given::require(bool holds, const std::string& message) const {
  if (!holds) file.report(value, field, message);
  return holds;
}

const Key* Key::find(std::string_view key) const {
  const auto found =
      std::find_if(keys.begin(), keys.end(), [&](const Key& each) { return each.name == key; });
  return found == keys.end() ? nullptr : &*found;
}

void read_entry(const Key& map, const Given& given, reader::Value entry, Item at) {
  if (const Key* key = map.find(entry.key()))
    return read_key(*key, {given.file, entry, given.child(entry.key()).field}, at);
  if (is_retired(map, entry)) return;
  const std::string name(entry.key());
  const std::size_t dot = name.find('.');
  if (dot != std::string::npos && map.find(name.substr(0, dot))) {
    given.child(name).require(false, "a key has no dots: write " + name.substr(dot + 1) +
                                         " below the key " + name.substr(0, dot));
    return;
  }
  std::vector<std::string> names(map.keys.size());
  std::transform(map.keys.begin(), map.keys.end(), names.begin(), std::mem_fn(&Key::name));
  given.file.unknown(entry, given.field, names);
}

bool read_map(const Key& map, const Given& given, Item at) {
  if (!given.require(given.value.is(reader::Type::kMap), "expected a map")) return false;
  const std::size_t errors = given.file.error_count();
  for (reader::Value each = given.value.first(); each; each = each.next())
    read_entry(map, given, each, at);
  for (const Key& each : map.keys) {
    const bool is_missing =
        each.is_required && (each.size ? each.size(at) == 0 : each.words(at) == each.default_words);
    if (!is_missing) continue;
    // A misspelled or wrong key has been reported already.
    given.child(each.name).require(given.file.error_count() > errors, "is missing");
    return false;
  }
  return !map.check || map.check(given, at);
}

std::string yaml_text(const std::string& text) {
  constexpr const char* kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-./_";
  if (text.find_first_not_of(kPlain) == std::string::npos &&
      text.find_first_not_of("0123456789.-") != std::string::npos)
    return text;
  std::string out = "'";
  for (const char each : text) out.append(each == '\'' ? 2 : 1, each);
  return out + "'";
}

}  // namespace tessera::config
