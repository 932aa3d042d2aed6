// SPDX-License-Identifier: Apache-2.0
#include "server/objects/workload_store.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "actors/capacity/state_hash.h"
#include "config/duration.h"
#include "ingest/link/topologies.h"
#include "model/resize.h"
#include "server/objects/follow_pods.h"
#include "server/objects/gang_life.h"
#include "server/objects/gang_orders.h"

namespace tessera::live {
namespace {

bool is_unadmitted(const GangPtr& gang) { return gang && !gang->admission && !gang->finished(); }

std::vector<topology::Symbol> hosts_of(const GangPtr& gang) {
  std::vector<topology::Symbol> hosts;
  if (!gang || !gang->admission) return hosts;
  for (const core::PodSetAssignment& pod_set : gang->admission->pod_sets) {
    if (!pod_set.names_hosts()) continue;
    for (const auto domain : pod_set.domains) hosts.push_back(domain.values.back());
  }
  return hosts;
}

void count_levels(const GangPtr& before, const GangPtr& after,
                  std::map<topology::NamedLevel, std::int64_t>& gangs) {
  if (before && after && before->workload == after->workload) return;
  for (const auto& [gang, sign] : {std::pair(after.get(), 1), std::pair(before.get(), -1)}) {
    if (gang == nullptr) continue;
    for (const topology::NamedLevel& level : ingest::named_levels(*gang->workload)) {
      if ((gangs[level] += sign) == 0) gangs.erase(level);
    }
  }
}

/// Returns INT64_MIN unless the gang is a preempted one of a load test.
std::int64_t end_of_grace(const GangPtr& gang) {
  if (!gang || !gang->evicting || !gang->preempted || !is_of_load_test(*gang->workload))
    return INT64_MIN;
  return topology::saturating_add(gang->eviction_began,
                                  gang->workload->grace_seconds * config::kNanosPerSecond);
}

std::uint64_t place_hash(const std::string& namespace_name, const std::string& queue) {
  return core::text_hash(namespace_name) + (queue.empty() ? 0 : 31 * core::text_hash(queue));
}

}  // namespace

std::size_t bytes_of(const core::Workload& workload) {
  constexpr std::size_t kGang = 400, kPodSet = 600;
  return kGang + workload.queue.size() + kPodSet * workload.gang.pod_sets.size();
}

bool is_of_load_test(const core::Workload& workload) {
  const auto selects_test_nodes = [](const solver::PodSet& pods) {
    const auto& selector = pods.filter.node_selector;
    return std::any_of(selector.begin(), selector.end(),
                       [](const auto& label) { return label.first.view() == kLoadTestLabel; });
  };
  const std::vector<solver::PodSet>& all = workload.gang.pod_sets;
  return !all.empty() && std::all_of(all.begin(), all.end(), selects_test_nodes);
}

bool may_run(const GangPtr& gang) { return gang && gang->may_start() && !gang->evicting; }

GangPtr WorkloadStore::find(const std::string& key) const {
  const auto at = gangs_.find(key);
  return at == gangs_.end() ? nullptr : at->second;
}

GangPtr WorkloadStore::find_as_of_last_turn(const std::string& key) const {
  const auto before = touched_.find(key);
  return before == touched_.end() ? find(key) : before->second;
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

std::vector<topology::NamedLevel> WorkloadStore::named_levels() const {
  std::map<topology::NamedLevel, std::int64_t> now = gangs_by_level_;
  for (const auto& [key, before] : touched_) count_levels(before, find(key), now);
  std::vector<topology::NamedLevel> named;
  for (const auto& [level, gangs] : now) named.push_back(level);
  return named;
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

bool WorkloadStore::has_any(const std::string& namespace_name, const std::string& queue) const {
  return gangs_by_place_.contains(place_hash(namespace_name, queue));
}

void WorkloadStore::count_use(const core::Workload& workload, int sign) {
  bytes_ = sign > 0 ? bytes_ + bytes_of(workload) : bytes_ - bytes_of(workload);
  if (!is_of_load_test(workload)) real_ += sign;
  for (const std::uint64_t place : {place_hash(workload.namespace_name, ""),
                                    place_hash(workload.namespace_name, workload.queue)}) {
    if ((gangs_by_place_[place] += sign) == 0) gangs_by_place_.erase(place);
  }
}

void WorkloadStore::index(const std::string& key, const GangPtr& before, const GangPtr& after) {
  count_levels(before, after, gangs_by_level_);
  if (!before || !after || before->workload != after->workload) {
    if (after) count_use(*after->workload, 1);
    if (before) count_use(*before->workload, -1);
  }
  if (is_unadmitted(before)) unadmitted_.erase(key);
  if (is_unadmitted(after)) unadmitted_.insert(key);
  if (by_host_ && !(before && after && before->admission == after->admission))
    index_hosts(key, before, after);
  if (after && after->admission) look_at(key);
  if (before && before->evicting) in_grace_.erase({end_of_grace(before), key});
  if (end_of_grace(after) > now_) in_grace_.emplace(end_of_grace(after), key);
}

void WorkloadStore::advance(std::int64_t now) {
  now_ = now;
  while (next_deadline() <= now && !in_grace_.empty())
    look_at(in_grace_.extract(in_grace_.begin()).value().second);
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

void WorkloadStore::count_pod(const core::PodRecord& pod, bool ready, int sign) {
  const std::string& key = pod.workload;
  if (key.empty()) return;
  Pods& pods = pods_[key];
  if (ready) pods.ready += sign;
  if (!ready && !pod.terminating) pods.unready += sign;
  if (sign > 0) {
    pods.bound.insert(&pod);
  } else if (pods.bound.erase(&pod); pods.bound.empty()) {
    pods_.erase(key);
  }
  look_at(key);
}

void WorkloadStore::note_new_pod(const std::string& key) {
  const GangPtr gang = find(key);
  if (may_run(gang) && !gang->theirs && !awaits_orders_) with_new_pods_.insert(key);
}

void WorkloadStore::note_ended_pod(const core::PodRecord& pod) {
  if (may_run(find(pod.workload))) ended_pods_.emplace(pod.workload, pod.node.str());
}

std::unordered_set<std::string_view> WorkloadStore::nodes_in_use(const std::string& key) const {
  std::unordered_set<std::string_view> nodes;
  const auto pods = pods_.find(key);
  if (pods == pods_.end()) return nodes;
  for (const core::PodRecord* pod : pods->second.bound) {
    if (!pod->terminating) nodes.insert(pod->node.view());
  }
  return nodes;
}

void WorkloadStore::replace_slices(std::int64_t now) {
  std::set<std::pair<std::int64_t, std::string>> slices;  // The oldest comes first.
  for (const auto& [key, before] : touched_) {
    const GangPtr gang = find(key);
    if (gang && gang->waits() && !gang->workload->replaces.empty())
      slices.emplace(gang->workload->created, key);
  }
  for (const auto& [created, key] : slices) {
    const std::shared_ptr<const core::Workload> asked = find(key)->workload;
    if (!asked->active || !asked->invalid.empty() || !find(key)->waits()) continue;
    GangPtr old = find(asked->replaces);
    if (!may_run(old)) old = earlier_slice(*asked);
    if (!old || old->theirs || !core::differs_only_in_size(*old->workload, *asked)) continue;
    succeed(edit(key), edit(old->workload->key()), now);
  }
}

GangPtr WorkloadStore::earlier_slice(const core::Workload& slice) const {
  const auto age = [](const core::Workload& each) { return std::tie(each.created, each.name); };
  GangPtr found;
  for (const auto& [key, gang] : all()) {
    const core::Workload& other = *gang->workload;
    if (other.replaces == slice.replaces && other.namespace_name == slice.namespace_name &&
        (may_run(gang) || (gang->waits() && age(other) < age(slice))) &&
        (!found || age(other) < age(*found->workload)))
      found = gang;
  }
  return found;
}

void WorkloadStore::follow_pods(const Nodes& nodes) {
  for (const std::string& key : std::exchange(with_new_pods_, {})) {
    const GangPtr gang = find(key);
    const auto pods = pods_.find(key);
    if (!may_run(gang) || gang->theirs || gang->shed || pods == pods_.end()) continue;
    if (auto moved =
            admission_at_pods(*gang, {pods->second.bound.begin(), pods->second.bound.end()}, nodes))
      move_to_pods(edit(key), std::move(moved));
  }
}

bool WorkloadStore::take(const core::GangOrder& order, std::int64_t now) {
  const GangPtr old = find(order.workload);
  if (!old || !applies_to(order, *old)) return false;
  due_.insert(order.workload);
  if (order.what == core::GangOrder::What::kStarted) reported_ready_.insert(order.workload);
  follow_order(order, edit(order.workload), now);
  return true;
}

bool WorkloadStore::take(const core::TakeBack& order, std::int64_t now) {
  const GangPtr old = find(order.workload);
  if (!old || !is_current(order, *old)) return false;
  due_.insert(order.workload);
  take_back(edit(order.workload), order, now);
  return true;
}

void WorkloadStore::await_acknowledgements(bool awaits) {
  awaits_acknowledgements_ = awaits;
  if (awaits) return;
  for (const auto& [key, count] : std::exchange(open_evicts_, {})) look_at(key);
}

void WorkloadStore::count_evict(const std::string& key, int sign) {
  if ((open_evicts_[key] += sign) <= 0) forget_evicts(key);
}

void WorkloadStore::forget_evicts(const std::string& key) {
  open_evicts_.erase(key);
  look_at(key);
}

void WorkloadStore::reject(const std::string& key) {
  rejected_.insert(key);
  due_.insert(key);
}

void WorkloadStore::look_at(const std::string& key) {
  if (observe(key) != Observation::kNone) due_.insert(key);
}

/// An eviction that began in this turn gets its effect only when the turn ends.
bool WorkloadStore::awaits_acknowledgement(const std::string& key) const {
  if (awaits_orders_) return !find(key)->stopped;
  if (!awaits_acknowledgements_ || is_of_load_test(*find(key)->workload)) return false;
  const auto before = touched_.find(key);
  return open_evicts_.contains(key) || (before != touched_.end() && may_run(before->second) &&
                                        (find(key)->evicting || !before->second->shed));
}

Observation WorkloadStore::observe(const std::string& key) const {
  using enum Observation;
  const GangPtr gang = find(key);
  if (!gang || !gang->admission) return kNone;
  // In a cluster, Kueue watches the pods of a Workload, and ends its admission.
  if (awaits_orders_ && gang->stored)
    return may_run(gang) && !gang->started && !gang->workload->status.evicted ? kPodsReady : kNone;
  const auto pods = pods_.find(key);
  if (gang->evicting) {
    const bool still_runs = !awaits_orders_ && (pods != pods_.end() || end_of_grace(gang) > now_);
    return still_runs || awaits_acknowledgement(key) ? kNone : kPodsGone;
  }
  if (!gang->workload->active || gang->deactivated || rejected_.contains(key)) return kDeactivated;
  const core::WorkloadStatus& status = gang->workload->status;
  const bool failed = std::any_of(status.checks.begin(), status.checks.end(), [](const auto& each) {
    return each.state == core::CheckState::kRetry || each.state == core::CheckState::kRejected;
  });
  if (failed) return kCheckFailed;
  if (status.evicted) return kNone;
  if (gang->shed && !awaits_acknowledgement(key) &&
      (awaits_orders_ || pods == pods_.end() ||
       std::ssize(pods->second.bound) <= gang->admission->pods()))
    return kShedPodsGone;
  if (gang->started) return observe_recovery(key);
  const std::int64_t admitted = gang->admission->pods();
  return status.pods_ready || reported_ready_.contains(key) ||
                 (pods != pods_.end() && pods->second.ready >= admitted)
             ? kPodsReady
             : kNone;
}

/// A pod that is missing may have succeeded, so only its lost host or its successor shows a
/// failure.
Observation WorkloadStore::observe_recovery(const std::string& key) const {
  const GangPtr gang = find(key);
  const auto pods = pods_.find(key);
  const bool has_lost_host = std::any_of(gang->broken.begin(), gang->broken.end(),
                                         [](const auto& each) { return each.lost; });
  const bool unready = watches_recovery_ && (gang->ready_withdrawn || has_lost_host ||
                                             (pods != pods_.end() && pods->second.unready > 0));
  if (unready == (gang->unready_since != INT64_MIN)) return Observation::kNone;
  return unready ? Observation::kPodsUnready : Observation::kPodsReady;
}

std::map<std::string, Observation> WorkloadStore::observations() const {
  std::map<std::string, Observation> found;
  const auto add = [&](const std::string& key) {
    if (const Observation seen = observe(key); seen != Observation::kNone) found[key] = seen;
  };
  for (const std::string& key : due_) add(key);
  for (const auto& [key, before] : touched_) add(key);
  return found;
}

void WorkloadStore::end_observations() {
  due_.clear();
  rejected_.clear();
  reported_ready_.clear();
}

void WorkloadStore::end_turn() {
  ended_pods_.clear();
  for (const auto& [key, before] : std::exchange(touched_, {})) index(key, before, find(key));
}

}  // namespace tessera::live
