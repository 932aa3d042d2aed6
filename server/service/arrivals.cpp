// SPDX-License-Identifier: Apache-2.0
#include "server/service/arrivals.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <utility>

#include "topology/cores.h"

namespace tessera::server {

void Arrivals::follow(std::uint64_t seq, std::int64_t now) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(seq_, seq) != seq) stamped_ = 0;
  now_ = std::max(now_, now);
}

void Arrivals::follow(live::ClusterObjects& cluster) {
  const std::lock_guard lock(mutex_);
  if (!newest_ || newest_->edition() != cluster.reader().edition())
    newest_ = cluster.reader().twin();
}

void Arrivals::stamp(std::vector<api::Write>& writes, std::int64_t now) {
  const std::lock_guard lock(mutex_);
  now_ = std::max(now_, now);
  for (api::Write& each : writes) {
    each.time = now_;
    each.uid = live::new_uid(now_, seq_, ++stamped_);
  }
}

void Arrivals::read(std::vector<api::Write>& writes, const api::WriteBounds& bounds,
                    const WatchCache& stored, bool alone) {
  constexpr std::size_t kMostThreads = 4;
  const auto cores = static_cast<std::size_t>(topology::usable_cores());
  if (const std::lock_guard lock(mutex_); newest_ && (readers_.empty() || readers_[0] != newest_))
    readers_ = {newest_};
  if (readers_.empty()) return;
  const std::size_t threads = alone ? std::min(cores, kMostThreads) : 1;
  while (readers_.size() < threads) readers_.push_back(readers_[0]->twin());

  const api::IsStored is_stored = [&](const live::ApiKind& kind, const live::Manifest& sent) {
    return static_cast<bool>(stored.find(kind, sent.namespace_name, sent.name));
  };
  std::atomic<std::size_t> next = 0, replicas = 0;
  const auto work = [&](live::FamilyReader* reader) {
    for (std::size_t i = 0; replicas < api::kMostReplicasInTurn && (i = next++) < writes.size();) {
      api::read_ahead(*reader, writes[i], bounds, is_stored);
      if (writes[i].ahead) replicas += writes[i].ahead->probe.further_gangs();
    }
  };
  std::vector<std::future<void>> others;
  for (std::size_t i = 1; i < threads; ++i) others.push_back(std::async(work, readers_[i].get()));
  work(readers_[0].get());
  for (std::future<void>& each : others) each.get();
}

}  // namespace tessera::server
