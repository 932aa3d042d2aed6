// SPDX-License-Identifier: Apache-2.0
// Arrivals: what is done to writes before the intake has them. They get their time and uid, and the
// new objects of a large batch are read while the intake is busy with earlier ones.
//
// No answer depends on what was read here: check_write() takes it only if it still holds.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include "server/api/write.h"
#include "server/views/watch_cache.h"

namespace tessera::server {

class Arrivals {
 public:
  /// Smaller batches are not worth another thread.
  static constexpr std::size_t kLargeBatch = 32;

  /// By the intake, at its start and after each turn: the number and the time of its last row.
  void follow(std::uint64_t seq, std::int64_t now);
  /// By the intake, when it gets a large batch: the next ones are read with these definitions.
  void follow(live::ClusterObjects& cluster);

  /// Any thread. Uids sort by the calls, and behind all that the journal has.
  void stamp(std::vector<api::Write>& writes, std::int64_t now);
  /// One thread at a time. Passes over what `stored` has. `alone`: the intake has nothing to do, so
  /// more threads may help.
  void read(std::vector<api::Write>& writes, const api::WriteBounds& bounds,
            const WatchCache& stored, bool alone);

 private:
  using Reader = std::shared_ptr<live::FamilyReader>;

  std::mutex mutex_;  // of the next four
  std::uint64_t seq_ = 0, stamped_ = 0;
  std::int64_t now_ = 0;
  Reader newest_;

  std::vector<Reader> readers_;  // of read(): one for each thread
};

}  // namespace tessera::server
