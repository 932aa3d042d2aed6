// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/pod_index.h"

namespace tessera::kubernetes {
namespace {

template <class Map>
const typename Map::mapped_type& entry_or_empty(const Map& map, const std::string& key) {
  static const typename Map::mapped_type kEmpty{};
  const auto found = map.find(key);
  return found == map.end() ? kEmpty : found->second;
}

void erase_member(std::unordered_map<std::string, Members>& groups, const std::string& group,
                  const std::string& member) {
  const auto found = groups.find(group);
  if (found == groups.end()) return;
  found->second.erase(member);
  if (found->second.empty()) groups.erase(found);
}

std::string key_beside(const Pod& pod, const std::string& name) {
  return Name{pod.name.namespace_name, name}.key();
}

}  // namespace

void PodIndex::add(Pod& pod) {
  if (pod.managed && !pod.released() && !pod.terminating) waiting_[pod.name.key()] = &pod;
  if (pod.ends_at != 0 && pod.released()) terminating_[pod.name.key()] = &pod;
  if (!pod.claim.empty()) note_claim(pod);
  if (pod.awaits_workload) awaiting_[key_beside(pod, pod.workload)][pod.name.name] = &pod;
  if (!pod.workload.empty()) of_workload_[key_beside(pod, pod.workload)][pod.name.name] = &pod;
  if (!pod.gang.empty()) members_[pod.gang][pod.name.name] = &pod;
  if (!pod.record.empty()) released_[key_beside(pod, pod.record)].live[pod.name.name] = &pod;
}

void PodIndex::remove(const Pod& pod) {
  if (pod.managed) waiting_.erase(pod.name.key());
  if (pod.terminating) terminating_.erase(pod.name.key());
  if (!pod.claim.empty()) erase_member(claiming_, pod.claimant, pod.name.key());
  if (pod.awaits_workload) erase_member(awaiting_, key_beside(pod, pod.workload), pod.name.name);
  if (!pod.workload.empty())
    erase_member(of_workload_, key_beside(pod, pod.workload), pod.name.name);
  if (!pod.gang.empty()) erase_member(members_, pod.gang, pod.name.name);
  if (pod.record.empty()) return;
  const std::string record = key_beside(pod, pod.record);
  released_.at(record).live.erase(pod.name.name);
  erase_if_empty(record);
}

void PodIndex::add_success(const Pod& pod, std::string_view slot) {
  const std::string record = key_beside(pod, pod.record);
  succeeded_[pod.name.key()] = record;
  released_[record].succeeded[pod.name.name] = slot;
}

void PodIndex::remove_success(const Name& name) {
  const auto known = succeeded_.extract(name.key());
  if (!known) return;
  released_.at(known.mapped()).succeeded.erase(name.name);
  erase_if_empty(known.mapped());
}

void PodIndex::erase_if_empty(const std::string& record) {
  const auto found = released_.find(record);
  if (found->second.live.empty() && found->second.succeeded.empty()) released_.erase(found);
}

const Members& PodIndex::members(const std::string& gang_uid) const {
  return entry_or_empty(members_, gang_uid);
}

const Members& PodIndex::awaiting(const Name& workload) const {
  return entry_or_empty(awaiting_, workload.key());
}

const Members& PodIndex::of_workload(const Name& workload) const {
  return entry_or_empty(of_workload_, workload.key());
}

const Released& PodIndex::released(const Name& record) const {
  return entry_or_empty(released_, record.key());
}

const Members& PodIndex::claiming(const std::string& job_uid) const {
  return entry_or_empty(claiming_, job_uid);
}

const Pod* PodIndex::any_own_pod() const {
  if (!waiting_.empty()) return waiting_.begin()->second;
  for (const auto& [record, pods] : released_) {
    if (!pods.live.empty()) return pods.live.begin()->second;
  }
  return nullptr;
}

}  // namespace tessera::kubernetes
