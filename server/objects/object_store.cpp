// SPDX-License-Identifier: Apache-2.0
#include "server/objects/object_store.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "actors/capacity/state_hash.h"
#include "ingest/fields/api_names.h"
#include "ingest/link/claims.h"
#include "ingest/objects/job_parts.h"
#include "model/codec/record_text.h"
#include "server/objects/gang_life.h"
#include "server/objects/gang_size.h"
#include "server/objects/replaced_groups.h"
#include "server/objects/resizing.h"

namespace tessera::live {
namespace {

std::uint64_t hash_of(const core::LeafPlace& place) {
  std::uint64_t hash = core::text_hash(place.path);
  for (const std::int64_t number :
       {place.first_rank, place.segment.value_or(-1), place.first_of_role, place.slice_size})
    hash = hash * 31 + static_cast<std::uint64_t>(number);
  return hash;
}

using Entry = ObjectStore::Entry;

std::vector<const Object*> objects_of(const std::vector<Entry*>& family) {
  std::vector<const Object*> objects;
  for (const Entry* each : family) {
    if (each->object) objects.push_back(each->object.get());
  }
  return objects;
}

/// A gang whose admission could not be stored must not preempt. One that runs does not grow.
void limit_size(const Nodes& nodes, const core::WorkloadState& gang, core::Workload& workload) {
  const auto limit = exceeded_node_limit(workload.total_pods(), nodes);
  if (!limit || workload.status.quota_reserved) return;
  const std::string why = "it has " + std::to_string(workload.total_pods()) +
                          " pods, but an admission can name at most " + std::to_string(*limit) +
                          " nodes of this cluster: split the workload";
  if (gang.admission) {
    workload.held_by = "its size: " + why;
  } else {
    workload.invalid.push_back({ErrorCode::kConflict, why});
  }
}

/// Deletions first, so that their names are free; then by arrival.
bool arrived_before(const Entry* a, const Entry* b) {
  const auto version = [](const Entry* each) { return each->object ? each->object->version : 0; };
  return version(a) != version(b) ? version(a) < version(b) : a->key < b->key;
}

/// Returns true if the object is a Workload, or a job whose status may say that its pods run.
bool may_show_pods(const ObjectPtr& object) {
  if (!object || object->kind->part != ApiKind::Part::kMember || object->kind->is_pod())
    return false;
  return object->kind == &workload_kind() || object->sizes()[2] > 0;
}

}  // namespace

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
  if (object && !entry.object) ++by_namespace_[object->namespace_name];
  if (entry.object && !object && --by_namespace_[entry.object->namespace_name] == 0)
    by_namespace_.erase(entry.object->namespace_name);
  if (entry.is_pod) pod_count_ = pod_count_ + (object ? 1 : 0) - (entry.object ? 1 : 0);
  jobs_with_status_ =
      jobs_with_status_ + (may_show_pods(object) ? 1 : 0) - (may_show_pods(entry.object) ? 1 : 0);
  entry.object = std::move(object);
  return entry;
}

void ObjectStore::forget(const Entry& entry) { entries_.erase(std::string_view(entry.key)); }

std::size_t ObjectStore::count_in(const std::string& namespace_name) const {
  const auto at = by_namespace_.find(namespace_name);
  return at == by_namespace_.end() ? 0 : at->second;
}

std::size_t ObjectStore::growth(const Object& object, const Probe& probe) const {
  if (!probe.alone || probe.only_replicas || object.kind->is_pod()) return 0;
  std::size_t after = 0, before = 0;
  for (const Linked::Gang& each : probe.alone->gangs) after += bytes_of(each.workload);
  for (const std::string& key : gangs_.of_source(object.key()))
    before += bytes_of(*gangs_.find(key)->workload);
  return after - std::min(after, before);
}

