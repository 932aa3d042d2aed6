// SPDX-License-Identifier: Apache-2.0
// How ObjectStore reads the families that changed, and brings gangs and pods up to date.
#include <algorithm>
#include <map>
#include <memory>

#include "ingest/fields/api_names.h"
#include "model/codec/record_text.h"
#include "server/objects/object_store.h"

namespace tessera::live {
namespace {

using Entry = ObjectStore::Entry;

std::vector<const Object*> objects_of(const std::vector<Entry*>& family) {
  std::vector<const Object*> objects;
  for (const Entry* each : family) {
    if (each->object) objects.push_back(each->object.get());
  }
  return objects;
}

/// Deletions first, so that their names are free; then by arrival.
bool arrived_before(const Entry* a, const Entry* b) {
  const auto version = [](const Entry* each) { return each->object ? each->object->version : 0; };
  return version(a) != version(b) ? version(a) < version(b) : a->key < b->key;
}

}  // namespace

ObjectStore::Family ObjectStore::family_of(Entry& entry, bool pods) {
  Family family;
  for (Families::Member* each : families_.family(entry, pods))
    family.push_back(static_cast<Entry*>(each));
  std::sort(family.begin(), family.end(),
            [](const Entry* a, const Entry* b) { return a->key < b->key; });
  return family;
}

void ObjectStore::read_pending() {
  Family order;
  for (const auto& [entry, pending] : pending_) order.push_back(entry);
  std::sort(order.begin(), order.end(), arrived_before);
  std::map<const Entry*, std::size_t> places;     // in `groups`, by the first owner
  std::vector<std::pair<Family, Family>> groups;  // pods, and their owners
  for (Entry* entry : order) {
    const auto pending = pending_.find(entry);
    if (pending == pending_.end()) continue;  // read with its family
    Family owners = entry->is_pod && !pending->second.whole ? family_of(*entry, false) : Family();
    std::erase(owners, entry);
    if (owners.empty()) {
      read_family(family_of(*entry, true));
      continue;
    }
    const auto [at, is_new] = places.try_emplace(owners[0], groups.size());
    if (is_new || groups[at->second].second != owners) {
      at->second = groups.size();
      groups.emplace_back(Family(), std::move(owners));
    }
    groups[at->second].first.push_back(entry);
  }
  for (const auto& [pods, owners] : groups) {
    if (pending_.contains(pods[0]) && !read_pods_alone(pods, owners))
      read_family(family_of(*pods[0], true));
  }
}

/// A pod of an admitted gang changes nothing but itself, so the other pods need not be read. False:
/// these are no such pods.
bool ObjectStore::read_pods_alone(const Family& pods, const Family& owners) {
  std::vector<std::string> keys;
  Names names;
  for (const Entry* owner : owners) {
    for (std::string& key : gangs_.of_source(owner->key)) {
      const GangPtr gang = gangs_.find(key);
      if (!gang->admission || gang->of_pods) return false;
      if (gang->stored) names[identity_of(*gang->workload, true)] = key;
      keys.push_back(std::move(key));
    }
  }
  if (keys.empty()) return false;
  for (const Entry* pod : pods) {
    if (!gangs_.of_source(pod->key).empty()) return false;
  }
  Family part = owners;
  part.insert(part.end(), pods.begin(), pods.end());
  const auto records = pods_of(part, keys, names);
  if (records.unknown_gangs) return false;
  for (const core::PodRecord& record : records.pods) {
    if (record.workload.empty()) return false;
  }
  take_pods(pods, records.pods);
  for (Entry* pod : pods) done(*pod);
  return true;
}

void ObjectStore::read_family(const Family& family) {
  std::optional<Linked> linked;
  if (family.size() == 1) linked = std::move(pending_.at(family[0]).alone);
  if (!linked) linked = cluster_.reader().link(objects_of(family));
  std::vector<std::string> keys;
  Names names = end_gangs(family, *linked, keys);
  const std::vector<std::string> unread = keys;
  bool as_loaded = keys.empty();  // the pods of `linked` name the right gangs
  std::stable_partition(linked->gangs.begin(), linked->gangs.end(),
                        [](const auto& each) { return each.stored; });
  for (Linked::Gang& read : linked->gangs) {
    const std::string loaded_key = read.workload.key();
    std::string& key = names[identity_of(read.workload, read.stored)];
    keys.push_back(key = take_gang(std::move(read), key));
    as_loaded = as_loaded && key == loaded_key && !gangs_.find(key)->admission;
  }
  if (!as_loaded && !linked->pods.empty()) linked->pods = pods_of(family, keys, names).pods;
  take_pods(family, linked->pods);

  std::map<std::string_view, const core::PodRecord*> first_pods;
  for (const core::PodRecord& pod : linked->pods) first_pods.emplace(pod.workload, &pod);
  for (const std::string& key : unread) {
    const GangPtr old = gangs_.find(key);
    if (!old || old->stored) continue;
    const auto pod = first_pods.find(key);
    if (old->of_pods && pod == first_pods.end()) {
      gangs_.erase(key);
      continue;
    }
    // Nothing is read for it, but what clients changed still counts.
    take_gang({*old->workload, old->of_pods
                                   ? pod_kind().key(pod->second->namespace_name, pod->second->name)
                                   : old->source},
              key);
  }
  for (Entry* entry : family) done(*entry);
}

/// Ends the gangs of the family that its objects no longer make, and returns the others. `unread`
/// gets those that stay though nothing was read for them: their pods run, or their job cannot be
/// read now.
ObjectStore::Names ObjectStore::end_gangs(const Family& family, const Linked& linked,
                                          std::vector<std::string>& unread) {
  Names names;
  for (const Linked::Gang& read : linked.gangs) names[identity_of(read.workload, read.stored)];
  for (const Entry* entry : family) {
    for (const std::string& key : gangs_.of_source(entry->key)) {
      const GangPtr gang = gangs_.find(key);
      if (const auto at = names.find(identity_of(*gang->workload, gang->stored));
          at != names.end()) {
        at->second = key;
        continue;
      }
      const bool there = entry->object && entry->object->uid == gang->workload->origin.uid;
      const bool unreadable = there && (!linked.refused.empty() ||
                                        (!entry->object->kind->built_in && linked.gangs.empty()));
      if (gang->admission && !gang->stored && (gang->of_pods || unreadable)) {
        unread.push_back(key);
      } else {
        gangs_.erase(key);
      }
    }
  }
  return names;
}

/// `key`: of the gang so far; empty: it is new. Returns its key.
std::string ObjectStore::take_gang(Linked::Gang read, const std::string& key) {
  core::Workload& workload = read.workload;
  Entry& source = *entries_.at(read.source);
  const auto pending = pending_.find(&source);
  const Cause cause = pending == pending_.end() ? Cause() : pending->second.cause;
  core::WorkloadState gang;
  if (const GangPtr old = gangs_.find(key); old && old->stored == read.stored) {
    gang = *old;
    workload.name = old->workload->name;
    workload.uid = old->workload->uid;
  } else if (read.stored) {
    // A gang that was made with this name gets another.
    if (const GangPtr other = gangs_.find(workload.key())) mark(other->source);
    gang.stored = true;
    gang.since = now_;
  } else {
    const std::string base = workload.name;
    for (int attempt = 0; gangs_.find(workload.key()) ||
                          find(workload_kind().key(workload.namespace_name, workload.name));
         ++attempt)
      workload.name =
          ingest::with_hash(base, identity_of(workload, false) + std::to_string(attempt));
    // A new job stands where it came: before a Workload object that came later in this turn.
    const bool of_new = pending != pending_.end() && pending->second.is_new;
    workload.uid = uid_behind(of_new ? source.object->uid : new_uid(now_, seq_ + 1, 0), ++uids_);
    gang.of_pods = workload.origin.api_version == "v1";
    gang.since = now_;
  }
  std::string taken = workload.key();
  if (update_gang(gang, std::move(read), cause, now_)) gangs_.put(std::move(gang));
  return taken;
}

/// The bound pods, linked as a dump with the admitted ones of these gangs would link them.
ObjectStore::BoundPods ObjectStore::pods_of(const Family& family,
                                            const std::vector<std::string>& keys,
                                            const Names& names) {
  std::vector<const core::WorkloadState*> held;
  for (const std::string& key : keys) {
    const GangPtr gang = gangs_.find(key);
    if (gang && gang->admission && !gang->stored) held.push_back(gang.get());
  }
  Linked linked = cluster_.reader().link(objects_of(family), held);
  BoundPods out{std::move(linked.pods)};
  Names renamed;
  for (const Linked::Gang& read : linked.gangs) {
    if (read.source.empty()) continue;
    const auto at = names.find(identity_of(read.workload, read.stored));
    out.unknown_gangs = out.unknown_gangs || at == names.end();
    renamed[read.workload.key()] = at == names.end() ? "" : at->second;
  }
  for (core::PodRecord& pod : out.pods) {
    if (const auto at = renamed.find(pod.workload); at != renamed.end()) pod.workload = at->second;
  }
  return out;
}

/// `pods`: by name.
void ObjectStore::take_pods(const Family& family, const std::vector<core::PodRecord>& pods) {
  for (Entry* entry : family) {
    if (!entry->is_pod) continue;
    const std::string_view name = entry->object ? std::string_view(entry->object->name) : "";
    const auto at = std::partition_point(pods.begin(), pods.end(),
                                         [&](const auto& pod) { return pod.name < name; });
    if (entry->pod) gangs_.count_pod(entry->pod->workload, entry->ready, -1);
    if (const auto pending = pending_.find(entry); pending != pending_.end())
      entry->ready = pending->second.ready.value_or(entry->ready);
    if (at == pods.end() || at->name != name) {
      if (entry->pod)
        derived_.inputs.emplace_back(core::PodDelete{entry->pod->namespace_name, entry->pod->name});
      entry->pod = nullptr;
      continue;
    }
    gangs_.count_pod(at->workload, entry->ready, 1);
    if (entry->pod && core::text_of_value(*entry->pod) == core::text_of_value(*at)) continue;
    entry->pod = std::make_shared<core::PodRecord>(*at);
    derived_.inputs.emplace_back(core::PodUpdate{*at});
  }
}

void ObjectStore::done(Entry& entry) {
  const auto pending = pending_.extract(&entry);
  if (pending && pending.mapped().ties)
    families_.set_ties(entry, *std::move(pending.mapped().ties));
  if (!entry.object) forget(entry);
}

}  // namespace tessera::live
