// SPDX-License-Identifier: Apache-2.0
#include "server/api/patch.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

namespace tessera::api {
namespace {

/// Empty: the list is replaced as a whole.
std::string merge_key(const std::string& list, const Json& entries) {
  // Kubernetes replaces these, though their entries have such a key.
  static const std::set<std::string> kWhole = {"tolerations", "taints",      "matchExpressions",
                                               "matchFields", "limits",      "items",
                                               "options",     "httpHeaders", "sysctls"};
  static const std::map<std::string, std::string> kOwnKeys = {
      {"ownerReferences", "uid"}, {"volumeMounts", "mountPath"},
      {"ports", "containerPort"}, {"volumeDevices", "devicePath"},
      {"hostAliases", "ip"},      {"topologySpreadConstraints", "topologyKey"}};
  if (kWhole.contains(list) || entries.empty()) return {};
  for (const char* key :
       {kOwnKeys.contains(list) ? kOwnKeys.at(list).c_str() : "name", "key", "type"}) {
    if (std::all_of(entries.begin(), entries.end(),
                    [&](const Json& each) { return each.contains(key); }))
      return key;
  }
  return {};
}

void merge_value(const std::string& name, const Json& patch, Json& target);

void merge_list(const std::string& name, const Json& patch, Json& target) {
  const std::string key = merge_key(name, patch);
  if (key.empty() || !target.is_array()) target = Json::array();
  std::map<std::string, std::size_t> places;
  for (std::size_t i = 0; i < target.size(); ++i) places.emplace(text_at(target[i], key), i);
  for (const Json& entry : patch) {
    if (entry.size() == 1 && entry.contains("$patch")) continue;  // the list is replaced
    const std::size_t place =
        key.empty() ? target.size()
                    : places.emplace(text_at(entry, key), target.size()).first->second;
    merge_value("", entry, target[place]);
  }
  std::erase(target.get_ref<Json::array_t&>(), Json());
}

/// $setElementOrder. Entries that it does not name come last.
void order_list(const Json& order, Json& list) {
  if (!order.is_array() || order.empty() || !list.is_array()) return;
  if (!order[0].is_object() || order[0].empty()) {
    list = order;
    return;
  }
  const std::string key = order[0].begin().key();
  std::map<std::string, std::size_t> places;
  for (const Json& each : order) places.emplace(text_at(each, key), places.size());
  std::multimap<std::size_t, Json> sorted;
  for (const Json& each : list)
    sorted.emplace(places.emplace(text_at(each, key), places.size()).first->second, each);
  list.clear();
  for (auto& [place, each] : sorted) list.push_back(std::move(each));
}

void follow_directive(const std::string& directive, const Json& value, Json& target) {
  const std::string name = directive.substr(directive.find('/') + 1);
  const std::set<Json> named(value.begin(), value.end());
  if (directive == "$retainKeys")
    std::erase_if(target.get_ref<Json::object_t&>(),
                  [&](const auto& each) { return !named.contains(each.first); });
  if (!target.contains(name) || !target[name].is_array()) return;
  if (directive.starts_with("$setElementOrder/")) order_list(value, target[name]);
  if (directive.starts_with("$deleteFromPrimitiveList/"))
    std::erase_if(target[name].get_ref<Json::array_t&>(),
                  [&](const Json& each) { return named.contains(each); });
}

/// Leaves null where something is deleted.
void merge_value(const std::string& name, const Json& patch, Json& target) {
  if (patch.is_array()) return merge_list(name, patch, target);
  if (!patch.is_object() || at(patch, "$patch") == "delete") {
    target = patch.is_object() ? Json() : patch;
    return;
  }
  if (!target.is_object() || at(patch, "$patch") == "replace") target = Json::object();
  for (const auto& [key, value] : patch.items()) {
    if (key.starts_with('$')) continue;
    merge_value(key, value, target[key]);
    if (target[key].is_null()) target.erase(key);
  }
  for (const auto& [key, value] : patch.items()) {
    if (key.starts_with('$')) follow_directive(key, value, target);
  }
}

/// Takes a unit from `room` for each value and for each 16 bytes of text.
bool is_within(const Json& value, int depth, std::int64_t& room) {
  room -= 1 + (value.is_string() ? std::ssize(value.get_ref<const std::string&>()) / 16 : 0);
  if (depth < 0 || room < 0) return false;
  for (auto each = value.begin(); value.is_structured() && each != value.end(); ++each) {
    if (value.is_object()) room -= std::ssize(each.key()) / 16;
    if (!is_within(*each, depth - 1, room)) return false;
  }
  return true;
}

/// RFC 6902. Each copy may double the object, so it is measured after each step.
Answer<void> apply_steps(const Json& steps, Json& object) {
  constexpr int kMostDepth = 128;
  std::int64_t room = 4'000'000;
  try {
    for (const Json& step : steps) {
      // The library aborts if a value is to go into a plain value: so that is tested here.
      const Json::json_pointer path(text_at(step, "path"));
      if (at(step, "op") == "move") {
        const Json::json_pointer from(text_at(step, "from"));
        const Json moved = object.at(from);
        Answer<void> done =
            apply_steps({{{"op", "remove"}, {"path", from.to_string()}},
                         {{"op", "add"}, {"path", path.to_string()}, {"value", moved}}},
                        object);
        if (!done) return done;
      } else if (object.at(path.parent_pointer()).is_structured()) {
        object.patch_inplace(Json::array({step}));
      } else {
        return refuse(422,
                      "the patch does not apply: " + path.to_string() + " is inside a plain value");
      }
      if (!is_within(object, kMostDepth, room))
        return refuse(422, "the patch has too many steps, or makes the object too large");
    }
  } catch (const Json::exception& error) {
    return refuse(422, std::string("the patch does not apply: ") + error.what());
  }
  return {};
}

}  // namespace

std::optional<PatchType> patch_type(std::string_view content_type) {
  if (content_type == "application/merge-patch+json") return PatchType::kMerge;
  if (content_type == "application/strategic-merge-patch+json") return PatchType::kStrategic;
  if (content_type == "application/json-patch+json") return PatchType::kJson;
  if (content_type == "application/apply-patch+yaml") return PatchType::kApply;
  return std::nullopt;
}

Answer<void> apply_patch(PatchType type, const Json& patch, Json& object) {
  if (type == PatchType::kJson) return apply_steps(patch, object);
  type == PatchType::kMerge ? object.merge_patch(patch) : merge_value("", patch, object);
  return {};
}

}  // namespace tessera::api
