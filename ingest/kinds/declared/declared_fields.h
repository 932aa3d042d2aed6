// SPDX-License-Identifier: Apache-2.0
// DeclaredFields: the keys that the paths of ResourceInterfaces name, by the kind that they read.
// A value. The Kubernetes connector keeps only such fields of the objects that it stores.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace tessera::ingest {

class DeclaredFields {
 public:
  /// How much of a field is read.
  enum class Extent : std::uint8_t { kNothing, kValue, kAllBelow };
  /// A path that begins at `$owner` may read an object of any kind but Pod.
  static constexpr std::string_view kAnyOwner = "*";

  void add(std::string_view kind, std::string_view key, Extent extent) {
    Extent& known = by_kind_[std::string(kind)][std::string(key)];
    if (extent > known) ++changes_;
    known = std::max(known, extent);
  }
  void add(const DeclaredFields& other) {
    for (const auto& [kind, keys] : other.by_kind_) {
      for (const auto& [key, extent] : keys) add(kind, key, extent);
    }
  }

  Extent extent_of(std::string_view kind, std::string_view key) const {
    return std::max(find(kind, key), kind == "Pod" ? Extent::kNothing : find(kAnyOwner, key));
  }
  /// It grows whenever extent_of() gets another result.
  std::size_t changes() const { return changes_; }

 private:
  Extent find(std::string_view kind, std::string_view key) const {
    const auto keys = by_kind_.find(kind);
    if (keys == by_kind_.end()) return Extent::kNothing;
    const auto found = keys->second.find(key);
    return found == keys->second.end() ? Extent::kNothing : found->second;
  }

  std::map<std::string, std::map<std::string, Extent, std::less<>>, std::less<>> by_kind_;
  std::size_t changes_ = 0;
};

}  // namespace tessera::ingest
