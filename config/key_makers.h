// SPDX-License-Identifier: Apache-2.0
// Makes the rows of the table of keys (key_table.h) from the members that hold their values.
#pragma once

#include <tuple>
#include <type_traits>

#include "config/keys.h"

namespace tessera::config {

/// These are the parts of the table.
std::vector<Key> thread_keys();
std::vector<Key> server_keys();
std::vector<Key> scheduling_keys();

/// Returns the object that has the members of this type.
template <class Owner>
Owner& owner(Item at) {
  Settings& all = at.settings;
  if constexpr (std::is_same_v<Owner, Settings>) {
    return all;
  } else if constexpr (std::is_same_v<Owner, ServerSettings>) {
    return all.server;
  } else if constexpr (std::is_same_v<Owner, KindSettings>) {
    return all.kinds;
  } else if constexpr (std::is_same_v<Owner, ResourceRules>) {
    return all.resources;
  } else if constexpr (std::is_same_v<Owner, PodsReady>) {
    return all.pods_ready ? *all.pods_ready : all.pods_ready.emplace();
  } else if constexpr (std::is_same_v<Owner, FairUse>) {
    return all.fair_use ? *all.fair_use : all.fair_use.emplace();
  } else if constexpr (std::is_same_v<Owner, topology::TopologyLevel>) {
    return all.topologies[at.parent].levels[at.position];
  } else {
    const auto lists = std::tie(all.topologies, all.profiles, all.profile_rules, all.kinds.defaults,
                                all.resources.transformations, all.resources.device_classes,
                                all.server.unhealthy_node_conditions);
    return std::get<std::vector<Owner>&>(lists)[at.position];
  }
}

inline Key map(std::string name, std::string about, std::vector<Key> keys) {
  Key key{std::move(name), std::move(about), {Form::Type::kMap}};
  key.keys = std::move(keys);
  return key;
}

template <class Value>
Key optional_map(std::string name, std::optional<Value> Settings::*member, std::string about,
                 std::vector<Key> keys) {
  Key key = map(std::move(name), std::move(about), std::move(keys));
  key.size = [member](Item at) -> std::size_t { return (at.settings.*member).has_value(); };
  key.resize = [member](Item at, std::size_t size) {
    at.settings.*member = size > 0 ? std::optional(Value()) : std::nullopt;
  };
  return key;
}

template <class Owner, class Value>
void set_copy(Key& key, Value Owner::*member) {
  key.copy = [member](Item to, Item from) {
    owner<Owner>(to).*member = owner<Owner>(from).*member;
  };
}

template <class Owner, class Value>
Key maps(std::string name, std::vector<Value> Owner::*member, std::string about,
         std::vector<Key> keys) {
  Key key = map(std::move(name), std::move(about), std::move(keys));
  key.form.type = Form::Type::kMaps;
  key.size = [member](Item at) { return (owner<Owner>(at).*member).size(); };
  key.resize = [member](Item at, std::size_t size) { (owner<Owner>(at).*member).resize(size); };
  set_copy(key, member);
  return key;
}

/// The member is a std::string or a Symbol.
template <class Owner, class Text>
Key text(std::string name, Text Owner::*member, std::string about) {
  Key key{std::move(name), std::move(about), {Form::Type::kText}};
  key.read = [member](const Given& given, Item at) {
    owner<Owner>(at).*member = Text(given.file.text(given.value, given.field));
  };
  key.words = [member](Item at) -> std::vector<std::string> {
    if constexpr (std::is_same_v<Text, std::string>) {
      return {yaml_text(owner<Owner>(at).*member)};
    } else {
      return {yaml_text((owner<Owner>(at).*member).str())};
    }
  };
  set_copy(key, member);
  return key;
}

template <class Owner>
Key texts(std::string name, std::vector<std::string> Owner::*member, std::string about) {
  Key key{std::move(name), std::move(about), {Form::Type::kTexts}};
  key.read = [member](const Given& given, Item at) {
    given.for_each([&](const Given& each) {
      (owner<Owner>(at).*member).push_back(each.file.text(each.value, each.field));
    });
  };
  key.words = [member](Item at) {
    std::vector<std::string> words = owner<Owner>(at).*member;
    for (std::string& each : words) each = yaml_text(each);
    return words;
  };
  set_copy(key, member);
  return key;
}

/// `get` and `set` take the number that the form gives to a value.
inline Key computed(std::string name, const Form& form, std::string about,
                    const std::function<std::int64_t(Item)>& get,
                    const std::function<void(Item, std::int64_t)>& set) {
  Key key{std::move(name), std::move(about), form};
  key.read = [form, set](const Given& given, Item at) {
    if (const auto read = given.file.in_form(given.value, given.field, form)) set(at, *read);
  };
  key.words = [form, get](Item at) { return form.words(get(at)); };
  key.copy = [get, set](Item to, Item from) { set(to, get(from)); };
  return key;
}

/// The member is a number, a bool or an enum.
template <class Owner, class Value>
Key scalar(std::string name, Value Owner::*member, const Form& form, std::string about) {
  return computed(
      std::move(name), form, std::move(about),
      [member](Item at) { return static_cast<std::int64_t>(owner<Owner>(at).*member); },
      [member](Item at, std::int64_t value) {
        owner<Owner>(at).*member = static_cast<Value>(value);
      });
}

template <class Owner, class Value>
Key scalar(std::string name, std::optional<Value> Owner::*member, const Form& form,
           std::string about) {
  Key key = computed(
      std::move(name), form, std::move(about),
      [member](Item at) {
        const std::optional<Value>& own = owner<Owner>(at).*member;
        return own ? static_cast<std::int64_t>(*own) : kUnset;
      },
      [member](Item at, std::int64_t value) {
        owner<Owner>(at).*member = static_cast<Value>(value);
      });
  key.takes_null = true;
  set_copy(key, member);
  return key;
}

inline Form one_of(std::vector<std::string> choices) {
  return {Form::Type::kChoice, std::move(choices)};
}
inline Form between(std::int64_t least, std::int64_t most) {
  return {Form::Type::kNumber, {}, {least, most}};
}
inline Form duration(std::int64_t least, std::int64_t most = INT64_MAX) {
  return {Form::Type::kDuration, {}, {least, most}};
}
inline constexpr std::int64_t kMillisecond = 1'000'000;

/// Sets a property of a key, as in with(&Key::is_required, key).
template <class Value>
Key with(Value Key::*property, Key key, std::type_identity_t<Value> value = true) {
  key.*property = std::move(value);
  return key;
}

}  // namespace tessera::config
