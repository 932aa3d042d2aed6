// SPDX-License-Identifier: Apache-2.0
// The decision hash of a run: hash(i) = roll(hash(i-1), the decisions' text of cycle i), from zero.
#pragma once

#include <array>
#include <cstdint>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "model/cycle_record.h"

namespace tessera::actors {

using Hash = std::array<std::uint8_t, 32>;  // SHA-256

/// SHA-256 of the hash before and one more body.
Hash roll(const Hash& before, std::string_view body);

/// Computes the hash from the records, which come in the order of their cycles. One owner.
class TrailingHash {
 public:
  /// `in_background`: another thread hashes each batch of records while the next is collected.
  explicit TrailingHash(bool in_background);

  void add(std::shared_ptr<const core::CycleRecord> record);
  /// Of all records.
  Hash finish();

 private:
  void hand_over();

  bool in_background_;
  std::vector<std::shared_ptr<const core::CycleRecord>> batch_;
  Hash hash_{};
  std::future<void> hashing_;  // last: it uses the others
};

}  // namespace tessera::actors
