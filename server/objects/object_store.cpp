// SPDX-License-Identifier: Apache-2.0
#include "server/objects/object_store.h"

#include <algorithm>
#include <utility>

#include "actors/capacity/state_hash.h"
#include "model/codec/record_text.h"

namespace tessera::live {

ObjectPtr ObjectStore::find(const std::string& key) const {
  const auto at = entries_.find(key);
  return at == entries_.end() ? nullptr : at->second->object;
}

ObjectStore::Entry& ObjectStore::store(const std::string& key, ObjectPtr object) {
  constexpr std::size_t kNameBytes = 200;
  auto at = entries_.find(key);
  if (at == entries_.end()) {
    auto made = std::make_unique<Entry>();
    const std::string_view own_key = made->key = key;
    at = entries_.emplace(own_key, std::move(made)).first;
  }
  Entry& entry = *at->second;
  if (entry.object) bytes_ -= entry.object->size() + kNameBytes;
  if (object) {
    bytes_ += object->size() + kNameBytes;
    entry.is_pod = object->kind->is_pod();
  }
  entry.object = std::move(object);
  return entry;
}

void ObjectStore::forget(const Entry& entry) { entries_.erase(std::string_view(entry.key)); }

void ObjectStore::take(const Change& change, Probe probe) {
  const Object& object = *change.object;
  if (change.edit) {
    const std::string key = object.namespace_name + "/" + object.name;
    const GangPtr gang = gangs_.find(key);
    if (!gang) return;
    mark(gang->source);
    if (!change.deleted) {
      gangs_.edit(key).version = object.version;  // a second write in this turn must name it
      gangs_.edit(key).edits = edits_of(object, *gang->workload);
      pending_[entries_.at(gang->source).get()].cause.changed = true;
    } else if (gang->finished()) {
      gangs_.edit(key).expired = true;
    } else {
      gangs_.erase(key);  // its job makes a new one
    }
    return;
  }
  const std::string own_key = object.key();
  const bool was_there = find(own_key) != nullptr;
  Entry& entry = store(own_key, change.deleted ? nullptr : change.object);
  if (object.kind->part != ApiKind::Part::kMember) {
    if (object.kind->part == ApiKind::Part::kNode) {
      entry.node =
          probe.node ? std::make_shared<topology::NodeRecord>(*std::move(probe.node)) : nullptr;
      cluster_.set_node(topology::Symbol(object.name), entry.node);
    } else {
      cluster_.set_definition(object, change.deleted);
    }
    if (change.deleted) forget(entry);
    return;
  }
  for (const std::string& key : change.anew) {
    if (!gangs_.find(key)) continue;
    core::WorkloadState& gang = gangs_.edit(key);
    release(gang, gang.since);
    gang.given = 0;
  }
  Pending& pending = pending_[&entry];
  pending.cause = {true, change.fact || pending.cause.fact};
  pending.is_new = !pending.cause.fact && (pending.is_new || !was_there);
  pending.alone = std::move(probe.alone);
  pending.ready = probe.ready;
  pending.ties = probe.ties;
  for (const std::uint64_t tie : entry.ties()) probe.ties.push_back(tie);
  families_.set_ties(entry, std::move(probe.ties));
}

void ObjectStore::mark(const std::string& key) {
  if (const auto at = entries_.find(key); at != entries_.end())
    pending_[at->second.get()].whole = true;
}

void ObjectStore::mark(const Stale& stale) {
  if (!stale.any()) return;
  for (auto& [entry, pending] : pending_) pending.alone.reset();
  for (const GangPtr& gang : gangs_.unadmitted()) {
    const core::Workload& workload = *gang->workload;
    if (stale.all || (stale.trees && workload.gang.is_tree()) ||
        stale.namespaces.contains(workload.namespace_name))
      mark(gang->source);
  }
  if (!stale.all) return;
  // An object that made no gang may make one now.
  for (const auto& [key, entry] : entries_) {
    const bool member = !entry->object || entry->object->kind->part == ApiKind::Part::kMember;
    if (member && !entry->is_pod && gangs_.of_source(entry->key).empty()) mark(entry->key);
  }
}

void ObjectStore::add_cluster_inputs() {
  for (const auto& [name, node] : derived_.cluster.nodes) {
    derived_.inputs.push_back(node ? core::Input(core::NodeUpdate{*node})
                                   : core::Input(core::NodeDelete{name}));
  }
  if (derived_.cluster.definitions) derived_.inputs.emplace_back(*derived_.cluster.definitions);
}

Derived ObjectStore::derive(std::int64_t now, std::uint64_t seq) {
  now_ = now;
  seq_ = seq;
  uids_ = 0;
  derived_.cluster = cluster_.derive();
  add_cluster_inputs();
  mark(derived_.cluster.stale);
  while (!pending_.empty()) read_pending();
  for (const core::Input& input : derived_.inputs)
    derived_.hash += core::text_hash(core::text_of_value(input));
  for (const auto& [key, before] : gangs_.touched()) {
    const GangPtr gang = gangs_.find(key);
    derived_.hash += core::text_hash(gang ? core::text_of_value(*gang) : key);
    for (const GangPtr& each : {before, gang}) {
      if (!each || each->admission) continue;
      const auto& groups = each->workload->gang.groups;
      const bool runs = std::any_of(groups.begin(), groups.end(),
                                    [](const auto& group) { return !group.running.empty(); });
      if (runs && each->workload->gang.has_exclusive_group()) derived_.restarts = true;
    }
  }
  return std::exchange(derived_, {});
}

std::vector<core::Input> ObjectStore::read_again(const std::vector<std::string>& released) {
  for (const std::string& key : released) mark(gangs_.find(key)->source);
  while (!pending_.empty()) read_pending();
  return std::exchange(derived_, {}).inputs;
}

void ObjectStore::restore(Saved entry) {
  if (entry.object->kind->part == ApiKind::Part::kDefinition) return take({entry.object}, {});
  Entry& stored = store(entry.object->key(), entry.object);
  if (entry.node) cluster_.set_node(entry.node->name, entry.node);
  if (entry.pod) gangs_.count_pod(entry.pod->workload, entry.ready, 1);
  families_.set_ties(stored, std::move(entry.ties));
  static_cast<Kept&>(stored) = std::move(static_cast<Kept&>(entry));
}

std::vector<ObjectPtr> ObjectStore::workloads_of(const Object& owner) {
  std::vector<ObjectPtr> found;
  for (const Entry* each : family_of(*entries_.at(owner.key()), false)) {
    if (!each->object || !each->object->kind->is_workload() || owner.kind->is_workload()) continue;
    for (const Linked::Gang& gang : cluster_.reader().link({each->object.get()}).gangs) {
      const core::Origin& origin = gang.workload.origin;
      if (origin.kind == owner.kind->kind && origin.name == owner.name &&
          (origin.uid.empty() || origin.uid == owner.uid))
        found.push_back(each->object);
    }
  }
  return found;
}

}  // namespace tessera::live
