// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/read_ahead.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <thread>
#include <utility>

namespace tessera::actors {

void ReadAhead::read(live::LiveObjects& objects, std::vector<api::Write>& writes,
                     const api::WriteBounds& bounds, std::int64_t now) {
  constexpr std::size_t kWritesAThread = 16, kMostThreads = 4;
  static const std::size_t kCores = std::thread::hardware_concurrency();
  const std::size_t threads = std::min({writes.size() / kWritesAThread, kCores, kMostThreads});
  if (threads < 2) return;
  live::ClusterObjects& cluster = objects.cluster();
  if (std::exchange(definitions_, cluster.definitions()) != cluster.definitions()) readers_.clear();
  while (readers_.size() < threads - 1) readers_.push_back(cluster.reader().twin());

  std::atomic<std::size_t> next = 0;
  const auto work = [&](live::FamilyReader* reader) {
    for (std::size_t i = 0; (i = next++) < writes.size();)
      api::read_ahead(objects, *reader, writes[i], bounds, now);
  };
  std::vector<std::future<void>> others;
  for (std::size_t i = 0; i < threads - 1; ++i)
    others.push_back(std::async(work, readers_[i].get()));
  work(&cluster.reader());
  for (std::future<void>& each : others) each.get();
}

}  // namespace tessera::actors
