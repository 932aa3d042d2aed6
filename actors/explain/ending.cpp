// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/ending.h"

#include <algorithm>

namespace tessera::core {

void Ending::add(std::optional<GangId> gang, std::span<const std::size_t> pods) {
  if (gang) gangs_.push_back(*gang);
  pods_.insert(pods_.end(), pods.begin(), pods.end());
}

ClusterUsage& Ending::books(const RefusedCase& refused) const {
  LastEnding& last = *refused.last_ending;
  // Books without holdings cannot open a lock, so they serve only while the rows are the same.
  const auto rows = refused.worlds->current().capacity().resources();
  const auto same_rows = [&](std::span<const Symbol> own) {
    return std::equal(rows.begin(), rows.end(), own.begin(), own.end());
  };
  if (last.books && last.gangs == gangs_ && last.pods == pods_ &&
      same_rows(last.books->capacity().resources()))
    return *last.books;
  std::vector<const PodRecord*> pods;
  pods.reserve(pods_.size());
  for (const std::size_t pod : pods_) pods.push_back(&refused.inventory->pods[pod]);
  last.gangs = gangs_;
  last.pods = pods_;
  last.books.reset();
  last.books.emplace(refused.worlds->current().without(gangs_, pods));
  return *last.books;
}

}  // namespace tessera::core