/// One of the server's own Workloads may come back as an object and be deleted in the same turn.
/// Its gang ends, as it would in two turns, and its job makes a new one.
void ObjectStore::end_returned_workload(const Object& object) {
  const std::string key = object.namespace_name + "/" + object.name;
  const GangPtr gang = gangs_.find(key);
  if (!gang || gang->stored || gang->workload->uid != object.uid) return;
  mark(gang->source);
  gangs_.erase(key);
}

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
  const ObjectPtr was_there = find(own_key);
  if (change.deleted && was_there && object.kind->is_workload()) end_returned_workload(*was_there);
  growth_in_turn_ += growth(object, probe);
  replicas_in_turn_ += probe.further_gangs();
  Entry& entry = store(own_key, change.deleted ? nullptr : change.object);
  if (object.kind->part != ApiKind::Part::kMember) {
    if (object.kind->part == ApiKind::Part::kNode) {
      entry.node =
          probe.node ? std::make_shared<topology::NodeRecord>(*std::move(probe.node)) : nullptr;
      cluster_.set_node(topology::Symbol(object.name), entry.node);
    } else if (probe.slice) {
      cluster_.set_slice(object.name, *std::move(probe.slice));
    } else {
      cluster_.set_definition(object, change.deleted);
      if (object.kind->kind == "ResourceClaimTemplate") {
        const std::uint64_t tie = claim_tie(object.namespace_name, object.name);
        if (!families_.wanting(tie).empty()) cluster_.use_templates({tie});
      }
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
  const auto [at, is_first] = pending_.try_emplace(&entry);
  Pending& pending = at->second;
  if (probe.only_replicas || probe.has_allocations) probe.alone.reset();
  pending.only_replicas = is_first ? probe.only_replicas : std::nullopt;
  pending.cause = {true, change.fact || pending.cause.fact, false,
                   change.resizes || pending.cause.resizes};
  pending.is_new = !pending.cause.fact && (pending.is_new || !was_there);
  pending.alone = std::move(probe.alone);
  pending.ready = probe.ready;
  pending.ties = probe.ties;
  cluster_.use_templates(probe.ties);
  for (const std::uint64_t tie : entry.ties()) probe.ties.push_back(tie);
  families_.set_ties(entry, std::move(probe.ties));
}

/// The size of a PodGroup also depends on its slots and its finished pods.
bool ObjectStore::take(const core::GangOrder& order, std::int64_t now) {
  const bool applies = gangs_.take(order, now);
  const GangPtr gang = gangs_.find(order.workload);
  if (applies && gang->admission && gang->workload->is_made_of_pods()) mark(gang->source);
  return applies;
}

void ObjectStore::mark(const std::string& key) {
  if (const auto at = entries_.find(key); at != entries_.end())
    pending_[at->second.get()].whole = true;
}

/// Marks the gangs that may lack the default class or queue, also those that are admitted.
void ObjectStore::mark_takers_of_defaults() {
  const bool has_class = cluster_.has_default_priority_class();
  for (const auto& [key, gang] : gangs_.all()) {
    const core::Workload& workload = *gang->workload;
    if (gang->stored || gang->finished() || workload.queue_is_kai) continue;
    const bool lacks_class = workload.priority_class.empty() || workload.pod_priority_class;
    const bool lacks_queue =
        workload.queue.empty() &&
        ingest::has_default_queue(*cluster_.definitions(), workload.namespace_name);
    if ((has_class && lacks_class) || lacks_queue) mark(gang->source);
  }
}

/// What no gang uses makes none stale, and the gangs need not be looked at.
void ObjectStore::drop_unused(Stale& stale) const {
  for (const std::string& name : std::exchange(stale.classes, {}))
    stale.all = stale.all || asked_classes_[core::text_hash(name) % asked_classes_.size()];
  for (const auto& [namespace_name, name] : std::exchange(stale.local_queues, {}))
    stale.trees = stale.trees || gangs_.has_any(namespace_name, name);
  std::erase_if(stale.namespaces, [&](const std::string& name) { return !gangs_.has_any(name); });
}

void ObjectStore::mark(Stale stale) {
  for (const std::uint64_t claim : stale.allocations) {
    for (Families::Member* each : families_.wanting(claim)) {
      if (each->is_pod) pending_.try_emplace(static_cast<Entry*>(each));
    }
  }
  if (!stale.any()) return;
  for (auto& [entry, pending] : pending_) pending.alone.reset();
  if (stale.all || stale.classes.contains(std::string(ingest::kDefaultName)))
    mark_takers_of_defaults();
  drop_unused(stale);
  if (!stale.any()) return;
  if (stale.all) asked_classes_.reset();
  for (const std::uint64_t claim : stale.claims) {
    for (Families::Member* each : families_.wanting(claim))
      pending_[static_cast<Entry*>(each)].whole = true;
  }
  for (const GangPtr& gang : gangs_.unadmitted()) {
    const core::Workload& workload = *gang->workload;
    // A template that stands in another object, such as a runtime, may have come after its job.
    if (!stale.claims.empty() && !ingest::missing_claim(workload).empty()) mark(gang->source);
    // The queue of a managed gang says which requests of its pods need quota.
    // A preferred affinity is honored only if the queue has its level.
    const auto prefers = [](const solver::PodSet& each) {
      return each.topology.preferred.has_value();
    };
    const std::vector<solver::PodSet>& pod_sets = workload.gang.pod_sets;
    const bool depends_on_queue = workload.gang.is_tree() || gang->managed ||
                                  !workload.not_honoured.empty() ||
                                  std::any_of(pod_sets.begin(), pod_sets.end(), prefers);
    if (stale.all || (stale.trees && depends_on_queue) ||
        stale.namespaces.contains(workload.namespace_name))
      mark(gang->source);
  }
  if (!stale.all) return;
  for (const auto& [key, gang] : gangs_.all()) {
    if (!only_managed_ || !gang->admission) continue;
    // A gang tree ignores the changes of its objects while its Topology is missing.
    if (gang->workload->gang.is_tree() ||
        gang->workload->held_by != cluster_.unreadable_queue_of(*gang->workload))
      mark(gang->source);
  }
  // An object that made no gang may make one now.
  for (const auto& [key, entry] : entries_) {
    if (entry->is_pod) continue;
    const bool member = !entry->object || entry->object->kind->part == ApiKind::Part::kMember;
    if (member && gangs_.of_source(entry->key).empty()) mark(entry->key);
  }
}

/// The status of a job shows that it runs only while no pod at all is known.
void ObjectStore::mark_active_jobs() {
  if (jobs_with_status_ == 0) return;
  for (const GangPtr& gang : gangs_.unadmitted()) {
    const ObjectPtr source = find(gang->source);
    if (gang->stored || (source && source->sizes()[2] > 0)) mark(gang->source);
  }
}

void ObjectStore::add_cluster_inputs() {
  for (const auto& [name, node] : derived_.cluster.nodes) {
    derived_.inputs.push_back(node ? core::Input(core::NodeUpdate{*node})
                                   : core::Input(core::NodeDelete{name}));
  }
  if (derived_.cluster.definitions) derived_.inputs.emplace_back(*derived_.cluster.definitions);
}

/// The engine gets a level in the same turn as the first gang that names it.
void ObjectStore::follow_named_levels() {
  names_other_levels_ = false;
  std::optional<core::Redefine> changed = cluster_.name_levels(gangs_.named_levels());
  if (!changed) return;
  // One input stands for both changes of this turn, directly after those of the nodes.
  auto at = derived_.inputs.begin() + std::ssize(derived_.cluster.nodes);
  if (derived_.cluster.definitions) at = derived_.inputs.erase(at);
  derived_.inputs.emplace(at, *changed);
  derived_.cluster.definitions = std::move(changed);
}

Derived ObjectStore::derive(std::int64_t now, std::uint64_t seq, bool has_engine) {
  now_ = now;
  seq_ = seq;
  uids_ = growth_in_turn_ = replicas_in_turn_ = 0;
  derived_.cluster = cluster_.derive();
  add_cluster_inputs();
  mark(derived_.cluster.stale);
  if (std::exchange(knows_pods_, pod_count_ > 0) != (pod_count_ > 0)) mark_active_jobs();
  while (!pending_.empty()) read_pending();
  follow_named_levels();
  gangs_.follow_pods(cluster_.nodes());
  if (!has_engine) return std::exchange(derived_, {});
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

Derived ObjectStore::read_again(const std::vector<std::string>& released) {
  for (const std::string& key : released) mark(gangs_.find(key)->source);
  while (!pending_.empty()) read_pending();
  gangs_.forget_new_pods();
  names_other_levels_ = gangs_.named_levels() != cluster_.named_levels();
  return std::exchange(derived_, {});
}

void ObjectStore::restore(Saved entry) {
  if (entry.object->kind->part == ApiKind::Part::kDefinition) return take({entry.object}, {});
  Entry& stored = store(entry.object->key(), entry.object);
  if (entry.node) cluster_.set_node(entry.node->name, entry.node);
  knows_pods_ = pod_count_ > 0;
  if (entry.pod) gangs_.count_pod(*entry.pod, entry.ready, 1);
  families_.set_ties(stored, std::move(entry.ties));
  static_cast<Kept&>(stored) = std::move(static_cast<Kept&>(entry));
}

void ObjectStore::end_restore() {
  if (!gangs_.all().empty()) asked_classes_.set();  // a snapshot does not say what they asked for
  cluster_.use_all_templates();
  cluster_.derive();
  cluster_.name_levels(gangs_.named_levels());
  mark_takers_of_defaults();  // The release that wrote the snapshot may have had no defaults.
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
    if (const auto only = pending->second.only_replicas;
        only && !pending->second.whole && read_new_status(*entry, *only))
      continue;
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
  for (const std::string& source : std::exchange(emptied_, {})) mark(source);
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
  if (keys.empty() || ingest::control_of(*gangs_.find(keys[0])->workload).is_sized_by_pods)
    return false;
  for (const Entry* pod : pods) {
    if (!gangs_.of_source(pod->key).empty()) return false;
  }
  Family part = owners;
  part.insert(part.end(), pods.begin(), pods.end());
  BoundPods records = pods_of(part, keys, names);
  if (records.unknown_gangs) return false;
  for (const core::PodRecord& record : records.pods) {
    if (record.workload.empty()) return false;
  }
  // A pod that waits may be a new member of a PodGroup, or show what a gang needs in order to grow.
  const auto exist =
      std::count_if(pods.begin(), pods.end(), [](auto pod) { return !!pod->object; });
  const auto running = std::count_if(records.pods.begin(), records.pods.end(),
                                     [](const auto& pod) { return !pod.terminating; });
  if (running < std::ssize(pods) && gangs_.find(keys[0])->workload->is_made_of_pods()) return false;
  const auto is_news = [&](const core::GangSeat& seat) {
    const GangPtr gang = gangs_.find(seat.gang);
    return gang && gang->admission && corrects_forecast(seat, *gang);
  };
  if (exist > std::ssize(records.pods) &&
      std::any_of(records.seats.begin(), records.seats.end(), is_news))
    return false;
  take_pods(pods, records.pods);
  take_seats(std::move(records.seats), {});
  // A gang that only its pods kept, such as a replica after scaling down, ends with the last one.
  const bool deleted = std::any_of(pods.begin(), pods.end(), [](auto pod) { return !pod->object; });
  for (Entry* pod : pods) done(*pod);
  for (const std::string& key : keys) {
    if (deleted && !gangs_.has_pods(key)) emptied_.push_back(gangs_.find(key)->source);
  }
  return true;
}

/// A new status costs what it changes, however many replicas the object has. False: the whole
/// family must be read.
bool ObjectStore::read_new_status(Entry& entry, ingest::ReplicaRange replicas) {
  if (replicas.begin < replicas.end && !entry.ignores_ready_count) {
    if (!Families::is_alone(entry)) return false;
    Linked linked = cluster_.reader().link_replicas(*entry.object, replicas);
    for (const Linked::Gang& read : linked.gangs) {
      const GangPtr gang = gangs_.find(read.workload.key());
      if (!gang || identity_of(*gang->workload, gang->stored) != identity_of(read.workload, false))
        return false;
    }
    for (Linked::Gang& read : linked.gangs) {
      const std::string key = read.workload.key();
      take_gang(std::move(read), key);
    }
  }
  done(entry);
  return true;
}

void ObjectStore::read_family(const Family& family) {
  std::optional<Linked> linked;
  if (family.size() == 1) linked = std::move(pending_.at(family[0]).alone);
  if (!linked) linked = cluster_.reader().link(objects_of(family));
  for (const std::string& name : linked->asked_classes)
    asked_classes_.set(core::text_hash(name) % asked_classes_.size());
  if (!only_managed_) list_bound_members(family, *linked);
  const std::size_t read_gangs = linked->gangs.size();
  const auto replaced =
      only_managed_ ? take_replaced_groups(gangs_, *linked) : std::vector<ReplacedGroup>();
  std::vector<std::string> keys;
  Names names = end_gangs(family, *linked, keys);
  const std::vector<std::string> unread = keys;
  bool as_loaded = keys.empty() &&
                   linked->gangs.size() == read_gangs;  // the pods of `linked` name the right gangs
  std::stable_partition(linked->gangs.begin(), linked->gangs.end(),
                        [](const auto& each) { return each.stored; });
  Names renamed;
  for (Linked::Gang& read : linked->gangs) {
    const std::string loaded_key = read.workload.key();
    std::string& key = names[identity_of(read.workload, read.stored)];
    keys.push_back(key = take_gang(std::move(read), key));
    if (key != loaded_key) renamed[loaded_key] = key;
    as_loaded = as_loaded && key == loaded_key && !gangs_.find(key)->admission;
  }
  for (const auto& [heir, gang] : replaced) inherit(gangs_.edit(names.at(heir)), gang, now_);
  if (!as_loaded && !linked->pods.empty()) linked->pods = pods_of(family, keys, names).pods;
  take_pods(family, linked->pods);
  take_seats(std::move(linked->seats), renamed);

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
    take_gang({*old->workload,
               old->of_pods ? pod_kind().key(pod->second->namespace_name, pod->second->name)
                            : old->source,
               false,
               false,
               {false, old->suspended, old->managed}},
              key);
  }
  for (Entry* entry : family) {
    entry->ignores_ready_count = !linked->reads_ready_count;
    const bool is_job = entry->object && !entry->is_pod;
    if (is_job && !linked->templates.empty()) add_ties(*entry, linked->templates);
    done(*entry);
  }
}

/// The pods that a job is expected to make are missing from a reading while they are being created.
/// A PodGroup therefore shrinks only when a pod has ended or the PodGroup itself is resized.
void ObjectStore::list_bound_members(const Family& family, Linked& linked) {
  for (Linked::Gang& gang : linked.gangs) {
    if (!gang.workload.is_made_of_pods()) continue;
    const std::string key = gang.workload.key();
    std::set<std::string> bound;
    for (const core::PodRecord& pod : linked.pods) {
      if (pod.workload == key) bound.insert(pod.name);
    }
    const auto shrinks = [&](Entry* entry) {
      if (!pending_.contains(entry)) return false;
      const bool has_ended = !entry->object || (entry->pod && !bound.contains(entry->pod->name));
      return entry->is_pod ? has_ended : pending_.at(entry).cause.resizes;
    };
    if (std::none_of(family.begin(), family.end(), shrinks)) continue;
    gang.bound_pods = std::move(bound);
    gangs_.note_new_pod(key);  // Another pod may run on the host of a rank that is removed.
  }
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
      if (gang->admission && !gang->stored && ((gang->of_pods && !only_managed_) || unreadable)) {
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
  if (const std::string_view missing = awaits_claims_ ? "" : ingest::missing_claim(workload);
      !missing.empty() && workload.held_by.starts_with(missing))
    workload.held_by.clear();
  if (workload.held_by.empty()) workload.held_by = cluster_.unreadable_queue_of(workload);
  Entry& source = *entries_.at(read.source);
  const auto pending = pending_.find(&source);
  Cause cause = pending == pending_.end() ? Cause() : pending->second.cause;
  cause.has_connector = only_managed_;
  cause.has_pods = gangs_.has_pods(key);
  read.runs =
      read.runs || (!read.marks.managed && (only_managed_ || (read.marks.active && !knows_pods_)));
  // The connector passes on a Workload without an admission only if it is to be admitted.
  if (only_managed_ && read.stored) read.runs = false;
  core::WorkloadState gang;
  if (const GangPtr old = gangs_.find(key); old && old->stored == read.stored) {
    gang = *old;
    workload.name = old->workload->name;
    workload.uid = old->workload->uid;
    // An admitted gang must not grow while its quota is unknown. No other hold applies to it.
    if (only_managed_ && old->admission && !old->stored)
      workload.held_by = cluster_.unreadable_queue_of(*old->workload);
  } else if (read.stored) {
    // A gang that was made with this name gets another.
    if (const GangPtr other = gangs_.find(workload.key())) mark(other->source);
    gang.since = now_;
    // The server's own Workload may come back as an object. It is still the same gang.
    if (const GangPtr own = gangs_.find_as_of_last_turn(workload.key());
        own && own->workload->uid == workload.uid)
      gang = *own;
    gang.stored = true;
    gang.of_pods = false;
    gang.edits = nullptr;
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
  if (only_managed_) limit_size(cluster_.nodes(), gang, workload);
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
  BoundPods out{std::move(linked.pods), std::move(linked.seats)};
  Names renamed;
  for (const Linked::Gang& read : linked.gangs) {
    if (read.source.empty()) continue;
    const auto at = names.find(identity_of(read.workload, read.stored));
    out.unknown_gangs = out.unknown_gangs || at == names.end();
    renamed[read.workload.key()] = at == names.end() ? "" : at->second;
  }
  for (std::size_t i = 0; i < out.pods.size(); ++i) {
    if (const auto at = renamed.find(out.pods[i].workload); at != renamed.end())
      out.pods.edit(i).workload = at->second;
  }
  for (core::GangSeat& seat : out.seats) {
    if (const auto at = renamed.find(seat.gang); at != renamed.end()) seat.gang = at->second;
  }
  return out;
}

/// `pods`: by name.
void ObjectStore::take_pods(const Family& family, const core::PodList& pods) {
  for (Entry* entry : family) {
    if (!entry->is_pod) continue;
    const std::size_t position =
        entry->object ? pods.find({entry->object->namespace_name, entry->object->name})
                      : pods.size();
    const core::PodPtr at = position < pods.size() ? pods.pointers()[position] : nullptr;
    if (entry->pod) gangs_.count_pod(*entry->pod, entry->ready, -1);
    if (const auto pending = pending_.find(entry); pending != pending_.end())
      entry->ready = pending->second.ready.value_or(entry->ready);

    if (entry->pod && !entry->pod->terminating && (!at || at->terminating))
      gangs_.note_ended_pod(*entry->pod);
    if (!at) {
      if (!entry->pod) continue;
      derived_.inputs.emplace_back(core::PodDelete{entry->pod->namespace_name, entry->pod->name});
      derived_.pods.push_back({std::exchange(entry->pod, nullptr), true});
      continue;
    }
    if (!entry->pod || core::text_of_value(*entry->pod) != core::text_of_value(*at)) {
      entry->pod = at;
      derived_.pods.push_back({at});
      derived_.inputs.emplace_back(core::PodUpdate{*at});
      gangs_.note_new_pod(at->workload);
    }
    gangs_.count_pod(*entry->pod, entry->ready, 1);
  }
}

void ObjectStore::take_seats(std::vector<core::GangSeat> seats, const Names& renamed) {
  for (core::GangSeat& seat : seats) {
    const auto name = renamed.find(seat.gang);
    const GangPtr gang = gangs_.find(name == renamed.end() ? seat.gang : name->second);
    if (!gang) continue;
    seat.gang = gang->workload->uid;
    const std::uint64_t hash =
        core::text_hash(seat.pod_uid + seat.gang + seat.pod_set + " " + std::to_string(seat.rank)) +
        core::amounts_hash(seat.shape->request) + core::amounts_hash(seat.shape->quota) +
        seat.shape->filter.hash() + (seat.place ? hash_of(*seat.place) : 0);
    if (std::exchange(entries_.at(pod_kind().key(seat.namespace_name, seat.pod))->seat, hash) !=
        hash)
      derived_.seats.push_back(std::move(seat));
  }
}

/// A job can get its claim templates from an object that came after it, such as a runtime.
void ObjectStore::add_ties(Entry& entry, const Ties& more) {
  std::optional<Ties>& ties = pending_[&entry].ties;
  if (!ties) ties = entry.ties();
  ties->insert(ties->end(), more.begin(), more.end());
}

void ObjectStore::done(Entry& entry) {
  const auto pending = pending_.extract(&entry);
  if (pending && pending.mapped().ties)
    families_.set_ties(entry, *std::move(pending.mapped().ties));
  if (!entry.object) forget(entry);
}

}  // namespace tessera::live
