// SPDX-License-Identifier: Apache-2.0
// Follows changes of nodes and pods in live worlds.
#include <algorithm>

#include "actors/cache/cluster_cache.h"

namespace tessera::core {

WorldState ClusterCache::take_state() {
  WorldState state = std::move(state_);
  std::vector<topology::NodeRecord>& nodes = state.own_nodes;
  std::erase_if(nodes, [this](const auto& node) { return deleted_.contains(node.name); });
  for (auto& [name, node] : added_) nodes.push_back(std::move(node));
  const auto before = [](const auto& a, const auto& b) { return a.name.view() < b.name.view(); };
  const auto rest = std::is_sorted_until(nodes.begin(), nodes.end(), before);
  std::sort(rest, nodes.end(), before);
  std::inplace_merge(nodes.begin(), rest, nodes.end(), before);
  state.nodes = nodes;
  return state;
}

bool ClusterCache::counts_by_domain() const {
  return current_->spares().any() || !current_->claims().all().empty();
}

void ClusterCache::forget_other_worlds() {
  empty_ = nullptr;
  any_broken_.reset();
  healthy_ = nullptr;
}

ClusterCache::Followed ClusterCache::add_node(const topology::NodeRecord& record) {
  stale_ = stale_ || counts_by_domain() || !cluster_->may_add(record);
  if (stale_) {
    added_.insert_or_assign(record.name, record);
    return {false, std::nullopt};
  }
  forget_other_worlds();
  const topology::NodeId node{static_cast<std::uint32_t>(state_.nodes.size())};
  state_.own_nodes.push_back(record);
  state_.nodes = state_.own_nodes;
  stale_ = !cluster_->add_node(state_.nodes, current_->scratch_capacity(), current_->live_index());
  return stale_ ? Followed{false, std::nullopt} : Followed{true, node};
}

ClusterCache::Followed ClusterCache::update_node(const topology::NodeRecord& record) {
  const std::optional<topology::NodeId> node = cluster_->number_of(record.name.view());
  if (!node) return add_node(record);
  if (deleted_.erase(record.name) > 0) {
    cluster_->set_deleted(*node, false);
    stale_ = stale_ || counts_by_domain() || may_claim_deleted_;
  }
  const topology::NodeRecord before =
      std::exchange(state_.own_nodes[topology::index(*node)], record);
  stale_ = stale_ || (counts_by_domain() && before.labels != record.labels);
  if (stale_) return {false, std::nullopt};
  forget_other_worlds();
  stale_ =
      !cluster_->update_node(*node, before, current_->scratch_capacity(), current_->live_index());
  if (stale_) return {false, std::nullopt};
  current_->spares().follow(*node, current_->scratch_capacity());
  return {true, node};
}

ClusterCache::Followed ClusterCache::delete_node(Symbol name) {
  added_.erase(name);
  const std::optional<topology::NodeId> node = cluster_->number_of(name.view());
  if (!node || deleted_.contains(name)) return {};
  // These see nodes that take no pods too.
  stale_ = stale_ || counts_by_domain() || cluster_->mixes_leaves();
  topology::NodeRecord down = state_.nodes[topology::index(*node)];
  down.ready = false;
  const Followed followed = update_node(down);
  deleted_.insert(name);
  cluster_->set_deleted(*node, true);
  return followed;
}

void ClusterCache::index_pod(const PodRecord& pod) {
  if (!pod.workload.empty()) {
    pods_of_[pod.workload][pod.node.str()].emplace(pod.namespace_name, pod.name);
  }
}

std::vector<const PodRecord*> ClusterCache::pods_of(const std::string& workload) const {
  std::vector<const PodRecord*> pods;
  const auto found = pods_of_.find(workload);
  if (found == pods_of_.end()) return pods;
  for (const auto& [node, keys] : found->second) {
    for (const PodKey& key : keys) pods.push_back(&state_.pods.at(key));
  }
  return pods;
}

std::vector<const PodRecord*> ClusterCache::pods_of(const std::string& workload,
                                                    std::string_view node) const {
  std::vector<const PodRecord*> pods;
  const auto found = pods_of_.find(workload);
  if (found == pods_of_.end()) return pods;
  const auto here = found->second.find(node);
  if (here == found->second.end()) return pods;
  for (const PodKey& key : here->second) pods.push_back(&state_.pods.at(key));
  return pods;
}

std::vector<const PodRecord*> ClusterCache::settling_pods(const Admitted& admitted) const {
  if (profile_.pod_usage != config::PodUsage::kAll || !has_domains(*admitted.admission)) return {};
  return pods_to_seat(*admitted.workload, pods_of(admitted.workload->key()));
}

const Admitted* ClusterCache::holder(const PodRecord& pod) {
  if (pod.workload.empty()) return nullptr;
  if (!gang_of_) {
    gang_of_.emplace();
    for (const auto& [gang, admitted] : state_.live) (*gang_of_)[admitted.workload->key()] = gang;
  }
  const auto gang = gang_of_->find(pod.workload);
  return gang == gang_of_->end() ? nullptr : &state_.live.at(gang->second);
}

const Admitted* ClusterCache::assigned(const PodRecord& pod) {
  const Admitted* admitted = profile_.pod_usage == config::PodUsage::kAll ? holder(pod) : nullptr;
  return admitted != nullptr && has_domains(*admitted->admission) ? admitted : nullptr;
}

void ClusterCache::recount(const std::vector<const PodRecord*>& pods, const Admitted* admitted) {
  std::vector<std::optional<topology::NodeId>> before;
  for (const PodRecord* pod : pods) {
    before.push_back(current_->discount_pod(*pod));
    if (!pod->kai_queue.empty())
      current_->count_quota(*pod, admitted == nullptr || !stands_for(*admitted->workload, *pod));
  }
  const bool stood_for = admitted != nullptr && has_domains(*admitted->admission) &&
                         profile_.pod_usage == config::PodUsage::kAll;
  std::vector<const PodRecord*> counted = pods;
  if (stood_for) {
    const std::vector<const PodRecord*> to_seat = pods_to_seat(*admitted->workload, pods);
    const std::set<const PodRecord*> seats(to_seat.begin(), to_seat.end());
    std::erase_if(counted, [&seats](const PodRecord* pod) { return seats.count(pod) > 0; });
    const std::vector<const PodRecord*> strays =
        find_strays(*cluster_, current_->held().at(admitted->gang), *admitted->workload,
                    *admitted->admission, to_seat);
    counted.insert(counted.end(), strays.begin(), strays.end());
  }
  for (const PodRecord* pod : counted) current_->count_pod(*pod, profile_.pod_usage);
  const auto& now = current_->others().counted;
  for (std::size_t i = 0; i < pods.size(); ++i) {
    const bool counts = now.count({pods[i]->namespace_name, pods[i]->name}) > 0;
    if (before[i].has_value() == counts) continue;
    touched_.push_back(before[i] ? *before[i] : *cluster_->find_node(pods[i]->node.view()));
  }
}

void ClusterCache::recount_near(const PodRecord& pod, const Admitted& admitted) {
  const std::vector<Held::Pods>& parts = current_->held().at(admitted.gang).pods;
  const bool by_node = std::all_of(parts.begin(), parts.end(), [&](const Held::Pods& part) {
    return cluster_->cells()->nodes(part.cell).size() == 1;
  });
  recount(by_node ? pods_of(pod.workload, pod.node.view()) : pods_of(pod.workload), &admitted);
}

ClusterCache::Followed ClusterCache::update_pod(const PodRecord& record) {
  const PodKey key{record.namespace_name, record.name};
  Followed followed = delete_pod(key);
  state_.pods.insert_or_assign(key, record);
  index_pod(record);
  if (stale_ || !followed.in_place) return {false, std::nullopt};
  if (!record.kai_queue.empty()) {
    const Admitted* held = holder(record);
    current_->count_quota(record, held == nullptr || !stands_for(*held->workload, record));
  }
  if (const Admitted* admitted = assigned(record)) {
    if (current_->held().at(admitted->gang).follows_pods) return {false, std::nullopt};
    recount_near(record, *admitted);
    return followed;
  }
  const std::optional<topology::NodeId> node = current_->count_pod(record, profile_.pod_usage);
  // A bound pod never moves. If it is on another node, it is another pod with the same name.
  if (node && followed.node && *node != *followed.node) touched_.push_back(*followed.node);
  return {true, node ? node : followed.node};
}

ClusterCache::Followed ClusterCache::delete_pod(const PodKey& key) {
  const auto at = state_.pods.find(key);
  if (at == state_.pods.end()) return {};
  const PodRecord record = at->second;
  state_.pods.erase(at);
  const auto of_workload = pods_of_.find(record.workload);
  if (of_workload != pods_of_.end()) {
    const auto on_node = of_workload->second.find(record.node.view());
    on_node->second.erase(key);
    if (on_node->second.empty()) of_workload->second.erase(on_node);
    if (of_workload->second.empty()) pods_of_.erase(of_workload);
  }
  if (stale_ || state_.exclusive.contains(record.workload)) return {false, std::nullopt};
  if (!record.kai_queue.empty()) current_->count_quota(record, false);
  const Followed followed{true, current_->discount_pod(record)};
  if (const Admitted* admitted = assigned(record)) {
    if (current_->held().at(admitted->gang).follows_pods) return {false, std::nullopt};
    recount_near(record, *admitted);
  }
  return followed;
}

}  // namespace tessera::core
