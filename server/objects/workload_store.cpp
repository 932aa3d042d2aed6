// SPDX-License-Identifier: Apache-2.0
#include "server/objects/workload_store.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace tessera::live {
namespace {

bool is_unadmitted(const GangPtr& gang) { return gang && !gang->admission && !gang->finished(); }

std::vector<topology::Symbol> hosts_of(const GangPtr& gang) {
  std::vector<topology::Symbol> hosts;
  if (!gang || !gang->admission) return hosts;
  for (const core::PodSetAssignment& pod_set : gang->admission->pod_sets) {
    if (pod_set.levels.empty() || pod_set.levels.back() != topology::hostname_label()) continue;
    for (const auto domain : pod_set.domains) hosts.push_back(domain.values.back());
  }
  return hosts;
}

}  // namespace

void release(core::WorkloadState& gang, std::int64_t now) {
  gang.admission = nullptr;
  gang.checks.clear();
  gang.theirs = gang.started = gang.evicting = false;
  gang.since = now;
}

GangPtr WorkloadStore::find(const std::string& key) const {
  const auto at = gangs_.find(key);
  return at == gangs_.end() ? nullptr : at->second;
}

std::vector<std::string> WorkloadStore::of_source(const std::string& source) const {
  const auto at = by_source_.find(source);
  if (at == by_source_.end()) return {};
  return {at->second.begin(), at->second.end()};
}

std::vector<GangPtr> WorkloadStore::unadmitted() const {
  std::vector<GangPtr> found;
  for (const std::string& key : unadmitted_) {
    if (!touched_.contains(key)) found.push_back(find(key));
  }
  for (const auto& [key, before] : touched_) {
    if (GangPtr gang = find(key); is_unadmitted(gang)) found.push_back(std::move(gang));
  }
  return found;
}

std::set<std::string> WorkloadStore::on_hosts(const std::unordered_set<topology::Symbol>& hosts) {
  if (!by_host_) {
    by_host_.emplace();
    for (const auto& [key, gang] : gangs_) {
      if (!touched_.contains(key)) index_hosts(key, nullptr, gang);
    }
    for (const auto& [key, before] : touched_) index_hosts(key, nullptr, before);
  }
  std::set<std::string> keys;
  for (const topology::Symbol host : hosts) {
    if (const auto at = by_host_->find(host); at != by_host_->end())
      keys.insert(at->second.begin(), at->second.end());
  }
  for (const auto& [key, before] : touched_) {
    keys.erase(key);
    for (const topology::Symbol host : hosts_of(find(key))) {
      if (hosts.contains(host)) keys.insert(key);
    }
  }
  return keys;
}

void WorkloadStore::index_hosts(const std::string& key, const GangPtr& before,
                                const GangPtr& after) {
  for (const topology::Symbol host : hosts_of(before)) {
    std::set<std::string>& keys = (*by_host_)[host];
    keys.erase(key);
    if (keys.empty()) by_host_->erase(host);
  }
  for (const topology::Symbol host : hosts_of(after)) (*by_host_)[host].insert(key);
}

void WorkloadStore::index(const std::string& key, const GangPtr& before, const GangPtr& after) {
  if (is_unadmitted(before)) unadmitted_.erase(key);
  if (is_unadmitted(after)) unadmitted_.insert(key);
  if (by_host_ && !(before && after && before->admission == after->admission))
    index_hosts(key, before, after);
  if (after && after->admission && next_move(key) != Move::kNone) due_.insert(key);
}

GangPtr WorkloadStore::restore(core::WorkloadState gang) {
  const std::string key = gang.workload->key();
  by_source_[gang.source].insert(key);
  GangPtr kept = gangs_[key] = std::make_shared<core::WorkloadState>(std::move(gang));
  index(key, nullptr, kept);
  return kept;
}

void WorkloadStore::put(core::WorkloadState gang) {
  const std::string key = gang.workload->key();
  erase(key);
  by_source_[gang.source].insert(key);
  gangs_[key] = std::make_shared<core::WorkloadState>(std::move(gang));
}

core::WorkloadState& WorkloadStore::edit(const std::string& key) {
  std::shared_ptr<core::WorkloadState>& gang = gangs_.at(key);
  if (touched_.try_emplace(key, gang).second) gang = std::make_shared<core::WorkloadState>(*gang);
  return *gang;
}

void WorkloadStore::erase(const std::string& key) {
  const auto old = gangs_.find(key);
  touched_.try_emplace(touched_.end(), key, old == gangs_.end() ? nullptr : old->second);
  if (old == gangs_.end()) return;
  auto keys = by_source_.find(old->second->source);
  keys.value().erase(key);
  if (keys->second.empty()) by_source_.erase(old->second->source);
  gangs_.erase(key);
}

void WorkloadStore::count_pod(const std::string& key, bool ready, int sign) {
  if (key.empty()) return;
  Pods& pods = pods_[key];
  if (ready) pods.ready += sign;
  if ((pods.bound += sign) == 0) pods_.erase(key);
  if (next_move(key) != Move::kNone) due_.insert(key);
}

WorkloadStore::Move WorkloadStore::next_move(const std::string& key) const {
  const GangPtr gang = find(key);
  if (!gang || !gang->admission) return Move::kNone;
  const auto pods = pods_.find(key);
  if (gang->evicting) return pods == pods_.end() ? Move::kRelease : Move::kNone;
  const core::WorkloadStatus& status = gang->workload->status;
  const bool failed = std::any_of(status.checks.begin(), status.checks.end(), [](const auto& each) {
    return each.state == core::CheckState::kRetry || each.state == core::CheckState::kRejected;
  });
  if (!gang->workload->active || failed) return Move::kEvict;
  if (gang->started) return Move::kNone;
  std::int64_t admitted = 0;
  for (const core::PodSetAssignment& each : gang->admission->pod_sets) admitted += each.count;
  return status.pods_ready || (pods != pods_.end() && pods->second.ready >= admitted) ? Move::kStart
                                                                                      : Move::kNone;
}

std::vector<std::string> WorkloadStore::move_on(std::int64_t now) {
  for (const auto& [key, before] : touched_) {
    if (next_move(key) != Move::kNone) due_.insert(key);
  }
  std::vector<std::string> sources;
  for (const std::string& key : std::exchange(due_, {})) {
    for (Move move = next_move(key); move != Move::kNone; move = next_move(key)) {
      core::WorkloadState& gang = edit(key);
      if (move == Move::kStart) {
        gang.started = true;
      } else if (move == Move::kEvict) {
        gang.evicting = true;
        gang.eviction = gang.workload->active ? core::EvictionReason::kRequested
                                              : core::EvictionReason::kDeactivated;
      } else {
        release(gang, now);
        sources.push_back(gang.source);
      }
    }
  }
  return sources;
}

void WorkloadStore::end_turn() {
  for (const auto& [key, before] : std::exchange(touched_, {})) index(key, before, find(key));
}

}  // namespace tessera::live
