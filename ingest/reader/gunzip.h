// SPDX-License-Identifier: Apache-2.0
// Gunzip: unpacks gzip members that follow each other, piece by piece. One thread at a time.
//
// As for `gzip -t`, only zero bytes may follow the last member.
#pragma once

#include <zlib.h>

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace tessera::reader {

class Gunzip {
 public:
  Gunzip();
  ~Gunzip();
  Gunzip(const Gunzip&) = delete;
  Gunzip& operator=(const Gunzip&) = delete;

  /// Removes what it has read from `packed`, and returns the number of bytes written to `room`. If
  /// they fill it, more may follow without further input.
  std::size_t unpack(std::string_view& packed, std::span<char> room);
  /// Empty as long as the data is good.
  const std::string& fault() const { return fault_; }
  /// True if the data may end here.
  bool is_whole() const { return ended_; }

 private:
  z_stream stream_ = {};
  bool ended_ = false, padded_ = false;
  std::string fault_;
};

}  // namespace tessera::reader
