// SPDX-License-Identifier: Apache-2.0
#include "config/key_table.h"

#include "config/key_makers.h"

namespace tessera::config {
namespace {

/// Gives each list an item, so that the keys inside it have a default too.
void note_defaults(Key& key, Item sample) {
  if (key.resize) key.resize(sample, 1);
  if (key.words && key.default_words.empty()) key.default_words = key.words(sample);
  for (Key& each : key.keys) note_defaults(each, sample);
}

void visit_below(const Key& map, const std::string& prefix,
                 const std::function<void(const Key&, const std::string&)>& visit) {
  for (const Key& each : map.keys) {
    if (each.is_alias) continue;
    visit(each, prefix + each.name);
    visit_below(each, prefix + each.name + ".", visit);
  }
}

}  // namespace

const Key& root_key() {
  static const Key kRoot = [] {
    Key root = map("", "", thread_keys());
    for (const std::vector<Key>& part : {server_keys(), scheduling_keys()})
      root.keys.insert(root.keys.end(), part.begin(), part.end());
    Settings sample;
    note_defaults(root, {sample});
    return root;
  }();
  return kRoot;
}

void for_each_key(const std::function<void(const Key&, const std::string&)>& visit) {
  visit_below(root_key(), "", visit);
}

bool belongs_in_profile(std::string_view path) {
  const std::string_view key = path.substr(0, path.find('.'));
  return root_key().find(key) == nullptr && root_key().find("profiles")->find(key) != nullptr;
}

}  // namespace tessera::config
