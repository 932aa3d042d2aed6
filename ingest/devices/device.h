// SPDX-License-Identifier: Apache-2.0
// Device: one entry of a ResourceSlice, with the attributes and capacities that selectors read.
#pragma once

#include <algorithm>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <vector>

namespace tessera::ingest {

/// A cluster has many devices, so their fields are packed into one text.
class DeviceFields {
 public:
  enum class Section : char { kAttributes = 'a', kCapacity = 'c' };
  enum class Type : char {
    kBool = 'b',
    kInt = 'i',
    kString = 's',
    kQuantity = 'q',
    kVersion = 'v',
    kOther = '?'
  };
  struct Field {
    Type type;
    std::string_view text;
  };

  /// `name` is as the slice has it, with or without a domain.
  void add(Section section, std::string_view name, Field field) {
    packed_.append(key_of(section, name))
        .append(1, static_cast<char>(field.type))
        .append(field.text);
    has_other_type_ = has_other_type_ || field.type == Type::kOther;
  }
  bool has_other_type() const { return has_other_type_; }

  std::optional<Field> find(Section section, std::string_view name) const {
    const std::string key = key_of(section, name);
    const std::size_t at = packed_.find(key);
    if (at == std::string::npos || at + key.size() == packed_.size()) return std::nullopt;
    const std::string_view rest = std::string_view(packed_).substr(at + key.size() + 1);
    return Field{static_cast<Type>(packed_[at + key.size()]), rest.substr(0, rest.find('\0'))};
  }

  /// Returns the name of each field, and its type and text.
  std::vector<std::pair<std::string_view, std::string_view>> all() const {
    std::vector<std::pair<std::string_view, std::string_view>> fields;
    for (const auto part : std::views::split(packed_, '\0')) {
      const std::string_view field(part);
      const std::size_t end = field.find('\1');
      if (end > 0 && end != std::string_view::npos)
        fields.emplace_back(field.substr(1, end - 1), field.substr(end + 1));
    }
    return fields;
  }

 private:
  static std::string key_of(Section section, std::string_view name) {
    return std::string{'\0', static_cast<char>(section)}.append(name) += '\1';
  }

  std::string packed_;
  bool has_other_type_ = false;
};

/// Amounts in thousandths, by "SET/COUNTER". The parts of one GPU share such counters.
using Counters = std::vector<std::pair<std::string, std::int64_t>>;

struct Device {
  std::string name;
  DeviceFields fields = {};
  bool is_tainted = false;
  bool is_ordinary = true;  // A part of a GPU, or the device of a ComputeDomain's daemon, is not.
  bool is_shared = false;   // Several claims can have it at once.
  Counters consumes = {};
  /// Of a shared device, these are its capacities, and what a request uses unless it says
  /// otherwise.
  Counters capacities = {}, usual_shares = {};

  Counters shares_for(const Counters& requested) const {
    Counters shares = usual_shares;
    for (auto& [capacity, amount] : shares) {
      const auto own = std::ranges::find(requested, capacity, &Counters::value_type::first);
      if (own != requested.end()) amount = own->second;
    }
    return shares;
  }
};

}  // namespace tessera::ingest
