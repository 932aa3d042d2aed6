// SPDX-License-Identifier: Apache-2.0
// CycleSink: takes the record of each cycle before the cycle is committed.
//
// One owner: the sink's actor. Records come in the order of their cycles. No sink writes to disk:
// the server keeps a journal of its own (server/journal).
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

class CycleSink {
 public:
  virtual ~CycleSink() = default;
  /// Returns the value for CycleRecord::hash.
  virtual Hash append(const std::shared_ptr<const core::CycleRecord>& record) = 0;
};

/// SHA-256 of the hash before and one more body.
Hash roll(const Hash& before, std::string_view body);

/// Keeps the decision hash: hash(i) = roll(hash(i-1), the decisions' text of cycle i), from zero.
class HashingSink : public CycleSink {
 public:
  Hash append(const std::shared_ptr<const core::CycleRecord>& record) override;

 private:
  Hash hash_{};
  std::string body_;  // used again, so that its memory is kept
};

/// The same hash for an engine without a sink. One owner.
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
  HashingSink sink_;
  Hash hash_{};
  std::future<void> hashing_;  // last: it uses the others
};

}  // namespace tessera::actors
