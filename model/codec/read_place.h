// SPDX-License-Identifier: Apache-2.0
// ReadPlace: where the reader of a record is. Used by read_record.cpp only.
#pragma once

#include <string>
#include <string_view>

#include "topology/text/result.h"

namespace tessera::core {

/// The place in the record that is being read, and the first fault.
class ReadPlace {
 public:
  /// Notes the first fault. Always returns false.
  bool fault(std::string message) {
    if (!error_.message.empty()) return false;
    error_.message = std::move(message);
    error_.where.field = path_;
    return false;
  }
  const Error& error() const { return error_; }

  /// Reads a part. A fault in it is reported with the place of the part.
  template <class Read>
  bool inside(std::string_view key, Read&& read_part) {
    const std::size_t before = path_.size();
    if (before > 0) path_ += '.';
    path_ += key;
    const bool good = read_part();
    path_.resize(before);
    return good;
  }
  template <class Read>
  bool inside(std::size_t position, Read&& read_part) {
    const std::size_t before = path_.size();
    path_ += '[' + std::to_string(position) + ']';
    const bool good = read_part();
    path_.resize(before);
    return good;
  }

 private:
  std::string path_;
  Error error_;
};

}  // namespace tessera::core
